//! Makes the flags of a command from the fields of its request in the `.proto` files, and the
//! request from the flags.

use clap::builder::{ArgPredicate, PossibleValue};
use clap::{Arg, ArgAction, ArgGroup, ArgMatches, value_parser};
use proto::reflect::{FieldDescriptor, Kind};
use proto::{http, json};
use serde_json::{Map, Value};
use uuid::Uuid;

use crate::cli::arguments::{duration, json_of, variables_of};
use crate::cli::report::Failure;
use crate::cli::table::Entry;

/// Fields whose flag has another name than the field, in all commands. Fields inside a message are
/// written with its name.
const NAMES: [(&str, &str); 23] = [
    ("conditions", "where"),
    ("task.task_key", "key"),
    ("definition_key", "definition"),
    ("instance_key", "instance"),
    ("task_key", "task"),
    ("activity_key", "key"),
    ("incident_key", "key"),
    ("job_key", "key"),
    ("step_key", "key"),
    ("person_id", "person"),
    ("department_id", "department"),
    ("decision_id", "id"),
    ("correlation_key", "key"),
    ("page_size", "limit"),
    ("groups", "group"),
    ("start_at", "at"),
    ("time_to_live_ms", "ttl"),
    ("jobs_max", "max"),
    ("attachments", "attach"),
    ("definition_keys", "definition"),
    ("signature.reference", "signature"),
    ("signature.kind", "signature-kind"),
    ("signature.digest", "signature-digest"),
];

/// A field that is a flag or a positional argument.
struct Field {
    flag: String,
    /// Its name in JSON.
    name: String,
    of: FieldDescriptor,
    form: Form,
}

