//! The page about the line of an instance, from the types that read and write it.

use syn::{
    Attribute, Expr, ExprLit, Field, Fields, GenericArgument, Item, Lit, Meta, PathArguments, Type,
};

use crate::tree::File;

const SOURCE: &str = "crates/engine/src/transfer/line.rs";

/// The comment of the source, and a section for each of its objects and lists of words.
///
/// # Errors
/// If the source is missing or is no Rust.
pub(super) fn page(files: &[File]) -> Result<String, String> {
    let source = files.iter().find(|it| it.path == SOURCE);
    let source = source.ok_or_else(|| format!("{SOURCE} is not there"))?;
    let source = syn::parse_file(&source.text).map_err(|error| format!("{SOURCE}: {error}"))?;
    let opening = format!("# The line of an instance\n\n{}\n", comment(&source.attrs).join("\n"));
    Ok(opening + &source.items.iter().filter_map(section).collect::<String>())
}

fn section(item: &Item) -> Option<String> {
    let (name, attributes, head, rows): (_, _, _, String) = match item {
        Item::Struct(it) if matches!(it.fields, Fields::Named(_)) => {
            let rows = it.fields.iter().filter_map(member).collect();
            (&it.ident, &it.attrs, "| member | type | meaning |\n|---|---|---|", rows)
        }
        Item::Enum(it) => {
            let rows = it.variants.iter().map(|word| {
                let about = comment(&word.attrs).join(" ");
                format!("| `{}` | {about} |\n", words(&word.ident.to_string()).join("_"))
            });
            (&it.ident, &it.attrs, "| word | meaning |\n|---|---|", rows.collect())
        }
        _ => return None,
    };
    let (title, about) = (title(&name.to_string()), comment(attributes).join(" "));
    Some(format!("\n## `{title}`\n\n{about}\n\n{head}\n{rows}"))
}

fn member(field: &Field) -> Option<String> {
    let serde = field.attrs.iter().find(|it| it.path().is_ident("serde"));
    let serde = serde.and_then(|it| it.meta.require_list().ok()).map(|it| it.tokens.to_string());
    let serde = serde.unwrap_or_default();
    let name = match serde.split_once("rename = \"") {
        Some((_, rest)) => rest.split_once('"')?.0.to_owned(),
        None => field.ident.as_ref()?.to_string(),
    };
    let need = if serde.split(',').any(|it| it.trim() == "default") { "" } else { ", required" };
    let about = comment(&field.attrs).join(" ");
    Some(format!("| `{name}` | {}{need} | {about} |\n", shown(&field.ty)?))
}

/// A type in the words of JSON.
fn shown(of: &Type) -> Option<String> {
    let Type::Path(path) = of else { return None };
    let last = path.path.segments.last()?;
    let inner = || match &last.arguments {
        PathArguments::AngleBracketed(it) => match it.args.first()? {
            GenericArgument::Type(inner) => shown(inner),
            _ => None,
        },
        _ => None,
    };
    Some(match last.ident.to_string().as_str() {
        "Option" | "Box" => inner()?,
        "Vec" => format!("list of {}", inner()?),
        "String" => "text".to_owned(),
        "u32" | "i32" | "u64" => "integer".to_owned(),
        "bool" => "boolean".to_owned(),
        "LineTime" => "time".to_owned(),
        "LineVariables" => "object".to_owned(),
        other => format!("[{0}](#{0})", title(other)),
    })
}

/// `event-kind` for `LineEventKind`.
fn title(name: &str) -> String {
    words(&name.replace("Line", "")).join("-")
}

fn words(name: &str) -> Vec<String> {
    let spaced = name.chars().flat_map(|it| [it.is_uppercase().then_some(' '), Some(it)]);
    let spaced: String = spaced.flatten().collect();
    spaced.split_whitespace().map(str::to_lowercase).collect()
}

/// The lines of a documentation comment.
fn comment(attributes: &[Attribute]) -> Vec<String> {
    let texts = attributes.iter().filter_map(|attribute| match &attribute.meta {
        Meta::NameValue(it) if it.path.is_ident("doc") => match &it.value {
            Expr::Lit(ExprLit { lit: Lit::Str(text), .. }) => Some(text.value()),
            _ => None,
        },
        _ => None,
    });
    texts.map(|text| text.strip_prefix(' ').unwrap_or(&text).to_owned()).collect()
}
