//! Tests how `covenant check` evaluates a SecretContract against its "facts": the Secrets, SealedSecrets, ExternalSecrets
//! and workloads in the same input.

use harness::program::unwrapped;
use serde_json::{Value, json};

use super::harness::{GOOD, SECRET, check_input, contract};

#[test]
fn contract_is_evaluated_with_its_secret_anywhere_in_the_input() {
    let keys = "{name: token}, {name: url, minLength: 100}, {name: absent}, {name: gone}, {name: may, required: false}";
    let bad = contract("bad", &format!("{{secretRef: {{name: web}}, requiredKeys: [{keys}]}}"));
    let elsewhere = contract("elsewhere", "{secretRef: {name: other}, requiredKeys: [{name: token}]}");
    let run = check_input(&["-o", "json"], &[&bad, GOOD, SECRET, &elsewhere].join("---\n"));
    assert_eq!(run.code, 1, "{}", run.out);
    run.assert_stdout_lacks("CANARY");
    assert!(!run.err.contains("CANARY"), "{}", run.out);
    let report = run.json();
    let entry = |name: &str| {
        let results = report["results"].as_array().unwrap();
        results.iter().find(|entry| entry["name"] == name).unwrap().clone()
    };
    let conditions = |name: &str| -> Vec<(String, String)> {
        let text = |value: &Value| value.as_str().unwrap().to_owned();
        let entry = entry(name);
        let conditions = entry["conditions"].as_array().unwrap();
        assert!(conditions.iter().all(|condition| !condition["message"].as_str().unwrap().is_empty()));
        conditions.iter().map(|condition| (text(&condition["status"]), text(&condition["reason"]))).collect()
    };
    let pair = |status: &str, reason: &str| (status.to_owned(), reason.to_owned());

    assert_eq!(entry("good")["ready"], "True");
    assert_eq!(conditions("good").len(), 6);
    assert_eq!(conditions("good")[5], pair("True", "ContractSatisfied"));

    let bad = entry("bad");
    assert_eq!(json!([bad["verdict"], bad["ready"]]), json!(["Valid", "False"]));
    assert_eq!(bad["missingKeys"], json!(["absent", "gone"]));
    assert_eq!(
        json!([bad["violations"][0]["key"], bad["violations"][0]["rule"]]),
        json!(["url", "minLength"])
    );
    let finding = &bad["findings"][0];
    assert_eq!(
        json!([finding["severity"], finding["reason"], finding["field"]]),
        json!(["error", "KeysInvalid", null])
    );

    let unknown = [pair("Unknown", "NotInInput"), pair("Unknown", "NotInInput")];
    assert_eq!(conditions("elsewhere")[..2], unknown);
    assert_eq!(conditions("elsewhere")[5], pair("Unknown", "NotInInput"));
    assert_eq!(entry("elsewhere")["findings"], json!([]));
    assert_eq!(report["summary"]["unknown"], 1);
    assert_eq!(report["summary"]["skipped"], 0);
}

