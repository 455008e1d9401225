//! Makes the OpenAPI 3.1 description from the `.proto` files and their comments.

mod extensions;

use std::collections::{BTreeMap, BTreeSet};

use prost_reflect::{FieldDescriptor, FileDescriptor, Kind, MessageDescriptor, MethodDescriptor};
use serde_json::{Map, Value, json};

use crate::http::{self, Route};
use crate::json::{self, JsonForm, RequestField};

/// Fields that say how fresh a read must be. They are always in the query string.
const FRESHNESS: [&str; 2] = ["consistency", "at_least"];
/// Generators pass more parameters than this by name, where their language has no way of its own.
const POSITIONAL_PARAMETERS_MAX: usize = 3;

/// The whole description. `version` is the version of the program.
#[must_use]
pub fn openapi(version: &str) -> Value {
    let mut schemas = Schemas { sent: sent(), of: Map::new() };
    let mut paths: BTreeMap<String, Map<String, Value>> = BTreeMap::new();
    for route in http::routes() {
        let operation = operation(route, &mut schemas);
        let path = described_path(route);
        paths.entry(path).or_default().insert(route.verb.to_lowercase(), operation);
    }
    schemas.describe_problem();
    json!({
        "openapi": "3.1.0",
        "info": {
            "title": "Quorate",
            "version": version,
            "description": "A replicated BPMN 2.0 engine for approval-heavy processes. Keys are decimal \
                strings, times ISO 8601 in UTC. Every refusal is a problem with a stable code. Reads are \
                linearizable unless they say otherwise.",
        },
        "paths": paths,
        "security": [{ "token": [] }],
        "components": {
            "schemas": schemas.of,
            "securitySchemes": { "token": { "type": "http", "scheme": "bearer" } },
        },
    })
}

/// The path of a route as the description writes it.
#[must_use]
pub fn described_path(route: &Route) -> String {
    route.fields().into_iter().fold(route.path.clone(), |path, field| {
        path.replace(&format!("{{{field}}}"), &format!("{{{}}}", name_in_path(route, field)))
    })
}

fn operation(route: &Route, schemas: &mut Schemas) -> Value {
    let (method, input) = (&route.method, route.method.input());
    let service = method.parent_service();
    let comment = comment(&method.parent_file(), method.path());
    let (summary, more) = comment.split_once(". ").unwrap_or((comment.trim_end_matches('.'), ""));
    let in_path = route.fields();
    let left: Vec<FieldDescriptor> = left(&input, &in_path);
    let is_query = |field: &FieldDescriptor| {
        !route.has_body || http::only_reads(method) && FRESHNESS.contains(&field.name())
    };
    let in_query = left.iter().filter(|field| is_query(field));
    let in_query = in_query.map(|field| parameter(field, json::name(field), "query"));
    let of_path = in_path.iter().map(|path| {
        let found = json::field_at(&input, path).expect("a path names fields of its request");
        parameter(&found.field, &name_in_path(route, path), "path")
    });
    let parameters: Vec<Value> = of_path.chain(in_query).collect();
    let number = if route.number == 0 { String::new() } else { (route.number + 1).to_string() };
    let is_grouped = parameters.len() > POSITIONAL_PARAMETERS_MAX;
    let mut described = json!({
        "operationId": format!("{}_{}{number}", service.name(), method.name()),
        "tags": [service.name().trim_end_matches("Service").to_lowercase()],
        "summary": summary,
        "description": more,
        "parameters": parameters,
        "responses": {
            "200": { "description": "Done", "content": { "application/json": {
                "schema": schemas.refer(&method.output()) } } },
            "4XX": problem(&format!("Refused; nothing changed. {}", codes(method))),
            "5XX": problem("The node can't answer. With code UNAVAILABLE the outcome is unknown: repeat \
                the request with the same request id."),
        },
    });
    extensions::add(route, &mut described);
    if is_grouped {
        described["x-group-parameters"] = true.into();
    }
    if route.has_body {
        let body: Vec<FieldDescriptor> = left.into_iter().filter(|it| !is_query(it)).collect();
        let mut schema = object(&body, "", schemas);
        schema["title"] = format!("{}Body", type_name(&extensions::name(route))).into();
        schema["required"] = needed(&body).into();
        described["requestBody"] =
            json!({ "required": true, "content": { "application/json": { "schema": schema } } });
    }
    described
}

/// `WaitsFor` for `waits_for`.
fn type_name(name: &str) -> String {
    let words = name.split('_').filter_map(|word| word.split_at_checked(1));
    words.flat_map(|(first, rest)| [first.to_uppercase(), rest.to_owned()]).collect()
}

fn codes(method: &MethodDescriptor) -> String {
    let codes = http::refusals(method);
    let common = http::CODES.iter().take(4).map(|&code| code.to_owned());
    format!("Codes: {}.", common.chain(codes).collect::<Vec<_>>().join(", "))
}

