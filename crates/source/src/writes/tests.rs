use super::{replace::stage, *};
use crate::secrets::record_read;
use bellwether_syntax::Span;
use std::{fs, path::Path};

fn change(path: &Path, after: &str) -> FileChange {
    FileChange { path: path.to_owned(), before: read(path).unwrap(), after: after.to_owned() }
}

fn text(path: &Path) -> String {
    fs::read_to_string(path).unwrap()
}

#[test]
fn only_a_missing_file_reads_as_none() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("A.t.sol");
    assert_eq!(read(&file), Ok(None));
    fs::write(&file, "").unwrap();
    assert_eq!(read(&file), Ok(Some(String::new())));
    fs::write(&file, b"// one\n// caf\xe9\n").unwrap();
    assert_eq!(read(&file), Err("is not UTF-8 (line 2)".to_owned()));
    let why = read(folder.path()).unwrap_err();
    assert!(why.starts_with("cannot be read ("), "{why}");
}

#[test]
fn a_change_creates_or_replaces_and_leaves_no_temporary_file() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("test/A.t.sol");
    for after in ["one", "two"] {
        save(&[change(&file, after)]).unwrap();
        assert_eq!(text(&file), after);
    }
    assert_eq!(fs::read_dir(folder.path().join("test")).unwrap().count(), 1);
}

#[test]
fn no_change_is_made_if_one_file_was_saved_created_or_deleted_meanwhile() {
    let folder = tempfile::tempdir().unwrap();
    let [file, support] = ["A.t.sol", "Support.sol"].map(|name| folder.path().join(name));
    let refusal = |changes: &[FileChange]| save(changes).unwrap_err().to_string();

    let changes = [change(&file, "ours"), change(&support, "ours")];
    fs::write(&file, "created").unwrap();
    assert!(refusal(&changes).contains("A.t.sol has changed"));

    let changes = [change(&file, "ours"), change(&support, "ours")];
    fs::write(&file, "saved").unwrap();
    assert!(refusal(&changes).contains("A.t.sol has changed"));
    assert_eq!(text(&file), "saved");

    fs::remove_file(&file).unwrap();
    assert!(refusal(&changes).contains("A.t.sol was deleted"));
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 0);
}

#[test]
fn a_secret_is_refused_in_a_change_and_masked_in_results() {
    let secret = "tok_3Kd8Wq5Zm1Xv7Rb4Ny9c";
    record_read("GATE", secret, "", std::iter::empty());
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("A.t.sol");
    let error = save(&[change(&file, &format!("Bearer {secret}"))]).unwrap_err().to_string();
    assert!(error.contains("A.t.sol would contain [secret GATE]") && !file.exists(), "{error}");

    write_output(&file, secret).unwrap();
    assert_eq!(text(&file), "[secret GATE]");
    write_cache(&file, &format!("[\"{secret}\"]")).unwrap();
    assert_eq!(text(&file), "[\"[secret GATE]\"]");

    fs::write(&file, format!("// {secret}\n")).unwrap();
    save(&[change(&file, &format!("// {secret}\n// more\n"))]).unwrap();
}

#[test]
fn an_edit_may_not_break_a_source_that_parses() {
    let edit = |source: &str, new: &str| {
        let edits = [(Span::new(12, 12), new.to_owned()), (Span::new(9, 10), "B".to_owned())];
        FileChange::of_edits(Path::new("A.sol"), source, &edits).map(|change| change.after)
    };
    assert_eq!(edit("contract A {}", "uint x;").unwrap(), "contract B {uint x;}");
    assert!(matches!(edit("contract A {}", "/* open"), Err(WriteError::Syntax(_))));
    assert_eq!(edit("contract A {", "uint x;").unwrap(), "contract B {uint x;");
}

#[test]
fn only_the_temporary_files_of_dead_processes_are_removed() {
    let folder = tempfile::tempdir().unwrap();
    let (dead, own) = (folder.path().join(format!("{HALF_WRITTEN}a")), folder.path().join(".tmp-of-the-user"));
    [&dead, &own].iter().for_each(|path| fs::write(path, "").unwrap());
    let alive = stage(&own, "").unwrap();
    remove_half_written(folder.path());
    assert_eq!([dead.as_path(), own.as_path(), alive.path()].map(Path::exists), [false, true, true]);
}

#[cfg(unix)]
#[test]
fn a_change_keeps_permissions_and_symlinks_and_respects_read_only() {
    use std::os::unix::fs::{PermissionsExt, symlink};
    let folder = tempfile::tempdir().unwrap();
    let (file, link) = (folder.path().join("A.t.sol"), folder.path().join("link"));
    symlink(&file, &link).unwrap();
    save(&[change(&link, "old")]).unwrap();
    fs::set_permissions(&file, PermissionsExt::from_mode(0o640)).unwrap();
    save(&[change(&link, "new")]).unwrap();
    assert!(link.is_symlink());
    assert_eq!(text(&file), "new");
    assert_eq!(file.metadata().unwrap().permissions().mode() & 0o777, 0o640);

    fs::set_permissions(&file, PermissionsExt::from_mode(0o440)).unwrap();
    // Root can write it regardless.
    let may = fs::File::options().write(true).open(&file).is_ok();
    assert_eq!(save(&[change(&file, "newer")]).is_ok(), may);
    assert_eq!(text(&file), if may { "newer" } else { "new" });
}
