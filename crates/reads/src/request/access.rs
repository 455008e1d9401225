//! What a person sees of an instance.

pub use engine::{Shown, Sight};

/// The names of the rows of holds begin with this.
pub const HOLDS: &str = "hold/";

/// It stands in the place of a text that may quote a hidden variable.
pub const HIDDEN: &str = "(only administrators see this text)";

/// Variables by name, as JSON.
pub type JsonVariables = serde_json::Map<String, serde_json::Value>;

/// Takes out the variables and columns that a person does not see.
pub fn keep_shown(sight: &Sight, variables: &mut JsonVariables) {
    variables.retain(|name, value| {
        if sight.shown.has_whole(name) || sight.own.contains(&(name.clone(), value.to_string())) {
            return true;
        }
        // A searchable table or object is a text, from which nothing can be taken out.
        let whole = expr::Value::parse_json(value.to_string()).ok().filter(|_| !value.is_string());
        let part = whole.and_then(|it| sight.shown.part_of(name, &it));
        part.map(|part| *value = part.to_json()).is_some()
    });
}
