//! One [`Pass`] over all annotations: it writes their functions, and inserts the sites that run them.

use super::{
    additions::{Additions, finish},
    edits::{Code, Edits, Location, Probe, Rewritten},
    functions::{self, Around},
    history::{ENTRY, KEY, WORD},
    imports::{ALIAS, ForeignTypes},
    numbers::WHOLE,
    scope::{InOld, Result, Scope, Stop, Value, Variable, all, invalid},
    targets::{Host, SourceFile, Target, Visit},
    writer::{Fork, Operand, Writer},
    writes::{Write, writes},
};
use crate::spec::{
    annotation::{Annotation, AnnotationId, AssignedStep, Kind, RevertKeyword},
    expression::Expression,
    hook::Operation,
    types::{Class, Type},
};
use bellwether_syntax::{
    ContractKind, Span,
    tree::{Syntax, Tree},
};
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// The state that persists between passes.
#[derive(Debug, Default)]
pub(super) struct Knowledge {
    pub(super) types: HashMap<Probe, Type>,
    pub(super) errors: BTreeMap<AnnotationId, String>,
    pub(super) operands: BTreeMap<AnnotationId, Vec<Operand>>,
    /// The annotations that each file declares or applies.
    pub(super) uses: BTreeSet<(usize, AnnotationId)>,
}

/// The forks of an annotation: those before the annotated code, and the one after it.
#[derive(Debug, Clone)]
struct Routine {
    before: Vec<Fork>,
    after: Option<Fork>,
}

pub(super) struct Pass<'a> {
    files: &'a [SourceFile<'a>],
    hosts: &'a [Host<'a>],
    types: &'a HashMap<Probe, Type>,
    errors: &'a mut BTreeMap<AnnotationId, String>,
    operands: &'a mut BTreeMap<AnnotationId, Vec<Operand>>,
    uses: &'a mut BTreeSet<(usize, AnnotationId)>,
    edits: Vec<Edits>,
    added: Vec<Additions<'a>>,
}

