//! The one JSON form of every message. Names and types decide it: keys are texts, times are ISO
//! 8601 and lose the suffix `_ms`, `…_json` fields are plain JSON and lose that suffix, and enums
//! are words in lower case.

use std::collections::{BTreeSet, HashMap};
use std::sync::LazyLock;

use prost::{Message, Name};
use prost_reflect::{
    DynamicMessage, EnumDescriptor, FieldDescriptor, Kind, MessageDescriptor, OneofDescriptor,
    ReflectMessage, Value,
};
use serde::ser::{Error as _, Serialize, SerializeMap, Serializer};
use serde_json::value::RawValue;

use crate::http::POOL;
use crate::nearest_name::near;

/// The JSON form of a value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum JsonForm {
    /// Milliseconds since 1970 as ISO 8601.
    Time,
    /// A text that contains JSON and is written as JSON.
    Inline,
    /// A key, written as text because JSON numbers lose digits.
    Key,
    /// The value itself.
    Plain,
}

/// The JSON form of a field.
#[must_use]
pub fn form(field: &FieldDescriptor) -> JsonForm {
    match field.kind() {
        Kind::Int64 if field.name().ends_with("_ms") => JsonForm::Time,
        Kind::Int64 => JsonForm::Key,
        Kind::String if field.name().ends_with("_json") => JsonForm::Inline,
        _ => JsonForm::Plain,
    }
}

/// The name of a field in JSON.
#[must_use]
pub fn name(field: &FieldDescriptor) -> &str {
    let suffix = match form(field) {
        JsonForm::Time => "_ms",
        JsonForm::Inline => "_json",
        JsonForm::Key | JsonForm::Plain => "",
    };
    field.name().strip_suffix(suffix).unwrap_or_else(|| field.name())
}

/// The choice (`oneof`) that a field belongs to. An optional field belongs to none.
#[must_use]
pub fn choice(field: &FieldDescriptor) -> Option<OneofDescriptor> {
    field.containing_oneof().filter(|oneof| !oneof.is_synthetic())
}

/// Full names of all messages marked `sparse` and all fields marked `flat`.
static MARKED: LazyLock<BTreeSet<String>> = LazyLock::new(|| {
    let is_marked = |options: DynamicMessage| {
        options
            .extensions()
            .any(|(it, value)| it.package_name() == "quorate.v1" && value.as_bool() == Some(true))
    };
    let mut found = BTreeSet::new();
    for message in POOL.all_messages() {
        let flat = message.fields().filter(|field| is_marked(field.options()));
        found.extend(flat.map(|field| field.full_name().to_owned()));
        if is_marked(message.options()) {
            found.insert(message.full_name().to_owned());
        }
    }
    found
});

/// True for a field that a request must have.
#[must_use]
pub fn is_needed(field: &FieldDescriptor) -> bool {
    match field.kind() {
        // The credentials may say who asks.
        Kind::String
            if field.name() == "user"
                && field.parent_message().get_field_by_name("act").is_none() =>
        {
            false
        }
        Kind::String | Kind::Int64 => {
            form(field) != JsonForm::Inline && !field.supports_presence() && !field.is_list()
        }
        _ => false,
    }
}

/// True for a message whose members without a value are left out.
pub(crate) fn is_sparse(of: &MessageDescriptor) -> bool {
    MARKED.contains(of.full_name())
}

/// True for a field whose members stand directly in the JSON object of the outer message.
#[must_use]
pub fn is_flat(field: &FieldDescriptor) -> bool {
    MARKED.contains(field.full_name())
}

/// The word for a value of an enum. None for the value that means "not set".
#[must_use]
pub fn word(value: &prost_reflect::EnumValueDescriptor) -> Option<String> {
    let letters = value.parent_enum().name().char_indices();
    let breaks = letters.filter(|(at, letter)| *at > 0 && letter.is_uppercase()).count();
    let prefix = value.parent_enum().name().len() + breaks + 1;
    let word = value.name().get(prefix..).unwrap_or_else(|| value.name()).to_lowercase();
    (word != "unspecified").then_some(word)
}

