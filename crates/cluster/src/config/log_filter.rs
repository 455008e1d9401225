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
    // The actor library would format a span for each instance, which no line needs.
    EnvFilter::try_new(format!("ractor=warn,{level}")).map_err(|error| refuse(&error.to_string()))
}
