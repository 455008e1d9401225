//! What a person sees of an instance.

pub use engine::{Shown, Sight};

/// The names of the rows of holds begin with this.
pub const HOLDS: &str = "hold/";

/// It stands in the place of a text that may quote a hidden variable.
pub const HIDDEN: &str = "(only administrators see this text)";