/// The words of an enum.
#[must_use]
pub fn words(of: &EnumDescriptor) -> Vec<String> {
    of.values().filter_map(|value| word(&value)).collect()
}

/// A message as JSON.
#[derive(Debug)]
pub struct Json<'a>(pub &'a DynamicMessage);

impl Serialize for Json<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        members(self.0, &mut map)?;
        map.end()
    }
}

/// How the messages of one type are written.
struct Shape {
    is_sparse: bool,
    /// The fields that belong to no choice.
    members: Vec<Member>,
    choices: Vec<OneofDescriptor>,
}

struct Member {
    field: FieldDescriptor,
    name: String,
    form: JsonForm,
    is_flat: bool,
    /// True if its default is written when it is not set.
    has_default: bool,
}

impl Shape {
    fn of(message: &MessageDescriptor) -> Self {
        let is_sparse = is_sparse(message);
        let members = message.fields().filter(|it| choice(it).is_none()).map(|field| Member {
            name: name(&field).to_owned(),
            form: form(&field),
            is_flat: is_flat(&field),
            has_default: !(field.supports_presence() || is_sparse && field.is_list()),
            field,
        });
        let choices = message.oneofs().filter(|it| !it.is_synthetic()).collect();
        Self { is_sparse, members: members.collect(), choices }
    }
}

/// Those of the API, by their full names. To work them out takes longer than to write a reply.
static SHAPES: LazyLock<HashMap<String, Shape>> = LazyLock::new(|| {
    POOL.all_messages().map(|it| (it.full_name().to_owned(), Shape::of(&it))).collect()
});

fn members<M: SerializeMap>(message: &DynamicMessage, map: &mut M) -> Result<(), M::Error> {
    let of = message.descriptor();
    // The messages of an earlier release have the same names, and other fields.
    let shape = match SHAPES.get(of.full_name()).filter(|_| *of.parent_pool() == *POOL) {
        Some(known) => known,
        None => &Shape::of(&of),
    };
    for member @ Member { field, name, .. } in &shape.members {
        if member.is_flat {
            if let Value::Message(inner) = message.get_field(field).as_ref() {
                members(inner, map)?;
            }
        } else if member.has_default || message.has_field(field) {
            map.serialize_entry(name, &Item(&message.get_field(field), member))?;
        } else if !shape.is_sparse {
            map.serialize_entry(name, &())?;
        }
    }
    for oneof in &shape.choices {
        match oneof.fields().find(|field| message.has_field(field)) {
            Some(field) => {
                let value = message.get_field(&field);
                map.serialize_entry(oneof.name(), &Chosen(&value, field.name()))?;
            }
            None => map.serialize_entry(oneof.name(), &())?,
        }
    }
    Ok(())
}

/// The chosen field of a `oneof`, with its name as `kind`.
struct Chosen<'a>(&'a Value, &'a str);

impl Serialize for Chosen<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        map.serialize_entry("kind", self.1)?;
        if let Value::Message(inner) = self.0 {
            members(inner, &mut map)?;
        }
        map.end()
    }
}

struct Item<'a>(&'a Value, &'a Member);

