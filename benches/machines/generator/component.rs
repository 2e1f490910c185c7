//! A [`Component`] is an instance of a [`Kind`]: Solidity members, a goal over their state, and the steps that reach
//! the goal. In its text, `$name` is an identifier to be renamed and `#NAME` a seeded constant. Components share no
//! state. To compose, they must work from any start time, and their goal must first hold after their last step and
//! stay true as time passes.

use super::names::{Names, substitute};
use rand::RngExt;
use rand_chacha::ChaCha8Rng;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

/// The name of a pattern of guards and effects, and the function that draws an instance.
pub type Kind = (&'static str, fn(&mut ChaCha8Rng) -> Component);

/// The sender of a call, as the name of a constant in the Foundry tests.
pub type Actor = &'static str;
pub const DEPLOYER: Actor = "DEPLOYER";
pub const ALICE: Actor = "ALICE";
pub const BOB: Actor = "BOB";

/// Cycles through the three actors, the deployer last.
pub fn actor(turn: u64) -> Actor {
    [ALICE, BOB, DEPLOYER][(turn % 3) as usize]
}

/// A statement of a witness, without its semicolon. It can use the members of the witness contract in `forge.rs`.
pub struct WitnessStep {
    /// `None` for a wait or a read.
    pub sender: Option<Actor>,
    pub statement: String,
}

impl WitnessStep {
    /// The function that the step calls, if it belongs to the main contract.
    pub fn main_function(&self) -> Option<&str> {
        self.sender?;
        let (_, call) = self.statement.split_once("main.")?;
        let (name, rest) = call.split_once(['(', '{'])?;
        if rest.starts_with(").") { None } else { Some(name) }
    }
}

#[derive(Default)]
pub struct Component {
    /// Members of the main contract.
    pub members: String,
    /// A function that undoes progress, which the witness does not need.
    pub undo: String,
    /// A Boolean expression without a top-level `||`.
    pub goal: String,
    /// The getter and the members of each contract that the main contract creates.
    pub dependencies: Vec<(String, String)>,
    pub witness: Vec<WitnessStep>,
    constants: BTreeMap<&'static str, u64>,
}

impl Component {
    pub fn new(members: &str, undo: &str, goal: &str) -> Self {
        Self { members: members.into(), undo: undo.into(), goal: goal.into(), ..Self::default() }
    }

    pub fn deploy(&mut self, getter: &str, members: &str) {
        self.dependencies.push((getter.into(), members.into()));
    }

    /// Defines a constant.
    pub fn set(&mut self, name: &'static str, value: u64) {
        self.constants.insert(name, value);
    }

    /// Defines a random constant and returns it.
    pub fn draw(&mut self, rng: &mut ChaCha8Rng, name: &'static str, range: RangeInclusive<u64>) -> u64 {
        let value = rng.random_range(range);
        self.set(name, value);
        value
    }

    pub fn call(&mut self, sender: Actor, statement: impl Into<String>) {
        self.witness.push(WitnessStep { sender: Some(sender), statement: statement.into() });
    }

    /// Adds a step that sends no transaction.
    pub fn read(&mut self, statement: impl Into<String>) {
        self.witness.push(WitnessStep { sender: None, statement: statement.into() });
    }

    pub fn wait(&mut self, seconds: &str) {
        self.read(format!("wait({seconds})"));
    }

    /// Replaces all placeholders.
    pub fn resolve(&mut self, names: &mut Names, rng: &mut ChaCha8Rng) {
        let mut texts = vec![&mut self.members, &mut self.undo, &mut self.goal];
        texts.extend(self.dependencies.iter_mut().flat_map(|(getter, members)| [getter, members]));
        texts.extend(self.witness.iter_mut().map(|step| &mut step.statement));
        let mut renamed = BTreeMap::new();
        for text in texts {
            *text = substitute(text, '#', |name| self.constants[name].to_string());
            *text =
                substitute(text, '$', |name| renamed.entry(name.to_owned()).or_insert_with(|| names.draw(rng)).clone());
        }
    }
}
