//! What 65b7468 described is still described, or else is one of the hidden ways that the talk uses.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::record;
use crate::promises::node::Node;
use crate::promises::read;
use crate::promises::surface::Surface;

/// What works, but what today's help and OpenAPI description do not have.
const HIDDEN: &str = include_str!("hidden.txt");

impl Surface {
    /// Fails unless exactly the hidden ways are missing.
    pub(in crate::promises) fn check_first_release(&self, node: &Node) {
        let mut missing =
            BTreeSet::from_iter(self.check_files(&record(), &["commands.txt", "metrics.txt"]));
        let old: Value = read(&record().join("openapi.json")).parse().unwrap();
        routes(&old, &node.get("/v1/openapi.json"), &mut missing);
        let hidden = HIDDEN.lines().filter(|it| !it.is_empty() && !it.starts_with('#'));
        let hidden = BTreeSet::from_iter(hidden.map(str::to_owned));
        let different = Vec::from_iter(missing.symmetric_difference(&hidden).cloned());
        assert!(different.is_empty(), "65b7468:\n{}", different.join("\n"));
    }
}

/// Notes the routes, parameters, members and words of the old description that the new one lacks.
fn routes(old: &Value, new: &Value, missing: &mut BTreeSet<String>) {
    let today = operations(new);
    for (route, operation) in operations(old) {
        let Some(now) = today.get(&route) else {
            missing.insert(route);
            continue;
        };
        let (old_parts, new_parts) = (parts(operation), parts(now));
        for (name, schemas) in old_parts {
            match new_parts.get(&name) {
                Some(now) => Shape::of(old, &schemas).note(&Shape::of(new, now), &name, missing),
                None => drop(missing.insert(format!("{route} {name}"))),
            }
        }
    }
}

/// The operations by verb and path, without the names of the fields in the path.
fn operations(document: &Value) -> BTreeMap<String, &Value> {
    let mut found = BTreeMap::new();
    for (path, verbs) in members(&document["paths"]) {
        let steps = path.split('/').map(|it| if it.starts_with('{') { "*" } else { it });
        let path = Vec::from_iter(steps).join("/");
        found.extend(members(verbs).map(|(verb, it)| (format!("{verb} {path}"), it)));
    }
    found
}

/// The schemas of the parameters, bodies and answers of an operation.
fn parts(operation: &Value) -> BTreeMap<String, Vec<&Value>> {
    let mut found = BTreeMap::<_, Vec<_>>::new();
    for it in items(&operation["parameters"]).filter(|it| it["in"] == "query") {
        found.insert(format!("?{}", it["name"].as_str().unwrap()), vec![&it["schema"]]);
    }
    for (media, it) in members(&operation["requestBody"]["content"]) {
        found.insert(media.clone(), vec![&it["schema"]]);
    }
    for (status, response) in members(&operation["responses"]) {
        let schemas = members(&response["content"]).map(|it| &it.1["schema"]);
        let name = if status.starts_with('2') { "reply" } else { "problem" };
        found.entry(name.to_owned()).or_default().extend(schemas);
    }
    found
}

/// All that a value may have, whichever variant it is. A list counts as its entries.
struct Shape<'a> {
    document: &'a Value,
    members: BTreeMap<&'a str, Vec<&'a Value>>,
    words: BTreeSet<&'a str>,
}

impl<'a> Shape<'a> {
    fn of(document: &'a Value, schemas: &[&'a Value]) -> Self {
        let mut shape = Self { document, members: BTreeMap::new(), words: BTreeSet::new() };
        let mut open = schemas.to_vec();
        while let Some(schema) = open.pop() {
            open.extend(schema["$ref"].as_str().map(|it| document.pointer(&it[1..]).unwrap()));
            open.extend(["anyOf", "oneOf", "allOf"].iter().flat_map(|it| items(&schema[it])));
            open.extend(schema.get("items"));
            shape.words.extend(items(&schema["enum"]).filter_map(Value::as_str));
            for (name, member) in members(&schema["properties"]) {
                shape.members.entry(name).or_default().push(member);
            }
        }
        shape
    }

    fn note(&self, now: &Shape<'_>, name: &str, missing: &mut BTreeSet<String>) {
        // Without words, any text is allowed.
        let gone =
            self.words.iter().filter(|it| !now.words.is_empty() && !now.words.contains(**it));
        missing.extend(gone.map(|word| format!("{name} = {word}")));
        for (member, schemas) in &self.members {
            let Some(found) = now.members.get(*member) else {
                missing.insert(format!("{name}.{member}"));
                continue;
            };
            Shape::of(self.document, schemas).note(
                &Shape::of(now.document, found),
                member,
                missing,
            );
        }
    }
}

fn members(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}

fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}
