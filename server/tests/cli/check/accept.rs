//! `bellwether accept` hides one change, until the base has its comment.

use super::{assert_says, check, report};
use crate::{base::Repository, support::executable};
use proptest::{
    prelude::*,
    sample::{Index, subsequence},
};
use std::{collections::BTreeSet, fs};

const FILE: &str = "src/Depot.sol";
const DEPOT: &str = "contract Depot {
    address keeper = msg.sender;
    bool closed;
    uint toll;
    uint cap;
    mapping(address => uint) crates;
    uint total;
    function close(bool on) external { require(msg.sender == keeper); closed = on; }
    function setToll(uint next) external {
        require(msg.sender == keeper, 'toll');
        toll = next;
    }

    function setCap(uint next) external {
        require(msg.sender == keeper, 'cap');
        cap = next;
    }
    function put(uint96 amount) external { crates[msg.sender] += amount; total += amount; }
    function take(uint96 amount) external {
        require(!closed);
        crates[msg.sender] -= amount;
        total -= amount;
    }
}";

/// The text to replace, its replacement, and the name of the change.
type Break = (&'static str, &'static str, &'static str);

const TOLL: Break = ("require(msg.sender == keeper, 'toll');", "", "setToll/access-opened");
const CAP: Break = ("require(msg.sender == keeper, 'cap');", "", "setCap/access-opened");
const LOCK: Break = ("require(!closed);", "", "take/lock-closed");
const SUM: Break = ("total -= amount;", "total -= amount / 2;", "take/sum-crates-total");
/// A second change of a function whose access is opened.
const TOLL_SUM: Break = ("toll = next;", "toll = next; total += 1;", "setToll/sum-crates-total");

pub(super) fn accept(repository: &Repository, place: &str, reason: &str) -> (i32, String) {
    let output = executable().args(["accept", place, reason]).current_dir(repository.0.root()).output().unwrap();
    (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

fn with_breaks(breaks: &[Break]) -> Repository {
    let repository = Repository::of(&[(FILE, DEPOT)]);
    for (old, new, _) in breaks {
        repository.edit(FILE, old, new);
    }
    repository
}

fn text(repository: &Repository) -> String {
    fs::read_to_string(repository.0.path(FILE)).unwrap()
}

/// The first arguments of the `accept` commands in a check's output.
fn printed_places(output: &str) -> Vec<String> {
    let commands = output.lines().filter_map(|line| line.split_once("bellwether accept "));
    commands.map(|(_, arguments)| arguments.split(' ').next().unwrap().to_owned()).collect()
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 4, max_shrink_iters: 0, ..ProptestConfig::default() })]

    #[test]
    #[ignore = "a long search"]
    fn accepting_any_break_leaves_the_others_failing(
        breaks in subsequence(vec![TOLL, CAP, LOCK, SUM, TOLL_SUM], 3..=5),
        choices in proptest::collection::vec(any::<Index>(), 5),
    ) {
        let repository = with_breaks(&breaks);
        let mut open = BTreeSet::from_iter(breaks.iter().map(|(.., name)| format!("{FILE}:{name}")));
        for choice in &choices[..breaks.len()] {
            let (code, output) = check(&repository, "");
            let printed = printed_places(&output);
            prop_assert!(code == 1 && printed.iter().all(|place| open.contains(place)), "{open:?}: {output}");
            // A change can be accepted before a check has printed it.
            let place = open.iter().nth(choice.index(open.len())).unwrap().clone();
            assert_says(accept(&repository, &place, "intended"), 0, &["Accepted"]);
            open.remove(&place);
        }
        assert_says(check(&repository, ""), 0, &["check passed"]);
    }
}

#[test]
fn the_rules_of_one_function_are_reported_together_and_accepted_apart() {
    let repository = with_breaks(&[LOCK, SUM]);
    let places = printed_places(&check(&repository, "").1);
    assert_eq!(places, [SUM.2, LOCK.2].map(|name| format!("{FILE}:{name}")));
    let line = format!("{FILE}:22");
    assert_says(accept(&repository, &line, "why"), 2, &["this line has 2 changes", &places[0], &places[1]]);

    assert_says(accept(&repository, &places[0], "why"), 0, &["Accepted take/sum-crates-total."]);
    assert_says(accept(&repository, &places[0], "why"), 0, &["is already accepted"]);
    assert_eq!(printed_places(&check(&repository, "").1), places[1..]);
}

#[test]
fn printed_lines_work_in_any_order_and_accept_no_contract() {
    for is_reversed in [false, true] {
        let repository = with_breaks(&[TOLL, CAP]);
        let report = report(&repository, "");
        let changes = report["changes"].as_array().unwrap().iter().filter(|change| change["severity"] == "warning");
        let mut places = Vec::from_iter(changes.map(|change| format!("{FILE}:{}", change["line"])));
        if is_reversed {
            places.reverse();
        }
        for outside in [2, 4] {
            assert_says(accept(&repository, &format!("{FILE}:{outside}"), "why"), 2, &["found no change on this line"]);
        }
        for place in &places {
            assert_says(accept(&repository, place, "open"), 0, &["Accepted"]);
        }
        let accepted = text(&repository);
        assert_eq!(accepted.matches("bellwether-ignore").count(), 2);
        for name in ["setToll", "setCap"] {
            assert!(accepted.contains(&format!("behaviour {name}/access-opened: open\n    function {name}")));
        }
    }
}

