//! The public items of the Rust client, read from its sources and from those of `proto`.
//!
//! Items are named as callers name them, so a move between private modules changes no line. The
//! generated messages are not read here: their fields are those of the `.proto` files.

use std::collections::BTreeMap;
use std::path::Path;

use quote::ToTokens;
use syn::punctuated::Punctuated;
use syn::visit_mut::{self, VisitMut};
use syn::{Attribute, Fields, ImplItem, Item, TraitItem, UseTree, Visibility};

use super::{Lines, REQUIRES, broken};
use crate::promises::{crate_in, folder_of, read, root};

const CLIENT: &str = "quorate_client";
/// The module with the names of release 65b7468. It is held to the record of that release only.
const FIRST_RELEASE: &str = "quorate_client::first_release";
const GENERATED: &str = "proto::v1";

pub(super) fn lines(client: &Path, proto: &Path) -> Lines {
    lines_of(CLIENT, client, proto)
}

/// The lines for callers who take the module `top` for the crate.
fn lines_of(top: &str, client: &Path, proto: &Path) -> Lines {
    let mut crates = Crates::default();
    for (name, folder) in [(CLIENT, client), ("proto", proto)] {
        crates.load_file(name, &folder.join("src/lib.rs"), &folder.join("src"));
    }
    // Inner modules come first, because outer ones export what those have got by `*`.
    for module in Vec::from_iter(crates.modules.keys().rev().cloned()) {
        crates.spell_out(&module);
    }
    crates.export(top, "");
    let mut lines = Lines::new();
    for (module, items) in &crates.modules {
        for item in items {
            Writer { crates: &crates, module, lines: &mut lines }.item(item.clone());
        }
    }
    lines.extend(crates.exports.iter().map(|(_, name)| name.clone()));
    lines
}

#[derive(Default)]
struct Crates {
    /// The items of each module, by its full path.
    modules: BTreeMap<String, Vec<Item>>,
    /// The full path of each public item, and a name under which callers reach it.
    exports: Vec<(String, String)>,
    /// Modules that export all generated messages, and so stand for their module.
    facades: Vec<String>,
}

impl Crates {
    fn load_file(&mut self, module: &str, file: &Path, folder: &Path) {
        let parsed = syn::parse_file(&read(file));
        self.load(module, parsed.expect("the sources are Rust").items, file, folder);
    }

    fn load(&mut self, module: &str, mut items: Vec<Item>, source: &Path, folder: &Path) {
        // What is behind a `cfg` is not there for every caller.
        items.retain(|item| !has(head(item).0, "cfg"));
        items.extend(Vec::from_iter(items.iter().filter_map(table_of_calls)));
        for item in &items {
            let Item::Mod(inner) = item else { continue };
            let path = format!("{module}::{}", inner.ident);
            if let Some(file) = inner.attrs.iter().find_map(path_in) {
                let file = source.with_file_name(file);
                self.load_file(&path, &file, file.parent().unwrap());
                continue;
            }
            let folder = folder.join(inner.ident.to_string());
            let file = folder.with_extension("rs");
            match &inner.content {
                Some((_, items)) => self.load(&path, items.clone(), source, &folder),
                None if file.exists() => self.load_file(&path, &file, &folder),
                None => self.load_file(&path, &folder.join("mod.rs"), &folder),
            }
        }
        self.modules.insert(module.to_owned(), items);
    }

    /// Adds a `use` for each name that a module exports by `*`, unless it has that name itself.
    fn spell_out(&mut self, module: &str) {
        let public = |of: &str| {
            let items = self.modules[of].iter().filter(|it| head(it).1.is_some_and(is_public));
            Vec::from_iter(items.flat_map(names))
        };
        let mut spelled = Vec::new();
        let mut is_facade = false;
        for (_, path) in public(module).into_iter().filter(|it| it.0 == "*") {
            let from = self.resolve(module, &path);
            is_facade |= from == GENERATED;
            for (name, _) in public(&from) {
                if name != "*" && self.find(module, &name).is_none() {
                    spelled.push(syn::parse_str(&format!("pub use {from}::{name};")).unwrap());
                }
            }
        }
        self.facades.extend(is_facade.then(|| module.to_owned()));
        self.modules.get_mut(module).unwrap().extend(spelled);
    }

