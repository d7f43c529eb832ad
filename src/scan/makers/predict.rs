//! Predicts the Secrets of each kind in the `table`, given an object and its name.

use std::collections::BTreeSet;

use serde_json::Value;

use super::annotations::{self, TLS_KEYS};
use super::{Audience, Maker, Reach, Role, named};
use crate::api::postgresql_tenant::effective::EffectiveTenant;
use crate::api::raw;
use crate::rules::facts::{ExternalSecretFacts, SecretFacts, written_keys};
use crate::scan::{SecretName, entries_at, is_true, items_at, keys_at, word, word_at};

pub(super) fn own_name(_: &Value, name: &str) -> Vec<Maker> {
    vec![named(name)]
}

/// Sets the keys that the Secret is known to have. The list is not exhaustive, because other operator versions may add keys.
pub(super) fn listing(keys: &[&str], maker: Maker) -> Maker {
    Maker { listed_keys: keys.iter().map(|key| (*key).to_owned()).collect(), ..maker }
}

pub(super) fn one_password_item(_: &Value, name: &str) -> Vec<Maker> {
    vec![replacing(name)]
}

/// A maker whose operator removes the keys that others have written.
fn replacing(secret: &str) -> Maker {
    Maker { replaces_data: true, ..named(secret) }
}

pub(super) fn own_byproduct(_: &Value, name: &str) -> Vec<Maker> {
    vec![byproduct(name)]
}

fn byproduct(secret: &str) -> Maker {
    Maker { is_byproduct: true, ..named(secret) }
}

fn type_at(object: &Value, pointer: &str) -> String {
    word_at(object, pointer).unwrap_or(SecretFacts::DEFAULT_TYPE).to_owned()
}

/// Reads a plain Secret manifest. This works for SOPS files too, because SOPS does not encrypt key names. If the Secret is
/// empty, assume that a controller fills in unknown keys.
pub(super) fn secret(object: &Value, name: &str) -> Vec<Maker> {
    let keys: BTreeSet<_> = keys_at(object, "/data").chain(keys_at(object, "/stringData")).cloned().collect();
    let type_ = type_at(object, "/type");
    if type_ == "kubernetes.io/service-account-token" {
        let mut maker =
            listing(&["token", "ca.crt", "namespace"], Maker { type_: Some(type_), ..named(name) });
        maker.listed_keys.extend(keys);
        return vec![maker];
    }
    // SOPS may have encrypted the type too.
    let type_ = if type_.starts_with("ENC[") { None } else { Some(type_) };
    vec![Maker {
        keys: (!keys.is_empty()).then_some(keys),
        type_,
        is_encrypted: is_encrypted(object),
        ..named(name)
    }]
}

/// A generator encodes the values of an encrypted env file, and drops its metadata.
fn is_encrypted(secret: &Value) -> bool {
    /// The base64 of the first letters of a ciphertext.
    const ENCODED_OPENING: &str = "RU5DW0FFUzI1Nl9HQ00s";
    let mut values = entries_at(secret, "/data").filter_map(|(_, value)| value.as_str());
    secret.get("sops").is_some() || values.any(|it| it.starts_with(ENCODED_OPENING))
}

pub(super) fn sealed_secret(object: &Value, name: &str) -> Vec<Maker> {
    // The legacy format encrypts the whole Secret, so it shows neither the keys nor the type.
    let spec = raw::object(Some(object), "spec");
    let shows_keys = spec.is_some() && raw::field(spec, "data").is_none();
    let listed = keys_at(object, "/spec/encryptedData").chain(keys_at(object, "/spec/template/data"));
    let keys = shows_keys.then(|| listed.cloned().collect());
    let type_ = shows_keys.then(|| type_at(object, "/spec/template/type"));
    vec![Maker { keys, type_, role: Role::Owns, ..named(name) }]
}

pub(super) fn external_secret(object: &Value, name: &str) -> Vec<Maker> {
    let facts = ExternalSecretFacts::of_object(object);
    let policy = facts.creation_policy.as_deref();
    if facts.target_manifest || policy == Some("None") {
        return Vec::new();
    }

    let secret = facts.target_name.as_deref().unwrap_or(name);
    let role = match policy {
        None | Some("Owner") => Role::Owns,
        Some("Merge") => Role::Merges,
        Some(_) => Role::Creates,
    };

    let is_alone = matches!(policy, None | Some("Owner" | "Orphan"));
    let type_ = is_alone.then(|| type_at(object, "/spec/target/template/type"));
    let (listed_keys, is_complete) = written_keys(object);
    let keys = (is_complete && (is_alone || role == Role::Merges)).then(|| listed_keys.clone());
    vec![Maker { keys, type_, listed_keys, role, ..named(secret) }]
}

