//! Lists everything in the files of an import and resolves references. Nothing is compiled here.
//! Everything has its index before that, so it can be required from anywhere.

use std::collections::BTreeMap;

use roxmltree::Node;

use crate::dialect::{Context, attribute, child, children, dmn_name, elements, shown};
use crate::model::{DecisionIndex, FunctionIndex, InputIndex};
use crate::rules;

/// The target of a reference.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Target {
    Decision(DecisionIndex),
    /// A business knowledge model or a decision service.
    Function(FunctionIndex),
    Input(InputIndex),
}

/// The target of a reference, with the name of the import if it is in another file.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Referred<'a> {
    pub(crate) target: Target,
    pub(crate) import: Option<&'a str>,
}

/// An element with the number of its file.
pub(crate) type Placed<'a> = (usize, Node<'a, 'a>);

/// One file.
pub(crate) struct File<'a> {
    pub(crate) root: Node<'a, 'a>,
    pub(crate) imports: Vec<Imported<'a>>,
    namespace: &'a str,
    targets: BTreeMap<&'a str, Target>,
}

/// A file that another one imports.
pub(crate) struct Imported<'a> {
    /// Name of the import. It stands before the imported names, as in `name.x`, and may be empty.
    pub(crate) name: &'a str,
    pub(crate) namespace: &'a str,
    /// Number of the file. `None` if the file is missing.
    pub(crate) file: Option<usize>,
}

/// All files of an import and their elements in document order. The file that is imported comes
/// first, then those that it imports.
pub(crate) struct Catalogue<'a> {
    pub(crate) files: Vec<File<'a>>,
    pub(crate) decisions: Vec<Placed<'a>>,
    /// Business knowledge models and decision services.
    pub(crate) functions: Vec<Placed<'a>>,
    pub(crate) inputs: Vec<Placed<'a>>,
}

impl<'a> Catalogue<'a> {
    /// `None` if the first file has an error.
    pub(crate) fn new(contexts: &mut [Context<'a>], roots: &[Node<'a, 'a>]) -> Option<Self> {
        let mut made = Self {
            files: Vec::new(),
            decisions: Vec::new(),
            functions: Vec::new(),
            inputs: Vec::new(),
        };
        for (file, root) in roots.iter().enumerate() {
            let targets = made.targets(&mut contexts[file], file, *root);
            let namespace = attribute(*root, "namespace").unwrap_or_default();
            made.files.push(File { root: *root, imports: Vec::new(), namespace, targets });
        }
        for file in 0..roots.len() {
            made.files[file].imports = made.imports(&mut contexts[file], roots[file]);
        }
        let count = made.decisions.len() + made.functions.len();
        let context = &mut contexts[0];
        let count_max = context.limits.decisions_max;
        if count > count_max {
            let message = format!("There are {count} decisions and functions.");
            let hint = format!("Use at most {count_max}; split the file.");
            let spot = context.spot(roots[0]);
            context.report(rules::DECISIONS_TOO_MANY, spot, message, hint);
        }
        if !made.decisions.iter().any(|(file, _)| *file == 0) {
            let hint = "Add a decision, unless the file is there to be imported by others.";
            let spot = context.spot(roots[0]);
            context.report(rules::NO_DECISION, spot, "The file has no decision.", hint);
        }
        (context.errors == 0).then_some(made)
    }

    /// Gives an index to everything that references can name.
    fn targets(
        &mut self,
        context: &mut Context<'a>,
        file: usize,
        root: Node<'a, 'a>,
    ) -> BTreeMap<&'a str, Target> {
        let place = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
        let mut targets = BTreeMap::new();
        for node in elements(root) {
            let (list, target) = match dmn_name(node) {
                Some("decision") => {
                    let at = DecisionIndex(place(self.decisions.len()));
                    (&mut self.decisions, Target::Decision(at))
                }
                Some("businessKnowledgeModel" | "decisionService") => {
                    let at = FunctionIndex(place(self.functions.len()));
                    (&mut self.functions, Target::Function(at))
                }
                Some("inputData") => {
                    let at = InputIndex(place(self.inputs.len()));
                    (&mut self.inputs, Target::Input(at))
                }
                _ => continue,
            };
            list.push((file, node));
            if let Some(id) = context.required_id(node) {
                targets.insert(id, target);
            }
        }
        targets
    }

    fn imports(&self, context: &mut Context<'a>, root: Node<'a, 'a>) -> Vec<Imported<'a>> {
        let mut imports = Vec::new();
        for node in children(root, "import") {
            let namespace = attribute(node, "namespace").unwrap_or_default();
            let file = self.files.iter().position(|file| file.namespace == namespace);
            if file.is_none() {
                let message = format!("The imported model {} is missing.", shown(namespace));
                let hint = "Deploy the file with that namespace together with this one.";
                let spot = context.spot(node);
                context.report(rules::IMPORT_MISSING, spot, message, hint);
            }
            let name = attribute(node, "name").unwrap_or_default();
            imports.push(Imported { name, namespace, file });
        }
        imports
    }

    /// The target of an `href` in a file. `None` if there is no such element.
    pub(crate) fn referred(&self, file: usize, href: &str) -> Option<Referred<'a>> {
        let (namespace, id) = href.rsplit_once('#').unwrap_or(("", href));
        let own = &self.files[file];
        if namespace.is_empty() || namespace == own.namespace {
            let target = *own.targets.get(id)?;
            return Some(Referred { target, import: None });
        }
        let import = own.imports.iter().find(|import| import.namespace == namespace)?;
        let target = *self.files[import.file?].targets.get(id)?;
        Some(Referred { target, import: Some(import.name) })
    }
}

/// The name of an element's variable. Without a variable it is the name of the element.
pub(crate) fn variable_of<'a>(node: Node<'a, 'a>) -> Option<&'a str> {
    child(node, "variable")
        .and_then(|variable| attribute(variable, "name"))
        .or_else(|| attribute(node, "name"))
}