    /// Notes the public names of a module, and of the public modules in it.
    fn export(&mut self, module: &str, prefix: &str) {
        let public = self.modules[module].iter().filter(|it| head(it).1.is_some_and(is_public));
        for (name, _) in Vec::from_iter(public.flat_map(names)) {
            let path = self.resolve(module, std::slice::from_ref(&name));
            if name == "*" || path == FIRST_RELEASE {
                continue;
            }
            if self.modules.contains_key(&path) {
                self.export(&path, &format!("{prefix}{name}::"));
            }
            self.exports.push((path, format!("{prefix}{name}")));
        }
    }

    /// The full path of what `path` means in `module`. Paths of other crates stay as they are.
    fn resolve(&self, module: &str, path: &[String]) -> String {
        let parent = |of: &str| of.rsplit_once("::").map_or(of, |it| it.0).to_owned();
        let first = match path[0].as_str() {
            "crate" => module.split("::").next().unwrap_or(module).to_owned(),
            "self" => module.to_owned(),
            "super" => parent(module),
            name => self.find(module, name).unwrap_or_else(|| name.to_owned()),
        };
        path[1..].iter().fold(first, |at, name| match name.as_str() {
            "super" => parent(&at),
            _ => self.find(&at, name).unwrap_or_else(|| format!("{at}::{name}")),
        })
    }

    fn find(&self, module: &str, name: &str) -> Option<String> {
        let (_, used) = self.modules.get(module)?.iter().flat_map(names).find(|it| it.0 == name)?;
        let found = match used.first() {
            None => format!("{module}::{name}"),
            Some(first) if first == name => used.join("::"),
            Some(_) => self.resolve(module, &used),
        };
        Some(if self.facades.contains(&found) { GENERATED.to_owned() } else { found })
    }

    /// How callers name what has this full path. None if they can't.
    fn public_name(&self, path: &str) -> Option<String> {
        self.exports.iter().find_map(|(full, name)| {
            let rest = path.strip_prefix(full)?;
            let is_generated = full == GENERATED && rest.starts_with("::");
            (rest.is_empty() || is_generated).then(|| format!("{name}{rest}"))
        })
    }
}

/// Writes the lines for the items of one module.
struct Writer<'a> {
    crates: &'a Crates,
    module: &'a str,
    lines: &'a mut Lines,
}