pub(super) fn cluster_external_secret(object: &Value, name: &str) -> Vec<Maker> {
    let names = ["/spec/externalSecretSpec/target/name", "/spec/externalSecretName"];
    let secret = names.iter().find_map(|pointer| word_at(object, pointer)).unwrap_or(name);
    let audience = Audience::of_cluster_external_secret(object);
    let type_ = word_at(object, "/spec/externalSecretSpec/target/template/type").map(str::to_owned);
    vec![Maker { reach: Reach::Cluster, audience, type_, ..named(secret) }]
}

pub(super) fn certificate(object: &Value, _: &str) -> Vec<Maker> {
    let mut keys = BTreeSet::from(["tls.crt", "tls.key", "ca.crt"].map(str::to_owned));
    for (store, ending) in [("jks", "jks"), ("pkcs12", "p12")] {
        if is_true(object, &format!("/spec/keystores/{store}/create")) {
            keys.extend([format!("keystore.{ending}"), format!("truststore.{ending}")]);
        }
    }
    for format in items_at(object, "/spec/additionalOutputFormats") {
        keys.extend(match word(Some(format), "type") {
            Some("DER") => Some("key.der".to_owned()),
            Some("CombinedPEM") => Some("tls-combined.pem".to_owned()),
            _ => None,
        });
    }

    let secret = word_at(object, "/spec/secretName").unwrap_or_default();
    let is_built_in = word_at(object, "/spec/issuerRef/group").is_none_or(|group| group == "cert-manager.io");
    let issuer = match word_at(object, "/spec/issuerRef/name") {
        Some(name) if is_built_in => Some(SecretName::new("", name)),
        _ => None,
    };
    let type_ = Some("kubernetes.io/tls".to_owned());
    vec![Maker { keys: Some(keys), type_, issuer, ..named(secret) }]
}

pub(super) fn tenant(object: &Value, _: &str) -> Vec<Maker> {
    let tenant = EffectiveTenant::of_object(object);
    // The default Secret name is `<instance>-<tenant>-postgresql`. A Tenant with `databaseRef` does not name its Instance,
    // so use `*` for `<instance>`. A Secret that only fits the pattern may be another one, with other keys.
    let is_named = tenant.declared_secret_name.is_some() || tenant.instance().is_some();
    let secret = tenant.secret_name(tenant.instance().unwrap_or("*")).unwrap_or_default();
    let maker = Maker {
        reach: Reach::Pattern,
        listed_keys: tenant.secret_keys().map(str::to_owned).collect(),
        database: tenant.source.database_ref().map(str::to_owned),
        ..named(&secret)
    };
    vec![if is_named { maker.with_name(secret) } else { maker }]
}

pub(super) fn annotated_for_cert_manager(object: &Value, _: &str) -> Vec<Maker> {
    if has_issuer(object) { of_certificates(object) } else { Vec::new() }
}

pub(in crate::scan) fn has_issuer(object: &Value) -> bool {
    object.pointer("/metadata/annotations").is_some_and(annotations::asks_cert_manager)
}

/// The Secrets that cert-manager creates for an Ingress, Gateway or ListenerSet with an issuer. cert-manager skips TLS blocks
/// without hosts, listeners without a host name, and the listeners that an annotation excludes.
pub(in crate::scan) fn of_certificates(object: &Value) -> Vec<Maker> {
    let blocks = items_at(object, "/spec/tls").filter(|block| items_at(block, "/hosts").next().is_some());
    let ignored = annotations::ignored_listeners(object);
    let listeners = items_at(object, "/spec/listeners")
        .filter(|it| word_at(it, "/hostname").is_some())
        .filter(|it| word_at(it, "/name").is_none_or(|name| !ignored.contains(name)));

    let own = word_at(object, "/metadata/namespace");
    let secrets = blocks.filter_map(of_tls_block).chain(listeners.flat_map(of_listener));
    let local = secrets.filter(|(namespace, _)| namespace.is_none() || *namespace == own);
    let names: BTreeSet<&str> = local.map(|(_, name)| name).collect();
    names.into_iter().map(|name| listing(&TLS_KEYS, named(name))).collect()
}

/// The TLS Secrets of an Ingress, a Gateway or a ListenerSet, each as its namespace (if stated) and its name.
pub(crate) fn tls_secrets(object: &Value) -> impl Iterator<Item = (Option<&str>, &str)> {
    let of_ingress = items_at(object, "/spec/tls").filter_map(of_tls_block);
    of_ingress.chain(items_at(object, "/spec/listeners").flat_map(of_listener))
}

