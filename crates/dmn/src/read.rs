//! Compiles the files of an import. Signatures come first, so that every called function is known.
//! Then the logic follows.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use expr::{Foreign, KnownNames, Type, Value};
use roxmltree::Node;

use crate::boxed::is_without_logic;
use crate::catalogue::{Catalogue, Target, variable_of};
use crate::dialect::{At, Context, attribute, child, children, dmn_name, elements, id_of, shown};
use crate::doubts::Names;
use crate::graph;
use crate::model::{
    Decision, DecisionIndex, DecisionModel, Expression, ExpressionIndex, Function, FunctionBody,
    FunctionIndex, InputData, InputIndex, Offer, Offered, Required,
};
use crate::reader::{Compiled, Reader};
use crate::rules;
use crate::text::{Texts, is_plain};
use crate::types::Types;

/// The model of the first file. `None` after an error.
pub(crate) fn read<'a>(
    contexts: &mut [Context<'a>],
    catalogue: &Catalogue<'a>,
) -> Option<DecisionModel> {
    let mut types = Types::new(&catalogue.files);
    let inputs = inputs(catalogue, &mut types);
    let mut compiled = Compiled::default();
    for (file, node) in &catalogue.functions {
        compiled.functions.push(signature(catalogue, &mut types, *file, *node));
    }
    let mut globals = Vec::new();
    let mut decisions = Vec::new();
    for (file, context) in contexts.iter_mut().enumerate() {
        context.names = Names::of(roots_seen(catalogue, file));
        let callable = callable(catalogue, file);
        globals.push(globals_of(&compiled.functions, &callable, catalogue, file));
        let mut reader = Reader {
            texts: Texts::new(known(catalogue, &mut types, file)),
            context,
            types: &mut types,
            compiled: &mut compiled,
            file,
            functions: callable,
            reads: BTreeSet::new(),
            open_levels: 0,
        };
        for (at, (_, node)) in catalogue.functions.iter().enumerate().filter(|(_, f)| f.0 == file) {
            reader.function_at(catalogue, at, *node);
        }
        for (_, node) in catalogue.decisions.iter().filter(|(other, _)| *other == file) {
            decisions.push(reader.decision(catalogue, *node));
        }
    }
    let order = graph::order(&mut contexts[0], catalogue, &mut decisions, &mut compiled);
    let name = attribute(catalogue.files[0].root, "name").map(str::to_owned);
    let namespace = attribute(catalogue.files[0].root, "namespace").unwrap_or_default();
    let offers = offers(catalogue, &decisions);
    let Compiled { expressions, functions } = compiled;
    (contexts[0].errors == 0).then_some(DecisionModel {
        name,
        namespace: namespace.to_owned(),
        offers,
        decisions,
        order,
        inputs,
        functions,
        expressions,
        globals,
    })
}

fn inputs<'a>(catalogue: &Catalogue<'a>, types: &mut Types<'a>) -> Vec<InputData> {
    let made = |(file, node): &(usize, Node<'a, 'a>)| {
        let name = variable_of(*node).or(attribute(*node, "id")).unwrap_or_default();
        let type_ref = child(*node, "variable").and_then(|variable| attribute(variable, "typeRef"));
        let kind = type_ref.and_then(|type_ref| types.resolve(*file, type_ref));
        let import = catalogue.files[0].imports.iter().find(|import| import.file == Some(*file));
        let import = import.map(|import| Arc::from(import.name));
        let is_any = type_ref.is_some_and(|type_ref| type_ref.rsplit(':').next() == Some("Any"));
        InputData { name: name.into(), kind: kind.unwrap_or(Type::Any), is_any, import }
    };
    catalogue.inputs.iter().map(made).collect()
}

/// The offers of the model: everything in the first file that has an id.
fn offers(catalogue: &Catalogue<'_>, decisions: &[Decision]) -> Vec<Offer> {
    let index = |at: usize| u32::try_from(at).unwrap_or(u32::MAX);
    let own = decisions.iter().enumerate().filter(|(_, decision)| decision.file == 0);
    let decisions = own.map(|(at, decision)| Offer {
        id: decision.id.clone(),
        name: decision.name.clone(),
        what: Offered::Decision(DecisionIndex(index(at))),
    });
    let own = catalogue.functions.iter().enumerate().filter(|(_, (file, _))| *file == 0);
    let functions = own.filter_map(|(at, (_, node))| {
        let what = Offered::Function(FunctionIndex(index(at)));
        Some(Offer {
            id: id_of(*node)?.into(),
            name: attribute(*node, "name").map(Arc::from),
            what,
        })
    });
    decisions.chain(functions).collect()
}

