use super::*;
use expect_test::expect;

fn item(name: &str, text: &str) -> Item {
    Item { name: name.to_owned(), text: text.to_owned() }
}

/// A test that calls a function of a vault with this fee.
fn draft(fee: u32, function: &str) -> Draft {
    let test = format!("    function test_skim() public {{\n        vm.{function}(alice);\n    }}\n");
    let members = vec![format!("function {function}(address) external;")];
    Draft {
        pragmas: vec!["solidity ^0.8.20".to_owned()],
        imports: vec![Import::Names(vec!["Vault".to_owned()], "\"../src/Vault.sol\"".to_owned())],
        contract: "VaultRegressionTest".to_owned(),
        variables: vec![item("vm", "    Vm vm;\n"), item("vault", "    Vault vault;\n")],
        set_up: Some(item(
            "setUp",
            &format!("    function setUp() public {{\n        vault = new Vault({fee});\n    }}\n"),
        )),
        test: Some(item("test_skim", &test)),
        cheatcodes: Some(Declaration { keyword: "interface", name: "Vm".to_owned(), members }),
        ..Draft::default()
    }
}

fn added(text: &str, draft: &Draft) -> String {
    place(text, draft, false).unwrap().apply(text)
}

#[test]
fn a_contract_that_the_file_knows_by_another_name_is_imported() {
    for (head, count) in [
        ("import {Vault} from \"../src/Vault.sol\";", 1),
        ("import {Vault as V} from \"../src/Vault.sol\";", 1),
        ("import * as All from \"../src/Vault.sol\"; contract T { All.Vault vault; }", 1),
        ("import \"../src/Vault.sol\"; contract T { Vault vault; }", 0),
    ] {
        assert_eq!(added(head, &draft(1, "prank")).matches("import {Vault} from").count(), count, "{head}");
    }
}

#[test]
fn tests_of_one_world_share_a_contract_and_another_world_gets_its_own() {
    let mut second = draft(1, "label");
    second.variables.push(item("alice", "    address alice;\n"));
    let text = added(&added(&file(&draft(1, "prank")), &second), &draft(2, "prank"));
    expect![[r#"
        // SPDX-License-Identifier: UNLICENSED
        pragma solidity ^0.8.20;

        import {Vault} from "../src/Vault.sol";

        contract VaultRegressionTest {
            Vm vm;
            Vault vault;
            address alice;

            function setUp() public {
                vault = new Vault(1);
            }

            function test_skim() public {
                vm.prank(alice);
            }

            function test_skim_2() public {
                vm.label(alice);
            }
        }

        interface Vm {
            function prank(address) external;
            function label(address) external;
        }

        contract VaultRegressionTest2 {
            Vm vm;
            Vault vault;

            function setUp() public {
                vault = new Vault(2);
            }

            function test_skim_3() public {
                vm.prank(alice);
            }
        }
    "#]]
    .assert_eq(&text);
}

#[test]
fn the_same_test_is_not_added_twice_after_a_rename_or_a_new_layout() {
    let text = file(&draft(1, "prank")).replace("test_skim", "test_mine").replace("\n        vm", " /* note */ vm");
    let placed = place(&text, &draft(1, "prank"), false).unwrap();
    assert_eq!((placed.name.as_str(), placed.insertions.len()), ("test_mine", 0));
}

#[test]
fn a_declaration_gives_way_to_the_files_own() {
    let mut attack = draft(1, "prank");
    attack.declarations.push(item("Attacker", "contract Attacker { uint256 pending; }\n"));
    attack.test = Some(item("test_a", "    function test_a() public { new Attacker(); f(\"Attacker\"); }\n"));
    let text = added("contract Attacker {}\n", &attack);
    assert!(text.contains("new Attacker2(); f(\"Attacker\");") && text.contains("contract Attacker2 {"), "{text}");
    assert!(place(&text, &attack, false).unwrap().insertions.is_empty(), "{text}");
}

#[test]
fn one_insertion_goes_to_the_end_if_the_test_needs_more_than_a_function() {
    let text = file(&draft(1, "prank"));
    let placed = place(&text, &draft(1, "label"), true).unwrap();
    let [(offset, inserted)] = &placed.insertions[..] else { panic!("{placed:?}") };
    assert_eq!(*offset, text.len());
    assert!(inserted.contains("    Vm2 vm;") && inserted.contains("interface Vm2 {"), "{inserted}");
}

#[test]
fn a_file_that_cannot_take_a_test_says_why() {
    let why = |text: &str| place(text, &Draft { is_in_place: true, ..draft(1, "prank") }, false).unwrap_err();
    assert_eq!(why("contract A { function f() {"), "has a brace that is never closed");
    assert_eq!(why("contract A {}}"), "has a closing brace too many");
    assert_eq!(why("contract A"), "ends in the middle of a declaration");
    assert_eq!(why("contract A {} /* b"), "has a comment that is never closed");
    assert_eq!(why("contract A {}"), "has no contract VaultRegressionTest");
}

proptest::proptest! {
    #[test]
    fn the_users_code_stays_and_the_test_is_found_again(
        gaps in proptest::collection::vec(proptest::sample::select(&[" ", "\n", "\r\n", " // }\n", " /* é { */ "][..]), 9),
    ) {
        let words = ["pragma solidity ^0.8.0;", "import \"a\";", "contract VaultRegressionTest", "{", "string s = \"}\";", "function f() public {}", "}", "library L {", "}"];
        let text = String::from_iter(words.iter().zip(&gaps).flat_map(|(word, gap)| [*word, *gap]));
        let test = Draft { is_in_place: true, ..draft(1, "prank") };
        let after = added(&text, &test);
        let parsed = Existing::read(&after).unwrap();
        proptest::prop_assert!(words.iter().all(|word| parsed.has(None, word)), "{}", after);
        proptest::prop_assert!(parsed.has(None, "import {Vault} from") && parsed.has(None, "Vault vault;"), "{}", after);
        proptest::prop_assert!(place(&after, &test, false).unwrap().insertions.is_empty(), "{}", after);
    }
}
