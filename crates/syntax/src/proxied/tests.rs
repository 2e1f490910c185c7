use super::*;
use proptest::prelude::*;

const SOURCES: &str = "contract Box {} contract Token {}
    contract Front { constructor(address admin, address code) {} fallback() external { code.delegatecall(msg.data); } }
    contract Lamp { address public implementation; constructor(address code) {} }
    library Wrap { function up(address code) internal returns (address) { return address(new ERC1967Proxy(code, '')); } }
    abstract contract Base { address kept; function made() internal virtual returns (address);
        function go() public { Wrap.up(made()); Wrap.up(kept); }
        function same(address a) internal returns (address b) { b = a; } }";

fn found(path: &str, script: &str) -> Vec<String> {
    let files = BTreeMap::from([("src/A.sol", SOURCES), (path, script)]);
    proxied_contracts(&files, &BTreeMap::new()).into_iter().map(|(_, name)| name).collect()
}

fn in_solidity(members: &str) -> Vec<String> {
    found("script/S.sol", &format!("import {{Box as Crate}} from '../src/A.sol'; contract S is Base {{ {members} }}"))
}

#[test]
fn only_the_implementation_is_behind_the_proxy() {
    for body in [
        "new Front(address(t), address(new Box(t)));",
        "Box b = new Crate{salt: 0}(); new ERC1967Proxy(address(b), abi.encodeCall(Box.init, (t)));",
        "same(address(t)); Wrap.up(same(address(new Box())));",
        "address a = address(t); a = address(new Box()); Wrap.up(a);",
        "d.token = t; d.box = new Box(); Wrap.up(address(d.box));",
        "(, Box b) = both(t); Wrap.up(address(b)); } function both(Token t) internal returns (Token, Box) { return (t, new Box());",
        "(x, y) = both(); Wrap.up(x); } function both() internal returns (Box b, Token t) { b = new Box(); t = new Token();",
        "Wrap.up(all(t).box); } function all(Token t) internal returns (All memory a) { a.token = t; a.box = new Box();",
        "All memory a = All({token: t, box: new Box()}); Wrap.up(a.box);",
        "All memory a = All(t, new Box()); Wrap.up(a.box); } struct All { Token token; Box box;",
        "Wrap.up(Create2.deploy(0, salt, abi.encodePacked(type(Box).creationCode, abi.encode(t))));",
        "make(bytes.concat(type(Front).creationCode, abi.encode(t, new Box())));",
        "bytes memory c = vm.getCode('A.sol:Box'); assembly { a := create(0, add(c, 32), mload(c)) } Wrap.up(a);",
        "kept = t == x ? address(new Box()) : y;",
        "new BeaconProxy(address(new Lamp(address(new Box()))), ''); new Lamp(address(t));",
        "Upgrades.deployTransparentProxy('A.sol:Box', address(t), '');",
        "vm.expectRevert(); vm.prank(a); p.upgradeTo(address(t)); p.upgradeTo(deployCode('out/A.sol/Box.json'));",
        "} function made() internal override returns (address) { return address(new Box());",
    ] {
        assert_eq!(
            in_solidity(&format!("function run() public {{ Token t = new Token(); {body} }}")),
            ["Box"],
            "{body}"
        );
    }
}

#[test]
fn javascript_is_followed_to_the_plugin() {
    for body in [
        "const F = await ethers.getContractFactory('Box')\nawait upgrades.deployProxy(F, [t])",
        "async function up(name: string) { return upgrades.deployBeacon(await ethers.getContractFactory(name)) }\nup('Box')",
        "async function all() { return { t, F: await getContractFactory('Box') } }\nconst { F } = await all(); upgrades.deployProxy(F)",
        "it('a', async () => { await hre.upgrades.upgradeProxy(t, new Box__factory(signer)); });",
        "await expect(upgrades.deployProxy(t)).to.be.rejected; deployProxy(artifacts.require('Box'))",
        "b = await ethers.deployContract('Box'); await (await getContractFactory('Front')).deploy(t.target, b.target)",
    ] {
        assert_eq!(
            found("test/a.ts", &format!("const t = await ethers.deployContract('Token')\n{body}")),
            ["Box"],
            "{body}"
        );
    }
}

proptest! {
    #[test]
    fn the_order_of_functions_is_irrelevant(members in Just(vec![
        "function a() public { x = new Box(); }",
        "function b() public { y = x; b(); }",
        "function c() public { Wrap.up(y); }",
        "function d() public { Token x = new Token(); }",
    ]).prop_shuffle()) {
        prop_assert_eq!(in_solidity(&members.join(" ")), ["Box"]);
    }

    #[test]
    fn broken_text_without_a_proxy_call_finds_nothing(
        text in r"((contract|function|constructor|const|async|await|new|return|import|expectRevert|Box|a|[(){}\[\].,;=?:']) ){0,40}",
    ) {
        prop_assert!(found("test/a.sol", &text).is_empty() && found("test/a.js", &text).is_empty());
    }
}

#[test]
fn a_contract_with_an_empty_fallback_is_no_proxy() {
    let members = "function run() public { new Staker(address(new Box())); } }
        contract Staker { constructor(address box) {} fallback() external payable {}
            function stake() external { adapter.delegatecall(data); }";
    assert!(in_solidity(members).is_empty());
}
