//! Converts variables between JSON objects and the JSON text in messages.

use crate::error::Error;

/// Variables: names and JSON values.
pub type Variables = serde_json::Map<String, serde_json::Value>;

/// The JSON text of `variables`.
#[must_use]
pub fn to_json(variables: &Variables) -> String {
    serde_json::Value::Object(variables.clone()).to_string()
}

/// Reads variables from JSON text. An empty text means no variables.
///
/// # Errors
/// `INVALID_ARGUMENT` if the text is not a JSON object.
pub fn from_json(text: &str) -> Result<Variables, Error> {
    if text.is_empty() {
        return Ok(Variables::new());
    }
    serde_json::from_str(text)
        .map_err(|problem| Error::invalid(format!("not a JSON object: {problem}")))
}
