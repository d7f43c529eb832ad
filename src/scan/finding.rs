//! The findings that `covenant scan` reports.

use super::{ObjectRef, SecretName};
use crate::api::Message;
use crate::api::words::closed_words;
use crate::rules::finding::Severity;

closed_words! {
    /// The reason codes of the findings of `covenant scan`.
    pub enum ScanReason {
        /// An object refers to a key that the Secret does not have, and that no object will add to it. If the Secret's keys are not
        /// all known, a likely typo is a warning, and with --base any other new key is a note. So is a key that the change
        /// removes from a Secret that a container takes whole, with envFrom.
        KeyNotMade,
        /// A referenced Secret does not exist in the cluster or, with --complete, nothing in the input creates it.
        SecretNotMade,
        /// The API server would refuse a Secret: its name or a key is not valid, or it lacks a key that its type requires.
        SecretRefused,
        /// Nothing creates a referenced Secret, but another Secret may be the intended one. It has a similar name, the same
        /// name in another namespace, or the referenced keys.
        SimilarSecret,
        /// The object that creates a Secret is not applied together with the object that uses it. It is in another overlay,
        /// or in a file or folder that nothing includes, or it is a SecretProviderClass that nothing mounts.
        MakerLeftOut,
        /// With --base: the change removes the object that creates a Secret, or stops deploying it, but the Secret is still used.
        MakerRemoved,
        /// An ExternalSecret's template uses a field that spec.data does not fetch. The template then fails or renders an
        /// incomplete value. This is also reported for a field with a hyphen or without its dot, which Go cannot parse.
        TemplateFieldMissing,
        /// An object that creates a Secret is defined twice with different content. At most one definition reaches the cluster.
        MakerDefinedTwice,
        /// Two objects, such as ExternalSecrets, write the same Secret, and their keys are not merged. An ExternalSecret cannot
        /// merge keys into the Secret of another that has the creationPolicy Owner or Orphan. This is also reported if
        /// something else makes a Tenant's Secret, or a manifest defines that of a SealedSecret.
        MakerConflict,
        /// A SealedSecret's template names a different namespace or name than its metadata, so it probably cannot be decrypted.
        SealedForOtherNamespace,
        /// A value in a SealedSecret is not sealed, or is cut off. The controller then unseals none of its keys.
        ValueNotSealed,
        /// A Secret in imagePullSecrets has a type that the kubelet ignores, or lacks the key that its type requires.
        PullSecretIgnored,
        /// A container cannot start because of its mounts, or because a value cannot be an environment variable.
        ContainerCannotStart,
        /// A value is almost certainly a mistake. This covers placeholders, errors of Go templates, variables that end in
        /// a line break or have quotes or spaces around them, URL passwords that are not percent-encoded, and base64 applied
        /// twice. It also covers certificates and private keys that are malformed, swapped, expired or mismatched, and
        /// ciphertext of SOPS in the cluster, or in a manifest without a sops field. Further cases are null values,
        /// variables that are not UTF-8, pull Secrets without a login, and truncated OpenSSH keys.
        ImplausibleValue,
        /// An environment variable or an argument names a file in a mounted Secret, but the mount has no such file.
        /// This is also reported if the path has the name of a Secret's volume that no container mounts.
        FileNotMounted,
        /// The subPath of a mount is not among the items of a Secret's volume, or the files of a projected volume.
        SubPathNotFound,
        /// Running Pods read a Secret into environment variables, and started before its data was last written.
        StalePods,
        /// The Pods of a workload do not get the variables that a contract should inject. Either the webhook refuses the
        /// Pods, or it is not called for them.
        NotInjected,
        /// A workload asks for the variables of a contract that is not in the input. With --complete, this is the error
        /// NotInjected.
        ContractUnknown,
        /// Some referenced Secrets are not created by anything in the input. A Job, an operator or a person may create them.
        MakerUnknown,
        /// A Secret has a maker, but the files do not say whether that goes to the cluster that needs it.
        ClusterUncertain,
        /// You lack permission to read some objects in the cluster, so they are not checked.
        NotReadable,
        /// The input has neither a Pod template nor a reference to a Secret, so nothing was checked. This is an error with
        /// --complete, and if a chart is not rendered or a kustomization does not build.
        NoPodTemplate,
        /// A Helm chart in the input is not rendered, or only in part: --helm is not given, the render fails, or it depends on
        /// the cluster or on something that is not in the repository.
        ChartNotRendered,
        /// A root, such as a kustomize overlay, cannot be built, so it is not scanned. This is an error if Flux or Argo
        /// CD deploys the root, if it deploys others, if another overlay beside it builds on the same base, or with --base if the
        /// change broke it.
        RootBroken,
        /// The scan skips a build step, such as a remote base, a Helm chart or a plugin. Errors in the affected root (an
        /// overlay, for example) are then reported as warnings, unless --complete is given.
        NotFollowed,
        /// The scan skips a file that it cannot read and that is not part of any root, such as an overlay. This is also
        /// reported for a sparse checkout. With --base, it names the changed files that the scan did not read, and the files
        /// that it read but Git does not track.
        FileSkipped,
        /// A pattern of --exclude or an entry of .covenant.yaml matches nothing.
        UnusedSetting,
        /// A Secret exists, but the object that writes it reports a failure, so the Secret is no longer refreshed. This
        /// is also reported if the Secret belongs to a Tenant whose Ready is False.
        MakerFailing,
        /// The certificate in a Secret covers none of the hosts of the Ingress or Gateway that serves it.
        HostNotCovered,
        /// A Pod cannot pull its image, and none of its pull Secrets has credentials for that image's registry.
        PullLoginMissing,
        /// Applying a Secret's manifest would change a value in the cluster. With --server, this is a note. With --helm, it is
        /// a warning if a chart generates a new value at each render, and Argo CD or Flux would apply it.
        ValueChanges,
        /// A Secret in the cluster has a key that its manifest no longer lists. kubectl and Helm do not remove a key that
        /// stringData has set. Keys that an operator or a person has added are not reported.
        KeyLeftBehind,
        /// A Flux Kustomization without decryption applies a Secret that is encrypted by SOPS.
        NotDecrypted,
        /// A file that SOPS encrypted has a value in plain text, although the file's own rule selects it. SOPS then refuses the
        /// whole file. Under Flux, so it does if a patch sets such a value, even an encrypted patch. Files that select their values
        /// by comments are not checked.
        ValueNotEncrypted,
        /// With --base: a ciphertext of SOPS is unchanged, but is now under another key, where it cannot be decrypted. Or a
        /// SealedSecret keeps its ciphertext, but has another name or namespace than its scope allows.
        CiphertextMoved,
        /// Flux would replace the placeholders in a Tenant's delivery.keys with its own variables.
        PlaceholderSubstituted,
        /// Flux or Argo CD applies a Tenant or a contract with force, so an invalid edit deletes it.
        AppliedWithForce,
        /// A reference has a name or a key that no Secret can have, or is in a field that a Pod does not have.
        InvalidReference,
        /// A part of an ExternalSecret has no effect: a field is at the wrong level, two entries have the same secretKey, or a
        /// template replaces the fetched values without reading any.
        MakerFieldIgnored,
        /// A Pod refers to a ConfigMap that is not in the input, and an unused Secret has that name.
        SecretAsConfigMap,
        /// An empty value in env, in a ConfigMap or in another Secret replaces a variable that a container gets from a Secret.
        VariableOverridden,
        /// Only root may read the mounted files of a Secret, and the container runs as another user.
        FileNotReadable,
        /// A container takes the password of a Tenant with spec.rotation, but not the user name, which changes with it.
        UsernameNotTaken,
        /// No source of a Flux Kustomization defines a variable that has no default. Since kustomize-controller 1.9,
        /// the build then fails. Earlier versions replace the variable with nothing.
        VariableNotDefined,
        /// A manifest uses a variable that a container gets from a Secret, but Flux takes it for one of its own, and empties it.
        VariableNotEscaped,
        /// Helm or Argo CD waits for a workload before it applies the object that creates the workload's Secret, so a first
        /// install cannot finish.
        MakerTooLate,
        /// A Secret is created by a hook that is deleted on success, but a workload needs it afterwards.
        MakerDeleted,
        /// With --base: the change adds a key and its reference, but the key does not reach the existing Secret before it is
        /// needed. The Secret is immutable, its ExternalSecret or its deployer writes it only once, or its maker is applied later
        /// than a hook, or only at an install.
        KeyTooLate,
        /// The --base revision has commits that HEAD lacks, so the scan takes what they added as removed.
        BaseNotAncestor,
    }
}

