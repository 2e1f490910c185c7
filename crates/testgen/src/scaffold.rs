//! Starting points for a user who has to set up a contract's world: a `[world]` entry, or a test contract with a `setUp()`.

use crate::{draft::import_path, source_types::source_type};
use bellwether_source::{
    compile::{Build, ContractId},
    project::Project,
};
use bellwether_syntax::tokens::pragmas;
use bellwether_world::input::{Function, FunctionKind, Interface, Type, print::solidity_string, text::to_text};
use heck::ToLowerCamelCase;
use std::{fmt::Write, path::PathBuf};

/// A commented-out `[world]` entry for the user to fill in.
pub fn world_entry(build: &Build, contract: ContractId) -> String {
    let contract = build.contract(contract);
    let interface = Interface::new(&contract.abi, &|_| None);
    let mut text = format!("[world.{}]\n", contract.name);
    text += "# instances.token = \"BuiltinERC20\" # Or one of your contracts: \"Token(alice, 1e18)\".\n";
    for input in interface.constructor.inputs.iter().filter(|input| !input.name.is_empty()) {
        let _ = match input.ty.is_contract() {
            true => writeln!(text, "# parameters.{} = \"stand-in\"", input.name),
            false => writeln!(text, "# constructor.{} = {}", input.name, solidity_string(&example(&input.ty))),
        };
    }
    text += "# Calls to make before fuzzing. `owner` deploys and sends them; \"alice: deposit(1e18)\" names another sender.\ncalls = [\n";
    let is_call = |function: &&Function| function.kind == FunctionKind::Function && function.can_change_state();
    for function in interface.functions.iter().filter(is_call) {
        let arguments = function
            .inputs
            .iter()
            .map(|input| if input.ty == Type::String { "\"\"".to_owned() } else { example(&input.ty) });
        let call = format!("{}({})", function.name, Vec::from_iter(arguments).join(", "));
        let _ = writeln!(text, "    # {},", solidity_string(&call));
    }
    text + "]\n"
}

fn example(ty: &Type) -> String {
    if ty.is_address() { "alice".to_owned() } else { to_text(&ty.zero()) }
}

/// The path and the text of a test contract whose `setUp()` deploys a contract with blank arguments. It serves where no
/// inferred world can be written.
pub fn set_up_file(build: &Build, contract: ContractId, project: &Project) -> (PathBuf, String) {
    let contract = build.contract(contract);
    let (source, name) = (build.source(contract.source), &contract.name);
    let path = project.tests.join(format!("{name}World.t.sol"));
    let mut text = String::from("// SPDX-License-Identifier: UNLICENSED\n");
    for pragma in pragmas(&source.text) {
        let _ = writeln!(text, "pragma solidity {};", pragma.trim());
    }
    let variable = Some(name.to_lower_camel_case()).filter(|it| it != name).unwrap_or_else(|| "deployed".to_owned());
    let _ = writeln!(text, "\nimport {};\n", solidity_string(&import_path(&path, &source.path)));
    let _ = writeln!(text, "// Bellwether fuzzes {name} in the state that setUp() leaves.\ncontract {name}World {{");
    let _ = writeln!(text, "    {name} internal {variable};\n\n    function setUp() public {{");
    let mut arguments = Vec::new();
    for (at, input) in contract.abi.constructor.iter().flat_map(|it| &it.inputs).enumerate() {
        let is_value = !input.ty.contains(['[', '(']) && !["tuple", "bytes", "string"].contains(&input.ty.as_str());
        let argument = if input.name.is_empty() { format!("argument{at}") } else { input.name.clone() };
        let _ = writeln!(text, "        {}{} {argument};", source_type(input), if is_value { "" } else { " memory" });
        arguments.push(argument);
    }
    if !arguments.is_empty() {
        text += "        // Deploy the dependencies, and give these arguments their values.\n";
    }
    let _ = writeln!(text, "        {variable} = new {name}({});", arguments.join(", "));
    (path, text + "        // Make the calls that the contract needs before it can be used.\n    }\n}\n")
}
