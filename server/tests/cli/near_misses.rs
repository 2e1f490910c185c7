//! Comments that are meant as annotations and cannot be checked: each gets a note, and the others are still checked.

fn report(source: &str) -> String {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("A.sol"), format!("pragma solidity ^0.8.20;\n{source}")).unwrap();
    let mut command = crate::support::executable();
    command.args(["fuzz", "--executions", "1000", "--workers", "1", "--seed", "1"]);
    let output = command.current_dir(folder.path()).output().unwrap();
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

#[test]
fn a_near_miss_in_a_file_without_annotations_gets_a_note() {
    let text = report("contract A { uint n;\n/// if_succeeds n < 9;\nfunction set(uint to) external { n = to; } }");
    assert!(text.contains("write `#if_succeeds`") && text.contains("0 of 1 held") && !text.contains('✓'), "{text}");
}

#[test]
fn an_error_names_the_identifier_and_the_nearest() {
    let text = report(&format!(
        "abstract contract Base {{ uint private supply; }}
        contract A is Base {{
            struct Loan {{ uint debt; }}
            mapping(address => Loan) loans;
            /// #if_succeeds suply > 0;
            /// #if_succeeds amont > 0;
            /// #if_succeeds loans[msg.sender].det > 0;
            /// #if_succeeds owed() > 0;
            /// #if_succeeds \"{}\" true;
            /// @dev #if_succeeds amount < 9;
            function borrow(uint amount) external {{ loans[msg.sender].debt = amount; }}
            function owed() external view returns (uint) {{ return loans[msg.sender].debt; }}
        }}",
        "x".repeat(1 << 20)
    ));
    for expected in [
        "`suply` is not declared; did you mean `supply`?",
        "`amont` is not declared; did you mean `amount`?",
        "`det` is not a member of `loans[msg.sender]`; did you mean `debt`?",
        "did you mean `this.owed`?",
        "more than 1000 bytes",
        "postcondition can be broken",
    ] {
        assert!(text.contains(expected) && text.len() < 10_000, "{expected} in {text:.10000}");
    }
}