/// Reads `secretName` from an Ingress TLS block. Contour and some other controllers accept `namespace/name` there.
pub(in crate::scan) fn of_tls_block(block: &Value) -> Option<(Option<&str>, &str)> {
    let name = word(Some(block), "secretName")?;
    Some(name.split_once('/').map_or((None, name), |(namespace, name)| (Some(namespace), name)))
}

pub(in crate::scan) fn of_listener(listener: &Value) -> impl Iterator<Item = (Option<&str>, &str)> {
    let terminates = word_at(listener, "/tls/mode") != Some("Passthrough");
    items_at(listener, "/tls/certificateRefs").map(Some).filter_map(move |reference| {
        let is_used = terminates && word(reference, "kind").is_none_or(|kind| kind == "Secret");
        if !is_used {
            return None;
        }
        Some((word(reference, "namespace"), word(reference, "name")?))
    })
}

pub(super) fn cloud_native_pg(object: &Value, name: &str) -> Vec<Maker> {
    #[rustfmt::skip]
    const LOGIN: &[&str] =
        &["username", "user", "password", "host", "port", "dbname", "pgpass", "uri", "jdbc-uri", "fqdn-uri", "fqdn-jdbc-uri"];
    let has = |pointer: &str| word_at(object, pointer).is_some();
    let has_own_login = ["initdb", "recovery", "pg_basebackup"]
        .iter()
        .any(|method| has(&format!("/spec/bootstrap/{method}/secret/name")));
    let has_superuser = is_true(object, "/spec/enableSuperuserAccess") && !has("/spec/superuserSecret/name");

    let secrets = [
        // A replica cluster gets its roles from its source.
        ("app", LOGIN, !has_own_login && !is_true(object, "/spec/replica/enabled")),
        ("superuser", LOGIN, has_superuser),
        ("ca", &["ca.crt", "ca.key"], true),
        ("server", &TLS_KEYS, true),
        ("replication", &TLS_KEYS, true),
    ];
    let made = secrets.into_iter().filter(|(_, _, is_made)| *is_made);
    made.map(|(suffix, keys, _)| listing(keys, byproduct(&format!("{name}-{suffix}")))).collect()
}

pub(super) fn database_role(object: &Value, name: &str) -> Vec<Maker> {
    let certificate = raw::object(object.get("spec"), "clientCertificate");
    if certificate.is_none() || raw::flag(certificate, "enabled") == Some(false) {
        return Vec::new();
    }
    vec![listing(&TLS_KEYS, byproduct(&format!("{name}-client-cert")))]
}

pub(super) fn crunchy(object: &Value, name: &str) -> Vec<Maker> {
    let has_pooler = object.pointer("/spec/proxy/pgBouncer").is_some_and(Value::is_object);
    let secret = |user: &str, has_database: bool| {
        let groups: [(&[&str], bool); 4] = [
            (&["host", "port", "user", "password", "verifier"], true),
            (&["dbname", "uri", "jdbc-uri"], has_database),
            (&["pgbouncer-host", "pgbouncer-port"], has_pooler),
            (&["pgbouncer-uri", "pgbouncer-jdbc-uri"], has_pooler && has_database),
        ];
        let keys: Vec<_> =
            groups.iter().filter(|(_, is_made)| *is_made).flat_map(|(keys, _)| *keys).copied().collect();
        listing(&keys, byproduct(&format!("{name}-pguser-{user}")))
    };

    if object.pointer("/spec/users").is_none_or(Value::is_null) {
        return vec![secret(name, true)];
    }
    let of_user = |user| Some(secret(word_at(user, "/name")?, items_at(user, "/databases").next().is_some()));
    items_at(object, "/spec/users").filter_map(of_user).collect()
}

pub(super) fn zalando(object: &Value, name: &str) -> Vec<Maker> {
    let secret = |user: &str| {
        let secret = format!("{}.{name}.credentials.postgresql.acid.zalan.do", user.replace('_', "-"));
        listing(&["username", "password"], byproduct(&secret))
    };

    let mut users = BTreeSet::from(["postgres", "standby"]);
    let is_no_login = |flag: &Value| flag.as_str().is_some_and(|flag| flag.eq_ignore_ascii_case("nologin"));
    let declared =
        entries_at(object, "/spec/users").filter(|(_, flags)| !items_at(flags, "").any(is_no_login));
    users.extend(declared.map(|(user, _)| user.as_str()));
    let has_pooler = raw::flag(object.get("spec"), "enableConnectionPooler")
        .unwrap_or_else(|| raw::object(object.get("spec"), "connectionPooler").is_some());
    if has_pooler || is_true(object, "/spec/enableReplicaConnectionPooler") {
        users.insert(word_at(object, "/spec/connectionPooler/user").unwrap_or("pooler"));
    }
    if items_at(object, "/spec/streams").next().is_some() {
        users.insert("fes_user");
    }

    let mut makers: Vec<_> = users.into_iter().map(secret).collect();
    for (database, settings) in entries_at(object, "/spec/preparedDatabases") {
        let has_users = |it: &Value| is_true(it, "/defaultUsers");
        let schemas = entries_at(settings, "/schemas")
            .filter(|(_, it)| has_users(it) && raw::flag(Some(it), "defaultRoles") != Some(false));
        let prefixes = schemas.map(|(schema, _)| format!("{database}_{schema}"));
        for prefix in prefixes.chain(has_users(settings).then(|| database.clone())) {
            let namespace = word_at(settings, "/secretNamespace").map(str::to_owned);
            makers.extend(["owner", "reader", "writer"].map(|role| Maker {
                namespace: namespace.clone(),
                ..secret(&format!("{prefix}_{role}_user"))
            }));
        }
    }
    makers
}

