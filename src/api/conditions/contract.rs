//! The condition types and reasons in the status of a `SecretContract`.

use super::health::ready_reasons;
use crate::api::words::closed_words;

closed_words! {
    /// The condition types of a contract: five checks, and Ready, which summarises them. If several checks fail, Ready
    /// reports the reason of the failed check that is declared first here.
    pub enum ContractCondition {
        /// True: the Secret named by `spec.secretRef` was read. False: it does not exist. Unknown: it could not be read, or
        /// was not evaluated yet. Always affects Ready.
        SecretExists,
        /// True: the Secret satisfies every key rule, or there are no rules. False: the Secret has the wrong type, a
        /// required key is missing, or a value breaks a rule. Unknown: there is no Secret, or its content could not be
        /// evaluated. Always affects Ready.
        KeysValid,
        /// True: the ExternalSecret is ready and produces this Secret. Also True if the contract names no ExternalSecret
        /// (NotConfigured). False: the ExternalSecret is missing, being deleted, not ready, or produces another Secret. Also
        /// False if the Secret is missing, or the ExternalSecret does not own it. Unknown: the Secret or the ExternalSecret
        /// cannot be read, or the ExternalSecret's status is missing or out of date. Affects Ready only with
        /// `policy.requireExternalSecretReady`.
        ExternalSecretReady,
        /// True: the selected containers of all workloads in `spec.workloadRefs` reference every required key. Their Pods
        /// need not be running. Also True if the contract names no workload (NotConfigured). False: a workload is missing,
        /// is being deleted, lacks a reference, or cannot start its containers with this Secret. Unknown: a workload cannot
        /// be read. Affects Ready only with `policy.requireWorkloadReference`.
        WorkloadsConfigured,
        /// True: the time in the Secret's rotation annotation is no older than `rotation.maxAge`, or the contract sets no
        /// limit (NotConfigured). False: that time is too old, missing, malformed, or in the future. Unknown: there is no
        /// Secret. Affects Ready only with `policy.requireRotationPolicy`.
        RotationPolicySatisfied,
        /// Summarises SecretExists, KeysValid and the conditions that `spec.policy` requires. True: all of them are True for
        /// the current generation. False: at least one is False, or the spec is invalid. Unknown: none is False, but at
        /// least one is Unknown or belongs to an older generation.
        Ready,
    }
}

impl ContractCondition {
    /// The five conditions that Ready aggregates, in order of precedence.
    pub const CHECKS: &'static [Self] = &[
        Self::SecretExists,
        Self::KeysValid,
        Self::ExternalSecretReady,
        Self::WorkloadsConfigured,
        Self::RotationPolicySatisfied,
    ];
}