/// One error, warning or note.
#[derive(Clone, Debug)]
pub(crate) struct Finding {
    /// The finding's severity.
    pub(crate) severity: Severity,
    /// The machine-readable reason code.
    pub(crate) reason: ScanReason,
    /// The object at which the finding is reported.
    pub(crate) object: ObjectRef,
    /// The Secret that the finding is about, if any.
    pub(crate) secret: Option<SecretName>,
    /// The Secret key that the finding is about. If there are several, this is the first.
    pub(crate) key: Option<String>,
    /// The description of the problem and the suggested fix.
    pub(crate) text: Message,
    /// Another object that the message mentions.
    pub(crate) related: Option<ObjectRef>,
    /// A JSON pointer to the field of `object` that is at fault, if `secret` and `key` do not lead to it.
    pub(crate) field: Option<String>,
}

impl Finding {
    pub(super) fn error(reason: ScanReason, object: &ObjectRef, summary: String, remedy: &str) -> Self {
        Self {
            severity: Severity::Error,
            reason,
            object: object.clone(),
            secret: None,
            key: None,
            text: Message { summary: summary.into(), remedy: remedy.to_owned().into() },
            related: None,
            field: None,
        }
    }

    pub(super) fn warning(reason: ScanReason, object: &ObjectRef, summary: String, remedy: &str) -> Self {
        Self::error(reason, object, summary, remedy).with_severity(Severity::Warning)
    }

    pub(super) fn note(reason: ScanReason, object: &ObjectRef, summary: String, remedy: &str) -> Self {
        Self::error(reason, object, summary, remedy).with_severity(Severity::Note)
    }

    /// Whether the finding says that nothing creates its Secret.
    pub(super) const fn is_about_missing_secret(&self) -> bool {
        use ScanReason::{MakerLeftOut, MakerRemoved, SecretNotMade, SimilarSecret};
        matches!(self.reason, SecretNotMade | SimilarSecret | MakerLeftOut | MakerRemoved)
    }

    /// Whether the finding only says that the scan cannot tell what creates its Secret.
    pub(crate) const fn is_about_unknown_maker(&self) -> bool {
        matches!(self.reason, ScanReason::MakerUnknown | ScanReason::ClusterUncertain)
    }

    pub(super) fn about(self, secret: &SecretName, key: Option<&str>) -> Self {
        Self { secret: Some(secret.clone()), key: key.map(str::to_owned), ..self }
    }

    pub(super) fn at(self, field: &str) -> Self {
        Self { field: Some(field.to_owned()), ..self }
    }

    pub(super) fn with_severity(self, severity: Severity) -> Self {
        Self { severity, ..self }
    }

    pub(super) fn related_to(self, object: Option<&ObjectRef>) -> Self {
        Self { related: object.cloned(), ..self }
    }
}
