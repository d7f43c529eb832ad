//! A value of a generator. Each file is read and encoded once, and all overlays that use it share the text.

use std::cell::OnceCell;
use std::rc::Rc;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

#[derive(Default)]
pub(super) struct Content {
    pub(super) bytes: Vec<u8>,
    text: OnceCell<Option<Arc<str>>>,
    encoded: OnceCell<Arc<str>>,
}

impl Content {
    pub(super) fn new(bytes: impl Into<Vec<u8>>) -> Rc<Self> {
        Rc::new(Self { bytes: bytes.into(), ..Self::default() })
    }

    /// `None` unless the value is UTF-8.
    pub(super) fn text(&self) -> Option<Arc<str>> {
        self.text.get_or_init(|| str::from_utf8(&self.bytes).ok().map(Arc::from)).clone()
    }

    pub(super) fn encoded(&self) -> Arc<str> {
        Arc::clone(self.encoded.get_or_init(|| encoded(&self.bytes).into()))
    }
}

/// Encodes `value` as Base64 in lines of 70 characters, as kustomize does. The hash suffix of the object's name depends on
/// the line breaks.
fn encoded(value: &[u8]) -> String {
    const LINE: usize = 70;
    let text = STANDARD.encode(value);
    if text.len() < LINE {
        return text;
    }
    text.as_bytes().chunks(LINE).flat_map(|line| line.iter().copied().map(char::from).chain(['\n'])).collect()
}