fn problem(description: &str) -> Value {
    let schema = json!({ "$ref": "#/components/schemas/Problem" });
    let content = json!({ "application/problem+json": { "schema": schema } });
    json!({ "description": description, "content": content })
}

/// The fields of a request that are not in its path. If the path has one member of a flat message,
/// the others are left out too.
fn left(input: &MessageDescriptor, in_path: &[&str]) -> Vec<FieldDescriptor> {
    let is_said = |it: &RequestField| {
        let outer = it.outer.as_ref().map(|outer| format!("{}.", outer.name()));
        let is_named = in_path.contains(&it.field.name());
        let choice = json::choice(&it.field);
        let is_other = |it: FieldDescriptor| in_path.contains(&it.name());
        is_named
            || choice.is_some_and(|choice| choice.fields().any(is_other))
            || outer.is_some_and(|outer| in_path.iter().any(|path| path.starts_with(&outer)))
    };
    json::fields(input).into_iter().filter(|it| !is_said(it)).map(|it| it.field).collect()
}

/// Generated clients need names without dots. `task.node` is `node`, or `task_node` if the request has
/// a `node` of its own.
fn name_in_path(route: &Route, field: &str) -> String {
    match field.split_once('.') {
        Some((_, inner)) if route.method.input().get_field_by_name(inner).is_none() => inner.into(),
        _ => field.replace('.', "_"),
    }
}

fn parameter(field: &FieldDescriptor, name: &str, place: &str) -> Value {
    let mut schema = plain(field);
    if field.is_list() {
        schema = json!({ "type": "array", "items": schema });
    }
    json!({
        "name": name,
        "in": place,
        "required": place == "path",
        "description": comment(&field.parent_file(), field.path()),
        "schema": schema,
    })
}

/// The schema of a value in a path or a query string.
fn plain(field: &FieldDescriptor) -> Value {
    match (field.kind(), json::form(field)) {
        (Kind::Int64, JsonForm::Time) => json!({ "type": "string", "format": "date-time" }),
        (Kind::Bool, _) => json!({ "type": "boolean" }),
        (Kind::Uint32, _) => json!({ "type": "integer", "format": "int32", "minimum": 0 }),
        (Kind::Uint64, _) => json!({ "type": "integer", "format": "int64", "minimum": 0 }),
        (Kind::Int32, _) => json!({ "type": "integer", "format": "int32" }),
        (Kind::Sint64, _) => json!({ "type": "integer", "format": "int64" }),
        (Kind::Enum(of), _) => json!({ "type": "string", "enum": json::words(&of) }),
        (Kind::Message(_), _) => json!({ "type": "string", "pattern": "^[0-9]+:[0-9]+$" }),
        _ => json!({ "type": "string" }),
    }
}

/// Names of the fields that a request must have.
fn needed(fields: &[FieldDescriptor]) -> Vec<String> {
    let mut names = Vec::new();
    for field in fields {
        match field.kind() {
            Kind::Message(inner) if json::is_flat(field) => {
                names.extend(needed(&inner.fields().collect::<Vec<_>>()));
            }
            _ if json::choice(field).is_none() && json::is_needed(field) => {
                names.push(json::name(field).to_owned());
            }
            _ => {}
        }
    }
    names
}

/// Names of the members that a reply always has.
fn given(of: &MessageDescriptor) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for field in of.fields() {
        let is_left_out = json::is_sparse(of) && (field.supports_presence() || field.is_list());
        match (json::choice(&field), field.kind()) {
            (Some(choice), _) => drop(names.insert(choice.name().to_owned())),
            (None, Kind::Message(inner)) if json::is_flat(&field) => names.extend(given(&inner)),
            _ if is_left_out => {}
            _ => drop(names.insert(json::name(&field).to_owned())),
        }
    }
    names
}

/// Full names of the messages inside requests.
fn sent() -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    let mut todo: Vec<MessageDescriptor> =
        http::routes().iter().map(|route| route.method.input()).collect();
    while let Some(message) = todo.pop() {
        for field in message.fields() {
            if let Kind::Message(inner) = field.kind()
                && found.insert(inner.full_name().to_owned())
            {
                todo.push(inner);
            }
        }
    }
    found
}

struct Schemas {
    /// Full names of the messages that clients send.
    sent: BTreeSet<String>,
    /// The messages described so far, by name.
    of: Map<String, Value>,
}

impl Schemas {
    /// A reference to the schema of a message. Describes the message first if necessary.
    fn refer(&mut self, of: &MessageDescriptor) -> Value {
        if !self.of.contains_key(of.name()) {
            // The message may contain itself, so its name is taken before its fields are described.
            self.of.insert(of.name().to_owned(), Value::Null);
            let fields: Vec<FieldDescriptor> = of.fields().collect();
            let mut schema = object(&fields, &comment(&of.parent_file(), of.path()), self);
            schema["required"] = match self.sent.contains(of.full_name()) {
                true => needed(&fields).into(),
                false => given(of).into_iter().collect(),
            };
            self.of.insert(of.name().to_owned(), schema);
        }
        json!({ "$ref": format!("#/components/schemas/{}", of.name()) })
    }