impl Serialize for Item<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match (self.0, self.1.form) {
            (Value::List(items), _) => {
                serializer.collect_seq(items.iter().map(|item| Item(item, self.1)))
            }
            (Value::Message(message), _) => Json(message).serialize(serializer),
            (Value::I64(at), JsonForm::Time) => {
                let at = jiff::Timestamp::from_millisecond(*at);
                serializer.collect_str(&at.unwrap_or(jiff::Timestamp::MAX))
            }
            (Value::I64(key), JsonForm::Key) => serializer.collect_str(key),
            (Value::I64(number), _) => serializer.serialize_i64(*number),
            // An empty text means no variables.
            (Value::String(text), JsonForm::Inline) if text.is_empty() => {
                serializer.serialize_map(Some(0))?.end()
            }
            (Value::String(text), JsonForm::Inline) => {
                let json: &RawValue = serde_json::from_str(text).map_err(S::Error::custom)?;
                json.serialize(serializer)
            }
            (Value::String(text), _) => serializer.serialize_str(text),
            (Value::EnumNumber(number), _) => {
                let Kind::Enum(of) = self.1.field.kind() else {
                    return serializer.serialize_unit();
                };
                of.get_value(*number).and_then(|value| word(&value)).serialize(serializer)
            }
            (Value::Bool(flag), _) => serializer.serialize_bool(*flag),
            (Value::U32(number), _) => serializer.serialize_u32(*number),
            (Value::I32(number), _) => serializer.serialize_i32(*number),
            (Value::U64(number), _) => serializer.serialize_u64(*number),
            (Value::Bytes(bytes), _) => serializer.serialize_str(&String::from_utf8_lossy(bytes)),
            (Value::F32(_) | Value::F64(_) | Value::Map(_), _) => {
                Err(S::Error::custom("the API has no such values"))
            }
        }
    }
}

/// Reads the members of a JSON object into a message.
///
/// # Errors
/// Names the member that is wrong and says what to send.
pub fn fill(
    message: &mut DynamicMessage,
    members: serde_json::Map<String, serde_json::Value>,
) -> Result<(), String> {
    for (name, json) in members {
        if json.is_null() {
            find(&message.descriptor(), &name)?;
            continue;
        }
        let field = find(&message.descriptor(), &name)?;
        let value = match json {
            serde_json::Value::Array(items) if field.field.is_list() => {
                let items = items.into_iter().map(|item| one(&field.field, &name, item));
                Value::List(items.collect::<Result<_, _>>()?)
            }
            json if field.field.is_list() => {
                return Err(format!("{name} is {json}; send a list"));
            }
            json => one(&field.field, &name, json)?,
        };
        set(message, &field, &name, value)?;
    }
    Ok(())
}

/// Sets a field from a text in a path, a query string or a command line. `name` is the JSON name,
/// or the name inside a flat message, such as `task.node`. A repeated field gets one more value.
///
/// # Errors
/// Names the field that is wrong and says what to send.
pub fn put(message: &mut DynamicMessage, name: &str, text: &str) -> Result<(), String> {
    let (found, name) = match name.split_once('.') {
        Some((_, inner)) => {
            let found = field_at(&message.descriptor(), name);
            (found.ok_or_else(|| format!("there is no {inner}"))?, inner)
        }
        None => (find_leaf(&message.descriptor(), name)?, name),
    };
    let value = of_text(&found.field, name, text)?;
    let holder = found.holder(message);
    if found.field.is_list() {
        if let Value::List(list) = holder.get_field_mut(&found.field) {
            list.push(value);
        }
        return Ok(());
    }
    set(message, &found, name, value)
}

/// The value of a field as text, if it has one.
#[must_use]
pub fn text_at(message: &DynamicMessage, name: &str) -> Option<String> {
    let found = find(&message.descriptor(), name).ok()?;
    let text = |holder: &DynamicMessage| {
        let is_set = holder.has_field(&found.field);
        is_set.then(|| holder.get_field(&found.field).as_str().map(str::to_owned)).flatten()
    };
    match &found.outer {
        None => text(message),
        Some(outer) => text(message.get_field(outer).as_message()?),
    }
}

/// A field that a request may set: its own, or one of a flat message in it.
#[derive(Debug, Clone)]
pub struct RequestField {
    /// The flat message that contains the field, if one does.
    pub outer: Option<FieldDescriptor>,
    /// The field.
    pub field: FieldDescriptor,
}

impl RequestField {
    /// The name by which [`put`] finds exactly this field.
    #[must_use]
    pub fn path(&self) -> String {
        match &self.outer {
            Some(outer) => format!("{}.{}", outer.name(), self.field.name()),
            None => name(&self.field).to_owned(),
        }
    }

