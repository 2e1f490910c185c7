//! Two git [`Branches`] of the project, which have the same failing assertion at different lines.

use crate::{
    client::{Client, PATIENCE, uri},
    edits::Edits,
    sites::Site,
};
use serde_json::json;
use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
    process::Command,
    time::{Duration, Instant},
};

const ASSERTION: &str = "assert(msg.data.length == 99999);";
/// The saves whose texts are committed on the second branch. Each starts a round, and so may be in another file.
const SAVES_OF_SECOND: [u32; 3] = [900_000, 900_010, 900_020];

pub(crate) struct Branches {
    root: PathBuf,
    /// The file with the assertion.
    pub(crate) file: PathBuf,
    is_on_second: bool,
}

impl Branches {
    /// Makes the project a git repository, and leaves it on the first branch.
    pub(crate) fn create(root: &Path, seed: u64) -> Self {
        let Site { file, line, .. } = Edits::of(root, seed).any_site();
        let branches = Self { root: root.to_owned(), file: root.join(file), is_on_second: false };
        branches.insert(line, ASSERTION);
        let _ = fs::remove_dir_all(root.join(".git"));
        branches.git(&["init", "--initial-branch", "first"]);
        branches.commit();

        branches.git(&["checkout", "-b", "second"]);
        let mut edits = Edits::of(root, seed + 1);
        for (path, text) in SAVES_OF_SECOND.map(|number| edits.save(number)) {
            fs::write(path, text).unwrap();
        }
        branches.insert(1, "// The second branch.");
        branches.commit();
        branches.git(&["checkout", "first"]);
        branches
    }

    /// Discards the edits, checks out the other branch, and tells the server what an editor would.
    pub(crate) fn switch(&mut self, client: &mut Client, open: &BTreeSet<PathBuf>) {
        self.is_on_second = !self.is_on_second;
        let branch = if self.is_on_second { "second" } else { "first" };
        let changed = self.git(&["diff", "--name-only", branch]);
        self.git(&["checkout", "--force", branch]);

        let changed = Vec::from_iter(changed.lines().map(|file| self.root.join(file)));
        let events = Vec::from_iter(changed.iter().map(|path| json!({ "uri": uri(path), "type": 2 })));
        client.notify("workspace/didChangeWatchedFiles", json!({ "changes": events }));
        for path in changed.iter().filter(|path| open.contains(*path)) {
            client.change(path, json!([{ "text": fs::read_to_string(path).unwrap() }]));
        }
    }

    /// Whether the assertion's hover shows its finding now.
    pub(crate) fn is_reported(&self, client: &mut Client) -> bool {
        let line = fs::read_to_string(&self.file).unwrap().lines().position(|line| line == ASSERTION).unwrap();
        let at = json!({ "textDocument": { "uri": uri(&self.file) }, "position": { "line": line, "character": 1 } });
        let hover = client.request("textDocument/hover", at);
        client.discard_unread();
        hover.to_string().contains("assertion can fail")
    }

    /// Returns whether the finding was shown in time.
    pub(crate) fn wait_for_finding(&self, client: &mut Client) -> bool {
        let deadline = Instant::now() + PATIENCE;
        while !self.is_reported(client) {
            if Instant::now() > deadline {
                return false;
            }
            std::thread::sleep(Duration::from_secs(1));
        }
        true
    }

    fn insert(&self, line: usize, code: &str) {
        let (text, code) = (fs::read_to_string(&self.file).unwrap(), format!("{code}\n"));
        let mut lines = Vec::from_iter(text.split_inclusive('\n'));
        lines.insert(line, &code);
        fs::write(&self.file, lines.concat()).unwrap();
    }

    fn commit(&self) {
        self.git(&["add", "--all"]);
        self.git(&["-c", "user.name=bench", "-c", "user.email=", "commit", "--message", "Edit"]);
    }

    fn git(&self, arguments: &[&str]) -> String {
        let output = Command::new("git").args(arguments).current_dir(&self.root).output().unwrap();
        assert!(output.status.success(), "git {arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap()
    }
}
