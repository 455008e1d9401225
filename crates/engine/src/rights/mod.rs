//! Who sees and writes which field, beyond the rights that one node gives its holder. Those are in
//! [`crate::data::form`].

mod shown;
mod work;
mod sight;

pub use shown::Shown;
pub use sight::{Denied, Sight, check_own_start};
pub use work::Work;