    fn holder<'a>(&self, message: &'a mut DynamicMessage) -> &'a mut DynamicMessage {
        match &self.outer {
            None => message,
            Some(outer) => message.get_field_mut(outer).as_message_mut().expect("it is a message"),
        }
    }
}

/// The field with this [`RequestField::path`].
pub(crate) fn field_at(of: &MessageDescriptor, path: &str) -> Option<RequestField> {
    fields(of).into_iter().find(|it| it.path() == path)
}

/// The field with a name in JSON. A flat message may also come as an object. This is needed if an
/// outer field has the same name as an inner one.
fn find(of: &MessageDescriptor, name: &str) -> Result<RequestField, String> {
    find_leaf(of, name).or_else(|unknown| {
        let field = of.get_field_by_name(name).filter(is_flat).ok_or(unknown)?;
        Ok(RequestField { outer: None, field })
    })
}

/// The same, without flat messages themselves.
fn find_leaf(of: &MessageDescriptor, name: &str) -> Result<RequestField, String> {
    let known = fields(of);
    let found = known.iter().find(|it| self::name(&it.field) == name).cloned();
    found.ok_or_else(|| {
        let names: Vec<String> = known.iter().map(|it| self::name(&it.field).into()).collect();
        let hint = near(name, &names).map(|near| format!("; did you mean {near}?"));
        let names = if names.is_empty() { "nothing".to_owned() } else { names.join(", ") };
        format!("unknown field {name}; expected {names}{}", hint.unwrap_or_default())
    })
}

/// All fields that a request may set: its own first, then those of its flat messages.
#[must_use]
pub fn fields(of: &MessageDescriptor) -> Vec<RequestField> {
    let (mut own, mut flat) = (Vec::new(), Vec::new());
    for field in of.fields() {
        match field.kind() {
            Kind::Message(inner) if is_flat(&field) => {
                let fields = inner.fields();
                flat.extend(
                    fields.map(|it| RequestField { outer: Some(field.clone()), field: it }),
                );
            }
            _ => own.push(RequestField { outer: None, field }),
        }
    }
    own.append(&mut flat);
    own
}

fn set(
    message: &mut DynamicMessage,
    found: &RequestField,
    name: &str,
    value: Value,
) -> Result<(), String> {
    let holder = found.holder(message);
    if let Some(choice) = choice(&found.field)
        && let Some(other) = choice.fields().find(|it| *it != found.field && holder.has_field(it))
    {
        return Err(format!("{name} does not go with {}; send one of them", other.name()));
    }
    if holder.has_field(&found.field) {
        return Err(format!("{name} stands there twice; send it once"));
    }
    holder.set_field(&found.field, value);
    Ok(())
}

fn one(field: &FieldDescriptor, name: &str, json: serde_json::Value) -> Result<Value, String> {
    use serde_json::Value as Given;
    let wanted = match (field.kind(), json, form(field)) {
        (Kind::String, json, JsonForm::Inline) => return Ok(Value::String(json.to_string())),
        (Kind::String, Given::String(text), _) => return Ok(Value::String(text)),
        (Kind::Bytes, Given::String(text), _) => return Ok(Value::Bytes(text.into())),
        (Kind::Bool, Given::Bool(flag), _) => return Ok(Value::Bool(flag)),
        (Kind::Int64 | Kind::Enum(_), Given::String(text), _) => {
            return of_text(field, name, &text);
        }
        (Kind::Uint32 | Kind::Uint64 | Kind::Int32, Given::Number(number), _) => {
            return of_text(field, name, &number.to_string());
        }
        (Kind::Message(of), Given::Object(members), _) => {
            let mut message = DynamicMessage::new(of);
            fill(&mut message, members).map_err(|problem| format!("{name}: {problem}"))?;
            return Ok(Value::Message(message));
        }
        (kind, json, form) => (json, wanted(&kind, form)),
    };
    Err(format!("{name} is {}; send {}", wanted.0, wanted.1))
}

