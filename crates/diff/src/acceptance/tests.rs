use super::*;
use proptest::prelude::*;

const SOURCE: &str = "pragma solidity ^0.8.20;
interface IBank { function take(uint amount) external; }
function half(uint x) pure returns (uint) { return x / 2; }
abstract contract Bank {
    constructor() {}
    receive() external payable {}
    modifier guarded() { _; }
    function take(uint amount) external {
        amount;
    }
    function take() external {} function put() external {}
}
";
const NAMES: [&str; 9] = ["half", "Bank", "constructor", "receive", "guarded", "take", "take.2", "put", "file"];

fn accept(text: &str, change: &str, reason: &str) -> String {
    let declaration = Declaration::of_change(text, change).unwrap();
    let (before, after) = text.split_at(declaration.start as usize);
    format!("{before}{}{after}", declaration.acceptance(text, change, reason))
}

fn between(before: &str, after: &str) -> Acceptances {
    let [before, after] = [before, after].map(Arc::<str>::from);
    Acceptances::between([(Path::new("A.sol"), &before)], [(Path::new("A.sol"), &after)], "HEAD")
}

fn covers(acceptances: &Acceptances, change: &str, line: u32) -> bool {
    acceptances.reason(Path::new("A.sol"), change, [line; 2]).is_some()
}

#[test]
fn declarations_have_unique_names() {
    assert_eq!(Vec::from_iter(Declaration::all_in(SOURCE).into_iter().map(|it| it.name)), NAMES);
}

proptest! {
    #[test]
    fn acceptances_cover_their_own_changes_in_any_order(
        accepted in proptest::collection::vec((0..NAMES.len(), 0..2), 0..8),
        end in proptest::sample::select(vec!["\n", "\r\n", "\r"]),
    ) {
        let change = |(declaration, rule): (usize, i32)| format!("{}/rule-{rule}", NAMES[declaration]);
        let base = SOURCE.replace('\n', end);
        let text = accepted.iter().fold(base.clone(), |text, it| accept(&text, &change(*it), "intended"));
        let acceptances = between(&base, &text);
        prop_assert_eq!(&acceptances.stale, &[]);
        for candidate in (0..NAMES.len()).flat_map(|declaration| [(declaration, 0), (declaration, 1)]) {
            for line in 1..30 {
                prop_assert_eq!(covers(&acceptances, &change(candidate), line), accepted.contains(&candidate));
            }
        }
        let committed = between(&text, &text);
        prop_assert_eq!((committed.live.len(), committed.stale.len()), (0, accepted.len()));
    }
}

#[test]
fn a_comment_without_a_name_covers_the_edit_that_adds_it() {
    let comment = "// bellwether-ignore behaviour: intended\n    ";
    let above = |text: &str, code: &str| text.replace(code, &format!("{comment}{code}"));
    let first = above(SOURCE, "function take(uint amount) external {");
    assert!(covers(&between(SOURCE, &first), "take/storage", 10));
    assert!(!covers(&between(SOURCE, &first), "put/storage", 12));
    assert_eq!(between(&first, &first.replace("amount;", "")).live, []);
    assert_eq!(between(&first, &first.replace(" take(", " withdraw(")).live, []);

    // The same words are new above another function, whether the first comment stays or not.
    for text in [&first, SOURCE] {
        let live = between(&first, &above(text, "modifier guarded")).live;
        std::assert_matches!(&live[..], [only] if only.declaration.as_deref() == Some("guarded"));
    }
}

#[test]
fn an_acceptance_does_not_pass_to_the_next_function() {
    let text = accept(SOURCE, "guarded/access-opened", "open").replace("modifier guarded() { _; }", "");
    let Acceptances { live, stale } = between(SOURCE, &text);
    assert_eq!(live, []);
    assert!(stale[0].message.starts_with("this acceptance is for `guarded`, which does not follow it"));
}

#[test]
fn a_removal_takes_the_comment_and_no_code() {
    let removed = |text: &str| {
        let span = Acceptance::all_in(Path::new("A.sol"), &text.into())[0].removal?;
        Some(format!("{}{}", &text[..span.start as usize], &text[span.end as usize..]))
    };
    for end in ["\n", "\r\n"] {
        let source = SOURCE.replace('\n', end);
        assert_eq!(removed(&accept(&source, "take/storage", "why")).as_ref(), Some(&source));
        assert_eq!(removed(&source.replace("amount;", "amount; // bellwether-ignore behaviour: why")), Some(source));
    }
    assert_eq!(removed("// bellwether-ignore behaviour, assertion: why\nx;"), None);
    assert_eq!(removed("/* Note.\n bellwether-ignore behaviour: why */\nx;"), None);
}
