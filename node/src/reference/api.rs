//! The reference of the API, from the `.proto` files and their comments.

use std::collections::BTreeMap;

use proto::json::{self, JsonForm};
use proto::reflect::{
    EnumDescriptor, FieldDescriptor, Kind, MessageDescriptor, MethodDescriptor, ServiceDescriptor,
};
use proto::{comment, http};

use super::{link, plain, table};

const INTRODUCTION: &str = "# API

Every method is served over gRPC, and most also over REST, on the same port. \
[The basics](../integrate/basics.md) explain how to call them. `/v1/openapi.json` describes REST for \
code generators, and the gRPC server supports reflection. `quorate call METHOD` calls a method from a \
shell.

- Fields have their JSON names here. Where the protobuf name differs, it follows in parentheses. \
*Inline* means that in JSON the fields of that type stand directly in the outer object. Of the \
alternatives in a request, send only one.
- A `key` is a 64-bit integer, written as a string in JSON. A `time` is ISO 8601 in UTC in JSON, and \
milliseconds since 1970 in protobuf. A `JSON` field is a string that contains JSON in protobuf.
- Over REST, a field goes into the path if the path names it. Other fields go into the JSON body, or \
into the query string if the request has no body.
- [Deploy](#deploy), [ImportDirectory](#importdirectory) and [PutFile](#putfile) take the file itself \
as their REST body, and their other fields in the query string. Deploy also takes JSON, or a form with \
several files.
- A caller needs one of the listed [rights](../operate/rights.md). `self` means that everybody who has \
signed in may call the method for their own work.
";

/// The types that the page has named so far, by name.
type Named = BTreeMap<String, Kind>;

pub(crate) fn page() -> String {
    let mut services: Vec<ServiceDescriptor> = http::POOL.services().collect();
    services.sort_by(|a, b| a.name().cmp(b.name()));
    let contents = services.iter().map(|service| {
        let methods = service.methods().map(|it| link(it.name(), &heading(&it)));
        vec![link(service.name(), service.name()), Vec::from_iter(methods).join(", ")]
    });
    let mut page = format!(
        "{INTRODUCTION}- Besides its own codes, every method may answer with {}.\n{}",
        codes(http::CODES.map(String::from).into()),
        table(&["service", "methods"], contents),
    );
    let mut named = Named::new();
    for service in &services {
        let about = plain(&comment(&service.parent_file(), service.path()));
        page += &format!("\n## {}\n\n{about}\n", service.name());
        page.extend(service.methods().map(|it| method(&it, &mut named)));
    }
    page + &types(named)
}

/// The name of a method. Its service comes before it only if the name alone means another method.
fn heading(method: &MethodDescriptor) -> String {
    match http::find(method.name()) {
        Ok(found) if found == *method => method.name().to_owned(),
        _ => format!("{}.{}", method.parent_service().name(), method.name()),
    }
}

fn method(method: &MethodDescriptor, named: &mut Named) -> String {
    let about = plain(&comment(&method.parent_file(), method.path()));
    let mut text = format!("\n### {}\n\n{about}\n\n", heading(method));
    for route in http::routes().iter().filter(|route| route.method == *method) {
        text += &format!("- REST: `{} {}`\n", route.verb, proto::described_path(route));
    }
    text += &format!("- gRPC: `{}`\n", http::path_of(method));
    if let Some(first) = http::same_as(method) {
        return format!("{text}- Another name of {}\n", link(first.name(), &heading(&first)));
    }
    let rights = http::needs(method).into_iter().map(|right| format!("`{right}`"));
    text += &format!("- Right: {}\n", Vec::from_iter(rights).join(" or "));
    let mut refusals = http::refusals(method);
    refusals.retain(|code| !http::CODES.contains(&code.as_str()));
    if !refusals.is_empty() {
        text += &format!("- Refusals: {}\n", codes(refusals));
    }
    if method.is_client_streaming() {
        text += "- The request is a stream\n";
    }
    let stream = if method.is_server_streaming() { "a stream of " } else { "" };
    text += &format!("- Reply: {stream}{}\n", name(Kind::Message(method.output()), named));
    text + &fields("request field", &method.input(), named)
}

fn codes(mut codes: Vec<String>) -> String {
    codes.sort();
    codes.dedup();
    let links = codes.iter().map(|code| format!("[`{code}`](errors.md#{})", code.to_lowercase()));
    Vec::from_iter(links).join(", ")
}

/// Describes every type that is named, those that they name in turn, and the details of a refusal.
fn types(mut named: Named) -> String {
    let refusal = http::POOL.get_message_by_name("quorate.v1.ErrorDetail");
    let refusal = name(Kind::Message(refusal.expect("refusals are described")), &mut named);
    let mut described = BTreeMap::new();
    while let Some((name, kind)) = named.pop_first() {
        described.entry(name).or_insert_with_key(|name| {
            let text = match kind {
                Kind::Message(of) => {
                    let about = plain(&comment(&of.parent_file(), of.path()));
                    format!("{about}\n{}", fields("field", &of, &mut named))
                }
                Kind::Enum(of) => values(&of),
                _ => String::new(),
            };
            format!("\n### Type {name}\n\n{text}")
        });
    }
    format!("\n## Types\n\nA refusal carries an {refusal}.\n")
        + &String::from_iter(described.into_values())
}

fn values(of: &EnumDescriptor) -> String {
    let rows = of.values().filter_map(|value| {
        let word = format!("`{}` (`{}`)", json::word(&value)?, value.name());
        Some(vec![word, plain(&comment(&of.parent_file(), value.path()))])
    });
    let about = plain(&comment(&of.parent_file(), of.path()));
    format!("{about}\n{}", table(&["value", "meaning"], rows))
}

fn fields(title: &str, of: &MessageDescriptor, named: &mut Named) -> String {
    let rows = of.fields().map(|field| {
        let about = plain(&comment(&field.parent_file(), field.path()));
        vec![field_name(&field), field_type(&field, named), about]
    });
    table(&[title, "type", "meaning"], rows)
}

fn field_name(field: &FieldDescriptor) -> String {
    let (own, in_json) = (field.name(), json::name(field));
    match json::choice(field) {
        Some(choice) if field.kind().as_message().is_some() => {
            format!("`{}` with the `kind` `{own}`", choice.name())
        }
        Some(_) => format!("`{own}` (alternative)"),
        None if json::is_flat(field) => format!("*inline* (`{own}`)"),
        None if own == in_json => format!("`{own}`"),
        None => format!("`{in_json}` (`{own}`)"),
    }
}

fn field_type(field: &FieldDescriptor, named: &mut Named) -> String {
    let one = match json::form(field) {
        JsonForm::Time => "time".to_owned(),
        JsonForm::Inline => "JSON".to_owned(),
        JsonForm::Key => "key".to_owned(),
        JsonForm::Plain => name(field.kind(), named),
    };
    if field.is_list() {
        format!("list of {one}")
    } else if field.field_descriptor_proto().proto3_optional() {
        format!("optional {one}")
    } else {
        one
    }
}

/// The name of a plain type, or a link to the description of another one.
fn name(kind: Kind, named: &mut Named) -> String {
    let name = match &kind {
        Kind::Message(of) => of.name().to_owned(),
        Kind::Enum(of) => of.name().to_owned(),
        plain => return format!("{plain:?}"),
    };
    let link = link(&name, &format!("Type {name}"));
    named.insert(name, kind);
    link
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_method_and_route_is_on_the_page() {
        let page = page();
        for method in http::methods() {
            assert!(page.contains(&format!("`{}`", http::path_of(&method))), "{}", method.name());
        }
        assert_eq!(page.matches("\n- REST: ").count(), http::routes().len());
    }
}
