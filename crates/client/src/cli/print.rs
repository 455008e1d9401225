//! Prints a JSON document, one field of it, or tables made from it.

use std::io::{ErrorKind, IsTerminal as _, Write as _};
use std::time::Duration;

use comfy_table::{ContentArrangement, Table, presets};
use indicatif::{ProgressBar, ProgressStyle};
use serde_json::Value;

use crate::cli::flags::{Flags, OutputFormat};
use crate::cli::report::Failure;
use crate::earlier_script;

/// After this time, a command says that it is still working.
const PROGRESS_AFTER: Duration = Duration::from_millis(400);

/// Prints `document` as the flags say. `text` makes the form for people.
pub(crate) fn show(
    flags: &Flags,
    document: &Value,
    text: impl FnOnce(&Value) -> String,
) -> Result<(), Failure> {
    if let Some(paths) = &flags.get {
        return lines_of(document, paths).map(|lines| lines.iter().for_each(|line| out(line)));
    }
    match flags.output {
        OutputFormat::Json => out(&pretty(&earlier_script::printed(document))),
        OutputFormat::Table => out(&visible(&text(document))),
    }
    Ok(())
}

/// A text for people in which control characters of the data are written as `\u{1b}`, because a
/// terminal would obey them.
fn visible(text: &str) -> String {
    escaped(text, &['\n'])
}

/// The same, but some control characters are kept.
#[must_use]
pub fn escaped(text: &str, kept: &[char]) -> String {
    let mut made = String::with_capacity(text.len());
    for character in text.chars() {
        match is_obeyed(character) && !kept.contains(&character) {
            true => made.extend(character.escape_unicode()),
            false => made.push(character),
        }
    }
    made
}

