//! Reads a kubeconfig, and what it refers to, up to a limit. A wrong path may name a device or a dump.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;

use tokio::io::{AsyncRead, AsyncReadExt as _};

const MAX_BYTES: u64 = 64 << 20;

pub(super) fn read_file(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path)?.take(MAX_BYTES + 1).read_to_end(&mut bytes)?;
    within_limit(bytes)
}

pub(super) async fn read(source: impl AsyncRead + Unpin) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    source.take(MAX_BYTES + 1).read_to_end(&mut bytes).await?;
    within_limit(bytes)
}

fn within_limit(bytes: Vec<u8>) -> io::Result<Vec<u8>> {
    if bytes.len() as u64 > MAX_BYTES {
        return Err(io::Error::new(io::ErrorKind::FileTooLarge, "it is larger than 64 MiB"));
    }
    Ok(bytes)
}
