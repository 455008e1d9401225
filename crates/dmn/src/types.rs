//! The types of a file: the built-in ones of FEEL, and the item definitions.

use std::collections::BTreeMap;
use std::sync::Arc;

use expr::{FunctionType, Type};
use roxmltree::Node;

use crate::catalogue::File;
use crate::dialect::{attribute, child, children, text_of};

/// How many type references may lead to each other. A longer chain counts as a circle.
const STEPS_MAX: usize = 16;

/// How deep item definitions may be nested. Deeper parts may have any value.
const LEVELS_MAX: usize = 64;

/// The types of all files of an import. Each is made when it is first needed.
pub(crate) struct Types<'a> {
    /// Item definitions by name, for each file.
    items: Vec<BTreeMap<&'a str, Node<'a, 'a>>>,
    /// For each file, the names and numbers of those that it imports.
    imports: Vec<Vec<(&'a str, usize)>>,
    /// `None` while a type is being made. If it is needed then, it contains itself.
    made: BTreeMap<(usize, &'a str), Option<Type>>,
    open_levels: usize,
}

impl<'a> Types<'a> {
    pub(crate) fn new(files: &[File<'a>]) -> Self {
        let items = |file: &File<'a>| {
            let named = |item| Some((attribute(item, "name")?, item));
            children(file.root, "itemDefinition").filter_map(named).collect()
        };
        let imports = |file: &File<'a>| {
            file.imports.iter().filter_map(|import| Some((import.name, import.file?))).collect()
        };
        Self {
            items: files.iter().map(items).collect(),
            imports: files.iter().map(imports).collect(),
            made: BTreeMap::new(),
            open_levels: 0,
        }
    }

    /// The names of the item definitions that a file can use, with their types.
    pub(crate) fn named(&mut self, file: usize) -> Vec<(String, Type)> {
        let mut names: Vec<String> =
            self.items[file].keys().map(|name| (*name).to_owned()).collect();
        for (import, other) in &self.imports[file] {
            names.extend(self.items[*other].keys().map(|name| match import.is_empty() {
                true => (*name).to_owned(),
                false => format!("{import}.{name}"),
            }));
        }
        let with_type = |name: String| self.resolve(file, &name).map(|kind| (name, kind));
        names.into_iter().filter_map(with_type).collect()
    }

    /// The type that a reference in a file means. `None` if it is unknown.
    pub(crate) fn resolve(&mut self, file: usize, type_ref: &str) -> Option<Type> {
        if let Some((at, name)) = self.item(file, type_ref) {
            if let Some(made) = self.made.get(&(at, name)) {
                // Only the first level of a type that contains itself is checked.
                return Some(made.clone().unwrap_or(Type::Any));
            }
            if self.open_levels == LEVELS_MAX {
                return Some(Type::Any);
            }
            self.made.insert((at, name), None);
            self.open_levels += 1;
            let kind = self.of_item(at, self.items[at][name]);
            self.open_levels -= 1;
            self.made.insert((at, name), Some(kind.clone()));
            return Some(kind);
        }
        let short = type_ref.rsplit(':').next().unwrap_or_default().trim();
        match short {
            // Number types of the Java engines.
            "integer" | "int" | "long" | "double" | "float" | "short" | "decimal" => {
                Some(Type::Number)
            }
            "list" | "collection" => Some(Type::List(Arc::new(Type::Any))),
            "context" => Some(Type::Context([].into())),
            "function" => {
                Some(Type::Function(Arc::new(FunctionType { parameters: None, result: None })))
            }
            _ => Type::built_in(short),
        }
    }

    /// The file and the name of the item definition that `type_ref` means.
    fn item(&self, file: usize, type_ref: &str) -> Option<(usize, &'a str)> {
        let named = |file: usize, name: &str| {
            self.items[file].get_key_value(name).map(|(name, _)| (file, *name))
        };
        let through_import = || {
            self.imports[file].iter().find_map(|(import, other)| match import.is_empty() {
                true => named(*other, type_ref),
                false => named(*other, type_ref.strip_prefix(import)?.strip_prefix('.')?.trim()),
            })
        };
        // The first versions of DMN write a namespace prefix before the name.
        let short = type_ref.rsplit(':').next().unwrap_or_default();
        named(file, type_ref).or_else(through_import).or_else(|| named(file, short))
    }

    /// The type of an item definition, or of a component of one.
    fn of_item(&mut self, file: usize, item: Node<'a, 'a>) -> Type {
        let components: Vec<Node<'a, 'a>> = children(item, "itemComponent").collect();
        let kind = if let Some(function) = child(item, "functionItem") {
            self.of_function(file, function)
        } else if let Some(type_ref) = child(item, "typeRef") {
            self.resolve(file, &text_of(type_ref)).unwrap_or(Type::Any)
        } else if components.is_empty() {
            Type::Any
        } else {
            let entry = |component| {
                let name = attribute(component, "name")?;
                Some((Arc::from(name), self.of_item(file, component)))
            };
            Type::Context(components.into_iter().filter_map(entry).collect())
        };
        match attribute(item, "isCollection") {
            Some("true" | "1") => Type::List(Arc::new(kind)),
            _ => kind,
        }
    }

    fn of_function(&mut self, file: usize, function: Node<'a, 'a>) -> Type {
        let mut kind = |node, name| {
            attribute(node, name).and_then(|type_ref: &str| self.resolve(file, type_ref))
        };
        let result = kind(function, "outputTypeRef");
        let parameters = children(function, "parameters")
            .map(|parameter| kind(parameter, "typeRef").unwrap_or(Type::Any));
        let parameters = Some(parameters.collect());
        Type::Function(Arc::new(FunctionType { parameters, result }))
    }

    /// The element with the allowed values of a type. They may stand on the type that it is based
    /// on.
    pub(crate) fn allowed_values(&self, file: usize, type_ref: &str) -> Option<Node<'a, 'a>> {
        let (mut file, mut name) = self.item(file, type_ref)?;
        for _ in 0..STEPS_MAX {
            let item = self.items[file][name];
            if let Some(values) = child(item, "allowedValues") {
                return Some(values);
            }
            (file, name) = self.item(file, &text_of(child(item, "typeRef")?))?;
        }
        None
    }
}
