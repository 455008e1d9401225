//! Reads which lines the log has.

use tracing_subscriber::EnvFilter;
use tracing_subscriber::filter::LevelFilter;

use crate::exit_error::Coded;

/// Reads the levels, such as `info` or `info,openraft=warn`.
///
/// # Errors
/// `CONFIG_LOG` if they are not valid.
pub fn log_filter(level: &str) -> Result<EnvFilter, Coded> {
    let refuse = |why: &str| {
        let how = "write a level, such as info, and others for parts, such as info,openraft=debug";
        Coded::config("CONFIG_LOG", format!("log.level is `{level}`: {why}; {how}"))
    };
    // A mistyped level would be taken for the name of a part.
    let mut words = level.split(',').map(str::trim).filter(|word| !word.contains(['=', '[']));
    if let Some(word) = words.find(|word| word.is_empty() || word.parse::<LevelFilter>().is_err()) {
        return Err(refuse(&format!("`{word}` is not off, error, warn, info, debug or trace")));
    }
    let moved: String = level.split(',').flat_map(|it| in_other_crates(it.trim())).collect();
    // The actor library would format a span for each instance, which no line needs.
    EnvFilter::try_new(format!("ractor=warn,{moved}{level}"))
        .map_err(|error| refuse(&error.to_string()))
}

/// `node` means the whole server, and `node::raft` its module `raft`, in whichever crate that is.
/// Each directive ends with a comma.
fn in_other_crates(directive: &str) -> Vec<String> {
    let rest = directive.strip_prefix("node").filter(|it| it.starts_with(['=', '[', ':']));
    let Some(rest) = rest else { return Vec::new() };
    match rest.strip_prefix("::api") {
        Some(rest) => vec![format!("api::{},", rest.trim_start_matches(':'))],
        None => ["api", "cluster", "reads"].map(|name| format!("{name}{rest},")).into(),
    }
}

#[cfg(test)]
mod tests {
    use tracing::{Level, enabled};
    use tracing_subscriber::layer::SubscriberExt as _;

    use super::*;

    /// Whether the program, the API, Raft and the clock write their lines of level debug.
    fn debugged(level: &str) -> [bool; 4] {
        let subscriber = tracing_subscriber::registry().with(log_filter(level).unwrap());
        tracing::subscriber::with_default(subscriber, || {
            [
                enabled!(target: "node::server", Level::DEBUG),
                enabled!(target: "api::access::keeper", Level::DEBUG),
                enabled!(target: "cluster::raft::leadership", Level::DEBUG),
                enabled!(target: "reads::clock", Level::DEBUG),
            ]
        })
    }

    #[test]
    fn node_names_all_crates_of_the_server() {
        assert_eq!(debugged("info"), [false; 4]);
        assert_eq!(debugged("info,node=debug"), [true; 4]);
        assert_eq!(debugged("debug,node=error"), [false; 4]);
        assert_eq!(debugged("node::raft=debug,node=info"), [false, false, true, false]);
        assert_eq!(debugged("node::api=debug,node=info"), [false, true, false, false]);
        assert_eq!(debugged("info,node::api::access=debug"), [false, true, false, false]);
        assert_eq!(debugged("node=debug,cluster=info"), [true, true, false, true]);
    }
}
