//! An adapter is a generated Foundry test through which forge searches for a bug that the set states in another tool's
//! terms. It is made from names in the list, and knows nothing about the calls that lead to the bug.

use crate::set::{Deployment, ForgeRun, ForgeTest};
use std::{fs, io, path::Path};

const FILE: &str = "adapter/Adapter.t.sol";

/// The test that forge runs.
pub(super) struct Entry {
    pub(super) file: String,
    pub(super) contract: String,
    pub(super) test: String,
}

/// Writes the adapter into a copy of the project, if the run needs one.
pub(super) fn write(copy: &Path, run: &ForgeRun) -> io::Result<Entry> {
    let (test, source) = match &run.test {
        ForgeTest::Own { contract, test } => {
            return Ok(Entry { file: run.file.clone(), contract: contract.clone(), test: test.clone() });
        }
        ForgeTest::Invariants { contract, invariants } => ("invariant_adapted", all_invariants(contract, invariants)),
        ForgeTest::Symbolic { contract, test, parameters } => ("test_adapted", symbolic(contract, test, parameters)),
        ForgeTest::Property { contract, property, senders } => {
            ("invariant_adapted", echidna_property(contract, property, senders))
        }
        ForgeTest::Bare { deployments, library, reentrant } => {
            fs::write(copy.join(library), include_str!("solidity/Signal.sol"))?;
            ("invariant_adapted", bare(deployments, *reentrant))
        }
    };
    fs::create_dir_all(copy.join("adapter"))?;
    fs::write(copy.join("adapter/AdapterBase.sol"), include_str!("solidity/AdapterBase.sol"))?;
    fs::write(copy.join(FILE), format!("pragma solidity >=0.8.0;\nimport \"../{}\";\n{source}\n", run.file))?;
    Ok(Entry { file: FILE.to_owned(), contract: "Adapter".to_owned(), test: test.to_owned() })
}

/// forge gives each invariant a campaign of its own, so one that holds would use up the time of the others.
fn all_invariants(contract: &str, invariants: &[String]) -> String {
    let calls = String::from_iter(invariants.iter().map(|invariant| format!("this.{invariant}(); ")));
    format!("contract Adapter is {contract} {{ function invariant_adapted() public {{ {calls}}} }}")
}

/// By Halmos's rule, a failed assertion fails the test, and any other revert only rejects the input.
fn symbolic(contract: &str, test: &str, types: &[String]) -> String {
    let names = Vec::from_iter((0..types.len()).map(|index| format!("p{index}")));
    let parameters = Vec::from_iter(types.iter().zip(&names).map(|(kind, name)| format!("{kind} {name}"))).join(", ");
    let arguments = names.join(", ");
    format!(
        r#"contract Adapter is {contract} {{
            function test_adapted({parameters}) public {{
                try this.{test}({arguments}) {{}}
                catch Panic(uint256 code) {{ require(code != 1, "assertion failed"); }}
                catch {{}}
            }}
        }}"#
    )
}

/// As in Echidna, only the harness is called, and a property that reverts is broken.
fn echidna_property(contract: &str, property: &str, senders: &[String]) -> String {
    let pushes = String::from_iter(senders.iter().map(|sender| format!("senders.push(address({sender})); ")));
    format!(
        r#"import "./AdapterBase.sol";
        contract Adapter is AdapterBase {{
            {contract} harness;
            function setUp() public {{
                {pushes}
                cheats.prank(senders[senders.length - 1]);
                harness = new {contract}();
                targets.push(address(harness));
            }}
            function invariant_adapted() public {{ require(harness.{property}(), "property broken"); }}
        }}"#
    )
}

fn bare(deployments: &[Deployment], reentrant: bool) -> String {
    let mut imports = String::new();
    let mut steps = String::new();
    for Deployment { contract, file, arguments, address } in deployments {
        if let Some(file) = file {
            imports += &format!("import {{{contract}}} from \"../{file}\";\n");
        }
        let account = match address {
            Some(address) => {
                format!("deployAt({address}, bytes.concat(type({contract}).creationCode, abi.encode({arguments})))")
            }
            None => format!("address(new {contract}({arguments}))"),
        };
        steps += &format!("addTarget({account}, \"{contract}\");\n");
    }
    steps += if reentrant { "addReenterer();" } else { "addOutsider();" };
    format!(
        r#"{imports}import "./AdapterBase.sol";
        contract Adapter is AdapterBase {{
            function setUp() public {{ addFlag(); {steps} }}
            function invariant_adapted() public view {{ requireNoSignal(); }}
        }}"#
    )
}
