//! [`Named`] lists the state variables in an annotation, and in the `#define`s and the contract's functions that it uses.

use super::{
    path::{INDEX, Path},
    writers::Writers,
};
use bellwether_evm::code::{Layout, Lineage, StorageField};
use bellwether_source::{
    compile::{Annotations, Build, CompiledAnnotation, Span},
    spec::{Expression, Kind},
};
use std::collections::BTreeSet;

pub(super) struct Named<'a, 'b> {
    build: &'a Build,
    layout: &'a Layout,
    functions: &'a Writers<'b>,
    /// The variables that the annotation's contract declares or inherits.
    visible: Vec<&'a StorageField>,
    /// The annotations whose `#define` may still be followed.
    definitions: Vec<&'a Kind>,
    pub(super) paths: Vec<(&'a StorageField, Path)>,
    /// Whether it may read other state, through a call or a balance.
    pub(super) reads_more: bool,
    /// The names of the members that it uses, among them the getters of other contracts.
    pub(super) members: BTreeSet<String>,
}

impl<'a, 'b> Named<'a, 'b> {
    pub(super) fn of(
        build: &'a Build,
        all: &'a Annotations,
        layout: &'a Layout,
        functions: &'a Writers<'b>,
        annotation: &'a CompiledAnnotation,
    ) -> Option<Self> {
        let (source, written) = (build.source(annotation.source), &annotation.written);
        let (condition, subject) = (written.kind.condition()?, Span::new(written.anchor, written.anchor + 1));
        let bases = Lineage::of(build, annotation.source, &source.semantics.contract_at(subject)?.name).contracts;
        let is_inherited = |(id, span)| {
            let owner = build.source(id).semantics.contract_at(span).map(|it| &it.name);
            bases.iter().any(|(of, it)| *of == id && Some(&it.name) == owner)
        };
        let definitions = all.all.values().filter(|it| {
            matches!(it.written.kind, Kind::Define { .. } | Kind::Ghost { .. })
                && is_inherited((it.source, Span::new(it.written.anchor, it.written.anchor + 1)))
        });
        let mut named = Self {
            build,
            layout,
            functions,
            visible: layout
                .namespaces
                .values()
                .flatten()
                .chain(&layout.fields)
                .filter(|it| it.declaration.is_some_and(is_inherited))
                .collect(),
            definitions: definitions.map(|definition| &definition.written.kind).collect(),
            paths: Vec::new(),
            reads_more: false,
            members: BTreeSet::new(),
        };
        let function = build.semantics().around((annotation.source, subject)).enclosing_function();
        let mut bound = Vec::from_iter(
            function.descendants().filter(|node| node.as_variable().is_some()).map(|local| local.name()),
        );
        bound.extend(written.bound_names());
        named.visit(condition, &[], &bound);
        Some(named)
    }

    /// Visits an expression that is followed by `steps`. The `bound` names shadow state variables.
    fn visit(&mut self, expression: &'a Expression, steps: &[&'a str], bound: &[&'a str]) {
        let with = |names: &'a [String]| Vec::from_iter(names.iter().map(String::as_str).chain(bound.iter().copied()));
        if let Some((Some(owner), name)) = expression.qualified()
            && let Some(variable) =
                self.visible.iter().copied().find(|it| it.name == name && it.is_declared_by(self.build, owner))
        {
            return self.push(variable, Path::of(self.layout, variable, steps));
        }
        match expression {
            Expression::Name(name) if !bound.contains(&name.as_str()) => self.add(name, steps),
            // `this.f.selector` reads nothing that `f` reads.
            Expression::Member(base, _) if base.name() == Some("this") && steps == ["selector"] => {}
            Expression::Member(base, member) if matches!(&**base, Expression::Name(it) if self.functions.is_self(it)) =>
            {
                self.reads_more |= member == "balance";
                self.add(member, steps);
            }
            Expression::Member(base, member) => {
                self.reads_more |= member == "balance";
                self.members.insert(member.clone());
                if let Expression::Call(..) = **base {
                    let layout = self.layout;
                    for variable in layout.namespaces.values().flatten().filter(|it| it.name == *member) {
                        self.push(variable, Path::of(layout, variable, steps));
                    }
                }
                self.visit(base, &[&[member.as_str()], steps].concat(), bound);
            }
            Expression::Index(parts) => {
                self.visit(&parts[0], &[&[INDEX], steps].concat(), bound);
                self.visit(&parts[1], &[], bound);
            }
            Expression::Old(inner) => self.visit(inner, steps, bound),
            Expression::Let { names, value, body } => {
                self.visit(value, &[], bound);
                self.visit(body, &[], &with(names));
            }
            Expression::Forall { name, range, body, .. } => {
                range.iter().for_each(|it| self.visit(it, &[], bound));
                self.visit(body, &[], &with(std::slice::from_ref(name)));
            }
            other => {
                self.reads_more |=
                    matches!(other, Expression::Call(callee, _) if !callee.is_conversion() && other.summed().is_none());
                for it in other.parts() {
                    self.visit(it, &[], bound);
                }
            }
        }
    }

    fn add(&mut self, name: &str, steps: &[&str]) {
        let defined = self
            .definitions
            .iter()
            .position(|definition| matches!(definition, Kind::Define { name: own, .. } if own == name));
        if let Some(Kind::Define { parameters, body, .. }) = defined.map(|at| self.definitions.remove(at)) {
            self.visit(body, &[], &Vec::from_iter(parameters.iter().map(|(_, name)| name.as_str())));
        } else if self
            .definitions
            .iter()
            .any(|definition| matches!(definition, Kind::Ghost { name: own, .. } if own == name))
        {
            self.reads_more = true;
        } else if let Some(variable) = self.visible.iter().copied().rfind(|it| it.name == name) {
            self.push(variable, Path::of(self.layout, variable, steps));
        } else {
            self.members.extend(self.functions.members_in(self.functions.named(name)));
            for (variable, path) in self.functions.read_by(self.layout, name) {
                self.push(variable, path);
            }
        }
    }

    fn push(&mut self, variable: &'a StorageField, path: Path) {
        if self.paths.iter().all(|(_, known)| *known != path) {
            self.paths.push((variable, path));
        }
    }
}