ready_reasons! {
    /// All reasons that a contract's conditions can have, except those of PodsCurrent.
    pub enum ContractReason {
        /// Unknown: there is no result yet. Either Covenant has not checked the contract's current spec, or the
        /// ExternalSecret has not reported whether it is ready.
        Pending: Progressing => "wait a moment; if this persists, check that the controller is running",
        /// True: the contract does not configure this optional check, so it cannot fail.
        NotConfigured: Healthy,
        /// Ready False: the contract's spec is invalid, although the API server has stored it. Admission would refuse it
        /// today. Nothing is checked until the spec is fixed, so the other conditions are Unknown.
        InvalidSpec: Degraded
            => "correct the fields that the message names; to find all errors before you apply a manifest, use covenant \
                check",
        /// Unknown: the spec uses a value that this version of Covenant does not support, for example a newer format.
        NotSupported: Degraded => "use only values that this version of Covenant supports, or update Covenant",
        /// Unknown: Covenant has no permission to read an object that the contract names. The object itself may be
        /// fine.
        AccessDenied: Degraded
            => "ask a cluster administrator to bind the ClusterRole covenant-controller-secrets in this namespace",
        /// Unknown: the API server could not be reached, or returned an error. The request is retried.
        APIError: Progressing
            => "Covenant retries automatically; if this persists, read the log of the Deployment covenant-controller, \
                in the namespace where Covenant is installed",
        /// Unknown, reported only by `covenant check`: an object that the contract names is not in the input files, or lacks
        /// fields that are only set in a cluster.
        NotInInput: Progressing
            => "add its manifest to the input of covenant check, or use --server to read it from your cluster",
        /// SecretExists True: the Secret was read.
        SecretFound: Healthy,
        /// SecretExists True: the Secret was read but is being deleted. Covenant keeps evaluating it until the deletion is
        /// complete.
        SecretTerminating: Healthy => "wait for the deletion to finish, then recreate the Secret",
        /// SecretExists False: there is no Secret of that name. The conditions that need its content are Unknown with
        /// the same reason.
        SecretNotFound: Progressing
            => "check spec.secretRef.name and the tool that should create the Secret; if there is no such tool, create the \
                Secret yourself",
        /// KeysValid True: the Secret satisfies every key rule.
        RulesSatisfied: Healthy,
        /// KeysValid True: the contract declares no key rules, and the Secret meets its other requirements.
        NoRules: Healthy,
        /// KeysValid False: required keys are missing, or values break a rule. `status.missingKeys` and `status.violations`
        /// list the keys.
        KeysInvalid: Degraded => "correct the Secret at its source, or change the contract's rules",
        /// Unknown: a check would take too much work, so Covenant did not complete it. On KeysValid: a value is too large or
        /// a pattern too expensive, and no other rule fails. On WorkloadsConfigured: a pod template has too many entries,
        /// and checking them would delay other contracts.
        EvaluationLimitExceeded: Degraded => "simplify the patterns or shorten the values",
        /// KeysValid Unknown: Covenant is configured not to evaluate Secrets of this type, for example service account
        /// tokens.
        TypeNotPermitted: Degraded => "set spec.secretRef to a Secret of another type",
        /// KeysValid False: the Secret does not have the type in `spec.secretRef.type`. Kubernetes does not let the type
        /// of an existing Secret change.
        TypeMismatch: Degraded
            => "correct spec.secretRef.type; or create a second Secret with the required type, and switch to the new \
                Secret",
        /// ExternalSecretReady True: the ExternalSecret reports Ready for its current generation and produces this
        /// Secret.
        ExternalSecretReady: Healthy,
        /// ExternalSecretReady False: the ExternalSecret reports that it is not ready.
        ExternalSecretNotReady: Progressing => "check the ExternalSecret's conditions and Events for the cause",
        /// ExternalSecretReady False: there is no ExternalSecret of that name in the contract's namespace.
        ExternalSecretNotFound: Progressing => "create it or correct spec.externalSecretRef.name",
        /// ExternalSecretReady False: the ExternalSecret is being deleted.
        ExternalSecretTerminating: Progressing
            => "recreate the ExternalSecret after the deletion finishes, or correct spec.externalSecretRef.name",
        /// ExternalSecretReady Unknown: Covenant cannot rely on the ExternalSecret's status. The status describes an older
        /// generation, shows that a refresh is overdue, or cannot be parsed.
        ExternalSecretStale: Progressing => "check that the External Secrets Operator is running and supported",
        /// ExternalSecretReady False: the ExternalSecret is configured to produce a different Secret, or no Secret at all.
        TargetMismatch: Degraded
            => "correct the ExternalSecret's spec.target, or the names in spec.secretRef and spec.externalSecretRef of the \
                contract",
        /// ExternalSecretReady False: the ExternalSecret reports success, but the Secret does not exist.
        TargetMissing: Progressing => "check the ExternalSecret's conditions and Events for the cause",
        /// ExternalSecretReady False: the ExternalSecret has creationPolicy Owner, but is not an owner of the Secret.
        NotOwned: Degraded
            => "let the ExternalSecret create the Secret. Or, if no other ExternalSecret owns the Secret, set the \
                creationPolicy to Merge or Orphan",
        /// ExternalSecretReady Unknown: the API server does not serve the ExternalSecret kind. When the kind is installed,
        /// Covenant detects it without a restart.
        APINotServed: Progressing
            => "ask a cluster administrator to install the External Secrets Operator, or remove spec.externalSecretRef",
        /// WorkloadsConfigured True: every selected container of every declared workload references the required keys.
        WorkloadsReferenceSecret: Healthy,
        /// WorkloadsConfigured False: a declared workload does not exist.
        WorkloadNotFound: Progressing => "create it or correct spec.workloadRefs",
        /// WorkloadsConfigured False: a declared workload is being deleted.
        WorkloadTerminating: Progressing => "recreate the workload after the deletion finishes, or correct \
            spec.workloadRefs",
        /// WorkloadsConfigured False: at least one selected container does not receive what the contract requires, or a
        /// container cannot start. `status.workloadFindings` says which.
        ReferenceMissing: Degraded
            => "reference the keys in the pod template, or list only the containers that need the Secret in \
                spec.workloadRefs[].containers",
        /// RotationPolicySatisfied True: the time in the Secret's rotation annotation is no older than `rotation.maxAge`.
        WithinMaxAge: Healthy,
        /// RotationPolicySatisfied False: the time in the Secret's rotation annotation is older than `rotation.maxAge`.
        MaxAgeExceeded: Degraded
            => "rotate the Secret's value first, and only then update the time in its rotation annotation",
        /// RotationPolicySatisfied False: the Secret does not carry the rotation annotation.
        RotationTimeMissing: Degraded
            => "set the rotation annotation to the time of the last rotation, in RFC 3339 format such as \
                2026-10-10T08:30:00Z",
        /// RotationPolicySatisfied False: the rotation annotation is not an RFC 3339 time.
        RotationTimeInvalid: Degraded
            => "set the rotation annotation to the time of the last rotation, in RFC 3339 format such as \
                2026-10-10T08:30:00Z",
        /// RotationPolicySatisfied False: the time in the Secret's rotation annotation is in the future, by more than the
        /// allowed clock skew.
        RotationTimeInFuture: Degraded
            => "set the rotation annotation to the time of the last rotation, in RFC 3339 format such as \
                2026-10-10T08:30:00Z",
        /// Ready True: SecretExists, KeysValid and every condition that `spec.policy` requires are True.
        ContractSatisfied: Healthy,
    }
}