#[test]
fn external_secret_is_evaluated_from_the_input() {
    let contract = contract(
        "web",
        "{secretRef: {name: web}, externalSecretRef: {name: web, apiVersion: external-secrets.io/v1}, \
         policy: {requireExternalSecretReady: true}}",
    );
    let external = |version: &str, metadata: &str, rest: &str| {
        format!(
            "apiVersion: external-secrets.io/{version}\nkind: ExternalSecret\nmetadata: {{name: web{metadata}}}\n{rest}\n"
        )
    };
    let live = |refreshed: &str| {
        format!(
            "spec: {{refreshInterval: 1h}}\nstatus: {{binding: {{name: web}}, refreshTime: \"{refreshed}\", \
             syncedResourceVersion: 1-abc, conditions: [{{type: Ready, status: \"True\", reason: SecretSynced}}]}}"
        )
    };
    let secret = |owner: &str| {
        format!(
            "apiVersion: v1\nkind: Secret\nmetadata: {{name: web, ownerReferences: [{owner}]}}\nstringData: {{a: b}}\n"
        )
    };

    let (identity, fresh) = (", uid: u, generation: 1", live("9999-12-30T00:00:00Z"));
    let dumped = external("v1beta1", identity, &fresh);
    let late = external("v1beta1", identity, &live("2020-01-01T00:00:00Z"));
    let owned = secret("{apiVersion: external-secrets.io/v1, kind: ExternalSecret, name: web, uid: u}");
    let manifest = external("v1", "", "spec: {target: {name: web}}");

    for (documents, expected, code) in [
        // A manifest has no status yet. `dumped` and `late` have one, as if exported from a cluster.
        (vec![&manifest, &owned], ("Unknown", "Pending"), 0),
        (vec![&manifest], ("Unknown", "Pending"), 0),
        (vec![&owned], ("Unknown", "NotInInput"), 0),
        // Covenant does not read this API version.
        (vec![&external("v1alpha1", "", &fresh), &owned], ("Unknown", "NotInInput"), 0),
        (vec![&dumped, &owned], ("True", "ExternalSecretReady"), 0),
        (vec![&late, &owned], ("Unknown", "ExternalSecretStale"), 0),
        (vec![&dumped], ("Unknown", "NotInInput"), 0),
        (vec![&dumped, &secret("")], ("False", "NotOwned"), 1),
        // Without the ExternalSecret's UID, the Secret's owner cannot be checked.
        (vec![&external("v1", ", generation: 1", &fresh), &owned], ("Unknown", "NotInInput"), 0),
    ] {
        let input = std::iter::once(&contract).chain(documents).map(String::as_str).collect::<Vec<_>>();
        let run = check_input(&["-o", "json"], &input.join("---\n"));

        let report = run.json();
        let condition = &report["results"][0]["conditions"][2];
        let actual = (condition["status"].as_str().unwrap(), condition["reason"].as_str().unwrap());
        assert_eq!((actual, run.code), (expected, code), "{input:#?}");
        assert_eq!(report["summary"]["skipped"], 0);
    }
}

#[test]
fn invalid_contract_is_not_ready_and_unsupported_value_is_unknown() {
    let invalid = contract("invalid", "{secretRef: {name: web}, rotation: {maxAge: 30d}}");
    let later = contract("later", "{secretRef: {name: web}, requiredKeys: [{name: token, format: TOML}]}");
    let report = check_input(&["-o", "json"], &[&invalid, &later, SECRET].join("---\n")).json();
    let ready = |index: usize| {
        let entry = &report["results"][index];
        json!([entry["verdict"], entry["ready"], entry["conditions"][5]["reason"]])
    };
    assert_eq!(ready(0), json!(["Invalid", "False", "InvalidSpec"]));
    assert_eq!(ready(1), json!(["Invalid", "Unknown", "NotSupported"]));
}

#[test]
fn invalid_secret_is_unreadable() {
    let secret = SECRET.replace("stringData: {token: CANARY-3f1", "data: {token: CANARY-3f1");
    let run = check_input(&["-o", "json"], &[GOOD, &secret].join("---\n"));
    assert_eq!(run.code, 2);
    assert!(!run.out.contains("CANARY"), "{}", run.out);
    let report = run.json();
    assert_eq!(report["results"][0]["conditions"][0]["reason"], "NotInInput");
    let broken = &report["results"][1];
    assert_eq!(json!([broken["verdict"], broken["findings"][0]["reason"]]), json!([null, "InputUnreadable"]));
    assert_eq!(report["summary"]["unreadable"], 1);
}

