//! What the program prints about itself: the first page of its help, which groups the commands by who
//! uses them, the pages of the reference, and the completions for shells.

use clap::{Command, ValueEnum};
use clap_complete::aot::{Bash, Zsh, generate};

use crate::reference;

/// Who uses which commands. Each command stands in one group.
const GROUPS: [(&str, &[&str]); 8] = [
    (
        "modellers",
        &["dev", "deploy", "try", "prove", "clock", "definition", "decision", "draft", "rule"],
    ),
    ("initiators and approvers", &["start", "task", "list", "file", "preference"]),
    ("integrators", &["job", "message", "signal", "activity", "feed", "handler", "call"]),
    (
        "process administrators",
        &["instance", "incident", "dispatch", "endpoint", "order", "directory", "handover"],
    ),
    (
        "security administrators",
        &["token", "role", "user", "app", "audit", "person", "hold", "cert"],
    ),
    (
        "operators",
        &[
            "standalone",
            "server",
            "config",
            "cluster",
            "tenant",
            "backup",
            "storage",
            "export",
            "import",
        ],
    ),
    ("auditors", &["record", "verify"]),
    ("everybody", &["sign-in", "sign-out", "whoami", "reference", "completions"]),
];

/// Replaces the one list of commands in the help by a list for each group.
pub(super) fn grouped(program: Command) -> Command {
    let header = *program.get_styles().get_header();
    let lists = GROUPS.map(|(users, names)| {
        // Without their flags, which would cost more than the call.
        let commands = names.iter().filter_map(|name| program.find_subcommand(name)).map(|it| {
            Command::new(it.get_name().to_owned())
                .about(it.get_about().cloned().unwrap_or_default())
        });
        let mut list = Command::new(users)
            .subcommands(commands)
            .disable_help_subcommand(true)
            .help_template("{subcommands}");
        format!("{header}Commands for {users}:{header:#}\n{}", list.render_help().ansi())
    });
    let template = format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n\
         {{before-help}}{header}Options:{header:#}\n{{options}}{{after-help}}"
    );
    program.help_template(template).before_help(lists.join("\n").trim_end().to_owned()).after_help(
        "`quorate COMMAND --help` explains a command. To try things out, run `quorate dev`; for a company, `quorate standalone`.",
    )
}

/// A page of the reference.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub(super) enum Page {
    Api,
    Errors,
    CommandLine,
    Settings,
}

/// The page as Markdown.
pub(super) fn page(page: Page, program: Command) -> String {
    match page {
        Page::Api => reference::api::page(),
        Page::Errors => reference::errors::page(),
        Page::CommandLine => reference::command_line::page(program, &GROUPS),
        Page::Settings => reference::settings::page(),
    }
}

/// A shell that can complete commands.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub(super) enum Shell {
    Bash,
    Zsh,
}

/// The script that completes the commands and flags of the program.
pub(super) fn completions(shell: Shell, mut program: Command) -> Vec<u8> {
    let mut script = Vec::new();
    match shell {
        Shell::Bash => generate(Bash, &mut program, "quorate", &mut script),
        Shell::Zsh => generate(Zsh, &mut program, "quorate", &mut script),
    }
    script
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::program::command;

    #[test]
    fn each_command_stands_in_one_group() {
        let program = command();
        let shown = program.get_subcommands().filter(|it| !it.is_hide_set());
        let mut known = Vec::from_iter(shown.map(Command::get_name));
        let mut grouped = GROUPS.map(|(_, names)| names).concat();
        known.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(grouped, known);
    }
}