impl Writer<'_> {
    fn item(&mut self, mut item: Item) {
        if let Item::Impl(block) = item {
            return self.implementation(block);
        }
        let (attributes, _, Some(ident)) = head(&item) else { return };
        let Some(name) = self.crates.public_name(&format!("{}::{ident}", self.module)) else {
            return;
        };
        for derive in attributes.iter().filter(|it| it.path().is_ident("derive")) {
            let traits =
                derive.parse_args_with(Punctuated::<syn::Path, syn::Token![,]>::parse_terminated);
            for derived in traits.expect("a derive lists traits") {
                self.lines.insert(format!("{name} implements {}", text(&derived.segments.last())));
            }
        }
        let is_closed = !has(attributes, "non_exhaustive");
        self.visit_item_mut(&mut item);
        let line = match &item {
            Item::Struct(it) => {
                self.fields(&name, &it.fields, is_closed, |it| is_public(&it.vis));
                format!("struct{}", generics(&it.generics))
            }
            Item::Enum(it) => self.variants(&name, it, is_closed),
            Item::Trait(it) => self.members(&name, it),
            Item::Fn(it) => signature(&it.sig),
            Item::Type(it) => format!("type{} = {}", generics(&it.generics), text(&it.ty)),
            Item::Const(it) => format!("const {}", text(&it.ty)),
            Item::Static(it) => format!("static {}", text(&it.ty)),
            _ => return,
        };
        self.lines.insert(format!("{name}: {line}"));
    }

    /// A new field breaks whoever builds the value by a literal, or takes it apart without `..`.
    fn fields(
        &mut self,
        name: &str,
        fields: &Fields,
        is_closed: bool,
        is_open: fn(&syn::Field) -> bool,
    ) {
        let literal = format!("{name} by a literal");
        let has_literal = is_closed && fields.iter().all(is_open);
        for (field, member) in fields.iter().zip(fields.members()).filter(|it| is_open(it.0)) {
            self.lines.insert(format!("{name}.{}: {}", text(&member), text(&field.ty)));
            self.lines.extend(has_literal.then(|| format!("{literal}{REQUIRES}{}", text(&member))));
        }
        self.lines.extend(has_literal.then_some(literal));
    }

    /// A new variant breaks whoever matches without `_`.
    fn variants(&mut self, name: &str, of: &syn::ItemEnum, is_closed: bool) -> String {
        let whole = format!("{name} in a match without _");
        for variant in &of.variants {
            let inner = format!("{name}::{}", variant.ident);
            self.fields(&inner, &variant.fields, !has(&variant.attrs, "non_exhaustive"), |_| true);
            self.lines.extend(is_closed.then(|| format!("{whole}{REQUIRES}{}", variant.ident)));
            self.lines.insert(inner);
        }
        self.lines.extend(is_closed.then_some(whole));
        format!("enum{}", generics(&of.generics))
    }

    /// A new member without a default breaks whoever implements the trait.
    fn members(&mut self, name: &str, of: &syn::ItemTrait) -> String {
        for member in &of.items {
            let (ident, line, has_default) = match member {
                TraitItem::Fn(it) => (&it.sig.ident, signature(&it.sig), it.default.is_some()),
                TraitItem::Const(it) => {
                    (&it.ident, format!("const {}", text(&it.ty)), it.default.is_some())
                }
                TraitItem::Type(it) => (&it.ident, format!("type: {}", text(&it.bounds)), false),
                _ => continue,
            };
            self.lines.insert(format!("{name}::{ident}: {line}"));
            self.lines.extend((!has_default).then(|| format!("{name}{REQUIRES}{ident}")));
        }
        format!("trait{}: {}", generics(&of.generics), text(&of.supertraits))
    }

    fn implementation(&mut self, mut block: syn::ItemImpl) {
        let syn::Type::Path(of) = &*block.self_ty else { return };
        if self.crates.public_name(&self.full_path(&of.path)).is_none() {
            return;
        }
        self.visit_item_impl_mut(&mut block);
        let name = text(&block.self_ty);
        let mut implemented = None;
        if let Some((path, _)) = &block.trait_ {
            if text(path).contains(&format!("{CLIENT}::")) {
                // Only private items keep their full path, and no caller depends on those.
                return;
            }
            let last = text(&path.segments.last());
            implemented = Some(format!("{name} implements {last}{}", generics(&block.generics)));
        }
        for member in &block.items {
            self.lines.extend(match (member, &implemented) {
                (ImplItem::Type(it), Some(implemented)) => {
                    Some(format!("{implemented} with {} = {}", it.ident, text(&it.ty)))
                }
                (ImplItem::Fn(it), None) if is_public(&it.vis) && !has(&it.attrs, "cfg") => {
                    Some(format!("{name}::{}: {}", it.sig.ident, signature(&it.sig)))
                }
                (ImplItem::Const(it), None) if is_public(&it.vis) && !has(&it.attrs, "cfg") => {
                    Some(format!("{name}::{}: const {}", it.ident, text(&it.ty)))
                }
                _ => None,
            });
        }
        self.lines.extend(implemented);
    }

    fn full_path(&self, path: &syn::Path) -> String {
        let segments = Vec::from_iter(path.segments.iter().map(|it| it.ident.to_string()));
        self.crates.resolve(self.module, &segments)
    }
}

/// Writes every path so that it does not depend on the imports of its file.
impl VisitMut for Writer<'_> {
    fn visit_path_mut(&mut self, path: &mut syn::Path) {
        visit_mut::visit_path_mut(self, path);
        let full = self.full_path(path);
        let name = self.crates.public_name(&full).unwrap_or_else(|| match full.rsplit_once("::") {
            Some((_, last)) if full.starts_with("proto::") => format!("proto::{last}"),
            _ => full.clone(),
        });
        let arguments = path.segments.last().expect("a path is not empty").arguments.clone();
        *path = syn::parse_str(&name).expect("names make a path");
        path.segments.last_mut().expect("a path is not empty").arguments = arguments;
    }

    fn visit_block_mut(&mut self, _: &mut syn::Block) {}

    fn visit_attribute_mut(&mut self, _: &mut Attribute) {}

    fn visit_visibility_mut(&mut self, _: &mut Visibility) {}
}

