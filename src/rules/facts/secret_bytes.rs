//! A wrapper that keeps Secret values out of all output.

use zeroize::Zeroizing;

/// Bytes read from a Secret. They are zeroed on drop and cannot be printed, compared, cloned or serialised. Callers of
/// [`expose`](Self::expose) must not leak what they read.
pub struct SecretBytes(Zeroizing<Vec<u8>>);

impl SecretBytes {
    /// Takes ownership of the bytes.
    pub fn new(bytes: Vec<u8>) -> Self {
        Self(Zeroizing::new(bytes))
    }

    /// Returns the secret bytes for validation. The caller may reveal only whether a check passed, and nothing else about
    /// them.
    pub fn expose(&self) -> &[u8] {
        &self.0
    }
}

impl From<Zeroizing<Vec<u8>>> for SecretBytes {
    fn from(bytes: Zeroizing<Vec<u8>>) -> Self {
        Self(bytes)
    }
}