closed_words! {
    /// The rule that a Secret value violates. Each rule is a field of `spec.requiredKeys`, except `representation` and
    /// `plausibility`.
    pub enum ViolationRule {
        /// The rule `forbiddenPattern`: the value matches a regular expression that it must not match.
        ForbiddenPattern = "forbiddenPattern",
        /// The rule `format`: the value is not valid in the required format (JSON, URI or PEM).
        Format = "format",
        /// The rule `maxLength`: the decoded value is too long.
        MaxLength = "maxLength",
        /// The rule `minLength`: the decoded value is too short.
        MinLength = "minLength",
        /// The rule `minValidity`: a certificate in the value expires within that time, or the value has no readable
        /// certificate.
        MinValidity = "minValidity",
        /// The rule `nonEmpty`: the decoded value is empty. The key's other rules are then skipped.
        NonEmpty = "nonEmpty",
        /// The rule `pattern`: the value does not match the required regular expression.
        Pattern = "pattern",
        /// `policy.requirePlausibleValues`: the value is almost certainly a mistake, such as a placeholder.
        Plausibility = "plausibility",
        /// The value cannot be passed as an environment variable, but a workload in `spec.workloadRefs` uses it as one.
        /// Either the value contains a zero byte, or the variable's name and value together exceed 128 KiB. This check is
        /// always on.
        Representation = "representation",
    }
}

