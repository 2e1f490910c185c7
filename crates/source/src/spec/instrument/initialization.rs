//! Behind a proxy, the initializer takes the constructor's place. The flags that its modifier sets say whether it has run.

use super::{
    scope::{Result, Scope},
    state::Declared,
    writer::Writer,
};
use crate::spec::{hook::Operation, types::Type};
use bellwether_syntax::{
    ContractKind, INITIALIZERS,
    tree::{Syntax, Tree},
};

/// A flag of the initializer modifier.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Flag {
    /// Stays set: a `bool` or a version.
    Initialized,
    /// Is reset when the initializer returns.
    Initializing,
}

impl<'a> Writer<'a> {
    /// A statement that skips a check which does not apply yet. Empty for a contract without an initializer.
    pub(super) fn skip_until_initialized(&mut self, operation: Operation) -> Result<String> {
        let flag = match operation {
            Operation::Invariant | Operation::AfterCall => Flag::Initialized,
            Operation::AfterWrite => Flag::Initializing,
            _ => return Ok(String::new()),
        };
        let Some((code, ty)) = self.read_flag(flag)? else { return Ok(String::new()) };
        let mut skips = match (flag, ty) {
            (Flag::Initializing, _) => code,
            (Flag::Initialized, "bool") => format!("!{code}"),
            // The highest version marks an implementation whose initializers are disabled.
            (Flag::Initialized, _) => format!("{code} == 0 || ~{code} == 0"),
        };
        if operation == Operation::AfterCall {
            skips = self.old(&skips, Type::read("bool"), &Scope { is_rewound: true, ..Scope::default() })?.code;
        }
        Ok(format!("if ({skips}) {}", self.signal(Operation::Skip, 0, "0")))
    }

    /// The code that reads a flag, and its type.
    fn read_flag(&mut self, flag: Flag) -> Result<Option<(String, &'a str)>> {
        let members = || self.bases().flat_map(|(at, base)| base.node.definitions().map(move |it| (at, it)));
        let is_modifier =
            |it: Tree<'_>| INITIALIZERS.contains(&it.name()) && matches!(it.syntax(), Syntax::Modifier(_));
        let is_initializer = |it: Tree<'_>| {
            it.is_public()
                && matches!(it.syntax(), Syntax::Function(it) if it.modifiers().any(|name| INITIALIZERS.contains(&name)))
        };
        let modifiers = Vec::from_iter(members().filter(|(_, it)| is_modifier(*it)));
        let is_abstract = self.hosts[self.host].kind == ContractKind::Abstract;
        if modifiers.is_empty() || !is_abstract && !members().any(|(_, it)| is_initializer(it)) {
            return Ok(None);
        }
        if let Some(declared @ (_, variable)) = modifiers.iter().find_map(|(at, it)| self.assigned_flag(*at, *it, flag))
        {
            return Ok(Some((self.getter(declared)?, variable.node.ty())));
        }
        // Solady sets its flags in assembly, and has OpenZeppelin's functions to read them.
        let (name, ty) =
            if flag == Flag::Initialized { ("_getInitializedVersion", "uint64") } else { ("_isInitializing", "bool") };
        Ok(members().any(|(_, it)| it.name() == name && !it.is_private()).then(|| (format!("{name}()"), ty)))
    }

    /// The variable of this kind that a modifier assigns, itself or in a function that it calls.
    fn assigned_flag(&self, host: usize, modifier: Tree<'a>, flag: Flag) -> Option<Declared<'a>> {
        let used = Vec::from_iter(modifier.descendants().map(Tree::referenced));
        let called = self.hosts[host].node.definitions().filter(|definition| used.contains(&definition.id()));
        let assignments = Vec::from_iter(called.chain([modifier]).flat_map(Tree::descendants).filter_map(|it| {
            let Syntax::Assignment { left, right, .. } = it.syntax() else { return None };
            Some((left.referenced(), right.as_literal().is_some_and(|it| it.value() == "true")))
        }));
        let kind = |variable: Tree<'_>| {
            let is_always_true = assignments.iter().filter(|(id, _)| *id == variable.id()).map(|(_, it)| *it).min()?;
            match variable.ty() {
                "bool" if !is_always_true => Some(Flag::Initializing),
                ty => (ty == "bool" || Type::read(ty).integer().is_some()).then_some(Flag::Initialized),
            }
        };
        self.hosts[host]
            .variables
            .iter()
            .find(|variable| kind(variable.node) == Some(flag))
            .map(|variable| (host, *variable))
    }
}
