//! A contract's world on hover, and the note on a contract that cannot be deployed.

use crate::client::{
    Client,
    project::{Project, place, position},
};
use expect_test::expect;
use serde_json::{Value, json};

#[test]
fn an_undeployable_contract_is_reported_and_others_are_fuzzed() {
    let project = Project::files(&[
        ("foundry.toml", "[profile.default]\n"),
        (
            "src/A.sol",
            "pragma solidity ^0.8.20; contract A { constructor() { revert(); } function f() external pure { assert(false); } }",
        ),
        ("src/B.sol", "pragma solidity ^0.8.20; contract B { function f() external pure { assert(false); } }"),
    ]);
    let mut client = Client::open_folder(&project.root(), project.options());
    assert_eq!(client.diagnostics(&project.path("src/B.sol"))[0]["message"], "assertion can fail: f()");
    let told = "A is not fuzzed: its constructor always fails: revert without a reason";
    client.status_with(
        |status| {
            (&status["message"], &status["contracts"], &status["notFuzzed"]) == (&json!(told), &json!(1), &json!(1))
        },
        "one contract that is fuzzed and one that is not",
    );
    assert_eq!(client.told, [told]);
    assert_eq!(client.diagnostics(&project.path("src/A.sol"))[0]["code"], "not-fuzzed");
    client.shut_down();
}

#[test]
fn an_unfuzzed_contract_has_a_note_until_it_deploys() {
    let source = "pragma solidity ^0.8.20;
// Pool takes a token.
contract Pool {
    constructor(address token_) {
        require(token_.code.length > 0, \"token is not a contract\");
        require(keccak256(msg.data) == 0, \"never\");
    }
    function f() external {}
}
";
    let project = Project::files(&[("foundry.toml", "[profile.default]\n"), ("src/Pool.sol", source)]);
    let pool = project.path("src/Pool.sol");
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&pool);
    let note = client.diagnostics(&pool).remove(0);
    assert_eq!(note["range"]["start"], position(source, "Pool {"));
    assert_eq!(
        (&note["severity"], &note["source"], &note["code"], &note["message"]),
        (
            &json!(3),
            &json!("bellwether"),
            &json!("not-fuzzed"),
            &json!(
                "Pool is not fuzzed: token_ must be a contract: revert \"token is not a contract\". To have it fuzzed, deploy it in \
                 a test's `setUp()` or describe it in `[world]`: the quick fixes write a draft. To silence this note, add its file to `bellwether.exclude`."
            )
        )
    );
    let status = client.status("quiet");
    assert_eq!((&status["contracts"], &status["notFuzzed"], &status["findings"]), (&json!(0), &json!(1), &json!(0)));
    // The fix clears the note.
    let mended =
        source.replace("token_.code.length > 0", "token_.code.length == 0").replace("== 0, \"never", "!= 0, \"never");
    client.save(&pool, &mended);
    assert_eq!(client.diagnostics(&pool), [] as [Value; 0]);
    client.shut_down();
}

#[test]
fn a_contracts_hover_shows_its_world() {
    let source = "pragma solidity ^0.8.20;
interface IFeed { function price() external view returns (uint256); }
contract Token { Pool pool; function connect(Pool pool_) external { pool = pool_; } }
contract Pool {
    constructor(Token token_, IFeed feed_) {}
    function f() external {}
}
";
    let project = Project::files(&[("foundry.toml", "[profile.default]\n"), ("src/Pool.sol", source)]);
    let pool = project.path("src/Pool.sol");
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&pool);
    client.status("quiet");
    let hover = client.request("textDocument/hover", place(&pool, &position(source, "Pool {\n")));
    expect![[r#"
        Fuzzed as `Pool(token_ = token, feed_ = a stand-in for IFeed)`

        with

        - `feed = a stand-in for IFeed`
        - `token = Token()`

        after

        - `token.connect(pool)`
    "#]]
    .assert_eq(hover["contents"]["value"].as_str().unwrap());
    let of_function = client.request("textDocument/hover", place(&pool, &position(source, "f() external")));
    assert!(!of_function.to_string().contains("Fuzzed as"), "{of_function}");
    client.shut_down();
}

#[test]
fn a_contracts_hover_shows_the_world_of_a_test_too() {
    let source = "pragma solidity ^0.8.20;
contract Token { address owner = msg.sender; }
contract Pool { constructor(Token token_) {} function f() external {} }
";
    let test = "pragma solidity ^0.8.20;
import {Pool, Token} from \"../src/Pool.sol\";
contract PoolTest {
    Token gold;
    Pool pool;
    function setUp() public { gold = new Token(); pool = new Pool(gold); }
    function test_pool() public {}
}
";
    let files = [("foundry.toml", "[profile.default]\n"), ("src/Pool.sol", source), ("test/Pool.t.sol", test)];
    let project = Project::files(&files);
    let pool = project.path("src/Pool.sol");
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&pool);
    client.status("quiet");
    let hover = client.request("textDocument/hover", place(&pool, &position(source, "Pool {")));
    expect![[r#"
        Fuzzed as `Pool(token_ = token)`

        with

        - `token = Token()`

        And as `Pool, in the world that setUp() of PoolTest makes`

        with

        - `PoolTest = PoolTest()`
        - `gold = Token, as setUp() creates it`

        after

        - `forge: PoolTest.setUp()`
    "#]]
    .assert_eq(hover["contents"]["value"].as_str().unwrap());
    client.shut_down();
}