impl<'a> Pass<'a> {
    pub(super) fn new(files: &'a [SourceFile<'a>], hosts: &'a [Host<'a>], known: &'a mut Knowledge) -> Self {
        let Knowledge { types, errors, operands, uses } = known;
        let (edits, added) =
            (files.iter().map(|_| Edits::default()).collect(), hosts.iter().map(|_| Additions::default()).collect());
        Self { files, hosts, types, errors, operands, uses, edits, added }
    }

    /// The rewritten files with their indices. They must be discarded if the pass rejected an annotation.
    pub(super) fn run(mut self) -> Vec<(usize, Rewritten)> {
        for (file, source) in self.files.iter().enumerate() {
            for annotation in source.annotations {
                self.uses.insert((file, annotation.id));
                if let Err(Stop::Invalid(why)) = self.apply(file, annotation) {
                    self.errors.entry(annotation.id).or_insert(why);
                }
            }
        }
        for (host, added) in self.hosts.iter().zip(self.added) {
            let aliased = String::from_iter(
                added.members.iter().map(|member| member.text.as_str()).filter(|it| it.contains(ALIAS)),
            );
            finish(host, added, &mut self.edits[host.file]);
            if !aliased.is_empty() {
                let (end, text) =
                    (host.text.len() as u32, ForeignTypes::of(self.files, host.file).directives(&aliased));
                self.edits[host.file].replace(Span::new(end, end), vec![Code::new(text, Location::Runtime)]);
            }
        }
        let edited = self.edits.into_iter().enumerate().filter(|(_, edits)| !edits.is_empty());
        edited.map(|(file, edits)| (file, edits.apply(self.files[file].text))).collect()
    }

    fn apply(&mut self, file: usize, annotation: &'a Annotation) -> Result<()> {
        if let Kind::Invalid(why) = &annotation.kind {
            return invalid(why);
        }
        let Some(host) = self.hosts.iter().position(|host| host.file == file && host.contains(annotation)) else {
            return invalid("an annotation must stand before a contract or a function, or inside of one");
        };
        let (target, kind) = (self.hosts[host].target(annotation)?, self.hosts[host].kind);
        if let (Target::Statement(visit), Kind::Let(name, value)) = (&target, &annotation.kind) {
            return self.on_let(host, annotation, visit, (name, value));
        }
        if self.errors.contains_key(&annotation.id) {
            return Ok(());
        }
        let is_contract = matches!(kind, ContractKind::Contract | ContractKind::Abstract);
        match (target, &annotation.kind) {
            (Target::Contract, Kind::Define { .. } | Kind::Const { .. } | Kind::Ghost { .. })
                if kind != ContractKind::Interface =>
            {
                self.define(host, annotation)
            }
            (
                Target::Contract,
                Kind::Outcome(RevertKeyword::RevertsIf, _)
                | Kind::Invariant(_)
                | Kind::IfSucceeds(_)
                | Kind::Require(_)
                | Kind::Try(_),
            ) => {
                if kind == ContractKind::Library {
                    return invalid("a library has no state and no calls of its own; annotate its functions");
                }
                let targets = (0..self.hosts.len())
                    .filter(|it| if is_contract { *it == host } else { self.is_first_implementer(*it, host) });
                all(Vec::from_iter(targets).into_iter().map(|derived| self.on_contract(derived, annotation)).collect())
                    .map(drop)
            }
            (
                Target::Function(node),
                Kind::Outcome(..) | Kind::IfSucceeds(_) | Kind::Update(..) | Kind::Require(_) | Kind::Try(_),
            ) => self.on_function(host, annotation, node),
            (Target::Variable(node), Kind::IfUpdated(_) | Kind::IfAssigned(..)) => {
                self.on_variable(host, annotation, node)
            }
            (Target::Statement(visit), Kind::Assert(_) | Kind::IfSucceeds(_) | Kind::Require(_) | Kind::Try(_)) => {
                let (writer, scope) = self.statement_scope(host, annotation, &visit);
                let routine = self.routine(annotation, writer, &scope, Operation::Check)?;
                self.around_statement(host, &routine, &visit, &names(&visit))
            }
            (_, Kind::Invariant(_) | Kind::Define { .. } | Kind::Const { .. } | Kind::Ghost { .. }) => {
                invalid("it must stand before a contract")
            }
            (_, Kind::IfUpdated(_) | Kind::IfAssigned(..)) => invalid("it must stand before a state variable"),
            (_, Kind::Outcome(..) | Kind::Update(..)) => invalid("it must stand before a function"),
            (_, Kind::Assert(_) | Kind::Let(..)) => invalid("it must stand before a statement"),
            _ => invalid("it must stand before a contract, a function or a statement"),
        }
    }

    /// Whether a contract implements an interface, and none of its bases does.
    fn is_first_implementer(&self, derived: usize, interface: usize) -> bool {
        let implements = |it: &Host<'_>| it.kind != ContractKind::Interface && it.is(&self.hosts[interface]);
        implements(&self.hosts[derived]) && self.bases(derived).all(|(at, base)| at == derived || !implements(base))
    }

    /// A contract and its bases, the most basic first.
    fn bases(&self, host: usize) -> impl Iterator<Item = (usize, &'a Host<'a>)> + use<'a> {
        let hosts = self.hosts;
        hosts[host].lineage.iter().filter_map(move |id| hosts.iter().enumerate().find(|(_, it)| it.id == *id))
    }

    /// A writer for an annotation in a contract, and the scope of that contract's `#define`, `#const` and `#ghost`.
    fn writer(&mut self, host: usize, annotation: &Annotation) -> (Writer<'a>, Scope<'a>) {
        self.uses.insert((self.hosts[host].file, annotation.id));
        let mut writer = Writer::new(annotation.id, self.files, (self.hosts, host), self.types);
        writer.allows_old = matches!(
            annotation.kind,
            Kind::IfSucceeds(_) | Kind::IfUpdated(_) | Kind::IfAssigned(..) | Kind::Update(..)
        );
        let mut scope = Scope::default();
        for (_, base) in self.bases(host) {
            writer.has_own_sum |= base
                .node
                .definitions()
                .any(|definition| definition.name() == "sum" && matches!(definition.syntax(), Syntax::Function(_)));
            for definition in self.files[base.file]
                .annotations
                .iter()
                .filter(|annotation| annotation.anchor == base.span.start && !base.runtime.is_free)
            {
                let (Kind::Define { name, .. } | Kind::Const { name, .. } | Kind::Ghost { name, .. }) =
                    &definition.kind
                else {
                    continue;
                };
                let value = |alias: &str| match self.errors.contains_key(&definition.id) {
                    true => invalid(format!("the definition of `{name}` has an error")),
                    false => Ok(Value::untyped(format!("{}${alias}", base.runtime.prefix))),
                };
                if let Kind::Ghost { key, .. } = &definition.kind {
                    let (read, suffixes) = match key {
                        Some(_) => (
                            invalid(format!("`{name}` is a ghost mapping; name one of its entries")),
                            &[KEY, WORD, ENTRY][..],
                        ),
                        None => (value(&format!("{name}()")), &[KEY, WORD][..]),
                    };
                    let functions = suffixes.iter().map(|suffix| format!("{name}{suffix}"));
                    scope.variables.push(Variable::alias(name, read));
                    scope.variables.extend(functions.map(|it| Variable::alias(&it, value(&it))));
                    continue;
                }
                let twin = has_twin(&definition.kind).then(|| format!("{name}{WHOLE}"));
                scope.variables.extend([name].into_iter().chain(&twin).map(|it| Variable::alias(it, value(it))));
            }
        }
        (writer, scope)
    }

    /// Adds what a writer has generated to its contract and to the related ones.
    fn collect(&mut self, writer: &mut Writer<'a>) {
        let location = writer.code.location;
        self.added[writer.host].members.push(std::mem::replace(&mut writer.code, Code::new("", location)));
        for getter in writer.getters.drain(..) {
            let host = &self.hosts[getter.host];
            self.edits[host.file].replace(host.end(), vec![Code::new(getter.text, location)]);
        }
        for (host, index) in writer.deletions.drain(..) {
            self.added[host].deletions.insert(index);
        }
    }

    fn define(&mut self, host: usize, annotation: &'a Annotation) -> Result<()> {
        let ((mut writer, scope), prefix) = (self.writer(host, annotation), &self.hosts[host].runtime.prefix);
        let (code, text) = match &annotation.kind {
            Kind::Const { name, ty, value } => {
                if value.any(&|it| matches!(it, Expression::Old(_)) || !it.binds().is_empty()) {
                    return invalid("its value must be constant");
                }
                let code = value.substituted(&|it| {
                    Some(Expression::Name(scope.variables[scope.position(it)?].value.clone().ok()?.code))
                });
                (Ok(()), format!("{ty} internal constant {prefix}${name} = {code};\n"))
            }
            Kind::Ghost { name, key, ty } => (Ok(()), writer.ghost(name, key.as_deref(), ty)?),
            Kind::Define { name, parameters, returns, body } => {
                let parameters = Vec::from_iter(
                    parameters.iter().map(|(ty, name)| writer.variable(name, ty.clone(), None, InOld::Same)),
                );
                let declared = Vec::from_iter(parameters.iter().map(Variable::declaration)).join(", ");
                let scope = scope.with(parameters);
                let mut versions = vec![("", returns.as_str(), writer.code(body, &scope))];
                if has_twin(&annotation.kind) {
                    let code = writer
                        .whole(body, &scope)
                        .and_then(|it| it.map_or_else(|| invalid(format!("`{body}` is not an integer")), Ok));
                    versions.push((WHOLE, "int256", code));
                }
                // A function's body stays empty until its types are known, so that its callers compile.
                let text = String::from_iter(versions.iter().map(|(suffix, returns, code)| {
                    let body = code.as_ref().map(|code| format!("return {code};")).unwrap_or_default();
                    format!(
                        "function {prefix}${name}{suffix}({declared}) internal view returns ({returns}) {{ {body} }}\n"
                    )
                }));
                (all(versions.into_iter().map(|(.., code)| code).collect()).map(drop), text)
            }
            _ => return Ok(()),
        };
        writer.code.text += &text;
        self.collect(&mut writer);
        code
    }

    /// Writes the functions of an annotation into a contract.
    fn routine(
        &mut self,
        annotation: &'a Annotation,
        mut writer: Writer<'a>,
        scope: &Scope<'a>,
        operation: Operation,
    ) -> Result<Routine> {
        let (body, operation) = match &annotation.kind {
            Kind::Try(conditions) => {
                let (held, codes) = (
                    writer.signal(Operation::Held, 0, "0"),
                    conditions.iter().map(|condition| writer.code(condition, scope)).collect(),
                );
                (
                    all(codes).map(|codes| codes.iter().map(|code| format!("if ({code}) {held}")).collect()),
                    Operation::Assume,
                )
            }
            Kind::Require(condition) => {
                let broken = writer.signal(Operation::Broken, 0, "0");
                (writer.code(condition, scope).map(|code| format!("if (!({code})) {broken}")), Operation::Assume)
            }
            Kind::Update(target, value) => (writer.update(target, value, scope), Operation::Update),
            Kind::Outcome(ending, condition) => (writer.expect(*ending, condition, scope), Operation::Expect),
            kind => (kind.condition().map_or(Ok(String::new()), |it| writer.check(it, scope, &[])), operation),
        };
        let body = body.and_then(|body| Ok(writer.skip_until_initialized(operation)? + &body));
        let fork = body.map(|body| writer.fork(writer.hook(operation, 0), scope, &body));
        let returned =
            (operation == Operation::Expect).then(|| writer.fork(writer.hook(Operation::Returned, 0), scope, ""));
        self.collect(&mut writer);
        let fork = fork?;
        self.operands.insert(annotation.id, writer.operands);
        Ok(match annotation.kind {
            Kind::Assert(_) | Kind::Require(_) | Kind::Try(_) | Kind::Outcome(..) => {
                Routine { before: vec![fork], after: returned }
            }
            _ => Routine { before: writer.saves, after: Some(fork) },
        })
    }

    /// An expression that runs a fork with these values.
    fn site(&mut self, host: usize, fork: &Fork, values: &[String], is_pure: bool) -> Code {
        let (runtime, location) = (&self.hosts[host].runtime, Location::Annotation(fork.hook.id));
        self.uses.insert((self.hosts[host].file, fork.hook.id));
        let (members, mut function) = (&mut self.added[host].members, fork.function.clone());
        let mut alias = String::new();
        if is_pure {
            function = format!("{}$pure{}", runtime.prefix, members.len());
            alias = runtime.pure_alias(
                &fork.function,
                &function,
                &Vec::from_iter(fork.parameters.iter().map(|parameter| parameter.0.as_str())),
            );
        }
        members.push(Code::new(alias, location));
        let arguments =
            Vec::from_iter(fork.parameters.iter().map(|(_, position)| values[*position].as_str())).join(", ");
        Code::new(format!("{} && {function}({arguments})", runtime.fork(fork.hook, is_pure)), location)
    }

    /// The statements that run a routine.
    fn statements(&mut self, host: usize, routine: &Routine, values: &[String], is_pure: bool) -> Around {
        let mut statement = |fork: &Fork| {
            let site = self.site(host, fork, values, is_pure);
            Code { text: format!(" {}; ", site.text), ..site }
        };
        Around {
            before: routine.before.iter().map(&mut statement).collect(),
            after: routine.after.iter().map(statement).collect(),
        }
    }

    fn on_contract(&mut self, host: usize, annotation: &'a Annotation) -> Result<()> {
        let (writer, scope) = self.writer(host, annotation);
        let operation =
            if matches!(annotation.kind, Kind::Invariant(_)) { Operation::Invariant } else { Operation::AfterCall };
        let routine = self.routine(annotation, writer, &scope, operation)?;
        let around = self.statements(host, &routine, &[], false);
        self.added[host].calls.extend(around);
        Ok(())
    }

    /// Applies an annotation to a function and to those that override it.
    fn on_function(&mut self, host: usize, annotation: &'a Annotation, node: Tree<'a>) -> Result<()> {
        let (hosts, Syntax::Function(base)) = (self.hosts, node.syntax()) else { return Ok(()) };
        // An interface cannot hold code, so each implementation gets a copy.
        let shared =
            (hosts[host].kind != ContractKind::Interface).then(|| self.function_routine(host, host, annotation, node));
        let mut results = Vec::from_iter(shared.iter().map(|it| it.clone().map(drop)));
        for (derived, contract) in
            hosts.iter().enumerate().filter(|(at, it)| *at == host || it.is(&hosts[host]) && !base.is_constructor())
        {
            for member in contract.node.definitions().filter(|definition| definition.body().exists()) {
                let Syntax::Function(function) = member.syntax() else { continue };
                if !functions::has_signature_of(function, base) {
                    continue;
                }
                let routine = shared.clone().unwrap_or_else(|| self.function_routine(derived, host, annotation, node));
                results.push(routine.map(|routine| {
                    let around =
                        self.statements(derived, &routine, &functions::names(function), member.mutability() == "pure");
                    let span = member.span().unwrap_or_default();
                    self.edits[contract.file].sites.push((span, annotation.id));
                    self.added[derived]
                        .functions
                        .entry(span.start)
                        .or_insert_with(|| (member, Around::default()))
                        .1
                        .extend(around);
                }));
            }
        }
        all(results).map(drop)
    }

    /// Writes the functions of an annotation on a function of `owner` into `host`.
    fn function_routine(
        &mut self,
        host: usize,
        owner: usize,
        annotation: &'a Annotation,
        node: Tree<'a>,
    ) -> Result<Routine> {
        let Syntax::Function(function) = node.syntax() else { return Err(Stop::Waiting) };
        let (mut writer, scope) = self.writer(host, annotation);
        let renamed = annotation.member.as_ref().and_then(|member| member.parameters.as_ref());
        let parameters = function
            .parameters()
            .iter()
            .enumerate()
            .map(|(at, it)| (renamed.map_or(it.name(), |names| &names[at]), it));
        let has_results = writer.allows_old && functions::is_wrapped(node, function);
        let results = function.returns().iter().filter(|_| has_results).map(|it| (it.name(), it));
        let mut variables = writer.supplied(&annotation.kind, &self.hosts[owner], parameters.chain(results));
        let results = &mut variables[function.parameters().count()..];
        results.iter_mut().for_each(|result| result.in_old = InOld::Later);
        let result = match &*results {
            [] => None,
            [only] => Some(only.value.clone()),
            several => {
                let code = format!("({})", Vec::from_iter(several.iter().map(Variable::code)).join(", "));
                Some(Ok(Value::typed(
                    code,
                    Type::Tuple(function.returns().iter().map(|it| Type::read(&it.located_ty())).collect()),
                )))
            }
        };
        variables.extend(result.map(|value| Variable { in_old: InOld::Later, ..Variable::alias("$result", value) }));
        self.routine(annotation, writer, &scope.with(variables), Operation::Check)
    }

    fn statement_scope(&mut self, host: usize, annotation: &Annotation, visit: &Visit<'a>) -> (Writer<'a>, Scope<'a>) {
        let (mut writer, scope) = self.writer(host, annotation);
        writer.has_locals = true;
        let locals = writer.supplied(
            &annotation.kind,
            &self.hosts[host],
            visit.locals.iter().map(|local| (local.name(), *local)),
        );
        let lets = self.added[host].lets.iter().filter(|(visible, _)| visible.contains(annotation.span));
        (writer, scope.with(locals.into_iter().chain(lets.map(|(_, it)| it.clone()))))
    }

    fn on_let(
        &mut self,
        host: usize,
        annotation: &'a Annotation,
        visit: &Visit<'a>,
        (name, value): (&str, &'a Expression),
    ) -> Result<()> {
        let (mut writer, scope) = self.statement_scope(host, annotation, visit);
        let saved = match self.errors.contains_key(&annotation.id) {
            true => invalid(format!("the definition of `{name}` has an error")),
            false => writer.typed(value, &scope).and_then(|(code, ty)| writer.save(Operation::Let, &code, ty, &scope)),
        };
        let block = if visit.above(1).is_block() { visit.above(1) } else { visit.node() };
        let visible = Span::new(annotation.span.end, block.span().unwrap_or_default().end);
        self.added[host].lets.push((visible, Variable::alias(name, saved.clone())));
        if !self.errors.contains_key(&annotation.id)
            && writer.is_arithmetic(value, &scope)
            && let Some(code) = writer.whole(value, &scope).transpose()
        {
            let twin = code.and_then(|code| writer.save(Operation::Let, &code, Type::read("int256"), &scope));
            self.added[host].lets.push((visible, Variable::alias(&format!("{name}{WHOLE}"), twin)));
        }
        self.collect(&mut writer);
        saved?;
        self.around_statement(host, &Routine { before: writer.saves, after: None }, visit, &names(visit))
    }

    fn around_statement(&mut self, host: usize, routine: &Routine, visit: &Visit<'a>, values: &[String]) -> Result<()> {
        let (contract, member) = (&self.hosts[host], visit.path[0]);
        // A modifier may be used by a pure function.
        let is_pure = member.mutability() == "pure" || matches!(member.syntax(), Syntax::Modifier(_));
        let (statement, whole) = (visit.node().span().unwrap_or_default(), contract.whole(visit.node()));
        let own = |text: &str| vec![Code::new(text, Location::Source(statement))];
        let (span, before, after) = if visit.is_in_loop_head() {
            if routine.after.is_some() {
                return invalid("it cannot be checked in the head of a loop; move it into the body");
            }
            let sites = routine
                .before
                .iter()
                .flat_map(|fork| [vec![self.site(host, fork, values, is_pure)], own(", ")].concat());
            (statement, [own("("), sites.collect()].concat(), own(")"))
        } else {
            let Around { before, after } = self.statements(host, routine, values, is_pure);
            let [open, close] = if visit.above(1).is_block() { ["", ""] } else { ["{", "}"] }.map(own);
            (whole, [open, before].concat(), [after, close].concat())
        };
        self.edit(host, routine, member).wrap(span, before, after);
        Ok(())
    }

    /// The edits of a contract's file, where a routine is about to be inserted into one of its members.
    fn edit(&mut self, host: usize, routine: &Routine, member: Tree<'_>) -> &mut Edits {
        let edits = &mut self.edits[self.hosts[host].file];
        edits.sites.extend(member.span().zip(routine.before.iter().chain(&routine.after).next().map(|it| it.hook.id)));
        edits
    }

    fn on_variable(&mut self, host: usize, annotation: &'a Annotation, variable: Tree<'a>) -> Result<()> {
        let path = if let Kind::IfAssigned(path, _) = &annotation.kind { Some(path) } else { None };
        let mut sites = Vec::new();
        for (derived, contract) in self.hosts.iter().enumerate().filter(|(_, it)| it.is(&self.hosts[host])) {
            let indexed = |write: Write<'a>| {
                Some((derived, path.map_or(Some(Vec::new()), |path| write.indices(path))?, write.visit))
            };
            sites.extend(writes(contract, variable)?.into_iter().filter_map(indexed));
        }
        let (mut writer, mut scope) = self.writer(host, annotation);
        let bound = path
            .into_iter()
            .flatten()
            .filter_map(|step| if let AssignedStep::Index(name) = step { Some(name) } else { None });
        for (position, name) in bound.enumerate() {
            // The types of the indices come from an assignment. Without one there is nothing to check.
            let Some((_, ty)) = sites.first().map(|(_, indices, _)| indices[position].clone()) else { return Ok(()) };
            let index = Variable { position: Some(position), ..writer.variable_of("", ty.clone(), InOld::Same)? };
            let saved = writer.save(Operation::Old, index.code(), ty, &Scope::default().with([index.clone()]));
            scope.variables.push(Variable::alias(name, saved));
        }
        let routine = self.routine(annotation, writer, &scope, Operation::AfterWrite)?;
        for (derived, indices, visit) in sites {
            let values = Vec::from_iter(
                indices.iter().map(|(it, _)| it.span().unwrap_or_default().text(self.hosts[derived].text).to_owned()),
            );
            match visit.clone().parent() {
                statement if statement.node().is_expression_statement() && !statement.is_in_loop_head() => {
                    self.around_statement(derived, &routine, &statement, &values)?;
                }
                _ => self.around_expression(derived, &routine, &visit, &values)?,
            }
        }
        Ok(())
    }

    /// Passes a written value through a checking function. The forks that precede the write become that function's
    /// first arguments.
    fn around_expression(
        &mut self,
        host: usize,
        routine: &Routine,
        visit: &Visit<'a>,
        values: &[String],
    ) -> Result<()> {
        let (runtime, span, ty) =
            (&self.hosts[host].runtime, visit.node().span().unwrap_or_default(), Type::read(visit.node().ty()));
        if matches!(ty, Type::Tuple(_) | Type::Other(_)) {
            return invalid(format!(
                "`{}` must be a statement of its own to be checked",
                span.text(self.hosts[host].text)
            ));
        }
        let own = |text: &str| vec![Code::new(text, Location::Source(span))];
        let name = format!("{}$write{}", runtime.prefix, self.added[host].members.len());
        let (ty, flags) = (ty.name() + ty.location(&runtime.solc), "bool, ".repeat(routine.before.len()));
        let check = self.statements(host, &Routine { before: Vec::new(), ..routine.clone() }, &[], false).after;
        let head = own(&format!("function {name}({flags}{ty} x$) private view returns ({ty}) {{"));
        self.added[host].members.extend([head, check, own("return x$; }\n")].concat());
        let sites =
            routine.before.iter().flat_map(|fork| [vec![self.site(host, fork, values, false)], own(", ")].concat());
        let before = [own(&format!("{name}(")), sites.collect()].concat();
        self.edit(host, routine, visit.path[0]).wrap(span, before, own(")"));
        Ok(())
    }
}

/// Whether it is a `#define` of an integer.
fn has_twin(kind: &Kind) -> bool {
    matches!(kind, Kind::Define { returns, .. } if matches!(Class::of(returns), Some(Class::Unsigned | Class::Signed)))
}

fn names(visit: &Visit<'_>) -> Vec<String> {
    visit.locals.iter().map(|local| local.name().to_owned()).collect()
}
