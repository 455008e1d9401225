//! Starts the program again in its own process, so a node that heals needs no supervisor.

use std::os::unix::process::CommandExt as _;
use std::process::Command;

use crate::logging;
use cluster::exit_error::{Coded, EXIT_FATAL};

/// Returns only if that fails. A supervisor then starts the node again, as after any fault.
pub(super) fn again(why: &str) -> Coded {
    tracing::warn!(event = "node_restarts", why);
    logging::finish();
    // An upgrade may have replaced the file, and only the operator may begin to run that.
    let program = std::env::current_exe().ok().filter(|it| it.exists());
    let mut command = Command::new(program.unwrap_or_else(|| "/proc/self/exe".into()));
    let mut arguments = std::env::args_os();
    command.arg0(arguments.next().unwrap_or_default());
    // A loss is accepted for one start only.
    let error = command.args(arguments.filter(|it| it != "--accept-loss")).exec();
    let message = format!("the node must restart to heal, and can't: {error}");
    Coded { code: "FAULT", message, exit: EXIT_FATAL }
}
