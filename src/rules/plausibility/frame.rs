//! Splits PEM into blocks, and finds the mistakes in `tls.crt` and `tls.key` that the frame of those blocks shows.
//!
//! Apart from the BEGIN and END lines, only the outermost length of the DER is read. So an algorithm or an encoding that
//! Covenant does not know is never reported.

use std::iter::from_fn;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD};
use zeroize::Zeroizing;

use super::{Implausible, is_encoded_twice};
use crate::rules::facts::SecretFacts;

const BEGIN: &[u8] = b"-----BEGIN ";
const END: &[u8] = b"-----END ";

// How BEGIN lines end. The first word of a label may vary, as in `RSA PRIVATE KEY` or `TRUSTED CERTIFICATE`.
pub(super) const CERTIFICATE: &str = "CERTIFICATE-----";
pub(super) const PRIVATE_KEY: &str = "PRIVATE KEY-----";
const PUBLIC_KEY: &str = "PUBLIC KEY-----";
const REQUEST: &str = "CERTIFICATE REQUEST-----";
const PARAMETERS: &str = "PARAMETERS-----";

/// One PEM block, which may be incomplete.
pub(super) struct Block<'a> {
    begin: &'a [u8],
    body: Vec<&'a [u8]>,
    pub(super) has_end: bool,
}

impl Block<'_> {
    pub(super) fn is(&self, label: &str) -> bool {
        self.begin.ends_with(label.as_bytes())
    }

    /// The block's content. `None` if it is encrypted or malformed.
    pub(super) fn decode(&self) -> Option<Zeroizing<Vec<u8>>> {
        if self.begin.starts_with(b"-----BEGIN ENCRYPTED") {
            return None;
        }
        let body = Zeroizing::new(self.body.concat());
        STANDARD.decode(&*body).ok().map(Zeroizing::new)
    }

    /// Whether the END line is missing, or the content is a DER sequence with fewer bytes than its header announces.
    fn is_cut_off(&self) -> bool {
        if !self.has_end {
            return true;
        }

        let letters = || self.body.iter().copied().flatten().copied().filter(|byte| *byte != b'=');
        // Any other character may belong to the headers of an encrypted key, or to a variable.
        if !letters().all(|byte| byte.is_ascii_alphanumeric() || b"+/".contains(&byte)) {
            return false;
        }

        let start: Vec<u8> = letters().take(8).collect();
        let announced = match STANDARD_NO_PAD.decode(start).as_deref() {
            Ok([0x30, length @ ..=0x7f, ..]) => 2 + usize::from(*length),
            Ok([0x30, 0x81, length, ..]) => 3 + usize::from(*length),
            Ok([0x30, 0x82, high, low, ..]) => 4 + usize::from(u16::from_be_bytes([*high, *low])),
            _ => return false,
        };
        letters().count() * 3 / 4 < announced
    }
}

/// The blocks of a PEM text. Any text between them is skipped.
pub(super) fn blocks(pem: &[u8]) -> impl Iterator<Item = Block<'_>> {
    let mut lines = lines(pem).peekable();
    from_fn(move || {
        let begin = lines.find(|line| line.starts_with(BEGIN))?;
        let body = from_fn(|| lines.next_if(|line| !line.starts_with(b"-"))).collect();
        while lines.next_if(|line| !line.starts_with(BEGIN) && !line.starts_with(END)).is_some() {}
        let end = lines.peek().and_then(|line| line.strip_prefix(END));
        Some(Block { begin, body, has_end: end.is_some_and(|label| label.contains(&b'-')) })
    })
}

/// Whether a block begins or ends in the middle of a line. Some programs find it there, but [`blocks`] does not.
pub(super) fn may_hide_blocks(pem: &[u8]) -> bool {
    let has_inside =
        |line: &[u8], boundary: &[u8]| line.windows(boundary.len()).skip(1).any(|window| window == boundary);
    lines(pem).any(|line| line.contains(&b'-') && (has_inside(line, BEGIN) || has_inside(line, END)))
}

/// Why no program could load the Secret's `key`, if that is `tls.crt` or `tls.key`.
///
/// Unless the Secret has the type for TLS, these names mean a certificate and its key only if it has both.
pub(crate) fn defect(secret: &SecretFacts, key: &str) -> Option<Implausible> {
    // A public key may take the place of the certificate, as in a pair that signs tokens.
    let (wanted, unusable, wrong_kind): (_, &[&str], _) = match key {
        "tls.crt" => (CERTIFICATE, &[PRIVATE_KEY, REQUEST, PARAMETERS], Implausible::NoCertificate),
        "tls.key" => {
            (PRIVATE_KEY, &[CERTIFICATE, REQUEST, PARAMETERS, PUBLIC_KEY], Implausible::NoPrivateKey)
        }
        _ => return None,
    };

    let value = secret.value(key)?;
    if is_tls(secret) && is_encoded_twice(key, value) {
        return Some(Implausible::EncodedTwice);
    }
    let is_pair = secret.value("tls.crt").is_some() && secret.value("tls.key").is_some();
    if !(is_tls(secret) || is_pair) || may_hide_blocks(value) {
        return None;
    }

    let mut defect = None;
    for block in blocks(value) {
        if unusable.iter().any(|label| block.is(label)) {
            defect = defect.or(Some(wrong_kind));
        } else if block.is(wanted) && block.is_cut_off() {
            defect = Some(Implausible::CutOff);
        } else {
            // One block that may be usable is enough. Go, for example, skips a block without an end and loads the next.
            return None;
        }
    }
    defect
}

/// Whether `key` is the certificate or the private key of a TLS Secret, with all its PEM on one line. Go and OpenSSL refuse
/// that, but other programs accept it.
pub(crate) fn has_lost_line_breaks(secret: &SecretFacts, key: &str) -> bool {
    if !matches!(key, "tls.crt" | "tls.key") || !is_tls(secret) {
        return false;
    }
    let value = secret.value(key).unwrap_or_default().trim_ascii();
    !value.contains(&b'\n') && may_hide_blocks(value)
}

pub(crate) fn is_tls(secret: &SecretFacts) -> bool {
    secret.type_ == "kubernetes.io/tls"
}

fn lines(pem: &[u8]) -> impl Iterator<Item = &[u8]> {
    pem.split(|byte| *byte == b'\n').map(<[u8]>::trim_ascii)
}
