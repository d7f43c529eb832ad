//! Checks that real pairs from `openssl` stay Ready with `policy.requirePlausibleValues`, for each type and encoding of key.

use std::path::Path;

use harness::environment::Command;

use crate::false_alarms::assert_no_note;

/// The arguments of `openssl genpkey`.
const ALGORITHMS: [&str; 14] = [
    "-algorithm RSA",
    "-algorithm RSA -pkeyopt rsa_keygen_primes:3",
    "-algorithm RSA-PSS",
    "-paramfile dsa-parameters",
    "-algorithm ED25519",
    "-algorithm ED448",
    "-algorithm EC -pkeyopt ec_paramgen_curve:P-224",
    "-algorithm EC -pkeyopt ec_paramgen_curve:P-256",
    "-algorithm EC -pkeyopt ec_paramgen_curve:P-384",
    "-algorithm EC -pkeyopt ec_paramgen_curve:P-521",
    "-algorithm EC -pkeyopt ec_paramgen_curve:secp256k1",
    "-algorithm EC -pkeyopt ec_paramgen_curve:brainpoolP256r1",
    "-algorithm EC -pkeyopt ec_paramgen_curve:P-256 -pkeyopt ec_param_enc:explicit",
    "-algorithm EC -pkeyopt ec_paramgen_curve:P-521 -pkeyopt ec_param_enc:explicit",
];

/// Commands that print the file `key` in another encoding.
const KEYS: [&str; 5] = [
    "cat key",
    "cat certificate key",
    "openssl pkey -in key -text",
    "openssl pkey -in key -outform DER",
    "openssl pkey -in key -aes128 -passout pass:made-up",
];
const TRADITIONAL_KEYS: [&str; 2] =
    ["openssl pkey -in key -traditional", "openssl pkey -in key -traditional -aes128 -passout pass:made-up"];
const EC_KEYS: [&str; 7] = [
    "openssl ec -in key -param_out && openssl ec -in key",
    "openssl ec -in key -conv_form compressed",
    "openssl ec -in key -no_public",
    "openssl ec -in key -no_public | openssl pkey",
    "openssl ec -in key -param_enc explicit",
    "openssl ec -in key -param_enc explicit -no_public",
    "openssl ec -in key -param_enc explicit -no_public | openssl pkey",
];

/// Commands that print the file `certificate` in another encoding.
const CERTIFICATES: [&str; 4] = [
    "cat key certificate",
    "openssl x509 -in certificate -text",
    "openssl x509 -in certificate -outform DER",
    "openssl x509 -in certificate -addtrust serverAuth",
];

fn output_of(script: &str, folder: &Path) -> Vec<u8> {
    let output = Command::new("sh").args(["-ec", script]).current_dir(folder).output().unwrap();
    assert!(output.status.success(), "{script}: {}", String::from_utf8_lossy(&output.stderr));
    output.stdout
}

#[test]
#[ignore = "slow"]
fn pairs_from_openssl_get_no_note() {
    let temporary = tempfile::tempdir().unwrap();
    let folder = temporary.path();
    output_of("openssl genpkey -genparam -algorithm DSA -out dsa-parameters", folder);

    for algorithm in ALGORITHMS {
        output_of(&format!("openssl genpkey {algorithm} -out key"), folder);
        output_of("openssl req -x509 -key key -subj /CN=web -days 36500 -out certificate", folder);

        let mut keys = KEYS.to_vec();
        if !algorithm.contains(" ED") && !algorithm.contains("PSS") {
            keys.extend(TRADITIONAL_KEYS);
        }
        if algorithm.contains(" EC ") {
            keys.extend(EC_KEYS);
        }

        let with_each_key = keys.into_iter().map(|key| ("cat certificate", key));
        for (certificate, key) in
            with_each_key.chain(CERTIFICATES.map(|certificate| (certificate, "cat key")))
        {
            let data = [("tls.crt", output_of(certificate, folder)), ("tls.key", output_of(key, folder))];
            for type_ in ["kubernetes.io/tls", "Opaque"] {
                assert_no_note(type_, &data, &format!("{algorithm}; {certificate}; {key}"));
            }
        }
    }
}
