//! A [`Trace`] runs consecutive calls with their arguments, ether and delays as the symbolic inputs of one formula. It
//! solves for a [`Goal`] in the last call, and shows the inputs and the storage on which that depends.

mod inputs;

use super::{
    distance::Distance,
    place::{Place, Variable},
    step::MAX_WRITES,
};
use crate::{
    input::{EnvStep, Field, Generator, Transaction, value::MAX_ELEMENTS},
    world::action::{Action, Scope},
};
use alloy_primitives::U256;
use bellwether_analysis::solve::{climb, propagate};
use bellwether_evm::evm::{
    Branch, CallTarget, Edge, Executor, Observation, Shadow, SlotAccess, Snapshot,
    formula::{BALANCE_SLOT, Condition, Expression, NodeId, evaluate},
};
use rand::{Rng, RngExt};
use revm::bytecode::opcode;

/// The nodes that an inversion for one call may evaluate. Heuristic.
pub(super) const WORK: usize = 4_000;
/// The number of first conditions among which the limits of an argument are sought. Heuristic.
const MAX_LIMITS: usize = 32;

/// What should go otherwise in the last call.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Goal {
    /// It takes this edge, where it came nearest to it.
    Edge(Edge),
    /// It takes the other side of the branch with this index.
    Branch(usize),
    /// It passes the last check before its revert.
    LastCheck,
    /// It passes `vm.assume`.
    Assumption,
    /// The verdict with this index changes: an assertion of forge, or the returned `bool`.
    Verdict(usize),
    /// The comparison whose result it stores in this variable has the other result.
    Flag(Variable),
    /// Its write to this variable changes the stored word.
    Change(Variable),
    /// It leaves this word in a slot. See [`Trace::prepare`].
    Store(SlotAccess, U256),
}

#[derive(Debug, Default)]
pub struct Trace {
    shadow: Box<Shadow>,
    /// The call and field of each input.
    inputs: Vec<(usize, Field)>,
    /// The branches of the last call, and the index of its first condition.
    branches: Vec<Branch>,
    first_condition: usize,
    /// The writes of the last call, from the last one back.
    writes: Vec<Place>,
    /// For each of those that left a computed word as it was, the node that compares the two.
    idle_writes: Vec<(Variable, NodeId)>,
    /// The node that compares a stored word with that of a [`Goal::Store`].
    stores_wanted_word: Option<NodeId>,
    /// Whether the lengths of array arguments are the only inputs.
    is_of_lengths: bool,
}

/// The comparison that decides a goal.
#[derive(Debug, Default)]
pub struct Comparison {
    /// The side that the run took, if the comparison decides a branch in the build's code.
    pub taken: Option<Edge>,
    pub distance: Distance,
    /// The fields that it is computed from, and those that choose the storage that it reads.
    pub operands: Vec<Field>,
    pub keys: Vec<Field>,
    pub places: Vec<Place>,
}

impl Trace {
    /// A slower trace, which also follows addresses, stored words and hashes.
    pub fn with_state() -> Self {
        let mut trace = Self::default();
        trace.shadow.tracks_state = true;
        trace
    }

    /// A trace of one call, with its state.
    pub fn of_call(scope: Scope<'_>, executor: &mut Executor, state: &Snapshot, call: &Transaction) -> Self {
        let mut trace = Self::with_state();
        trace.run(scope, executor, state, Action::Call(call), Some((0, call)));
        trace
    }

    /// A trace of one call for [`solve_length`](Self::solve_length).
    pub(super) fn of_lengths(scope: Scope<'_>, executor: &mut Executor, state: &Snapshot, call: &Transaction) -> Self {
        let mut trace = Self { is_of_lengths: true, ..Self::with_state() };
        trace.run(scope, executor, state, Action::Call(call), Some((0, call)));
        trace
    }

