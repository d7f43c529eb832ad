//! Blocked restarts, faulty and ignored keys, and some messages, as released at `96799d1`.

fn api<'a>() {
    use covenant::api::raw::Indexed;
    use covenant::api::secret_contract::{Block, Content, EffectiveContract, Rotation, WorkloadStatus};
    use covenant::api::{Message, texts};
    use jiff::Timestamp;

    constants! { Message =>
        texts::FROZEN_POLICY, texts::DATABASE_IS_TAKEN, texts::DATABASE_IS_STILL_HELD, texts::ROLE_IS_STILL_HELD,
    }
    fields! { Block => message: String, prevents_start: bool, end_time: Option<Timestamp> }
    fields! { Content =>
        env_from_keys: Vec<String>, faulty_keys: Vec<String>, fault_time: Option<Timestamp>, ignored_keys: Vec<String>,
        ignored_fingerprint: String, ignored_changed_time: Option<Timestamp>, replaced_revoked_time: Option<Timestamp>,
    }
    fields! { EffectiveContract<'a> => ignore_keys: Vec<Indexed<&'a str>> }
    fields! { Rotation => ignore_keys: Vec<String> }
    fields! { WorkloadStatus => waiting_since: Option<Timestamp>, block: Option<Block> }
}

fn rules_facts() {
    use covenant::rules::facts::{Container, ContractFacts, Rollout};

    fields! { Container => restarts_always: bool }
    fields! { ContractFacts => deleted_by: Option<String>, may_release_sync: bool }
    fields! { Rollout => wants_no_pods: bool }
}