/// The functions that the rows of a `calls!` become.
fn table_of_calls(item: &Item) -> Option<Item> {
    let Item::Macro(table) = item else { return None };
    let rows: syn::File =
        table.mac.path.is_ident("calls").then(|| table.mac.parse_body())?.unwrap();
    let functions = rows.items.iter().map(|row| {
        let Item::Fn(row) = row else { panic!("a row looks like a function") };
        let syn::Signature { ident, inputs, output, .. } = &row.sig;
        let syn::ReturnType::Type(_, reply) = output else { panic!("{ident} has a reply") };
        quote::quote!(pub async fn #ident(&self, #inputs) -> Result<#reply, Error> {})
    });
    Some(syn::parse_quote!(impl Client { #(#functions)* }))
}

/// The file that a `#[path]` names.
fn path_in(attribute: &Attribute) -> Option<String> {
    let meta = attribute.meta.require_name_value().ok().filter(|it| it.path.is_ident("path"))?;
    Some(text(&meta.value).trim_matches('"').to_owned())
}

/// The attributes, the visibility and the name of an item, as far as it has them.
fn head(item: &Item) -> (&[Attribute], Option<&Visibility>, Option<&syn::Ident>) {
    match item {
        Item::Const(it) => (&it.attrs, Some(&it.vis), Some(&it.ident)),
        Item::Enum(it) => (&it.attrs, Some(&it.vis), Some(&it.ident)),
        Item::Fn(it) => (&it.attrs, Some(&it.vis), Some(&it.sig.ident)),
        Item::Mod(it) => (&it.attrs, Some(&it.vis), Some(&it.ident)),
        Item::Static(it) => (&it.attrs, Some(&it.vis), Some(&it.ident)),
        Item::Struct(it) => (&it.attrs, Some(&it.vis), Some(&it.ident)),
        Item::Trait(it) => (&it.attrs, Some(&it.vis), Some(&it.ident)),
        Item::Type(it) => (&it.attrs, Some(&it.vis), Some(&it.ident)),
        Item::Use(it) => (&it.attrs, Some(&it.vis), None),
        Item::Impl(it) => (&it.attrs, None, None),
        _ => (&[], None, None),
    }
}

/// The names that an item brings into its module. Those of a `use` come with their paths.
fn names(item: &Item) -> Vec<(String, Vec<String>)> {
    match item {
        Item::Use(it) => imports(&it.tree, &[]),
        _ => Vec::from_iter(head(item).2.map(|name| (name.to_string(), Vec::new()))),
    }
}

fn imports(tree: &UseTree, before: &[String]) -> Vec<(String, Vec<String>)> {
    let to = |ident: &syn::Ident| {
        let last = (ident != "self" || before.is_empty()).then(|| ident.to_string());
        Vec::from_iter(before.iter().cloned().chain(last))
    };
    match tree {
        UseTree::Path(it) => imports(&it.tree, &to(&it.ident)),
        UseTree::Name(it) => {
            let path = to(&it.ident);
            vec![(path[path.len() - 1].clone(), path)]
        }
        UseTree::Rename(it) => vec![(it.rename.to_string(), to(&it.ident))],
        UseTree::Glob(_) => vec![("*".to_owned(), before.to_vec())],
        UseTree::Group(it) => it.items.iter().flat_map(|it| imports(it, before)).collect(),
    }
}

/// A signature without the names of the function and its arguments.
fn signature(of: &syn::Signature) -> String {
    let inputs = of.inputs.iter().map(|input| match input {
        syn::FnArg::Receiver(it) => match &it.kind {
            syn::ReceiverKind::Reference(and, life, change) => {
                text(&quote::quote!(#and #life #change self))
            }
            syn::ReceiverKind::Typed(_, of) => text(of).replace("Self", "self"),
            _ => "self".to_owned(),
        },
        syn::FnArg::Typed(it) => text(&it.ty),
    });
    let inputs = Vec::from_iter(inputs).join(", ");
    let syn::Signature { constness, asyncness, safety, generics, output, .. } = of;
    let words = quote::quote!(#constness #asyncness #safety fn #generics);
    let result = format!("{} {}", text(output), text(&generics.where_clause));
    format!("{}({inputs}) {}", text(&words), result.trim()).trim_end().to_owned()
}

fn generics(of: &syn::Generics) -> String {
    format!("{} {}", text(of), text(&of.where_clause)).trim_end().to_owned()
}

/// Tokens with the blanks that people write.
fn text(tokens: &impl ToTokens) -> String {
    let mut text = tokens.to_token_stream().to_string();
    for tight in [" ::", ":: ", " <", "< ", " >", "& ", " ,", " :"] {
        text = text.replace(tight, tight.trim());
    }
    text.replace(",>", ">").trim_end_matches(',').to_owned()
}

fn has(attributes: &[Attribute], name: &str) -> bool {
    attributes.iter().any(|it| it.path().is_ident(name))
}

fn is_public(visibility: &Visibility) -> bool {
    matches!(visibility, Visibility::Public(_))
}

/// What would break a program of 65b7468 that takes the module `top` for the crate.
fn broken_since_the_first_release(top: &str) -> Vec<String> {
    let record = read(&folder_of("65b7468").join("client.txt"));
    let today = lines_of(top, &crate_in(root(), "client"), &crate_in(root(), "proto"));
    // A program can still parse and run commands. It can't build them or take them apart.
    let kept = ["cli::run", "cli::Command impl", "cli::Flags.", "cli::Flags impl", "cli::Output"];
    let is_held =
        |line: &&str| !line.starts_with("cli::") || kept.iter().any(|it| line.starts_with(it));
    broken(&record.lines().filter(is_held).map(str::to_owned).collect(), &today)
}

#[test]
fn the_first_release_has_all_its_items_in_its_module() {
    assert_eq!(broken_since_the_first_release(FIRST_RELEASE), [""; 0]);
}

#[test]
fn the_first_release_has_its_items_in_the_root_unless_they_are_taken() {
    let taken = [
        // These three are reached through `Deref`, with the same types.
        "gone or changed: Error.correctable: bool",
        "gone or changed: Error.instance_key: Option<i64>",
        "gone or changed: Error.retryable: bool",
        // Release 0.1.0 gave these another meaning.
        "gone or changed: Error.findings: Box<[api::Finding]>",
        "gone or changed: Error.message: Box<str>",
        "gone or changed: Error.request_id: Option<uuid::Uuid>",
        "gone or changed: Error.standing: Option<Box<api::Standing>>",
        "new demand: JobFailure by a literal requires error_code",
        "new demand: Options by a literal requires credentials",
        "new demand: Options by a literal requires waits_when_overloaded",
    ];
    let found = Lines::from_iter(broken_since_the_first_release(CLIENT));
    assert_eq!(found, Lines::from(taken.map(str::to_owned)));
}

/// No source text shows these traits, so the compiler checks them.
#[test]
fn the_types_of_the_client_keep_the_traits_that_no_source_names() {
    use quorate_client::*;
    fn is_shared<T: Send + Sync + Unpin + 'static>() {}
    fn is_sent<T: Send + Unpin + 'static>() {}
    fn is_message<
        T: Clone + Default + PartialEq + serde::Serialize + serde::de::DeserializeOwned,
    >() {
    }
    fn is_spawned(_: impl Future + Send) {}

    is_shared::<(Client, Options, Credentials, Error, ErrorKind, Feed, cli::Command, cli::Flags)>();
    is_shared::<(Worker, Job, JobFailure, Known, Adopt, Repair)>();
    is_sent::<(BackupStream, ChangeStream, JobStream)>();
    is_message::<(api::StartInstanceRequest, api::CommandReply, api::Task, api::ErrorDetail)>();
    is_spawned(async {
        let client = Client::connect(Vec::new(), Options::default()).await?;
        client.call(api::GetStatusRequest::default()).await?;
        client.call_json("GetStatus", serde_json::Value::Null).await?;
        client.reconcile(&Known::default()).await?;
        client.feed(0, 0).next().await?;
        client.watch_changes(None).await?.receive().await?;
        client.take_backup().await?.1.receive().await?;
        client.stream_jobs(api::ActivateJobsRequest::default()).await?.receive().await?;
        client.worker("job").run(|_| async { Ok(Variables::new()) }).await
    });
}
