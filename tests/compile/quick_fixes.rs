//! Each quick fix, applied to generated sources with odd comments, tabs and line endings: the result parses, and no other token
//! changes.

use bellwether_diff::{Acceptance, Declaration};
use bellwether_source::{
    compile::{AnnotationFix, Comments, Span},
    writes::FileChange,
};
use bellwether_syntax::{
    edits::{comment_above, comment_before, move_behind},
    parses,
    tokens::tokens,
};
use proptest::{prelude::*, sample::select};
use std::path::Path;

const MEMBERS: [&str; 6] = [
    "uint256 public first;",
    "uint128 public fee;",
    "string public note = \"/* // no comment\";",
    "uint256 public last;",
    "function take(uint256 a) external {",
    "first = a; }",
];

/// What may stand between two members.
const FILLERS: [&str; 18] = [
    "\n",
    "\n",
    "\n\n",
    "\t",
    " ",
    "\n\t",
    "\n    ",
    "// é \" ; /*\n",
    "/* uint256 old; */",
    "/*\n no stars\n uint256 old;\n */",
    "/**\n\t* @dev Stars. //\n\t*/",
    "/// @dev 🦀\n",
    "// #if_succeeds a > 0\n",
    "/* #assert a >\n 0; */",
    "/// @inheritdoc I #if_succeeds a > 0;\n",
    "/** @inheritdoc I\n #if_succeeds a > 0; */",
    "// bellwether-ignore behaviour take/result: intended\n",
    "/* bellwether-ignore behaviour: intended */",
];

fn source() -> impl Strategy<Value = String> {
    let filler = prop::collection::vec(select(&FILLERS[..]), 0..4).prop_map(|parts| parts.concat());
    (prop::collection::vec(filler, MEMBERS.len()), any::<bool>()).prop_map(|(fillers, is_crlf)| {
        let body =
            String::from_iter(fillers.iter().zip(MEMBERS).flat_map(|(filler, member)| [filler.as_str(), member]));
        format!("contract A {{{body}\n}}\n").replace('\n', if is_crlf { "\r\n" } else { "\n" })
    })
}

fn words(text: &str) -> Vec<&str> {
    tokens(text).into_iter().map(|token| token.text).collect()
}

fn comments(text: &str) -> Vec<&str> {
    let mut comments = Vec::from_iter(Comments::of(text).spans().map(|span| span.text(text)));
    comments.sort_unstable();
    comments
}

/// The span that solc gives a declaration, which leaves out its `;`.
fn span_of(text: &str, member: &str) -> Span {
    let start = text.find(member).unwrap();
    Span::new(start as u32, (start + member.len() - 1) as u32)
}

fn insertion(at: usize, text: String) -> Vec<(Span, String)> {
    vec![(Span::new(at as u32, at as u32), text)]
}

#[track_caller]
fn applied(text: &str, edits: &[(Span, String)]) -> String {
    let after = FileChange::of_edits(Path::new("A.sol"), text, edits).unwrap().after;
    let bare_line_feeds = after.matches('\n').count() - after.matches("\r\n").count();
    assert!(parses(&after) && (bare_line_feeds == 0 || !text.contains("\r\n")), "{after:?}");
    after
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn a_moved_variable_takes_whole_comments_and_no_other_code(text in source()) {
        if let Some(edits) = move_behind(&text, span_of(&text, MEMBERS[1]), span_of(&text, MEMBERS[3])) {
            let after = applied(&text, &edits);
            let expected = format!("contract A {{ {} }}", [0, 2, 3, 1, 4, 5].map(|at| MEMBERS[at]).join(" "));
            prop_assert_eq!(words(&after), words(&expected));
            prop_assert_eq!(comments(&after), comments(&text));
        }
    }

    #[test]
    fn a_suppression_or_a_suggestion_adds_one_comment(text in source()) {
        let comment = "// bellwether-ignore assertion: intended";
        let above = text.match_indices('\n').filter_map(|(at, _)| Some((at + 1, comment_above(&text, at + 1, comment)?)));
        let starts = MEMBERS.map(|member| text.find(member).unwrap());
        let before = starts.map(|start| (start, comment_before(&text, start, comment)));
        for (at, new) in above.chain(before) {
            let after = applied(&text, &insertion(at, new));
            let mut expected = [comments(&text), vec![comment]].concat();
            expected.sort_unstable();
            prop_assert_eq!(words(&after), words(&text));
            prop_assert_eq!(comments(&after), expected);
        }
    }

    #[test]
    fn an_acceptance_is_added_and_deleted_alone(text in source()) {
        let count = |text: &str| Acceptance::all_in(Path::new("A.sol"), &text.into()).len();
        let declaration = Declaration::of_change(&text, "take/new").unwrap();
        let after = applied(&text, &insertion(declaration.start as usize, declaration.acceptance(&text, "take/new", "why")));
        prop_assert_eq!((words(&after), count(&after)), (words(&text), count(&text) + 1));

        for removal in Acceptance::all_in(Path::new("A.sol"), &text.as_str().into()).iter().filter_map(|it| it.removal) {
            let after = applied(&text, &[(removal, String::new())]);
            prop_assert_eq!((words(&after), count(&after)), (words(&text), count(&text) - 1));
        }
    }

    #[test]
    fn the_fix_of_an_annotation_changes_only_comments(text in source()) {
        for fix in AnnotationFix::of_near_misses(&text).into_iter().chain(AnnotationFix::of_inherited_documentation(&text)) {
            let after = applied(&text, &fix.edits);
            prop_assert_eq!(words(&after), words(&text), "{}", fix.title);
        }
    }
}

#[test]
fn a_variable_moves_with_the_comments_that_belong_to_it() {
    let text =
        "contract A {\n\tuint a; // Of a.\n\t// Apart.\n\n\t/*\n\tOf b.\n\t*/\n\tuint b; // Too.\n\tuint c;\n}\n";
    let edits = move_behind(text, span_of(text, "uint b;"), span_of(text, "uint c;")).unwrap();
    let moved =
        "contract A {\n\tuint a; // Of a.\n\t// Apart.\n\n\tuint c;\n\t/*\n\tOf b.\n\t*/\n\tuint b; // Too.\n}\n";
    assert_eq!(applied(text, &edits), moved);
}
