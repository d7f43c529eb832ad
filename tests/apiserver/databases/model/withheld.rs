//! Withholds tables from the guest, and checks that Covenant never shares them again.

use super::run::Run;
use super::steps::{Name, Withholding};

/// Lists the withheld tables on which another role than their owner has a privilege.
const SHARED: &str = "SELECT DISTINCT relname FROM pg_class, aclexplode(relacl) \
                      WHERE relname ~ '^withheld' AND grantee <> relowner";

impl Run<'_> {
    pub fn withhold(&mut self, withholding: Withholding) {
        let owner = self.grant.as_ref().expect("a grant").owner.role.clone();
        let table = format!("withheld{}", self.step);
        let groups = format!(r#""{owner}-readers", "{owner}-writers""#);
        let more = match withholding {
            Withholding::Table => String::new(),
            Withholding::TableBeforeUpgrade => {
                format!("RESET ROLE; UPDATE pg_class SET relacl = NULL WHERE relname = '{table}'")
            }
            Withholding::AllNewTables => {
                let revoke = |kind| format!("ALTER DEFAULT PRIVILEGES REVOKE ALL ON {kind} FROM {groups};");
                let revocations = ["TABLES", "SEQUENCES", "SCHEMAS"].map(revoke).concat();
                format!("{revocations} CREATE TABLE {table}_later ()")
            }
        };
        let statements =
            format!("SET ROLE {owner}; CREATE TABLE {table} (); REVOKE ALL ON {table} FROM {groups}; {more}");
        self.clients.as_superuser(&owner, &statements);
        assert_eq!(self.clients.as_superuser(&owner, SHARED), Vec::<String>::new(), "it is withheld");
        self.withholding.insert(owner);
        // Without a restart, Covenant takes up to a minute to look at the tables again.
        self.world.kill();
        self[Name::Shop].has_hidden_work = true;
    }

    pub fn check_withheld(&self) {
        for database in &self.withholding {
            let shared = self.clients.try_as_superuser(database, SHARED).unwrap_or_default();
            assert!(shared.is_empty(), "A withheld table stays withheld: {database} shares {shared:?} again");
        }
    }
}