    /// Runs an action. If `words` gives its index and transaction, that transaction's fields become symbolic inputs.
    pub fn run(
        &mut self,
        scope: Scope<'_>,
        executor: &mut Executor,
        state: &Snapshot,
        action: Action<'_>,
        words: Option<(usize, &Transaction)>,
    ) {
        let call = scope.world.call(scope.calls, action, state.moment());
        let (CallTarget::Account(_, data) | CallTarget::Create(_, data)) = &call.target;
        let message = words.map(|(index, words)| self.declare(scope, index, words, data.len()));
        if let (Action::Call(_), Some((index, words))) = (action, words) {
            self.advance_clock(scope, index, words, state.moment());
        }
        self.shadow.begin(message.unwrap_or_default());
        self.first_condition = self.shadow.formula.conditions.len();
        executor.keep_preimages(self.shadow.tracks_state);
        self.shadow = executor.trace(state, &call, std::mem::take(&mut self.shadow));
        executor.keep_preimages(false);
        let Observation { branches, writes, preimages, .. } = executor.observation();
        self.branches.clone_from(branches);
        let slots =
            writes.iter().rev().take(MAX_WRITES).map(|write| SlotAccess { address: write.address, slot: write.slot });
        self.writes = slots.map(|slot| Place::of(slot, preimages)).collect();
        self.find_idle_writes(state);
    }

    /// A payment of zero counts as an idle write of the payer's balance.
    fn find_idle_writes(&mut self, before: &Snapshot) {
        let mut written = Vec::new();
        for place in &self.writes {
            written.extend(self.shadow.stored(place.slot).map(|node| (place.variable, node, place.value_in(before))));
        }
        for &(address, amount) in self.shadow.payments.iter().take(MAX_WRITES) {
            written.push((Place::of(SlotAccess { address, slot: BALANCE_SLOT }, &[]).variable, amount, U256::ZERO));
        }
        self.idle_writes.clear();
        let formula = &mut self.shadow.formula;
        for (variable, node, idle) in written {
            if formula.nodes[node].value == idle {
                let idle = formula.constant(idle);
                self.idle_writes.extend(formula.apply(opcode::EQ, [node, idle]).map(|node| (variable, node)));
            }
        }
    }

    /// Adds the comparison of a goal that the code does not make itself.
    pub fn prepare(&mut self, goal: Goal) {
        if let Goal::Store(slot, word) = goal
            && let Some(stored) = self.shadow.stored(slot)
        {
            let wanted = self.shadow.formula.constant(word);
            self.stores_wanted_word = self.shadow.formula.apply(opcode::EQ, [stored, wanted]);
        }
    }

    /// Changes the traced calls so that the last one reaches the goal. Returns whether a solution was found within
    /// `work` evaluations.
    pub fn solve(
        &self,
        goal: Goal,
        calls: &mut [Transaction],
        generator: &Generator,
        rng: &mut impl Rng,
        work: usize,
    ) -> bool {
        let mut conditions = self.shadow.formula.conditions.clone();
        if goal != Goal::Assumption {
            let Some((earlier, deciding)) = self.condition(goal) else { return false };
            conditions.truncate(earlier);
            conditions.push(Condition { holds: !deciding.holds, ..deciding });
        }
        let is_delay = |input: &usize| matches!(self.inputs[*input].1, Field::Seconds | Field::Blocks);
        let delays = Vec::from_iter((0..self.inputs.len()).filter(is_delay));
        self.assign(
            propagate(&self.shadow.formula, &conditions, &delays, rng, work).unwrap_or_default(),
            calls,
            generator,
        )
    }

    /// The index of an array argument, and the least length at which the goal's condition has the other result. Earlier
    /// conditions are ignored, since the decoder and each loop would keep the length as it is.
    pub(super) fn solve_length(&self, goal: Goal) -> Option<(usize, usize)> {
        let (_, condition) = self.condition(goal)?;
        let formula = &self.shadow.formula;
        let nodes = &formula.nodes[..=condition.node];
        let input = *formula.dependencies(&[condition.node]).inputs.first()?;
        let Field::Argument { index, .. } = self.inputs[input].1 else { return None };
        let mut values = Vec::from_iter(nodes.iter().map(|node| node.value));
        let start = nodes.iter().position(|node| node.expression == Expression::Input(input))?;
        // An empty array passes many checks, and does nothing.
        for length in (1..=MAX_ELEMENTS).chain([0]) {
            values[start] = U256::from(length);
            for (id, node) in nodes.iter().enumerate().filter(|(_, node)| node.is_solvable) {
                if let Expression::Apply(operator, [left, right]) = node.expression {
                    values[id] = evaluate(operator, values[left], values[right])?;
                }
            }
            if values[condition.node].is_zero() == condition.holds {
                return Some((usize::from(index), length));
            }
        }
        None
    }