pub(super) fn infisical_targets(object: &Value, _: &str) -> Vec<Maker> {
    let secret = |target: &Value| {
        let namespace = word_at(target, "/namespace").map(str::to_owned);
        Some(Maker { namespace, ..replacing(word_at(target, "/name")?) })
    };
    // A target without metadata gets the annotations of the object.
    let annotated = |target: &Value| {
        let holder = if raw::object(Some(target), "metadata").is_some() { target } else { object };
        annotations::apply(holder, &["/metadata/annotations"], Vec::from_iter(secret(target)))
    };
    let targets = items_at(object, "/spec/targets");
    targets.filter(|target| word_at(target, "/kind") == Some("Secret")).flat_map(annotated).collect()
}

pub(super) fn vault_destination(object: &Value, _: &str) -> Vec<Maker> {
    let role = match ["create", "overwrite"].map(|it| is_true(object, &format!("/spec/destination/{it}"))) {
        [false, _] => Role::Merges,
        [true, false] => Role::Owns,
        [true, true] => Role::Creates,
    };
    Vec::from_iter(word_at(object, "/spec/destination/name").map(|name| Maker { role, ..replacing(name) }))
}

pub(super) fn vault_secret(object: &Value, name: &str) -> Vec<Maker> {
    let mut keys: BTreeSet<_> = keys_at(object, "/spec/templates").cloned().collect();
    if keys.is_empty() {
        keys.extend(items_at(object, "/spec/keys").filter_map(Value::as_str).map(str::to_owned));
    }
    // The Secret may get further keys in two cases: `Merge` keeps keys that others wrote, and the PKI engine adds its own.
    let replaces_data = word_at(object, "/spec/reconcileStrategy") != Some("Merge");
    let is_complete =
        !keys.is_empty() && replaces_data && word_at(object, "/spec/secretEngine") != Some("pki");
    let type_ = word_at(object, "/spec/type").map(str::to_owned);
    vec![Maker {
        keys: is_complete.then(|| keys.clone()),
        listed_keys: keys,
        type_,
        replaces_data,
        ..named(name)
    }]
}

pub(super) fn secret_provider_class(object: &Value, _: &str) -> Vec<Maker> {
    let secret = |secret: &Value| {
        let keys: Vec<_> = items_at(secret, "/data").filter_map(|item| word_at(item, "/key")).collect();
        Some(Maker { role: Role::WhileMounted, ..listing(&keys, named(word_at(secret, "/secretName")?)) })
    };
    items_at(object, "/spec/secretObjects").filter_map(secret).collect()
}

pub(super) fn sops_secret(object: &Value, _: &str) -> Vec<Maker> {
    items_at(object, "/spec/secretTemplates").filter_map(|it| word_at(it, "/name")).map(named).collect()
}

pub(super) fn kafka_access(object: &Value, name: &str) -> Vec<Maker> {
    #[rustfmt::skip]
    const KEYS: [&str; 16] = [
        "type", "provider", "bootstrapServers", "bootstrap.servers", "bootstrap-servers", "securityProtocol",
        "security.protocol", "ssl.truststore.crt", "ssl.keystore.crt", "ssl.keystore.key", "username", "user", "password",
        "saslMechanism", "sasl.mechanism", "sasl.jaas.config",
    ];
    vec![listing(&KEYS, named(word_at(object, "/spec/secretName").unwrap_or(name)))]
}

pub(super) fn kafka(_: &Value, name: &str) -> Vec<Maker> {
    let suffixes = ["cluster-ca", "cluster-ca-cert", "clients-ca", "clients-ca-cert"];
    suffixes.iter().map(|suffix| byproduct(&format!("{name}-{suffix}"))).collect()
}
