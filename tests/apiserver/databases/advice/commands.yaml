# Each reason of the PostgreSQL kinds, with the commands that its message or a note in it can have. A command is given as a
# regular expression for its text in the source, followed by the test that runs it. A Tenant repeats its Database's message.
withCommands:
  Instance/Ready:
    REVOKE CONNECT ON DATABASE template1: the_instance_names_what_keeps_template1_from_being_copied
    DROP OWNED BY \{\}: a_teams_objects_in_template1_are_not_copied
    REFRESH COLLATION VERSION: the_statements_for_an_instance_and_a_reader_remove_their_causes
    WITH ADMIN OPTION: the_statements_for_an_instance_and_a_reader_remove_their_causes
  Instance/RightsMissing: &rights
    ALTER ROLE \S+ \{missing\}: a_server_that_cannot_be_used_says_why
    GRANT CONNECT ON DATABASE \{database\} TO \{user\}: a_server_whose_maintenance_database_is_closed_can_be_registered
  Instance/InstanceIdentityChanged:
    annotate --overwrite pgi: replaced_server_blocks_all_writes

  Database/Available: &notes
    REVOKE CONNECT, TEMPORARY: an_import_that_is_open_to_all_roles_has_a_note
    ALTER TABLE %s OWNER: tables_of_other_roles_are_reported_with_sql_to_transfer_them
    REASSIGN OWNED BY \{twin\}: tables_of_other_roles_are_reported_with_sql_to_transfer_them
    covenant \{\} pgdb: an_upgrade_replaces_an_inherited_password_only_while_there_is_no_tenant
  Database/Bound: *notes
  Database/Provisioning:
    ROLLBACK PREPARED: a_new_password_names_the_prepared_transaction_that_blocks_it
    GRANT \{group\}: a_new_database_is_ready_only_when_its_role_can_create_a_table
    GRANT USAGE, CREATE ON SCHEMA: a_new_database_is_ready_only_when_its_role_can_create_a_table
  Database/ServerUnreachable: &abandon
    annotate pgdb .*=true: a_database_is_repaired_released_and_abandoned_by_its_messages
  Database/Dropping: *abandon
  Database/DeletionBlocked: *abandon
  Database/DatabaseLost: &lost
    ALTER DATABASE .* RENAME TO: a_renamed_database_is_reported_with_its_new_name
    ALTER DATABASE .* OWNER TO: a_database_that_passes_to_another_owner_ends_readiness
    annotate --overwrite pgdb \{object\}: an_import_that_was_restored_from_a_dump_is_confirmed_with_one_command
  Database/CredentialLost:
    covenant \{\} pgdb: a_database_is_repaired_released_and_abandoned_by_its_messages
  Database/CredentialRefused: &refused
    ALTER ROLE \S+ LOGIN: after_a_lost_switch_an_administrators_lock_out_stays
    ALTER ROLE \S+ \{options\}: attributes_that_defeat_a_new_password_are_reported_with_their_statement
    covenant \{\} pgdb: a_role_and_database_that_were_created_again_are_ready_only_with_a_password
    ALLOW_CONNECTIONS true: a_database_is_repaired_released_and_abandoned_by_its_messages
  Database/CredentialStoreFailed:
    create rolebinding: missing_permissions_name_the_role_to_bind
    describe clustersecretstore: a_rotation_waits_while_the_operator_could_not_deliver_it
  Database/Released:
    covenant hand-back: a_restore_needs_no_list_for_each_database
    covenant reopen: a_database_is_repaired_released_and_abandoned_by_its_messages
    covenant \{\} pgdb: a_database_is_repaired_released_and_abandoned_by_its_messages
    delete pgdb: advice_goes_with_its_reason_and_a_taken_role_has_a_way_out
  Database/FormerAccessRemains:
    covenant reopen .* --access-checked: access_checked_ends_one_hold_and_keeps_the_reservation_and_the_new_password
  Database/Conflict: &conflict
    FORMER_UID: the_advice_for_a_database_from_git_says_that_its_logins_will_be_closed
    COMMENT ON ROLE: a_role_and_database_that_were_created_again_are_ready_only_with_a_password
  Database/ConflictOnDelete:
    COMMENT ON ROLE: database_that_cannot_be_dropped_is_reported
  Database/DropBlocked:
    WITH ADMIN OPTION|NOSUPERUSER: an_administrator_that_may_not_manage_the_role_gets_the_statements
    DO \{block\}|OWNER TO \{user\}: objects_and_databases_of_the_role_elsewhere_are_kept
    DROP DATABASE \{database\}: a_leftover_database_of_the_role_can_be_dropped
    CREATE ROLE \{owner\}: a_function_of_a_dropped_role_never_goes_to_a_privileged_owner
    ALLOW_CONNECTIONS true: a_closed_database_is_opened_before_a_statement_runs_in_it
    DROP OWNED: a_blocked_drop_closes_both_logins_and_says_what_is_left
    ROLLBACK PREPARED|DROP SUBSCRIPTION: prepared_transactions_and_subscriptions_are_named_together
  Database/DropBlockedBySessions:
    pg_terminate_backend|pg_signal_backend: sessions_of_other_roles_have_a_reason_of_their_own
  Database/InstanceIdentityChanged:
    annotate --overwrite pgdb \{name\}: another_instance_of_that_name_is_not_trusted

  Tenant/Ready:
    covenant \{\} pgdb: a_tenant_says_that_the_annotation_belongs_on_its_database
    ^GRANT (\{privileges\} ON|USAGE ON SCHEMA): a_transferred_table_is_shared_only_by_the_statement_in_its_note
    REVOKE ALL ON SCHEMA public: one_step_shares_everything_again_after_drop_owned
    ALTER DEFAULT PRIVILEGES: withheld_and_new_tables_stay_withheld_until_the_note_is_followed
    ALTER ROLE \S+ \{options\}: a_revocation_that_the_server_forbids_names_the_statement_that_helps
  Tenant/InstanceNotReady: *rights
  Tenant/Conflict: &kept
    covenant hand-back: a_tenant_that_is_created_again_gets_its_database_back_with_one_command
    delete pgdb: a_database_that_was_never_provisioned_is_not_handed_back
  Tenant/NotAvailable: *kept
  Tenant/FormerAccessRemains:
    covenant status pgdb: a_take_over_by_another_team_ends_the_former_teams_access_first
  Tenant/DatabaseLost: *lost
  Tenant/ProvisioningFailed: *conflict
  Tenant/CredentialRefused: *refused
  Tenant/ExtensionNotAvailable:
    CREATE EXTENSION: an_extension_that_an_administrator_has_installed_is_noticed
  Tenant/DatabaseNotAccessible:
    # Only the granting Tenant is shown this command, in its status.grants.
    covenant \{\} pgdb: a_grant_names_the_fault_of_its_database_to_the_host_alone
    REVOKE CREATE ON SCHEMA|GRANTED BY|COMMENT ON ROLE: the_statements_in_a_grants_message_remove_its_obstacle
    REVOKE CONNECT ON DATABASE \{database\}: the_statements_in_a_grants_message_remove_its_obstacle
    GRANT CONNECT: the_statements_for_an_instance_and_a_reader_remove_their_causes
  Tenant/SecretNameTaken:
    delete secret: foreign_secret_with_the_same_name_is_left_alone
    externalsecret: foreign_objects_are_kept_and_deleted_ones_are_recreated
  Tenant/DeliveryFailed:
    covenant \{\} pgt: a_lost_password_ends_readiness_once_the_secret_is_gone_too
    create rolebinding: missing_permissions_name_the_role_to_bind

  Rotation/RotationBlocked:
    covenant \{\} pgt: a_team_with_a_fixed_user_name_is_led_back_from_the_twin
    RENAME TO: each_blocker_is_reported_and_rotation_resumes_after_it_is_removed
    ^ALTER ROLE \S+( IN DATABASE \S+)?$|FROM CURRENT|NOREPLICATION:
      the_statements_in_the_message_unblock_the_rotation_and_keep_the_applications_settings

withoutCommands:
  Instance: [ServerNotObserved, CredentialNotFound, CredentialRefused, ServerUnreachable, ConnectionNotSecure, ServerReadOnly,
    VersionNotSupported, DeletionBlocked, InvalidSpec]
  Database: [ServerNotObserved, ImportRefused, Releasing, InstanceNotFound, InvalidSpec]
  Tenant: [BindingComplete, Binding, InstanceNotFound, InstanceDeleting, DatabaseDeleting, ConnectionNotSecure, ExtensionPending,
    DeliveryPending, InstanceIdentityChanged, AdmissionDenied, AdmissionUnavailable, InvalidSpec, Releasing,
    ServerNotAnswering]
  Rotation: [Complete, DeliveryPending, PodsOutdated, OverlapRunning, SessionsOpen]