    /// Like `solve`, but only brings the goal nearer.
    pub fn approach(
        &self,
        goal: Goal,
        calls: &mut [Transaction],
        generator: &Generator,
        rng: &mut impl Rng,
        work: usize,
    ) -> bool {
        let formula = &self.shadow.formula;
        let Some((earlier, deciding)) = self.condition(goal) else { return false };
        let Expression::Apply(operator, operands) = formula.nodes[formula.without_negations(deciding.node)].expression
        else {
            return false;
        };
        let is_large =
            Distance::between(formula.nodes[operands[0]].value, formula.nodes[operands[1]].value).relative().is_some();
        let distance = match operator {
            // Packed fields and flags become equal bit by bit.
            opcode::EQ | opcode::SUB | opcode::XOR if rng.random() => |left, right| left ^ right,
            opcode::LT | opcode::GT if is_large && rng.random() => {
                |left, right| Distance::between(left, right).relative().unwrap_or(U256::MAX)
            }
            opcode::LT..=opcode::EQ | opcode::SUB | opcode::XOR => {
                |left, right| Distance::between(left, right).absolute
            }
            _ => return false,
        };
        self.assign(climb(formula, &formula.conditions[..earlier], operands, distance, rng, work), calls, generator)
    }

    /// Writes new values of inputs into the calls. Returns whether any has changed.
    fn assign(&self, values: Vec<(usize, U256)>, calls: &mut [Transaction], generator: &Generator) -> bool {
        let mut is_changed = false;
        for (input, word) in values {
            let (index, field) = &self.inputs[input];
            let call = &mut calls[*index];
            let word = if *field == Field::Value { word.min(generator.max_value) } else { word };
            is_changed |= generator.set_word(call, field, word);
            if *field == Field::Seconds && !generator.calls.block_reads.number {
                call.env.blocks = EnvStep::of_seconds(call.env.seconds).blocks;
            }
        }
        is_changed
    }

    /// `None` if the goal depends on neither inputs nor state. `observation` is that of the last call.
    pub fn comparison(&self, goal: Goal, observation: &Observation) -> Option<Comparison> {
        let (formula, (_, condition)) = (&self.shadow.formula, self.condition(goal)?);
        let dependencies = formula.dependencies(&[condition.node]);
        let tested = formula.nodes[formula.without_negations(condition.node)];
        let distance = match tested.expression {
            Expression::Apply(opcode::LT..=opcode::EQ | opcode::SUB, [left, right]) => {
                Distance::between(formula.nodes[left].value, formula.nodes[right].value)
            }
            _ => Distance::between(tested.value, U256::ZERO),
        };
        Some(Comparison {
            taken: self.branch_of(&condition).map(Edge::of),
            distance,
            operands: self.fields(dependencies.inputs),
            keys: self.fields(dependencies.keys),
            places: dependencies.slots.into_iter().map(|slot| Place::of(slot, &observation.preimages)).collect(),
        })
    }

    /// The other storage from which the last call computed the word that it left in a place, or which limited that word.
    pub fn sources(&self, written: &Place, observation: &Observation) -> Vec<Place> {
        let dependencies = self.shadow.formula.dependencies(self.shadow.stored(written.slot).as_slice());
        let places = dependencies.slots.into_iter().map(|slot| Place::of(slot, &observation.preimages));
        let mut sources = Vec::from_iter(places.filter(|place| place.variable != written.variable));
        if sources.is_empty() {
            sources = self.limits(&self.fields(dependencies.inputs), observation);
            sources.retain(|place| place.slot != written.slot);
        }
        sources
    }

    /// The storage that the last call compared with these arguments, such as the balance that limits an amount.
    pub fn limits(&self, fields: &[Field], observation: &Observation) -> Vec<Place> {
        let formula = &self.shadow.formula;
        let is_given = |input: &usize| {
            let field = &self.inputs[*input].1;
            matches!(field, Field::Argument { .. }) && fields.contains(field)
        };
        let checks =
            formula.conditions[self.first_condition..].iter().filter(|condition| !condition.is_pin).take(MAX_LIMITS);
        let compared = checks
            .map(|check| formula.dependencies(&[check.node]))
            .filter(|compared| compared.inputs.iter().any(is_given));
        compared.flat_map(|compared| compared.slots).map(|slot| Place::of(slot, &observation.preimages)).collect()
    }