#[test]
fn secret_errors_are_reported_with_key_and_line() {
    let secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: web}\ndata:\n  token: CANARY-3f1\n  good: aGk=\n  url: CANARY\n\
                  stringData:\n  port: 5432\n";

    let run = check_input(&["-o", "json"], &[GOOD, secret].join("---\n"));
    let findings = run.json()["results"][1]["findings"].clone();
    let keys: Vec<_> = findings.as_array().unwrap().iter().map(|finding| finding["key"].clone()).collect();
    assert_eq!((run.code, json!(keys)), (2, json!(["token", "url", "port"])));

    let people = check_input(&[], &[GOOD, secret].join("---\n"));
    for line in [
        "-:10: error: the value of \"token\" in data is not base64 [InputUnreadable]\n",
        "-:12: error: the value of \"url\" in data is not base64 [InputUnreadable]\n",
        "-:14: error: the value of \"port\" in stringData is not a string [InputUnreadable]\n",
        "Secret \"web\" cannot be read\n",
        "→ fix it on line 6\n",
    ] {
        assert!(people.out.contains(line), "{line:?} is not in {}", people.out);
    }
    assert!(!run.out.contains("CANARY"), "{}", people.out);
    people.assert_stdout_lacks("CANARY");
}

#[test]
fn last_duplicate_secret_wins() {
    let empty = SECRET.replace("{token: CANARY-3f1, url: CANARY-9a2}", "{}");
    let run = check_input(&["-o", "json"], &[GOOD, &empty, SECRET].join("---\n"));
    assert_eq!(run.code, 0, "{}", run.out);
    let report = run.json();
    assert_eq!(report["results"][0]["ready"], "True");
    let twice = &report["results"][1];
    assert_eq!(
        json!([twice["kind"], twice["document"], twice["verdict"], twice["findings"][0]["reason"]]),
        json!(["Secret", 3, null, "DuplicateObject"])
    );
    assert_eq!(report["summary"]["warnings"], 1);
}

#[test]
fn sealed_secret_reveals_only_its_keys() {
    let sealed = "apiVersion: bitnami.com/v1alpha1\nkind: SealedSecret\nmetadata: {name: web}
spec: {encryptedData: {token: AgB, url: AgC}, template: {data: {made: 'x'}}}\n";
    let keys = |keys: &str| contract("web", &format!("{{secretRef: {{name: web}}, requiredKeys: [{keys}]}}"));

    let conditions = |contract: &str, facts: &[&str]| {
        let report = check_input(&["-o", "json", "-"], &[&[contract], facts].concat().join("---\n")).json();
        let entry = &report["results"][0];
        let reason = |index: usize| {
            format!("{} {}", entry["conditions"][index]["status"], entry["conditions"][index]["reason"])
        };
        (reason(0).replace('"', ""), reason(1).replace('"', ""), entry["missingKeys"].clone())
    };

    let unknown = || "Unknown NotInInput".to_owned();
    let there = keys("{name: token, minLength: 900}, {name: made}, {name: may, required: false}");
    assert_eq!(conditions(&there, &[sealed]), (unknown(), unknown(), json!([])));

    let run = check_input(&["-"], &[&there, sealed].map(str::to_owned).join("---\n"));
    let message = "Secret \"web\" is part of the input only in encrypted form: its keys are known, and include every required key \
                → values are not checked";
    let words = unwrapped(&run.out);
    run.assert_code(0);
    assert!(words.contains(message), "{}", run.out);

    let missing = keys("{name: token}, {name: absent}");
    assert_eq!(
        conditions(&missing, &[sealed]),
        (unknown(), "False KeysInvalid".to_owned(), json!(["absent"]))
    );
    let (found, ..) = conditions(&missing, &[sealed, SECRET]);
    assert_eq!(found, "True SecretFound", "a plain Secret is preferred");

    // SOPS encrypts only the values, so the keys can still be checked. The ciphertext must not be decoded as base64 or
    // validated as a value.
    let sops = "apiVersion: v1\nkind: Secret\nmetadata: {name: web}\ndata: {token: 'ENC[x]', made: 'ENC[y]'}\nsops: {mac: x}\n";
    assert_eq!(conditions(&there, &[sops]), (unknown(), unknown(), json!([])));
    let (.., missing_keys) = conditions(&missing, &[sops]);
    assert_eq!(missing_keys, json!(["absent"]));

    // A Secret that is sealed as one blob does not reveal its keys.
    let whole = sealed.replace("encryptedData: {token: AgB, url: AgC}", "data: AgD");
    assert_eq!(conditions(&missing, &[&whole]), (unknown(), unknown(), json!([])));
}

