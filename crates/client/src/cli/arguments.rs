//! Reads variables, durations and JSON from the command line.

use std::path::Path;
use std::time::Duration;

use proto::v1;
use serde_json::Value;

use crate::Variables;
use crate::cli::report::Failure;

/// Longest allowed duration.
const DURATION_MAX: Duration = Duration::from_secs(3_660 * 24 * 60 * 60);
/// Most bytes that a server takes as the name of a file.
const NAME_BYTES_MAX: usize = 256;

/// The variables in the arguments. If a name comes twice, the later value counts. For the names in
/// `texts`, a number, `true` or `false` is taken as the text that was typed.
pub(super) fn variables_of<'a>(
    arguments: impl IntoIterator<Item = &'a String>,
    texts: &[String],
) -> Result<Variables, Failure> {
    let mut variables = Variables::new();
    for argument in arguments {
        if let Some(file) = argument.strip_prefix('@') {
            let Value::Object(several) = json_file(file)? else {
                return Err(Failure::Usage(format!("{file} is not a JSON object")));
            };
            variables.extend(several);
            continue;
        }
        let Some((name, text)) = argument.split_once('=').filter(|(name, _)| !name.is_empty())
        else {
            let message =
                format!("variable `{argument}`: write NAME=VALUE, such as amount=120 or who=ann");
            return Err(Failure::Usage(message));
        };
        let value = match value(name, text)? {
            Value::Number(_) | Value::Bool(_)
                if texts.iter().any(|it| it == name) && !text.starts_with('@') =>
            {
                text.into()
            }
            value => value,
        };
        variables.insert(name.to_owned(), value);
    }
    Ok(variables)
}

/// A JSON text. `name` says what it is.
pub(super) fn json_of(name: &str, text: &str) -> Result<Value, Failure> {
    serde_json::from_str(text)
        .map_err(|problem| Failure::Usage(format!("{name} is not JSON: {problem}")))
}

fn value(name: &str, text: &str) -> Result<Value, Failure> {
    if let Some(file) = text.strip_prefix('@') {
        return json_file(file);
    }
    match serde_json::from_str(text) {
        Ok(value) => Ok(value),
        // A text that begins like JSON is probably JSON with an error, so it is not accepted as
        // plain text.
        Err(problem) if text.starts_with(['{', '[', '"']) => {
            Err(Failure::Usage(format!("variable {name}: `{text}` is not JSON: {problem}")))
        }
        Err(_) => Ok(Value::String(text.to_owned())),
    }
}

fn json_file(file: &str) -> Result<Value, Failure> {
    json_of(file, &read_text(Path::new(file))?)
}

/// The text of a file named on the command line, however Windows has saved it.
pub(super) fn read_text(file: &Path) -> Result<String, Failure> {
    let content = read_file(file)?;
    let decoded = proto::text::decode(&content)
        .map_err(|problem| Failure::Usage(format!("{}: {problem}", file.display())))?;
    Ok(decoded.text.into_owned())
}

/// The content of a file named on the command line.
pub(crate) fn read_file(file: &Path) -> Result<Vec<u8>, Failure> {
    std::fs::read(file)
        .map_err(|problem| Failure::Usage(format!("cannot read {}: {problem}", file.display())))
}

/// A BPMN or DMN file for a request.
pub(super) fn resource(file: &Path) -> Result<v1::Resource, Failure> {
    Ok(v1::Resource { name: name_of(file), content: read_file(file)? })
}

/// The path, so that a finding leads to the file. One that is too long loses its folders.
fn name_of(file: &Path) -> String {
    let path = file.display().to_string();
    match file.file_name() {
        Some(name) if path.len() > NAME_BYTES_MAX => name.to_string_lossy().into_owned(),
        _ => path,
    }
}

/// Reads `500ms`, `10s`, `2m` or `1h`.
pub(crate) fn duration(text: &str) -> Result<Duration, String> {
    let digits = text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len());
    let wrong = || format!("`{text}` is not a duration; write it like 500ms, 10s or 2m");
    let number: u64 = text[..digits].parse().map_err(|_| wrong())?;
    let millis = match &text[digits..] {
        "ms" => 1,
        "s" => 1_000,
        "m" => 60_000,
        "h" => 3_600_000,
        "d" => 86_400_000,
        _ => return Err(wrong()),
    };
    let duration = Duration::from_millis(number.saturating_mul(millis));
    if duration > DURATION_MAX {
        return Err(format!("`{text}` is longer than ten years"));
    }
    Ok(duration)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(arguments: &[&str]) -> Result<Variables, Failure> {
        variables_of(&arguments.iter().map(|&it| it.to_owned()).collect::<Vec<_>>(), &[])
    }

    #[test]
    fn a_variable_is_json_or_else_a_text() {
        let variables =
            read(&["n=12.50", "t=PT2S", "q=\"12\"", "l=[1,2]", "e=a=b", "n2=null"]).unwrap();
        let text = Value::Object(variables).to_string();
        assert_eq!(text, r#"{"e":"a=b","l":[1,2],"n":12.50,"n2":null,"q":"12","t":"PT2S"}"#);
    }

    #[test]
    fn a_field_of_text_gets_what_was_typed() {
        let typed = ["order=1E5", "agreed=true", "days=3", "tags=[1]"].map(str::to_owned);
        let variables = variables_of(&typed, &["order", "agreed", "tags"].map(str::to_owned));
        let text = Value::Object(variables.unwrap()).to_string();
        assert_eq!(text, r#"{"agreed":"true","days":3,"order":"1E5","tags":[1]}"#);
    }

    #[test]
    fn a_broken_variable_is_wrong_usage() {
        for argument in
            ["amount", "=1", "l=[1,", "o={a:1}", "@/does/not/exist", "x=@/does/not/exist"]
        {
            assert!(matches!(read(&[argument]), Err(Failure::Usage(_))), "{argument}");
        }
    }

    #[test]
    fn a_file_is_named_by_its_path_unless_that_is_too_long() {
        assert_eq!(name_of(Path::new("flows/a.bpmn")), "flows/a.bpmn");
        assert_eq!(name_of(Path::new(&format!("{}a.bpmn", "flows/".repeat(50)))), "a.bpmn");
    }

    #[test]
    fn durations_have_units() {
        assert_eq!(duration("1500ms"), Ok(Duration::from_millis(1500)));
        assert_eq!(duration("2m"), Ok(Duration::from_secs(120)));
        for text in ["", "10", "s", "1.5s", "-1s", "3661d", "99999999999999999999s", "1 s"] {
            assert!(duration(text).is_err(), "{text}");
        }
    }
}