/// Also the marks that turn the direction of writing, which can show 100 as 001.
fn is_obeyed(character: char) -> bool {
    character.is_control() || matches!(character, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Data as a terminal gets it.
fn for_terminal(data: &[u8]) -> String {
    escaped(&String::from_utf8_lossy(data).replace("\r\n", "\n"), &['\n', '\t'])
}

/// A document with line breaks.
pub(crate) fn pretty(document: &Value) -> String {
    harmless(&format!("{document:#}"))
}

/// A document in one line.
pub(crate) fn json_line(document: &Value) -> String {
    harmless(&document.to_string())
}

/// JSON escapes only some control characters by itself.
fn harmless(json: &str) -> String {
    let mut made = String::new();
    for character in json.chars() {
        match is_obeyed(character) && character != '\n' {
            true => made.push_str(&format!("\\u{:04x}", u32::from(character))),
            false => made.push(character),
        }
    }
    made
}

/// Writes a line of data.
pub(crate) fn out(text: &str) {
    write_out(format!("{text}\n").as_bytes());
}

/// Writes data. A pipe or a file gets it byte for byte, and a terminal gets nothing that it would obey.
pub(crate) fn write_out(data: &[u8]) {
    match std::io::stdout().is_terminal() {
        true => write_bytes(for_terminal(data).as_bytes()),
        false => write_bytes(data),
    }
}

/// Empties the screen, if there is one.
pub(crate) fn clear_screen() {
    if std::io::stdout().is_terminal() {
        write_bytes(b"\x1b[2J\x1b[H\n");
    }
}

/// If the reader is gone, that is no error. If the data is lost, for example because the disk is
/// full, the program ends.
fn write_bytes(data: &[u8]) {
    let mut out = std::io::stdout().lock();
    if let Err(error) = out.write_all(data).and_then(|()| out.flush())
        && error.kind() != ErrorKind::BrokenPipe
    {
        talk(&format!("error OUTPUT_FAILED: the answer can't be written: {error}"));
        std::process::exit(1);
    }
}

/// Writes a message for people to standard error.
pub(crate) fn talk(text: &str) {
    let _gone = writeln!(std::io::stderr().lock(), "{}", visible(text));
}

/// Writes the first line about a failure to standard error.
pub(crate) fn talk_error(code: &str, message: &str) {
    let is_plain = std::env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty())
        || !std::io::stderr().is_terminal();
    let error = if is_plain { "error" } else { "\u{1b}[31merror\u{1b}[0m" };
    let _gone =
        writeln!(std::io::stderr().lock(), "{error} {}", visible(&format!("{code}: {message}")));
}

/// Tells the user that the list has more entries, if the data itself does not show it.
pub(crate) fn say_more(flags: &Flags, reply: &Value) {
    if let Some(cursor) =
        reply["next_cursor"].as_str().filter(|_| flags.output == OutputFormat::Table)
    {
        // The same command would place a second order.
        let command = reply["order"]["id"]
            .as_str()
            .map(|id| format!("quorate order get {id} "))
            .unwrap_or_default();
        talk(&format!("there are more: {command}--cursor {cursor}"));
    }
}

/// Prints the warnings and notices in the answer to a change.
pub(crate) fn say_notices(reply: &Value) {
    for notice in reply["notices"].as_array().into_iter().flatten() {
        talk(&format!("notice: {}", plain(notice)));
    }
}

/// Waits for `work`. If that takes long and a person is watching, it prints `message`.
pub(crate) async fn with_progress<T>(message: String, work: impl Future<Output = T>) -> T {
    let mut work = std::pin::pin!(work);
    if !std::io::stderr().is_terminal() {
        return work.await;
    }
    tokio::select! {
        done = &mut work => return done,
        () = tokio::time::sleep(PROGRESS_AFTER) => {}
    }
    let spinner = ProgressBar::new_spinner().with_message(message);
    let template = "{spinner} {msg} ({elapsed})";
    spinner.set_style(ProgressStyle::with_template(template).expect("the template is valid"));
    spinner.enable_steady_tick(Duration::from_millis(100));
    let done = work.await;
    spinner.finish_and_clear();
    done
}

/// Reads the columns of a table or list: `node, outcome.code as outcome` names the paths of two
/// fields. A column without a title is called like its field.
fn columns(text: &str) -> Vec<(String, &str)> {
    let title = |path: &str| path.rsplit('.').next().unwrap_or_default().replace('_', " ");
    let columns = text.split(", ").map(|column| match column.split_once(" as ") {
        Some((path, title)) => (title.to_owned(), path),
        None => (title(column), column),
    });
    columns.collect()
}

/// A table of `rows`. Columns without any value are left out, so that the others have room.
pub(crate) fn table(rows: &Value, wanted: &str) -> String {
    let rows = rows.as_array().map(Vec::as_slice).unwrap_or_default();
    let has_value =
        |path: &str| rows.is_empty() || rows.iter().any(|row| !cell(row, path).is_empty());
    let columns: Vec<_> = columns(wanted).into_iter().filter(|(_, path)| has_value(path)).collect();
    let mut table = Table::new();
    table.load_style(presets::NOTHING);
    if std::io::stdout().is_terminal() {
        table.set_content_arrangement(ContentArrangement::Dynamic);
    }
    table.set_header(columns.iter().map(|(title, _)| title.to_uppercase()));
    for row in rows {
        table.add_row(columns.iter().map(|(_, path)| cell(row, path)));
    }
    table.column_iter_mut().for_each(|column| {
        column.set_padding((0, 2));
    });
    table.trim_fmt()
}

/// The fields of a single document: names and values, one per line.
pub(crate) fn list(document: &Value, wanted: &str) -> String {
    let fields = columns(wanted);
    let width = fields.iter().map(|(title, _)| title.len()).max().unwrap_or_default();
    let mut lines = Vec::new();
    for (title, path) in fields {
        let value = cell(document, path);
        if !value.is_empty() {
            lines.push(format!("{title:width$}  {value}"));
        }
    }
    lines.join("\n")
}

fn cell(row: &Value, path: &str) -> String {
    fields(row, path).ok().and_then(|values| values.first().map(plain)).unwrap_or_default()
}

/// A value in the form for scripts: texts without quotes, nothing for null, lists with commas.
fn plain(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        Value::Array(values)
            if values.iter().all(|value| !value.is_array() && !value.is_object()) =>
        {
            values.iter().map(plain).collect::<Vec<_>>().join(", ")
        }
        other => other.to_string(),
    }
}

/// The lines that `--get` prints: the values at each of `paths`, next to each other.
fn lines_of(document: &Value, paths: &str) -> Result<Vec<String>, Failure> {
    let mut columns = Vec::new();
    for path in paths.split(',') {
        columns.push(earlier_script::found(document, |it| fields(it, path))?);
    }
    let height = columns[0].len();
    if columns.iter().any(|column| column.len() != height) {
        return Err(Failure::Field(format!(
            "--get {paths}: these lead to different numbers of values"
        )));
    }
    let line =
        |at: usize| columns.iter().map(|column| plain(&column[at])).collect::<Vec<_>>().join("\t");
    Ok((0..height).map(line).collect())
}