fn wanted(kind: &Kind, form: JsonForm) -> String {
    match (kind, form) {
        (Kind::Message(_), _) => "an object".to_owned(),
        (Kind::String | Kind::Bytes, _) => "a text".to_owned(),
        (Kind::Bool, _) => "true or false".to_owned(),
        (Kind::Int64, JsonForm::Time) => {
            "a time such as \"2026-01-31T08:00:00Z\", before 9999-12-30".to_owned()
        }
        (Kind::Int64, _) => "a decimal number as text: keys come from replies".to_owned(),
        (Kind::Enum(of), _) => format!("one of: {}", words(of).join(", ")),
        _ => "a number within its range".to_owned(),
    }
}

fn of_text(field: &FieldDescriptor, name: &str, text: &str) -> Result<Value, String> {
    let value = match (field.kind(), form(field)) {
        (Kind::Int64, JsonForm::Time) => {
            text.parse().ok().map(|at: jiff::Timestamp| Value::I64(at.as_millisecond()))
        }
        (Kind::Int64, _) => text.parse().ok().map(Value::I64),
        (Kind::String, _) => Some(Value::String(text.to_owned())),
        (Kind::Bytes, _) => Some(Value::Bytes(text.to_owned().into())),
        (Kind::Bool, _) => text.parse().ok().map(Value::Bool),
        (Kind::Uint32, _) => text.parse().ok().map(Value::U32),
        (Kind::Int32, _) => text.parse().ok().map(Value::I32),
        (Kind::Uint64, _) => text.parse().ok().map(Value::U64),
        (Kind::Enum(of), _) => {
            let found = of.values().find(|value| word(value).as_deref() == Some(text));
            found.map(|value| Value::EnumNumber(value.number()))
        }
        (Kind::Message(of), _) => {
            let pair = pair(&of, text);
            return pair.ok_or_else(|| format!("{name} is {text:?}; send partition:index"));
        }
        _ => None,
    };
    let wrong = || format!("{name} is {text:?}; send {}", wanted(&field.kind(), form(field)));
    value.ok_or_else(wrong)
}

/// Reads a message of two numbers, such as a position, from a query string: `1:42`.
fn pair(of: &MessageDescriptor, text: &str) -> Option<Value> {
    let mut message = DynamicMessage::new(of.clone());
    let (first, second) = text.split_once(':')?;
    for (field, text) in of.fields().zip([first, second]) {
        message.set_field(&field, of_text(&field, field.name(), text).ok()?);
    }
    (of.fields().len() == 2).then_some(Value::Message(message))
}

/// What the functions here need of a type. All messages of the API have it.
pub trait Typed: Message + Name + Default {}

impl<M: Message + Name + Default> Typed for M {}

/// Reads a message from JSON.
///
/// # Errors
/// Names the member that is wrong and says what to send.
///
/// # Panics
/// Never: the filled message has this type.
pub fn typed<M: Typed>(json: serde_json::Value) -> Result<M, String> {
    let serde_json::Value::Object(members) = json else {
        return Err(format!("{json} is no object"));
    };
    let mut message = dynamic(&M::default());
    fill(&mut message, members)?;
    Ok(M::decode(message.encode_to_vec().as_slice()).expect("it is of this type"))
}

/// Converts a message to its dynamic form.
///
/// # Panics
/// Never: the descriptors contain the type.
#[must_use]
pub fn dynamic<M: Typed>(message: &M) -> DynamicMessage {
    let of = POOL.get_message_by_name(&M::full_name()).expect("the type is one of ours");
    DynamicMessage::decode(of, message.encode_to_vec().as_slice()).expect("it was just encoded")
}

/// Converts a message to JSON.
///
/// # Panics
/// If a `…_json` field does not contain JSON. Servers never send that.
#[must_use]
pub fn value<M: Typed>(message: &M) -> serde_json::Value {
    serde_json::to_value(Json(&dynamic(message))).expect("a message is valid JSON")
}
