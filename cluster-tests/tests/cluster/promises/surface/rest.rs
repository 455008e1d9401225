//! The routes of REST, with their parameters, fields and codes, from the OpenAPI description.

use std::collections::BTreeSet;

use serde_json::Value;

use super::{Lines, REQUIRES};

/// Who writes a value. What is a demand in one direction is an offer in the other.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Writer {
    Caller,
    Server,
}

struct Reader<'a> {
    schemas: &'a Value,
    seen: BTreeSet<(&'a str, Writer)>,
    lines: Lines,
}

pub(super) fn lines(openapi: &Value) -> Lines {
    let schemas = &openapi["components"]["schemas"];
    let mut reader = Reader { schemas, seen: BTreeSet::new(), lines: Lines::new() };
    for (path, verbs) in members(&openapi["paths"]) {
        for (verb, operation) in members(verbs) {
            reader.operation(&format!("{} {path}", verb.to_uppercase()), operation);
        }
    }
    reader.lines
}

impl<'a> Reader<'a> {
    fn operation(&mut self, route: &str, operation: &'a Value) {
        self.lines.insert(route.to_owned());
        self.lines.insert(format!("{route} is {}", word(&operation["operationId"])));
        for parameter in items(&operation["parameters"]) {
            let name = format!("{}.{}", word(&parameter["in"]), word(&parameter["name"]));
            self.schema(&format!("{route} {name}"), &parameter["schema"], Writer::Caller);
            if parameter["required"] == true {
                self.lines.insert(format!("{route}{REQUIRES}{name}"));
            }
        }
        if operation["requestBody"]["required"] == true {
            self.lines.insert(format!("{route}{REQUIRES}a body"));
        }
        for (media, content) in members(&operation["requestBody"]["content"]) {
            self.lines.insert(format!("{route} takes {media}"));
            self.schema(&format!("{route} body"), &content["schema"], Writer::Caller);
        }
        for (status, response) in members(&operation["responses"]) {
            for (_, content) in members(&response["content"]) {
                self.schema(&format!("{route} {status}"), &content["schema"], Writer::Server);
            }
            if let Some((_, codes)) = word(&response["description"]).split_once("Codes: ") {
                let codes = codes.trim_end_matches('.').split(", ");
                self.lines.extend(codes.map(|code| format!("code {code}")));
            }
        }
    }

    fn schema(&mut self, place: &str, schema: &'a Value, writer: Writer) {
        if let Some(name) = schema["$ref"].as_str().and_then(|it| it.rsplit('/').next()) {
            self.lines.insert(format!("{place}: {name}"));
            if self.seen.insert((name, writer)) {
                let schemas = self.schemas;
                self.schema(name, &schemas[name], writer);
            }
            return;
        }
        if schema["type"] == "null" {
            match writer {
                Writer::Caller => self.lines.insert(format!("{place} may be null")),
                Writer::Server => self.lines.insert(format!("{place}{REQUIRES}a check for null")),
            };
            return;
        }
        if let Some(kind) = schema["type"].as_str() {
            // A format tells more of an integer, but makes a text another thing.
            let format = schema["format"].as_str();
            self.lines.extend(format.map(|format| format!("{place}: {kind} {format}")));
            if format.is_none() || kind == "integer" {
                self.lines.insert(format!("{place}: {kind}"));
            }
        }
        let words = items(&schema["enum"]).chain(schema.get("const"));
        self.lines.extend(words.map(|it| format!("{place} = {}", word(it))));
        for name in items(&schema["required"]).map(word) {
            self.lines.insert(match writer {
                Writer::Caller => format!("{place}{REQUIRES}{name}"),
                Writer::Server => format!("{place}.{name} is always there"),
            });
        }
        for (name, member) in members(&schema["properties"]) {
            let inner = format!("{place}.{name}");
            self.schema(&inner, member, writer);
            self.lines.insert(inner);
        }
        for choice in ["anyOf", "oneOf", "allOf"].iter().flat_map(|it| items(&schema[it])) {
            self.schema(place, choice, writer);
        }
        if let Some(item) = schema.get("items") {
            self.schema(&format!("{place}[]"), item, writer);
        }
        if schema["type"] == "object" {
            self.lines.insert(place.to_owned());
        }
    }
}

fn members(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}

fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

fn word(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is no text"))
}