    /// The inputs from which a goal's condition is computed, each with the index of its call.
    pub fn inputs_of(&self, goal: Goal) -> Vec<(usize, Field)> {
        let Some((_, condition)) = self.condition(goal) else { return Vec::new() };
        self.shadow
            .formula
            .dependencies(&[condition.node])
            .inputs
            .into_iter()
            .map(|input| self.inputs[input].clone())
            .collect()
    }

    /// The number of verdicts in the last call.
    pub fn verdicts(&self) -> usize {
        self.shadow.verdicts.len()
    }

    /// The fields that choose any storage that the last call accessed.
    pub(super) fn keys(&self) -> Vec<Field> {
        self.fields_behind(&self.shadow.addresses)
    }

    /// The fields that chose the slot of a place that the last call accessed.
    pub fn keys_of(&self, place: &Place) -> Vec<Field> {
        let formula = &self.shadow.formula;
        let addresses = self.shadow.addresses.iter().copied();
        let last = addresses.rev().find(|node| formula.nodes[*node].value == place.slot.slot);
        self.fields_behind(last.as_slice())
    }

    fn fields_behind(&self, nodes: &[NodeId]) -> Vec<Field> {
        let dependencies = self.shadow.formula.dependencies(nodes);
        self.fields([dependencies.inputs, dependencies.keys].concat())
    }

    /// The arguments that were compared with `block.timestamp`, or with such an argument.
    pub(super) fn dates(&self) -> Vec<Field> {
        let nodes = &self.shadow.formula.nodes;
        let mut dates = Vec::from_iter(self.shadow.clock[0]);
        let mut fields = Vec::new();
        for node in nodes {
            let Expression::Apply(opcode::LT | opcode::GT, [left, right]) = node.expression else { continue };
            for (known, other) in [(left, right), (right, left)] {
                if let Expression::Input(input) = nodes[other].expression
                    && let (_, field @ Field::Argument { .. }) = &self.inputs[input]
                    && dates.contains(&known)
                {
                    dates.push(other);
                    fields.push(field.clone());
                }
            }
        }
        fields
    }

    fn fields(&self, inputs: Vec<usize>) -> Vec<Field> {
        inputs.into_iter().map(|input| self.inputs[input].1.clone()).collect()
    }

    fn branch_of(&self, condition: &Condition) -> Option<&Branch> {
        self.branches.get(condition.branch?)
    }

    /// The condition that decides a goal, and the number of conditions before it.
    fn condition(&self, goal: Goal) -> Option<(usize, Condition)> {
        let formula = &self.shadow.formula;
        let checks = || {
            formula
                .conditions
                .iter()
                .copied()
                .enumerate()
                .skip(self.first_condition)
                .filter(|(_, condition)| !condition.is_pin)
        };
        let unbranched = |node: NodeId| {
            let holds = !formula.nodes[node].value.is_zero();
            (formula.conditions.len(), Condition { node, holds, branch: None, is_pin: false })
        };
        let found = match goal {
            Goal::Edge(edge) => {
                let distance = |condition: &Condition| {
                    self.branch_of(condition).filter(|branch| Edge::of(branch) == edge.other()).map(Branch::cost)
                };
                checks()
                    .filter(|(_, condition)| distance(condition).is_some())
                    .min_by_key(|(_, condition)| distance(condition))?
            }
            Goal::Branch(index) => checks().find(|(_, condition)| condition.branch == Some(index))?,
            Goal::LastCheck | Goal::Assumption => checks().next_back()?,
            Goal::Verdict(index) => unbranched(*self.shadow.verdicts.get(index)?),
            Goal::Change(variable) => unbranched(self.idle_writes.iter().find(|(idle, _)| *idle == variable)?.1),
            Goal::Store(..) => unbranched(self.stores_wanted_word?),
            Goal::Flag(variable) => {
                let written = self.writes.iter().find(|place| place.variable == variable)?;
                unbranched(formula.last_comparison(self.shadow.stored(written.slot)?)?)
            }
        };
        // When `a && b` stops at `a`, the code branches on `a` twice.
        let tested = formula.without_negations(found.1.node);
        Some(checks().find(|(_, condition)| formula.without_negations(condition.node) == tested).unwrap_or(found))
    }
}
