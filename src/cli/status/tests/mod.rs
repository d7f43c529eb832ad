//! Tests of the arguments, and of the whole output for stored objects.

mod exit_code;
mod facts;
mod first_lines;
mod lists;
mod objects;
mod resolved;
mod unfinished_drop;

use super::*;

#[test]
fn a_target_is_written_as_for_kubectl() {
    let read = |words: &[&str]| targets(&words.iter().map(|word| (*word).to_owned()).collect::<Vec<_>>());
    let expected = |kind, names: &[Option<&str>]| {
        Ok(names.iter().map(|name| Target { kind, name: name.map(str::to_owned) }).collect::<Vec<_>>())
    };

    for web in [&["sctr/web"][..], &["sctr", "web"], &["secretcontract.secrets.codepop.tech/web"]] {
        assert_eq!(read(web), expected(Kind::SecretContract, &[Some("web")]));
    }
    for both in [&["pgt/a", "pgt/b"], &["pgt", "a", "b"][..]] {
        assert_eq!(read(both), expected(Kind::PostgreSQLTenant, &[Some("a"), Some("b")]));
    }

    assert_eq!(read(&["PostgreSQLTenant"]), expected(Kind::PostgreSQLTenant, &[None]));
    assert_eq!(read(&["sctr,pgt", "a"]), read(&["sctr/a", "pgt/a"]));
    assert_eq!(read(&[]), Ok(Vec::new()));

    for wrong in [&["secret/web"][..], &["sctr/"], &["sctr", "pgt/web"]] {
        assert!(read(wrong).is_err(), "{wrong:?}");
    }
    let error = read(&["postgres://web:hunter2@db/web"]).unwrap_err();
    assert!(!error.contains("hunter2"), "{error}");
    let error = read(&["web"]).unwrap_err();
    assert!(
        error.starts_with("web: write KIND or KIND/NAME; KIND must be one of SecretContract, "),
        "{error}"
    );
}