/// A business knowledge model or decision service without its logic, which is read later.
fn signature<'a>(
    catalogue: &Catalogue<'a>,
    types: &mut Types<'a>,
    file: usize,
    node: Node<'a, 'a>,
) -> Function {
    let mut kind =
        |node, name| attribute(node, name).and_then(|type_ref: &str| types.resolve(file, type_ref));
    // Older files declare the type of the result, newer ones that of the function.
    let result = match child(node, "variable").and_then(|variable| kind(variable, "typeRef")) {
        Some(Type::Function(function)) => function.result.clone(),
        other => other,
    };
    let mut parameters: Vec<(Arc<str>, Type)> = Vec::new();
    if let Some(logic) = child(node, "encapsulatedLogic") {
        for parameter in children(logic, "formalParameter") {
            let name = attribute(parameter, "name").unwrap_or_default();
            let kind = kind(parameter, "typeRef").unwrap_or(Type::Any);
            parameters.push((name.into(), kind));
        }
    }
    // The parameters of a service are first its input data, then the results of decisions.
    for element in ["inputData", "inputDecision"] {
        for reference in children(node, element) {
            let href = attribute(reference, "href").unwrap_or_default();
            let found = catalogue.referred(file, href).map(|referred| referred.target);
            let (file, node) = match found {
                Some(Target::Input(index)) => catalogue.inputs[index.0 as usize],
                Some(Target::Decision(index)) => catalogue.decisions[index.0 as usize],
                Some(Target::Function(_)) | None => continue,
            };
            let type_ref = child(node, "variable").and_then(|v| attribute(v, "typeRef"));
            let kind = type_ref.and_then(|type_ref| types.resolve(file, type_ref));
            let name = variable_of(node).unwrap_or_default();
            parameters.push((name.into(), kind.unwrap_or(Type::Any)));
        }
    }
    Function {
        name: variable_of(node).unwrap_or_default().into(),
        file,
        parameters: parameters.into(),
        result,
        captures: Vec::new(),
        body: FunctionBody::Expression(ExpressionIndex(0)),
    }
}

/// The functions that the texts of a file can call, by the names that they use.
fn callable(catalogue: &Catalogue<'_>, file: usize) -> BTreeMap<String, FunctionIndex> {
    let mut callable = BTreeMap::new();
    let imports = catalogue.files[file].imports.iter();
    let imports = imports.filter_map(|import| Some((import.name, import.file?)));
    let sources: Vec<(&str, usize)> = imports.chain([("", file)]).collect();
    for (import, source) in sources {
        for (at, (_, node)) in
            catalogue.functions.iter().enumerate().filter(|(_, (other, _))| *other == source)
        {
            let name = variable_of(*node).unwrap_or_default();
            let name = if import.is_empty() { name.to_owned() } else { format!("{import}.{name}") };
            callable.insert(name, FunctionIndex(u32::try_from(at).unwrap_or(u32::MAX)));
        }
    }
    callable
}

/// The same functions as values. Those of an import are entries of a context with its name.
fn globals_of(
    functions: &[Function],
    callable: &BTreeMap<String, FunctionIndex>,
    catalogue: &Catalogue<'_>,
    file: usize,
) -> BTreeMap<Arc<str>, Value> {
    let mut globals = BTreeMap::new();
    let mut imported: BTreeMap<&str, BTreeMap<Arc<str>, Value>> = BTreeMap::new();
    for (called, index) in callable {
        let function = &functions[index.0 as usize];
        let value = Value::from(Foreign {
            number: index.0,
            parameters: function.parameters.clone(),
            result: function.result.clone(),
            captured: Box::default(),
        });
        let import =
            catalogue.files[file].imports.iter().map(|import| import.name).find(|import| {
                !import.is_empty() && *called == format!("{import}.{}", function.name)
            });
        match import {
            Some(import) => {
                imported.entry(import).or_default().insert(function.name.clone(), value);
            }
            None => {
                globals.insert(function.name.clone(), value);
            }
        }
    }
    let contexts = imported.into_iter();
    globals.extend(contexts.map(|(name, entries)| (name.into(), Value::Context(entries.into()))));
    globals
}

