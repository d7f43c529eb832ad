//! What a person is told: what is wrong and what to do about it, apart until they are shown.

use std::borrow::Cow;
use std::fmt;

/// One thing to tell a person. Neither part ends with a full stop.
#[derive(Clone, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Message {
    /// What is so, or what is wrong. May be empty where the remedy says it all: `must be a DNS label`.
    pub summary: Cow<'static, str>,
    /// What to do, or what is right. May be empty.
    pub remedy: Cow<'static, str>,
}

impl Message {
    /// A fixed text.
    pub const fn new(summary: &'static str, remedy: &'static str) -> Self {
        Self { summary: Cow::Borrowed(summary), remedy: Cow::Borrowed(remedy) }
    }

    /// Whether it says nothing.
    pub fn is_empty(&self) -> bool {
        self.summary.is_empty() && self.remedy.is_empty()
    }

    /// The whole with a full stop; a summary of several sentences has its own.
    pub fn sentence(&self) -> String {
        let text = self.to_string();
        if text.ends_with(['.', '…']) { text } else { text + "." }
    }
}

impl fmt::Display for Message {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let separator = if self.summary.is_empty() || self.remedy.is_empty() { "" } else { "; " };
        write!(formatter, "{}{separator}{}", self.summary, self.remedy)
    }
}

/// A text alone says what is right, as the details of Kubernetes' own field errors do.
impl From<String> for Message {
    fn from(remedy: String) -> Self {
        Self { summary: Cow::Borrowed(""), remedy: Cow::Owned(remedy) }
    }
}

impl From<&str> for Message {
    fn from(remedy: &str) -> Self {
        remedy.to_owned().into()
    }
}

impl From<&String> for Message {
    fn from(remedy: &String) -> Self {
        remedy.clone().into()
    }
}

impl From<Message> for String {
    fn from(message: Message) -> Self {
        message.to_string()
    }
}
