//! Who sees and writes which field, beyond the rights that one node gives its holder. Those are in
//! [`crate::data::form`].

pub(crate) mod reserved;
pub(crate) mod writes;
mod shown;
mod work;
mod sight;

pub use reserved::problems_of_own_start;
pub use shown::Shown;
pub use sight::{Denied, Sight, check_own_start};
pub use work::Work;