/// How the value of a field is written.
enum Form {
    Text,
    Number,
    Switch,
    /// A word of an enum.
    Word,
    /// A word of an enum, where each word is a flag of its own.
    Switches,
    /// A word of an enum, or a value for another field.
    WordOr(&'static str),
    Duration,
    Json,
    Variables,
    /// `NAME=REFERENCE`
    Files,
    /// The fields of a message, or of the only entry of a list of messages.
    Message(Vec<Field>),
}

fn method(entry: &Entry) -> proto::reflect::MethodDescriptor {
    http::find(entry.method).expect("the table names methods of the API")
}

/// True if the command can change something.
pub(super) fn changes(entry: &Entry) -> bool {
    !http::only_reads(&method(entry))
}

/// Fields that are positional arguments, by their names in JSON.
fn places(entry: &Entry) -> Vec<String> {
    if !entry.places.is_empty() {
        return entry.places.iter().map(|&name| name.to_owned()).collect();
    }
    let method = method(entry);
    let route = http::routes().iter().find(|route| route.method == method);
    let fields = route.into_iter().flat_map(http::Route::fields).map(str::to_owned);
    fields.map(|name| name.replace("task.", "")).collect()
}

fn fields(entry: &Entry) -> Vec<Field> {
    let mut found: Vec<Field> = Vec::new();
    for field in json::fields(&method(entry).input()) {
        match field.outer {
            Some(outer) if outer.name() == "freshness" => {}
            Some(outer) if outer.name() == "task" => {
                if found.iter().all(|it| it.name != "task") {
                    let Kind::Message(inner) = outer.kind() else { continue };
                    let inner = inner.fields().map(|it| self::field(entry, it, "task")).collect();
                    let form = Form::Message(inner);
                    found.push(Field { flag: String::new(), name: "task".into(), of: outer, form });
                }
            }
            _ => found.push(self::field(entry, field.field, "")),
        }
    }
    let is_hidden = |it: &Field| entry.either.is_some_and(|(_, other)| other == it.name);
    found.retain(|it| !is_hidden(it));
    found
}

fn field(entry: &Entry, of: FieldDescriptor, outer: &str) -> Field {
    let name = json::name(&of).to_owned();
    let path = if outer.is_empty() { of.name().into() } else { format!("{outer}.{}", of.name()) };
    let plain = || name.strip_suffix("_ms").unwrap_or(&name).replace('_', "-");
    let own = entry.flags.iter().find(|(name, _)| *name == path);
    let known = || NAMES.iter().find(|(it, _)| *it == path || *it == of.name());
    let flag = own.or_else(known).map_or_else(plain, |(_, flag)| (*flag).to_owned());
    let form = match (of.kind(), json::form(&of)) {
        (Kind::Enum(_), _) if entry.switches == name => Form::Switches,
        (Kind::Enum(_), _) => match entry.either {
            Some((word, other)) if word == name => Form::WordOr(other),
            _ => Form::Word,
        },
        (Kind::Message(_), _) if of.name() == "attachments" => Form::Files,
        (Kind::Message(inner), _) => {
            Form::Message(inner.fields().map(|it| field(entry, it, of.name())).collect())
        }
        (_, json::JsonForm::Inline) if name == "variables" => Form::Variables,
        (_, json::JsonForm::Inline) => Form::Json,
        (Kind::Bool, _) => Form::Switch,
        (Kind::Uint64, _) if name.ends_with("_ms") => Form::Duration,
        (Kind::Uint32 | Kind::Uint64 | Kind::Int32, _) => Form::Number,
        _ => Form::Text,
    };
    Field { flag, name, of, form }
}

/// A command with its flags.
pub(super) fn command(entry: &Entry) -> clap::Command {
    let name = entry.words.rsplit(' ').next().unwrap_or_default();
    let told = proto::comment(&method(entry).parent_file(), method(entry).path());
    let first = told.split(". ").next().unwrap_or_default();
    let mut command = clap::Command::new(name).about(about(first)).long_about(about(&told));
    let places = places(entry);
    let mut choices: Vec<(String, Vec<String>)> = Vec::new();
    for field in fields(entry) {
        if let Some(choice) = json::choice(&field.of) {
            let known = choices.iter_mut().find(|(name, _)| name == choice.name());
            match known {
                Some((_, flags)) => flags.push(field.flag.clone()),
                None => choices.push((choice.name().to_owned(), vec![field.flag.clone()])),
            }
        }
        command = match &field.form {
            Form::Message(_) if field.name == "task" => command
                .args(task())
                .group(ArgGroup::new("which").args(["key", "instance"]).required(true)),
            Form::Message(inner) => {
                let needed: Vec<&Field> =
                    inner.iter().filter(|it| json::is_needed(&it.of)).collect();

                command.args(inner.iter().map(|it| {
                    let others = needed.iter().filter(|other| other.flag != it.flag);
                    let arg = argument(entry, it, &places);
                    arg.requires_all(others.map(|other| other.flag.clone()))
                }))
            }
            Form::Switches => command.args(switches(&field)),
            _ => {
                let is_listed = field.of.is_list() && places.contains(&field.name);
                // Nodes and partitions are numbers, and a forgotten one would be taken for 0.
                let is_target = entry.words.starts_with("cluster ")
                    && places.iter().any(|it| *it == field.of.name() || *it == field.name);
                let is_needed = is_listed
                    || is_target
                    || entry.must == field.flag
                    || json::is_needed(&field.of);
                let is_needed = is_needed && default(entry, &field).is_none();
                command.arg(argument(entry, &field, &places).required(is_needed))
            }
        };
    }
    for (name, flags) in choices {
        command = command.group(ArgGroup::new(name).args(flags).required(true));
    }
    // It is mostly a certificate.
    if command.get_arguments().any(|arg| arg.get_id() == "signature-kind") {
        command = command.mut_arg("signature-kind", |arg| {
            arg.default_value_if("signature", ArgPredicate::IsPresent, "certificate")
        });
    }
    for (flag, needed) in entry.needs {
        command = command.mut_arg(flag, |arg| arg.requires(needed));
    }
    command
}

fn default<'a>(entry: &Entry, field: &Field) -> Option<&'a str> {
    let of_page = (field.name == "page_size").then_some("100");
    entry.defaults.iter().find(|(name, _)| *name == field.name).map(|it| it.1).or(of_page)
}

/// The arguments for a task or work item: its key, or instance and node.
fn task() -> [Arg; 3] {
    let key = || value_parser!(i64);
    [
        Arg::new("key").value_name("KEY").value_parser(key()).help("Key of the task or work item"),
        Arg::new("instance")
            .long("instance")
            .value_name("KEY")
            .value_parser(key())
            .requires("node")
            .help("Key of the instance, together with --node, instead of the key of the task"),
        Arg::new("node")
            .long("node")
            .value_name("NODE")
            .requires("instance")
            .help("Node with exactly one open task"),
    ]
}

/// A flag for each word of an enum, except the word that means all of them.
fn switches(field: &Field) -> Vec<Arg> {
    let Kind::Enum(of) = field.of.kind() else { return Vec::new() };
    let words: Vec<String> = json::words(&of).into_iter().skip(1).collect();
    let switch = |(word, value): (&String, proto::reflect::EnumValueDescriptor)| {
        let others = words.iter().filter(|other| *other != word);
        let arg = Arg::new(word).long(word).action(ArgAction::SetTrue).conflicts_with_all(others);
        arg.help(about(&proto::comment(&of.parent_file(), value.path())))
    };
    words.iter().zip(of.values().skip(1)).map(switch).collect()
}

fn argument(entry: &Entry, field: &Field, places: &[String]) -> Arg {
    let help = about(&proto::comment(&field.of.parent_file(), field.of.path()));
    let value_name = field.flag.to_uppercase();
    let mut arg = Arg::new(field.flag.clone()).value_name(value_name).help(help.clone());
    let has_place = places.iter().any(|place| *place == field.of.name() || *place == field.name);
    if !has_place {
        arg = arg.long(field.flag.clone());
    }
    match field.name.as_str() {
        "business_key" if !has_place => arg = arg.short('k'),
        "variables" => return variables(arg),
        "request_id" => arg = arg.value_parser(value_parser!(Uuid)),
        "page_size" => {
            let help = "Most entries to print, 1 to 1000";
            arg = arg.help(help).value_parser(value_parser!(u32).range(1..=1_000));
        }
        _ => {}
    }
    arg = match &field.form {
        Form::Switch => arg.action(ArgAction::SetTrue),
        Form::Word => {
            let Kind::Enum(of) = field.of.kind() else { return arg };
            let words = of.values().filter_map(|value| {
                let word = json::word(&value)?.replace('_', "-");
                Some(
                    PossibleValue::new(word)
                        .help(about(&proto::comment(&of.parent_file(), value.path()))),
                )
            });
            arg.value_parser(words.collect::<Vec<_>>())
        }
        Form::Duration => {
            let (help, _) = help.split_once([',', ';']).unwrap_or((&help, ""));
            let help = help.trim_end_matches(" in milliseconds");
            let help = format!("{help}, such as 500ms, 30s, 24h or 90d");
            arg.value_name("TIME").value_parser(duration).help(help)
        }
        Form::Text if json::form(&field.of) == json::JsonForm::Time => {
            arg.value_name("TIME").help(format!("{help}, such as 2026-01-31T08:00:00Z"))
        }
        Form::WordOr(_) => {
            let Kind::Enum(of) = field.of.kind() else { return arg };
            let help = help.split('.').next().unwrap_or(&help);
            let words = json::words(&of).into_iter().filter(|word| word != "node");
            let words = words.collect::<Vec<_>>().join(", ");
            arg.help(format!("{help}: {words}, or the id of a node; node:ID is always a node"))
        }
        Form::Number if field.name != "page_size" => arg.value_parser(value_parser!(u64)),
        Form::Text if json::form(&field.of) == json::JsonForm::Key => {
            arg.value_name("KEY").value_parser(value_parser!(i64))
        }
        _ => arg,
    };
    if field.of.is_list() {
        arg = arg.action(ArgAction::Append);
        arg = match field.form {
            // The reference of a file may have commas.
            Form::Files => arg.value_name("NAME=REFERENCE"),
            _ if has_place => arg.num_args(1..),
            _ if field.name == "conditions" => arg,
            _ => arg.value_delimiter(','),
        };
    }
    match default(entry, field) {
        Some(text) => arg.default_value(text),
        None => arg,
    }
}

fn variables(arg: Arg) -> Arg {
    // The table gives a second set of variables a flag of its own.
    if arg.get_id() != "variables" {
        return arg.value_name("NAME=VALUE").action(ArgAction::Append);
    }
    let how = "A variable, as NAME=VALUE: the value is JSON, or else taken as a text, as it is for a text field of the form; NAME=@FILE reads the \
        JSON from a file, and @FILE alone reads an object with several variables";
    arg.long("variable").short('v').value_name("NAME=VALUE").action(ArgAction::Append).help(how)
}

/// Turns a comment into a help text.
fn about(comment: &str) -> String {
    let text = comment.strip_suffix('.').filter(|text| !text.contains(". ")).unwrap_or(comment);
    text.to_owned()
}

/// The request that the flags make. The variables in `as_text` are texts, even if they look like
/// numbers.
pub(super) fn request(
    entry: &Entry,
    matches: &ArgMatches,
    as_text: &[String],
) -> Result<Map<String, Value>, Failure> {
    object(&fields(entry), matches, as_text)
}

fn object(
    fields: &[Field],
    matches: &ArgMatches,
    as_text: &[String],
) -> Result<Map<String, Value>, Failure> {
    let mut object = Map::new();
    for field in fields {
        if let Form::WordOr(other) = field.form {
            let Some(text) = matches.get_one::<String>(&field.flag) else { continue };
            let Kind::Enum(of) = field.of.kind() else { continue };
            let is_word = json::words(&of).contains(text) && text != other;
            let value = text.strip_prefix("node:").unwrap_or(text);
            let name = if is_word { field.name.as_str() } else { other };
            object.insert(name.to_owned(), value.into());
        } else if let Some(value) = value(field, matches, as_text)? {
            object.insert(field.name.clone(), value);
        }
    }
    Ok(object)
}

fn value(
    field: &Field,
    matches: &ArgMatches,
    as_text: &[String],
) -> Result<Option<Value>, Failure> {
    let flag = field.flag.as_str();
    let texts = || matches.get_many::<String>(flag).into_iter().flatten();
    let text = || matches.get_one::<String>(flag);
    Ok(match &field.form {
        Form::Message(inner) => {
            let inner = object(inner, matches, as_text)?;
            let is_empty = inner.is_empty();
            let inner = Value::Object(inner);
            let inner = if field.of.is_list() { Value::Array(vec![inner]) } else { inner };
            (!is_empty).then_some(inner)
        }
        Form::Variables => {
            let texts: Vec<&String> = texts().collect();
            (!texts.is_empty())
                .then(|| variables_of(texts, as_text).map(Value::Object))
                .transpose()?
        }
        Form::Json => text().map(|text| json_of(&format!("--{flag}"), text)).transpose()?,
        Form::Files => {
            let files = texts().map(|text| file_of(text)).collect::<Result<Vec<_>, _>>()?;
            Some(files.into())
        }
        Form::Switch => matches.get_flag(flag).then_some(true.into()),
        Form::Switches => {
            let Kind::Enum(of) = field.of.kind() else { return Ok(None) };
            json::words(&of)
                .into_iter()
                .skip(1)
                .find(|word| matches.get_flag(word))
                .map(Value::from)
        }
        Form::Duration => matches
            .get_one::<std::time::Duration>(flag)
            .map(|it| u64::try_from(it.as_millis()).unwrap_or(u64::MAX).into()),
        Form::Number if field.name == "page_size" => {
            matches.get_one::<u32>(flag).map(|&number| number.into())
        }
        Form::Number => matches.get_one::<u64>(flag).map(|&number| number.into()),
        Form::Word | Form::WordOr(_) => text().map(|text| text.replace('-', "_").into()),
        Form::Text if field.name == "request_id" => {
            matches.get_one::<Uuid>(flag).map(|id| id.to_string().into())
        }
        Form::Text if json::form(&field.of) == json::JsonForm::Key => {
            matches.get_one::<i64>(flag).map(|key| key.to_string().into())
        }
        Form::Text if field.of.is_list() => {
            let all: Vec<Value> = texts().map(|text| text.as_str().into()).collect();
            (!all.is_empty()).then_some(all.into())
        }
        Form::Text => text().map(|text| text.as_str().into()),
    })
}

fn file_of(text: &str) -> Result<Value, Failure> {
    match text.split_once('=') {
        Some((name, reference)) if !name.is_empty() && !reference.is_empty() => {
            Ok(serde_json::json!({ "name": name, "reference": reference }))
        }
        _ => Err(Failure::Usage(format!(
            "attachment `{text}`: write NAME=REFERENCE, such as offer.pdf=s3://files/17"
        ))),
    }
}
