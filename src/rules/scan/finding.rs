//! What a scan finds.

use super::{ObjectRef, SecretName};
use crate::api::Message;
use crate::api::words::closed_words;
use crate::rules::finding::Severity;

closed_words! {
    /// The reasons of `covenant scan`.
    pub enum ScanReason {
        /// An object takes a key that the Secret does not have and no maker makes.
        KeyNotMade,
        /// A Secret is used, and it does not exist in the cluster, or nothing makes it although --complete is given.
        SecretNotMade,
        /// Nothing makes a Secret that is used, but another has a similar name, the same name in another namespace, or
        /// the keys that are taken.
        SimilarSecret,
        /// The maker of a Secret is not applied together with its user: it is in another overlay, or in a file or folder that
        /// nothing includes.
        MakerLeftOut,
        /// With --base: a root still uses a Secret whose maker the change has removed.
        MakerRemoved,
        /// The template of an ExternalSecret reads a field that spec.data does not fetch, so it fails or leaves a gap.
        TemplateFieldMissing,
        /// An object that makes a Secret is defined twice with different content. Only one reaches the cluster.
        MakerDefinedTwice,
        /// Two ExternalSecrets or SealedSecrets own one Secret. Their keys do not add up: the second one fails.
        MakerConflict,
        /// The template of a SealedSecret names another namespace than the SealedSecret is in, so it probably cannot be decrypted.
        SealedForOtherNamespace,
        /// A Secret in imagePullSecrets has a type that the kubelet ignores, or lacks the key of its type.
        PullSecretIgnored,
        /// A container cannot start because of its mounts, or because a value cannot be an environment variable.
        ContainerCannotStart,
        /// A value is almost certainly a mistake: a placeholder, a variable that ends in a line break, a URL whose password is not
        /// percent-encoded, base64 applied twice, or a certificate that is broken, expired or not the one of its key.
        ImplausibleValue,
        /// A variable or an argument is a path in the mount of a Secret that has no such file.
        FileNotMounted,
        /// Running Pods take a Secret as variables, and started before its data was last written.
        StalePods,
        /// The Pods of a workload do not get the variables that a contract should inject: they are refused, or the webhook is not
        /// asked about them.
        NotInjected,
        /// A workload asks for the variables of a contract that is not in the input. An error (NotInjected) with --complete.
        ContractUnknown,
        /// Nothing in the input makes some of the Secrets that are used. A Job, an operator or a person may.
        MakerUnknown,
        /// You may not read some objects of the cluster, so they are not checked.
        NotReadable,
        /// The input has no Pod template, so no workload was checked. An error with --complete.
        NoPodTemplate,
        /// The input has templates of a Helm chart, which are skipped until Helm renders them.
        ChartNotRendered,
        /// A root cannot be built, so it is not scanned. With --base it is an error if the change has broken the build.
        RootBroken,
        /// A step of a root's build is skipped, such as a remote base, a Helm chart or a plugin. A scan without --complete
        /// reports the errors of that root as warnings.
        NotFollowed,
        /// A file that no root includes cannot be read, or Flux or Argo CD name a path in another repository.
        FileSkipped,
        /// A pattern of --exclude or an entry of .covenant.yaml matches nothing.
        UnusedSetting,
    }
}

/// One error, warning or note.
#[derive(Clone, Debug)]
pub struct Finding {
    /// How much it weighs.
    pub severity: Severity,
    /// A word for programs.
    pub reason: ScanReason,
    /// The object in which it is found.
    pub object: ObjectRef,
    /// The Secret that it is about, if there is one.
    pub secret: Option<SecretName>,
    /// The first key that it is about.
    pub key: Option<String>,
    /// What is wrong, and what to do.
    pub text: Message,
    /// Another object that the text speaks of.
    pub related: Option<ObjectRef>,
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
        }
    }

    pub(super) fn about(self, secret: &SecretName, key: Option<&str>) -> Self {
        Self { secret: Some(secret.clone()), key: key.map(str::to_owned), ..self }
    }

    pub(super) fn with_severity(self, severity: Severity) -> Self {
        Self { severity, ..self }
    }

    pub(super) fn related_to(self, object: Option<&ObjectRef>) -> Self {
        Self { related: object.cloned(), ..self }
    }
}