#[test]
fn an_acceptance_lapses_once_the_base_has_it() {
    for comment in ["behaviour: once", "behaviour take/lock-closed: once"] {
        let repository = with_breaks(&[]);
        repository.edit(FILE, "function take", &format!("// bellwether-ignore {comment}\n    function take"));
        repository.commit("");
        repository.edit(FILE, LOCK.0, LOCK.1);
        assert_says(check(&repository, ""), 1, &["while `closed` is true", "Depot.sol:20: the base already has this"]);
        assert_says(accept(&repository, &format!("{FILE}:{}", LOCK.2), "once"), 0, &["Accepted"]);
        assert_says(check(&repository, ""), 0, &["check passed"]);
    }
}

#[test]
fn a_function_that_always_reverts_is_accepted_apart_from_one_that_sometimes_does() {
    let repository = Repository::of(&[(FILE, DEPOT)]);
    repository.edit(FILE, "require(!closed);", "require(!closed && amount != 1);");
    assert_says(check(&repository, ""), 0, &["check passed"]);
    assert_says(accept(&repository, &format!("{FILE}:21"), "not one"), 0, &["Accepted take/now-reverts"]);
    repository.edit(FILE, "amount != 1", "cap != cap");
    let (code, output) = check(&repository, "");
    assert_eq!((code, printed_places(&output)), (1, vec![format!("{FILE}:take/always-reverts")]), "{output}");
    assert_says(accept(&repository, &format!("{FILE}:take/always-reverts"), "retired"), 0, &["Accepted"]);
    assert_says(check(&repository, ""), 0, &["check passed"]);
}

/// That check has no seed and several workers, so the change is one that every call of a stranger shows.
#[test]
fn a_line_is_checked_first_if_no_check_has_run() {
    let output = accept(&with_breaks(&[TOLL]), "src/Depot.sol:12", "open to all");
    assert_says(output, 0, &["it is checked first", "Accepted setToll/access-opened"]);
}

#[test]
fn bad_input_is_refused_and_line_endings_are_kept() {
    let repository = with_breaks(&[TOLL]);
    let path = repository.0.path(FILE);
    let source = text(&repository).replace('\n', "\r\n");
    fs::write(&path, &source).unwrap();
    assert_says(check(&repository, ""), 1, &[]);
    for (place, reason, error) in [
        ("src/Depot.sol", "why", "give a place such as"),
        ("src/Depot.sol:take/a b", "why", "give a place such as"),
        ("src/Gone.sol:12", "why", "does not exist"),
        ("src/Depot.sol:12", "<reason>", "the reason is missing"),
        ("src/Depot.sol:900", "why", "found no change on this line"),
        ("src/Depot.sol:gone/access-opened", "why", "the function of this change is gone"),
    ] {
        assert_says(accept(&repository, place, reason), 2, &[error]);
    }
    fs::write(&path, source.replace("uint cap;", "uint cap;\r\nuint spare;")).unwrap();
    assert_says(accept(&repository, "src/Depot.sol:12", "why"), 2, &["the line may have moved"]);

    fs::write(&path, &source).unwrap();
    assert_says(accept(&repository, "src/Depot.sol:12", "two\nlines"), 0, &["Accepted"]);
    assert_says(accept(&repository, "src/Depot.sol:13", "again"), 0, &["is already accepted"]);
    let comment = "    // bellwether-ignore behaviour setToll/access-opened: two lines\r\n    function setToll";
    assert_eq!(text(&repository), source.replace("    function setToll", comment));

    repository.edit(FILE, "function setToll", "function spare() external {}\r\n    function setToll");
    assert_says(check(&repository, ""), 1, &["this acceptance is for `setToll`, which does not follow it"]);
}

#[cfg(target_os = "linux")]
#[test]
#[ignore = "needs user namespaces"]
fn a_full_disk_or_a_read_only_file_keeps_the_old_text() {
    let project = crate::client::project::Project::files(&[]);
    let text = "contract A { function f() external {} }";
    let as_another_user = "chmod 444 A.sol; unshare --user";
    for (trouble, remedy) in [("cat /dev/zero >fill;", "free some space"), (as_another_user, "make it writable")] {
        let script = format!(
            "mount -t tmpfs -o size=65536 tmpfs \"$0\" && cd \"$0\" && printf '{text}' >A.sol; \
             {trouble} \"$1\" accept A.sol:f/result intended; cat A.sol"
        );
        let mut command = std::process::Command::new("unshare");
        command.args(["--user", "--map-root-user", "--mount", "sh", "-c", &script]).arg(project.root());
        let output = command.arg(env!("CARGO_BIN_EXE_bellwether")).output().unwrap();
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(errors.contains("A.sol cannot be written") && errors.contains(remedy), "{errors}");
        assert_eq!(output.stdout, text.as_bytes());
    }
}