    /// Adds a message to the schema of a choice. The message gets the member `kind`, so it can't be
    /// used outside the choice.
    fn add_variant(&mut self, choice: &mut Value, kind: &str, of: &MessageDescriptor) {
        let reference = self.refer(of);
        let variant = &mut self.of[of.name()];
        variant["properties"]["kind"] =
            json!({ "type": "string", "enum": [kind], "description": "Which variant this is." });
        variant["required"].as_array_mut().expect("it was made as a list").push("kind".into());
        choice["discriminator"]["mapping"][kind] = reference["$ref"].clone();
        let kinds = choice["properties"]["kind"]["oneOf"].as_array_mut();
        kinds.expect("it was made as a list").push(json!({ "const": kind }));
        choice["oneOf"].as_array_mut().expect("it was made as a list").push(reference);
    }

    /// Describes a refusal over HTTP: the fields of the gRPC detail and those of every problem
    /// document.
    fn describe_problem(&mut self) {
        let of = http::POOL.get_message_by_name("quorate.v1.ErrorDetail");
        let of = of.expect("refusals are described");
        let fields: Vec<FieldDescriptor> =
            of.fields().filter(|it| it.name() != "message").collect();
        let mut problem = object(&fields, &comment(&of.parent_file(), of.path()), self);
        let text = |about: &str| json!({ "type": "string", "description": about });
        problem["properties"]["type"] = text("A URI of the kind of problem; ends with the code.");
        problem["properties"]["title"] = text("The code in words.");
        problem["properties"]["status"] =
            json!({ "type": "integer", "format": "int32", "description": "HTTP status." });
        problem["properties"]["detail"] = text("What is wrong and what to do.");
        problem["properties"]["instance"] = text("Path of the request.");
        problem["required"] = json!(["type", "title", "status", "detail", "instance", "code"]);
        self.of.insert("Problem".to_owned(), problem);
    }

    fn value(&mut self, field: &FieldDescriptor) -> Value {
        let one = match (field.kind(), json::form(field)) {
            (Kind::Message(of), _) => self.refer(&of),
            (_, JsonForm::Inline) if field.name() == "variables_json" => {
                json!({ "type": "object", "additionalProperties": true })
            }
            (_, JsonForm::Inline) => json!({}),
            _ => plain(field),
        };
        match one {
            one if field.is_list() => json!({ "type": "array", "items": one }),
            mut one if field.supports_presence() || has_no_word(field) => {
                // openapi-generator fails on an empty schema in a choice.
                if one == json!({}) {
                    one["description"] = "Any JSON.".into();
                }
                json!({ "anyOf": [one, { "type": "null" }] })
            }
            one => one,
        }
    }
}

/// True for an enum that may be without a word, which is null in JSON.
fn has_no_word(field: &FieldDescriptor) -> bool {
    let Kind::Enum(of) = field.kind() else { return false };
    of.values().any(|value| json::word(&value).is_none())
}

/// The schema of an object with these members.
fn object(fields: &[FieldDescriptor], about: &str, schemas: &mut Schemas) -> Value {
    let mut properties = Map::new();
    for field in fields {
        let about = comment(&field.parent_file(), field.path());
        if let Some(choice) = json::choice(field)
            && let Kind::Message(inner) = field.kind()
        {
            let all = properties.entry(choice.name()).or_insert_with(|| {
                json!({
                    "title": type_name(choice.name()),
                    "description": comment(&choice.parent_file(), choice.path()),
                    "type": "object",
                    "required": ["kind"],
                    "properties": { "kind": { "type": "string", "oneOf": [] } },
                    "oneOf": [],
                    "discriminator": { "propertyName": "kind" },
                })
            });
            schemas.add_variant(all, field.name(), &inner);
            continue;
        }
        if json::is_flat(field)
            && let Kind::Message(inner) = field.kind()
        {
            let inner: Vec<FieldDescriptor> = inner.fields().collect();
            let inner = object(&inner, "", schemas);
            properties.extend(inner["properties"].as_object().cloned().unwrap_or_default());
            continue;
        }
        let mut schema = schemas.value(field);
        schema["description"] = about.into();
        properties.insert(json::name(field).to_owned(), schema);
    }
    json!({ "type": "object", "description": about, "properties": properties })
}

/// The comment above an item of a `.proto` file.
#[must_use]
pub fn comment(file: &FileDescriptor, path: &[i32]) -> String {
    let info = file.file_descriptor_proto().source_code_info.as_ref();
    let found = info.and_then(|info| info.location.iter().find(|it| it.path == path));
    let text = found.and_then(|it| it.leading_comments.as_deref()).unwrap_or_default();
    text.lines().map(str::trim).collect::<Vec<_>>().join(" ").trim().to_owned()
}