closed_words! {
    /// The reason in an entry of `status.violations`. Each [`ViolationRule`] has exactly one reason.
    pub enum ViolationReason {
        /// The value is not valid in the declared format.
        FormatInvalid,
        /// The value is longer than `maxLength`.
        TooLong,
        /// The value is shorter than `minLength`.
        TooShort,
        /// The value is empty, and `nonEmpty` is true or omitted.
        Empty => "give it a value, or set nonEmpty to false",
        /// The value does not match `pattern`.
        PatternMismatch,
        /// The value holds a zero byte or is too long, and cannot be an environment variable.
        NotRepresentable => "mount the key as a file instead",
        /// The value matches `forbiddenPattern`, or YAML has changed that pattern so that it forbids nothing.
        PatternForbidden,
        /// A certificate in the value expires within `minValidity`, or the value has no readable certificate.
        ValidityTooShort => "renew the certificate",
        /// The value is almost certainly a mistake: SOPS ciphertext, a placeholder, the error of a Go template, a single line
        /// that ends in a line break, a URL whose password is not percent-encoded, an expired certificate, or a certificate and
        /// key that are swapped, cut off or mismatched. `policy.requirePlausibleValues` decides which of these are violations.
        Implausible => "correct the value at the Secret's source",
    }
}

impl ViolationRule {
    /// The reason that `status.violations` reports when this rule is violated.
    pub const fn reason(self) -> ViolationReason {
        match self {
            Self::ForbiddenPattern => ViolationReason::PatternForbidden,
            Self::MinValidity => ViolationReason::ValidityTooShort,
            Self::Plausibility => ViolationReason::Implausible,
            Self::Format => ViolationReason::FormatInvalid,
            Self::MaxLength => ViolationReason::TooLong,
            Self::MinLength => ViolationReason::TooShort,
            Self::NonEmpty => ViolationReason::Empty,
            Self::Pattern => ViolationReason::PatternMismatch,
            Self::Representation => ViolationReason::NotRepresentable,
        }
    }
}

closed_words! {
    /// The reason of an entry of `status.workloadFindings`.
    pub enum WorkloadFindingReason {
        /// The contract names a container that the pod template does not have.
        ContainerNotFound => "correct spec.workloadRefs[].containers, or the pod template",
        /// The contract names an init container, but `includeInitContainers` is not true.
        InitContainerNotIncluded
            => "set includeInitContainers to true, or remove it from spec.workloadRefs[].containers",
        /// A container cannot start, because a `secretKeyRef` or the `items` of a volume name a key that the Secret does not
        /// have.
        KeyNotInSecret => "add the key to the Secret, correct the reference, or mark it as optional",
        /// The Pod cannot start without a key that the contract marks as optional, because the pod template's reference to
        /// that key is not optional.
        MandatoryReference => "mark the reference as optional, or make the key required in the contract",
        /// A container cannot start because its mounts or volume paths conflict, or a `subPathExpr` uses an undefined
        /// variable.
        MountFails => "correct the volumes and volumeMounts of the pod template",
        /// The workload pulls images with the Secret, but the kubelet ignores a pull Secret of this type.
        NotAPullSecret => "create a second Secret with the type kubernetes.io/dockerconfigjson, and use that one; \
            an ExternalSecret sets the type in spec.target.template.type",
        /// The workload's Pods do not get the variables that the contract should inject (`injection.mode: EnvVars`). Either
        /// the webhook rejects the Pods, or the API server does not send them to the webhook. The message says why, and what
        /// to change.
        NotInjected,
        /// The contract requires a key, but the container marks every reference to it as optional. The container would
        /// therefore start without the key.
        OptionalReference
            => "remove optional: true, or list only the containers that need the Secret in \
                spec.workloadRefs[].containers",
        /// The container does not receive a required key. If the workload has `consumption: ImagePull`, this reason means
        /// that the Secret is missing from the pod template's `imagePullSecrets`.
        ReferenceMissing
            => "add a reference with secretKeyRef, envFrom or a volume, or list only the containers that need the Secret \
                in spec.workloadRefs[].containers",
        /// The container references the key, but a later `env` or `envFrom` entry overwrites the variable.
        Shadowed
            => "remove the later entry, or list only the containers that need the Secret in \
                spec.workloadRefs[].containers",
    }
}
