//! Reads regular files of bounded size. A device, a pipe or an endless kernel file could exhaust memory or block
//! forever, so each is rejected with an error that gives the reason.

use std::{
    fs::File,
    io::{Error, ErrorKind, Read, Result},
    path::Path,
};

/// The largest file that is read, in MiB. The largest sources and compiled files in use have some megabytes.
pub const MAX_MIB: u64 = 16;

/// Bytes read past the limit to detect a larger file. One is not enough, since some kernel files allow only aligned
/// reads.
const PAGE: u64 = 4096;

/// Reads a regular file of at most [`MAX_MIB`].
///
/// # Errors
///
/// If it cannot be read, is no regular file, or is larger.
pub fn read_bytes(path: &Path) -> Result<Vec<u8>> {
    // Check before opening, which blocks on a pipe without a writer.
    check_kind(&std::fs::metadata(path)?)?;
    let file = File::open(path)?;
    check_kind(&file.metadata()?)?;
    let limit = MAX_MIB << 20;
    let mut bytes = Vec::new();
    // The size in the metadata is unreliable: kernel files report 0.
    file.take(limit + PAGE).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > limit {
        return Err(Error::new(ErrorKind::FileTooLarge, format!("it is larger than {MAX_MIB} MiB")));
    }
    Ok(bytes)
}

/// Reads a regular file of at most [`MAX_MIB`] as UTF-8.
///
/// # Errors
///
/// As [`read_bytes`], and if it is not UTF-8.
pub fn read_text(path: &Path) -> Result<String> {
    String::from_utf8(read_bytes(path)?).map_err(|error| {
        let at = error.utf8_error().valid_up_to();
        Error::new(ErrorKind::InvalidData, format!("byte {at} is not UTF-8"))
    })
}

fn check_kind(metadata: &std::fs::Metadata) -> Result<()> {
    if metadata.is_file() {
        Ok(())
    } else if metadata.is_dir() {
        Err(Error::new(ErrorKind::IsADirectory, "it is a folder, not a file"))
    } else {
        Err(Error::new(ErrorKind::InvalidInput, "it is a device, a pipe or a socket, not a regular file"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused(path: &Path) -> String {
        read_text(path).unwrap_err().to_string()
    }

    #[test]
    fn only_regular_files_of_bounded_size_are_read() {
        let folder = tempfile::tempdir().unwrap();
        let at = |name: &str| folder.path().join(name);
        std::fs::write(at("text"), "contract A {}").unwrap();
        std::fs::write(at("latin"), b"ab\xe9").unwrap();
        File::create(at("sparse")).unwrap().set_len(20 << 30).unwrap();
        assert_eq!(read_text(&at("text")).unwrap(), "contract A {}");
        assert_eq!(refused(&at("latin")), "byte 2 is not UTF-8");
        assert_eq!(refused(&at("sparse")), "it is larger than 16 MiB");
        assert_eq!(refused(folder.path()), "it is a folder, not a file");
        assert_eq!(read_text(&at("none")).unwrap_err().kind(), ErrorKind::NotFound);
    }

    #[cfg(unix)]
    #[test]
    fn a_pipe_and_a_device_are_refused_without_being_opened() {
        let folder = tempfile::tempdir().unwrap();
        let pipe = folder.path().join("pipe");
        assert!(std::process::Command::new("mkfifo").arg(&pipe).status().unwrap().success());
        assert_eq!(refused(&pipe), "it is a device, a pipe or a socket, not a regular file");
        assert_eq!(refused(Path::new("/dev/zero")), "it is a device, a pipe or a socket, not a regular file");
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn the_limit_applies_to_kernel_files_without_a_size() {
        assert_eq!(refused(Path::new("/proc/self/pagemap")), "it is larger than 16 MiB");
    }
}
