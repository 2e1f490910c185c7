//! Old compilers shift the source maps of a contract that is compiled together with its factory.

use crate::{client::project::Project as Files, support::compilers::toolchain};
use bellwether_source::{
    compile::{Compiler, default_cache},
    project::Project,
};

#[test]
fn a_factory_does_not_change_the_source_map_of_its_product() {
    let product = "pragma solidity 0.5.17;
        contract A { uint128 a; uint128 b; function f(uint128 x) external { a += x; b -= a; } }";
    let toolchain = toolchain();
    let [alone, created] = ["", "contract Factory { function f() external { new A(); } }"].map(|factory| {
        let text = format!("{product}{factory}");
        let files = Files::files(&[("foundry.toml", "[profile.default]\noptimizer = true"), ("src/A.sol", &text)]);
        let root = files.root();
        let build =
            Compiler::sharing(&toolchain, &default_cache(), &root, &root, false).build(&Project::load(&root).unwrap());
        build.contract(build.find_contract("", "A").unwrap()).runtime.map.clone()
    });
    assert!(!alone.is_empty());
    assert_eq!(created, alone);
}
