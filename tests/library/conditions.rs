//! The conditions, phases and Event reasons in `api`.

fn api_conditions() {
    use covenant::api::conditions::{
        self, Condition, ConditionStatus, ContractCondition, ContractReason, DatabaseCondition,
        DatabaseReason, Health, InstanceReason, PodsCondition, PodsReason, RotationReason, TenantReason,
        ViolationReason, ViolationRule, WorkloadFindingReason,
    };

    closed_words!(ContractCondition);
    closed_words!(ContractReason);
    closed_words!(ViolationRule);
    closed_words!(ViolationReason);
    closed_words!(WorkloadFindingReason);
    closed_words!(DatabaseCondition);
    closed_words!(InstanceReason);
    closed_words!(DatabaseReason);
    closed_words!(TenantReason);
    closed_words!(PodsCondition);
    closed_words!(PodsReason);
    signatures! { fn(ViolationRule) -> ViolationReason = ViolationRule::reason }
    signatures! { fn(ConditionStatus) -> &'static str = ConditionStatus::as_str }
    signatures! { fn(PodsReason) -> ConditionStatus = PodsReason::status }
    signatures! { fn(RotationReason) -> &'static str =
        RotationReason::as_str, RotationReason::explain, RotationReason::next_step,
    }
    signatures! { fn(&str) -> Option<RotationReason> = RotationReason::from_word }
    signatures! { fn(ContractReason) -> Health = ContractReason::health }
    signatures! { fn(DatabaseReason) -> Health = DatabaseReason::health }
    signatures! { fn(InstanceReason) -> Health = InstanceReason::health }
    signatures! { fn(TenantReason) -> Health = TenantReason::health }
    constants! { &[ContractCondition] => ContractCondition::CHECKS }
    constants! { &str => conditions::READY }
    constants! { usize => conditions::MAX_MESSAGE_BYTES, conditions::MAX_CONDITIONS }
    constants! { &[RotationReason] => RotationReason::ALL }
    fields! { Condition =>
        type_: String, status: ConditionStatus, observed_generation: Option<i64>,
        last_transition_time: String, reason: String, message: String,
    }
    variants! { ContractCondition =>
        SecretExists, KeysValid, ExternalSecretReady, WorkloadsConfigured, RotationPolicySatisfied, Ready,
    }
    variants! { ContractReason =>
        Pending, NotConfigured, InvalidSpec, NotSupported, AccessDenied, APIError, NotInInput, SecretFound,
        SecretTerminating, SecretNotFound, RulesSatisfied, NoRules, KeysInvalid, EvaluationLimitExceeded,
        TypeNotPermitted, ExternalSecretReady, ExternalSecretNotReady, ExternalSecretNotFound,
        ExternalSecretTerminating, ExternalSecretStale, TargetMismatch, TargetMissing, NotOwned, APINotServed,
        WorkloadsReferenceSecret, WorkloadNotFound, WorkloadTerminating, ReferenceMissing, WithinMaxAge,
        MaxAgeExceeded, RotationTimeMissing, RotationTimeInvalid, RotationTimeInFuture, ContractSatisfied,
        TypeMismatch,
    }
    variants! { ViolationRule =>
        Format, MaxLength, MinLength, NonEmpty, Pattern, Representation, ForbiddenPattern, MinValidity,
        Plausibility,
    }
    variants! { ViolationReason =>
        FormatInvalid, TooLong, TooShort, Empty, PatternMismatch, NotRepresentable, PatternForbidden,
        ValidityTooShort, Implausible,
    }
    variants! { WorkloadFindingReason =>
        ContainerNotFound, InitContainerNotIncluded, KeyNotInSecret, MandatoryReference, MountFails,
        OptionalReference, ReferenceMissing, Shadowed, NotAPullSecret, NotInjected,
    }
    variants! { DatabaseCondition =>
        Ready, ServerReachable, RotationComplete, DropStarted, PasswordChangePending, LoginVerified,
        GrantsEnding,
    }
    variants! { InstanceReason =>
        ServerNotObserved, Ready, CredentialNotFound, CredentialRefused, ServerUnreachable,
        ConnectionNotSecure, RightsMissing, ServerReadOnly, VersionNotSupported, InstanceIdentityChanged,
        DeletionBlocked, InvalidSpec,
    }
    variants! { DatabaseReason =>
        ServerNotObserved, Available, Bound, Provisioning, ServerUnreachable, DatabaseLost, CredentialLost,
        CredentialRefused, CredentialStoreFailed, ImportRefused, Releasing, Released, Conflict,
        ConflictOnDelete, DeletionBlocked, InstanceNotFound, InstanceIdentityChanged, InvalidSpec,
        DropBlocked, DropBlockedBySessions, Dropping,
    }
    variants! { TenantReason =>
        Ready, BindingComplete, Binding, InstanceNotFound, InstanceDeleting, Conflict, NotAvailable,
        DatabaseDeleting, DatabaseLost, ProvisioningFailed, CredentialRefused, ExtensionNotAvailable,
        SecretNameTaken, DeliveryPending, DeliveryFailed, InstanceIdentityChanged, AdmissionDenied,
        AdmissionUnavailable, InvalidSpec, Releasing, ConnectionNotSecure, InstanceNotReady, ExtensionPending,
        DatabaseNotAccessible,
    }
    variants! { ConditionStatus => True, False, Unknown }
    variants! { PodsCondition => PodsCurrent }
    variants! { PodsReason =>
        RolloutStuck, RestartReverted, RestartBlocked, PodsOutdated, RestartRunning, RestartPending,
        ImmutableSecretReplaced, PodsUnreadable, FingerprintKeyUnavailable, NoRecord, NotEvaluated,
        AllPodsCurrent,
    }
    variants! { RotationReason =>
        Complete, RotationBlocked, DeliveryPending, PodsOutdated, OverlapRunning, SessionsOpen,
    }
    variants! { Health => Healthy, Progressing, Degraded }
}

fn api_events() {
    use covenant::api::events::Reason;

    signatures! { fn(Reason) -> &'static str = Reason::as_str }
}

fn api_phases() {
    use covenant::api::phases::{DatabasePhase, InstancePhase, TenantPhase};

    closed_words!(InstancePhase);
    closed_words!(DatabasePhase);
    closed_words!(TenantPhase);
    variants! { InstancePhase => Pending, Validating, Ready, Deleting }
    variants! { DatabasePhase => Pending, Validating, Available, Bound, Releasing, Released, Deleting }
    variants! { TenantPhase => Pending, Binding, Bound, Provisioning, Ready, Releasing, Lost }
}
