//! Extracts the SQL that a condition's message asks an administrator to run, and prepares a database to try it in.

/// Extracts the blocks of SQL from a condition's `message`. Each block follows the text " run: ", and ends at a semicolon
/// that is followed by a new sentence or the end of the message. Panics if `message` contains no SQL.
pub fn statements(message: &str) -> Vec<String> {
    let advice = regex::Regex::new(" run: (.*?;)(?: [A-Z][a-z ]|$)").unwrap();
    let found: Vec<String> = advice.captures_iter(message).map(|found| found[1].to_owned()).collect();
    assert!(!found.is_empty(), "no statement in: {message}");
    found
}

/// The SQL with which the owner of `database` puts its own type, view, function and operator before those of `pg_catalog`. A
/// later session that uses one of them fails. The owner must have the name of the database.
pub fn shadow_catalog(database: &str) -> String {
    format!(
        "SET ROLE {database}; CREATE SCHEMA team; GRANT USAGE ON SCHEMA team TO PUBLIC;
         CREATE FUNCTION team.code() RETURNS bool LANGUAGE plpgsql AS $$BEGIN RAISE 'the team''s code has run'; END$$;
         CREATE DOMAIN team.regclass AS regclass CHECK (team.code());
         CREATE VIEW team.pg_stat_activity AS SELECT * FROM pg_stat_activity WHERE team.code();
         GRANT SELECT ON team.pg_stat_activity TO PUBLIC;
         CREATE FUNCTION team.pg_terminate_backend(int) RETURNS bool RETURN team.code();
         CREATE FUNCTION team.equals(name, name) RETURNS bool RETURN team.code();
         CREATE OPERATOR team.= (LEFTARG = name, RIGHTARG = name, FUNCTION = team.equals);
         ALTER DATABASE {database} SET search_path = public, team, pg_catalog"
    )
}