#[test]
fn the_keys_that_an_external_secret_makes_are_known() {
    let contract = contract(
        "web",
        "{secretRef: {name: web}, requiredKeys: [{name: API_TOKEN}, {name: SA_JSON, format: JSON}]}",
    );
    let external = |name: &str, spec: &str| {
        format!(
            "apiVersion: external-secrets.io/v1\nkind: ExternalSecret\nmetadata: {{name: {name}}}\nspec:\n  {spec}\n"
        )
    };
    let data =
        "data: [{secretKey: API_TOKEN, remoteRef: {key: a}},\n    {secretKey: SA-JSON, remoteRef: {key: b}}]";
    let run = check_input(&["-"], &[contract.clone(), external("web", data)].join("---\n"));
    let words = unwrapped(&run.out);
    assert_eq!(run.code, 1, "{}", run.out);
    assert!(
        words.contains("\"SA_JSON\" is missing [KeysInvalid] → did you mean \"SA-JSON\", on line "),
        "{}",
        run.out
    );
    assert!(!words.contains("\"API_TOKEN\" is missing"), "{}", run.out);

    let template =
        "target: {template: {data: {API_TOKEN: x, SA_JSON: x}}}\n  dataFrom: [{extract: {key: a}}]";
    for (spec, missing) in [
        (template, json!([])),
        ("target: {template: {data: {API_TOKEN: x}}}\n  dataFrom: [{extract: {key: a}}]", json!(["SA_JSON"])),
        ("dataFrom: [{extract: {key: a}}]", json!([])),
        ("target: {creationPolicy: Merge}\n  data: [{secretKey: API_TOKEN}]", json!([])),
        ("target: {name: other}\n  data: [{secretKey: API_TOKEN}]", json!([])),
    ] {
        let run = check_input(&["-o", "json", "-"], &[contract.clone(), external("web", spec)].join("---\n"));
        assert_eq!(run.json()["results"][0]["missingKeys"], missing, "{spec}");
    }
    let named = contract.replace(
        "secretRef: {name: web}",
        "secretRef: {name: web}, externalSecretRef: {name: maker, apiVersion: external-secrets.io/v1}",
    );
    let maker = external("maker", "target: {name: web}\n  data: [{secretKey: API_TOKEN}]");
    let run = check_input(&["-o", "json", "-"], &[named, maker].join("---\n"));
    assert_eq!(run.json()["results"][0]["missingKeys"], json!(["SA_JSON"]), "{}", run.out);
}

#[test]
fn input_workload_is_evaluated_and_its_findings_are_listed() {
    let contract = contract(
        "web",
        "{secretRef: {name: web}, requiredKeys: [{name: token}], \
         workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: shop}], policy: {requireWorkloadReference: true}}",
    );
    let deployment = |env: &str| {
        format!(
            "apiVersion: apps/v1\nkind: Deployment\nmetadata: {{name: shop}}\nspec: {{template: {{spec: {{containers: \
             [{{name: app, env: [{env}]}}]}}}}}}\n"
        )
    };
    let reference = "{name: TOKEN, valueFrom: {secretKeyRef: {name: web, key: token}}}";

    let evaluate = |documents: &[&str]| {
        let run = check_input(&["-o", "json", "-"], &documents.join("---\n"));
        let entry = run.json()["results"][0].clone();
        let condition = &entry["conditions"][3];
        let actual = format!("{} {}", condition["status"], condition["reason"]).replace('"', "");
        (run.code, actual, entry["workloadFindings"].clone())
    };

    let (code, actual, findings) = evaluate(&[&contract, SECRET, &deployment("{name: TOKEN, value: fixed}")]);
    assert_eq!((code, actual.as_str()), (1, "False ReferenceMissing"));
    let finding = &findings[0];
    assert_eq!(
        json!([finding["kind"], finding["name"], finding["container"], finding["key"], finding["reason"]]),
        json!(["Deployment", "shop", "app", "token", "ReferenceMissing"])
    );

    let consumed = evaluate(&[&contract, SECRET, &deployment(reference)]);
    assert_eq!(consumed, (0, "True WorkloadsReferenceSecret".to_owned(), json!([])));
    let (_, without_workload, _) = evaluate(&[&contract, SECRET]);
    assert_eq!(without_workload, "Unknown NotInInput");
}

