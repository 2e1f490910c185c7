//! A [`Composition`] joins components, distracting functions and an assertion. Each component's goal either guards a
//! function of the next component or is a part of the assertion, so a failure needs all of the goals.

use super::component::{ALICE, Component, Kind, WitnessStep};
use super::contract::Contract;
use super::names::Names;
use rand::RngExt;
use rand::seq::{IndexedRandom, SliceRandom};
use rand_chacha::ChaCha8Rng;

/// Short functions are folded onto one line until the source fits.
const MAX_LINES: usize = 80;

/// Members that offer coverage and new states, but no progress.
const DISTRACTIONS: [&str; 5] = [
    "uint256 public $fee;
    function $setFee(uint256 fee) external { require(fee <= #LIMIT); $fee = fee; }",
    "mapping(address => bytes32) public $labels;
    function $label(bytes32 label) external { if (label != 0) $labels[msg.sender] = label; }",
    "uint256 public $tips;
    function $tip() external payable { if (msg.value > #LIMIT gwei) $tips += msg.value; else $tips++; }",
    "uint256 public $seen;
    function $ping() external { if (block.timestamp > $seen + #LIMIT) $seen = block.timestamp; }",
    "mapping(address => uint256) public $scores;
    function $rate(address who, uint8 score) external { $scores[who] = ($scores[who] + score) % #LIMIT; }",
];

pub struct Composition {
    pub main: Contract,
    /// The contracts that `main` creates, each with its getter.
    pub dependencies: Vec<(String, Contract)>,
    /// The last step is the call that fails the assertion.
    pub witness: Vec<WitnessStep>,
    pub kinds: Vec<&'static str>,
    /// Goals that guard no function.
    goals: Vec<String>,
    names: Names,
}

impl Composition {
    pub fn draw(name: &str, kinds: &[Kind], rng: &mut ChaCha8Rng) -> Self {
        let mut composition = Self {
            main: Contract::new(name),
            dependencies: Vec::new(),
            witness: Vec::new(),
            kinds: Vec::new(),
            goals: Vec::new(),
            names: Names::default(),
        };
        let count = rng.random_range(1..=3);
        for kind in kinds.sample(rng, count) {
            composition.add_component(*kind, rng);
        }
        for members in DISTRACTIONS.sample(rng, 4 - count) {
            let mut distraction = Component::new(members, "", "");
            distraction.draw(rng, "LIMIT", 100..=9_999);
            distraction.resolve(&mut composition.names, rng);
            composition.main.add(&distraction.members);
        }
        composition.add_assertion(rng);
        composition.add_constructor();
        composition.main.functions.shuffle(rng);
        composition
    }

    pub fn calls(&self) -> usize {
        self.witness.iter().filter(|step| step.sender.is_some()).count()
    }

    pub fn source(&self) -> String {
        let mut source = String::new();
        for folded in 0..=4 {
            source = "// SPDX-License-Identifier: MIT\npragma solidity ^0.8.20;\n".into();
            source.extend(self.dependencies.iter().map(|(_, contract)| contract.print(folded)));
            source += &self.main.print(folded);
            if source.lines().count() <= MAX_LINES {
                break;
            }
        }
        source
    }

    fn add_component(&mut self, (kind, draw): Kind, rng: &mut ChaCha8Rng) {
        let mut component = draw(rng);
        component.resolve(&mut self.names, rng);
        self.main.add(&component.members);
        if rng.random_ratio(2, 3) {
            self.main.add(&component.undo);
        }
        for (getter, members) in component.dependencies {
            let mut contract = Contract::new(&format!("{}_{getter}", self.main.name));
            contract.add(&members);
            contract.functions.shuffle(rng);
            self.dependencies.push((getter, contract));
        }
        // The last function is the one that no shortcut to the goal can skip.
        if rng.random_ratio(1, 2)
            && let Some(last) = component.witness.iter().rev().find_map(WitnessStep::main_function)
            && let Some(gate) = self.goals.pop()
        {
            let mut gated = vec![last];
            if rng.random_ratio(1, 2) {
                gated.extend(component.witness.iter().find_map(WitnessStep::main_function));
                gated.dedup();
            }
            for function in gated {
                self.main.body_of(function).insert(0, format!("require({gate});"));
            }
        }
        self.kinds.push(kind);
        self.goals.push(component.goal);
        self.witness.extend(component.witness);
    }

    fn add_assertion(&mut self, rng: &mut ChaCha8Rng) {
        self.goals.shuffle(rng);
        let separator = if rng.random_ratio(1, 2) { " && " } else { ") || !(" };
        let assertion = format!("assert(!({})); //~ ERROR assertion", self.goals.join(separator));
        if rng.random_ratio(1, 2)
            && let Some(function) = self.witness.last().and_then(WitnessStep::main_function)
        {
            self.main.body_of(function).push(assertion);
            return;
        }
        let name = self.names.draw(rng);
        self.main.add(&format!("function {name}() external view {{\n{assertion}\n}}"));
        self.witness.push(WitnessStep { sender: Some(ALICE), statement: format!("main.{name}()") });
    }

    fn add_constructor(&mut self) {
        let mut body = String::new();
        for (getter, Contract { name, .. }) in &self.dependencies {
            self.main.add(&format!("{name} public {getter};"));
            body += &format!("{getter} = new {name}(); ");
        }
        if !body.is_empty() {
            self.main.add(&format!("constructor() {{ {body}}}"));
        }
    }
}