/// The roots of the files whose names a file sees: its own and those of its imports.
fn roots_seen<'a>(catalogue: &Catalogue<'a>, file: usize) -> impl Iterator<Item = Node<'a, 'a>> {
    let imports = catalogue.files[file].imports.iter();
    imports.filter_map(|import| import.file).chain([file]).map(|file| catalogue.files[file].root)
}

/// The names that the texts of a file know: all names of the file and of its imports. Parameters of
/// several words are known only inside their function.
fn known<'a>(catalogue: &Catalogue<'a>, types: &mut Types<'a>, file: usize) -> KnownNames {
    let mut known = KnownNames::default();
    for root in roots_seen(catalogue, file) {
        for node in root.descendants().filter(|node| node.is_element()) {
            let names = [attribute(node, "name"), attribute(node, "iteratorVariable")];
            for name in names.into_iter().flatten() {
                let is_parameter = matches!(dmn_name(node), Some("formalParameter" | "parameter"));
                if is_plain(name) || !is_parameter {
                    known.add_name(name);
                }
            }
        }
    }
    let imports = &catalogue.files[file].imports;
    imports.iter().for_each(|import| known.add_name(import.name));
    types.named(file).into_iter().for_each(|(name, kind)| known.add_type(&name, kind));
    known
}

impl<'a> Reader<'_, 'a> {
    /// The expression for something that could not be compiled. It gives null and the reason.
    fn faulty(&mut self, reason: Option<String>) -> ExpressionIndex {
        let reason = reason.unwrap_or_else(|| "It could not be compiled.".to_owned());
        self.add(Expression::Faulty(reason.into()))
    }

    /// Reads the logic of the function number `at`.
    fn function_at(&mut self, catalogue: &Catalogue<'a>, at: usize, node: Node<'a, 'a>) {
        let spot = self.context.spot(node);
        let mark = self.context.mark();
        let name = variable_of(node).unwrap_or_default();
        if self.functions.get(name).is_some_and(|other| other.0 as usize != at) {
            let message = format!("Another function is named {}, too.", shown(name));
            self.context.report(rules::NAME_DUPLICATE, spot, message, "Rename one of them.");
        }
        let body = match dmn_name(node) {
            Some("decisionService") => self.service(catalogue, (node, spot)),
            _ => self.knowledge(catalogue, (node, spot)).map(FunctionBody::Expression),
        };
        self.compiled.functions[at].body = match body {
            Some(body) if self.context.errors == mark.errors => body,
            _ => {
                let reason = self.context.contain(&mark);
                FunctionBody::Expression(self.faulty(reason))
            }
        };
    }

    fn knowledge(
        &mut self,
        catalogue: &Catalogue<'a>,
        (node, spot): At<'a>,
    ) -> Option<ExpressionIndex> {
        if variable_of(node).is_none() {
            let message = "This business knowledge model has no name.";
            let hint = "Add a name: invocations use it.";
            self.context.report(rules::NAME_MISSING, spot, message, hint);
        }
        self.requirements(catalogue, node);
        let Some(logic) = child(node, "encapsulatedLogic") else {
            self.report_missing(spot, "business knowledge model");
            return None;
        };
        self.function((logic, spot)).map(|(_, body)| body)
    }

    fn service(&mut self, catalogue: &Catalogue<'a>, (node, spot): At<'a>) -> Option<FunctionBody> {
        let mut given = Vec::new();
        let mut outputs = Vec::new();
        for element in ["inputData", "inputDecision", "outputDecision"] {
            for reference in children(node, element) {
                match self.referred(catalogue, (reference, spot)) {
                    Some((Target::Input(_), _)) if element == "inputData" => given.push(None),
                    Some((Target::Decision(index), _)) if element == "inputDecision" => {
                        given.push(Some(index));
                    }
                    Some((Target::Decision(index), _)) if element == "outputDecision" => {
                        outputs.push(index);
                    }
                    Some(_) => self.report_reference((reference, spot)),
                    None => {}
                }
            }
        }
        if outputs.is_empty() {
            let message = "This decision service has no output decision.";
            self.context.report(rules::LOGIC_MISSING, spot, message, "Add an outputDecision.");
            return None;
        }
        Some(FunctionBody::Service { given, outputs })
    }

    /// The target of a reference, and its import. `None` after a problem.
    fn referred(
        &mut self,
        catalogue: &Catalogue<'a>,
        (reference, owner): At<'a>,
    ) -> Option<(Target, Option<Arc<str>>)> {
        let href = attribute(reference, "href").unwrap_or_default();
        match catalogue.referred(self.file, href) {
            Some(found) => Some((found.target, found.import.map(Arc::from))),
            None => {
                self.report_reference((reference, owner));
                None
            }
        }
    }

    fn report_reference(&mut self, (reference, owner): At<'a>) {
        let spot = self.context.spot(reference).or(owner);
        let kind = dmn_name(reference).unwrap_or_default();
        let href = attribute(reference, "href").unwrap_or_default();
        let message = format!("This {kind} names {}.", shown(href));
        let hint = "Name the id of such an element behind a #, after the namespace of its file if \
                    that is an imported one.";
        self.context.report(rules::REQUIREMENT_UNKNOWN, spot, message, hint);
    }

    /// The decisions and the data that `node` requires. A requirement that names something of
    /// another kind is reported.
    fn requirements(
        &mut self,
        catalogue: &Catalogue<'a>,
        node: Node<'a, 'a>,
    ) -> (Vec<Required<DecisionIndex>>, Vec<Required<InputIndex>>) {
        let spot = self.context.spot(node);
        let (mut decisions, mut inputs) = (Vec::new(), Vec::new());
        let requirements = elements(node).filter(|requirement| {
            matches!(
                dmn_name(*requirement),
                Some("informationRequirement" | "knowledgeRequirement")
            )
        });
        for reference in requirements.flat_map(elements) {
            let kind = dmn_name(reference).unwrap_or_default();
            if !["requiredDecision", "requiredInput", "requiredKnowledge"].contains(&kind) {
                continue;
            }
            match (kind, self.referred(catalogue, (reference, spot))) {
                ("requiredDecision", Some((Target::Decision(index), import))) => {
                    decisions.push(Required { index, import });
                }
                ("requiredInput", Some((Target::Input(index), import))) => {
                    inputs.push(Required { index, import });
                }
                ("requiredKnowledge", Some((Target::Function(_), _))) | (_, None) => {}
                (_, Some(_)) => self.report_reference((reference, spot)),
            }
        }
        (decisions, inputs)
    }

    fn decision(&mut self, catalogue: &Catalogue<'a>, node: Node<'a, 'a>) -> Decision {
        let spot = self.context.spot(node);
        let mark = self.context.mark();
        let id: Arc<str> = id_of(node).unwrap_or_default().into();
        let variable: Arc<str> = variable_of(node).map_or_else(|| id.clone(), Arc::from);
        let (required, inputs) = self.requirements(catalogue, node);
        let logic = self.logic((node, spot), &variable);
        let logic = match logic {
            Some(logic) if self.context.errors == mark.errors => {
                self.name_function(logic, &variable);
                let variable = child(node, "variable");
                let type_ref = variable.and_then(|variable| attribute(variable, "typeRef"));
                self.typed(logic, type_ref, spot)
            }
            _ => {
                let reason = self.context.contain(&mark);
                self.faulty(reason)
            }
        };
        let name = attribute(node, "name").map(Arc::from);
        Decision { id, name, variable, file: self.file, required, inputs, logic }
    }

    /// The expression of a decision. A decision without one has the value of the variable with its
    /// name.
    fn logic(&mut self, (node, spot): At<'a>, variable: &str) -> Option<ExpressionIndex> {
        if !is_without_logic(node) {
            return self.only_expression((node, spot), "decision");
        }
        let message = "This decision has no expression.";
        let hint =
            format!("Add one, or set the variable {} before it is asked for.", shown(variable));
        self.context.report(rules::DECISION_WITHOUT_LOGIC, spot, message, hint);
        let program = self.part((node, spot), &format!("`{variable}`"))?;
        Some(self.add(Expression::Literal(program)))
    }
}