#[test]
fn imported_credential_path_must_be_allowed_by_the_flag() {
    let database = "apiVersion: database.ayatori.ddupan.top/v1alpha1
kind: PostgreSQLDatabase
metadata: {name: orders}
spec:
  instanceRef: {name: main}
  database: orders
  loginRole: orders
  source: Import
  credentialRef: {mount: secret, path: shop/orders}
";

    let found = |arguments: &[&str]| {
        let run = check_input(&[arguments, &["-o", "json", "-"]].concat(), database);
        let findings = run.json()["results"][0]["findings"].clone();
        (
            run.code,
            findings.as_array().unwrap().iter().map(|finding| finding["field"].clone()).collect::<Vec<_>>(),
        )
    };

    assert_eq!(found(&[]), (0, vec![]), "without the flag, any path is allowed");
    assert_eq!(
        found(&["--credential-path", "secret/teams", "--credential-path", "secret/shop"]),
        (0, vec![])
    );
    assert_eq!(found(&["--credential-path", "secret/teams"]), (1, vec![json!("spec.credentialRef.path")]));
    assert_eq!(check_input(&["--credential-path", "../x", "-"], database).code, 2);
}

#[test]
fn secret_is_found_through_its_producer() {
    let web = contract("web", "{secretRef: {name: web}, requiredKeys: [{name: password}]}");
    let external = "apiVersion: external-secrets.io/v1\nkind: ExternalSecret\nmetadata: {name: shop}\nspec:";
    let certificate = "apiVersion: cert-manager.io/v1\nkind: Certificate\nmetadata: {name: shop}\nspec:";
    for (maker, spec, code, expected) in [
        (external, "{target: {name: web}, data: [{secretKey: user}]}", 1, "\"password\" is missing"),
        (external, "{target: {name: web}, dataFrom: [{}]}", 0, "is managed by ExternalSecret \"shop\""),
        (certificate, "{secretName: web}", 1, "\"password\" is missing"),
    ] {
        let run = check_input(&["-"], &format!("{web}---\n{maker} {spec}\n"));
        run.assert_code(code).assert_prints(expected);
        run.assert_stdout_lacks("not part of").assert_stdout_lacks("add its manifest");
    }
}

#[test]
fn a_sealed_secret_that_patches_may_have_other_keys() {
    let contract =
        contract("web", "{secretRef: {name: web}, requiredKeys: [{name: password}, {name: user}]}");
    for (patch, ready, code) in [("true", "Unknown", 0), ("false", "False", 1)] {
        let sealed = json!({"apiVersion": "bitnami.com/v1alpha1", "kind": "SealedSecret", "metadata": {"name": "web"},
            "spec": {"encryptedData": {"password": "QUJD"},
                "template": {"metadata": {"annotations": {"sealedsecrets.bitnami.com/patch": patch}}}}});
        let run = check_input(&["-o", "json"], &format!("{contract}---\n{sealed}"));
        assert_eq!((&run.json()["results"][0]["ready"], run.code), (&json!(ready), code), "{}", run.out);
    }
}