/// The values at `path`: one, or one per entry for each `*` in it. An entry without the field gives
/// null. If no entry has the field, that is an error.
fn fields(document: &Value, path: &str) -> Result<Vec<Value>, Failure> {
    let mut found = vec![document.clone()];
    let mut is_list = false;
    for step in path.split('.') {
        let mut next = Vec::new();
        let mut missing: Option<Value> = None;
        let is_empty = found.is_empty();
        for value in found {
            match (step, value) {
                ("*", Value::Array(values)) => next.extend(values),
                ("*", Value::Object(values)) => {
                    next.extend(values.into_iter().map(|(_, value)| value))
                }
                ("#", Value::Array(values)) => next.push(values.len().into()),
                ("#", Value::Object(values)) => next.push(values.len().into()),
                (_, value) => {
                    let there = field(&value, step);
                    if there.is_none() {
                        missing = Some(value);
                    }
                    next.push(there.unwrap_or(Value::Null));
                }
            }
        }
        is_list |= step == "*";
        let any = !is_empty && next.iter().any(|value| !value.is_null());
        if let Some(value) = missing.filter(|_| !is_list || !any) {
            return Err(no_such(path, step, &value));
        }
        found = next;
    }
    Ok(found)
}

fn field(value: &Value, step: &str) -> Option<Value> {
    match value {
        Value::Object(values) => values.get(step).cloned(),
        Value::Array(values) => values.get(step.parse::<usize>().ok()?).cloned(),
        // If a value is not set, neither are its fields.
        Value::Null => Some(Value::Null),
        _ => None,
    }
}

fn no_such(path: &str, step: &str, value: &Value) -> Failure {
    let there = match value {
        Value::Object(values) => {
            format!("there is {}", values.keys().cloned().collect::<Vec<_>>().join(", "))
        }
        Value::Array(values) => format!("there are {} entries", values.len()),
        _ => "there is nothing below".to_owned(),
    };
    Failure::Field(format!("--get {path}: no `{step}`; {there}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn get(path: &str) -> Option<Vec<String>> {
        let document = json!({"tasks": [{"key": "1", "groups": ["a", "b"]}, {"key": "2", "n": null}], "o": {"x": 1.50}});
        fields(&document, path).ok().map(|values| values.iter().map(plain).collect())
    }

    #[test]
    fn a_path_leads_to_plain_values() {
        assert_eq!(get("tasks.0.key"), Some(vec!["1".to_owned()]));
        assert_eq!(get("tasks.*.key"), Some(vec!["1".to_owned(), "2".to_owned()]));
        assert_eq!(get("tasks.#"), Some(vec!["2".to_owned()]));
        assert_eq!(get("tasks.0.groups"), Some(vec!["a, b".to_owned()]));
        assert_eq!(get("tasks.1.n"), Some(vec![String::new()]));
        assert_eq!(get("tasks.1.n.code"), Some(vec![String::new()]));
        assert_eq!(get("o"), Some(vec!["{\"x\":1.5}".to_owned()]));
        for path in ["", "x", "tasks.2", "tasks.0.key.x", "tasks.*.m", "tasks.-1"] {
            assert_eq!(get(path), None, "{path}");
        }
    }

    #[test]
    fn a_terminal_obeys_no_data() {
        assert_eq!(visible("\u{1b}[2Jé\n\t"), "\\u{1b}[2Jé\n\\u{9}");
        assert_eq!(
            for_terminal(b"a\tb\r\n\x1b]0;\x07\r\x9b"),
            "a\tb\n\\u{1b}]0;\\u{7}\\u{d}\u{fffd}"
        );
        let title = json!("\u{9b}2J\u{7f}\u{202e}");
        assert_eq!(pretty(&title), r#""\u009b2J\u007f\u202e""#);
    }

    #[test]
    fn several_paths_stand_side_by_side() {
        let document = json!({"nodes": [{"key": "1", "task": {"user": "ann"}}, {"key": "2", "task": {}}], "none": []});
        let lines = |paths| lines_of(&document, paths).ok();
        assert_eq!(
            lines("nodes.*.key,nodes.*.task.user"),
            Some(vec!["1\tann".to_owned(), "2\t".to_owned()])
        );
        assert_eq!(lines("none.*.key,none.*.x"), Some(vec![]));
        assert_eq!(lines("nodes.*.key,nodes.#"), None);
        assert_eq!(lines("nodes.*.key,nodes.*.nobody"), None);
    }

    #[test]
    fn wide_characters_stay_in_their_columns() {
        let rows =
            json!([{"name": "请假审批", "key": "leave", "due": null}, {"name": "x", "key": "y"}]);
        let text = table(&rows, "name, due, key");
        let lines: Vec<_> = text.lines().collect();
        assert_eq!(lines.len(), 3);
        assert!(!lines[0].contains("DUE"), "nothing is due");
        let second = lines[2].find('y').expect("the key is printed");
        assert_eq!(lines[0].find("KEY"), Some(second));
        assert_eq!(lines[1].find("leave"), Some(second + "请假审批".len() - 8));
    }
}
