//! Symbolic links and executable files on every system.

use std::{io, path::Path};

/// Makes a link. On Windows that needs developer mode or an administrator.
pub fn symlink(target: impl AsRef<Path>, link: impl AsRef<Path>) -> io::Result<()> {
    #[cfg(unix)]
    return std::os::unix::fs::symlink(target, link);
    #[cfg(windows)]
    match link.as_ref().with_file_name("").join(&target).is_dir() {
        true => std::os::windows::fs::symlink_dir(target, link),
        false => std::os::windows::fs::symlink_file(target, link),
    }
}

/// Lets everyone run a file. Windows goes by the extension.
#[cfg_attr(windows, allow(unused_variables, reason = "nothing to do there"))]
pub fn make_executable(path: impl AsRef<Path>) {
    #[cfg(unix)]
    std::fs::set_permissions(path, std::os::unix::fs::PermissionsExt::from_mode(0o755)).unwrap();
}
