//! The flags of release 65b7468. They become today's before the command line is parsed, so help,
//! reference and completions never see them.

use std::ffi::OsString;
use std::process::ExitCode;

use cluster::config::EarlierRelease;
use cluster::exit_error::Coded;
use quorate_client::{EarlierScript, cli};

use super::{documents, variables};

/// Flags with a value that may stand between the words of a command.
const SHARED_FLAGS: [&str; 5] = ["--endpoint", "--output", "-o", "--get", "--timeout"];

/// Commands that took `--reason`, and did not send it.
const WITHOUT_REASON: [&str; 8] = [
    "instance comment",
    "instance copy",
    "instance read-copy",
    "instance acknowledge",
    "task resolve",
    "task remove-approver",
    "task draft",
    "task read",
];

/// A command line in today's words.
#[derive(Debug)]
pub struct CommandLine {
    /// The name of the program, and its arguments.
    pub arguments: Vec<OsString>,
    script: Option<EarlierScript>,
}

impl CommandLine {
    /// Reads that of this process.
    ///
    /// # Errors
    /// If the setting in the environment names no release.
    pub fn read() -> Result<Self, Coded> {
        let release = variables().pop().map(|it| EarlierRelease::parse(&it.1)).transpose()?;
        Ok(Self::of(std::env::args_os().collect(), release.unwrap_or_default()))
    }

    /// Runs the command that its arguments were parsed to.
    pub async fn run(self, command: cli::Command) -> ExitCode {
        let work = Box::pin(cli::run(command));
        match self.script {
            Some(script) => script.run(work).await,
            None => work.await,
        }
    }

    fn of(typed: Vec<OsString>, release: EarlierRelease) -> Self {
        if release == EarlierRelease::None {
            return Self { arguments: typed, script: None };
        }
        let places = places_of_words(&typed);
        let words = Vec::from_iter(places.iter().map(|it| typed[*it].to_string_lossy())).join(" ");
        let has = |text: &str| typed.iter().any(|it| it.to_string_lossy().contains(text));
        let mut arguments = with_todays_flags(&typed, &words, places.last().copied());
        let is_old = release == EarlierRelease::First
            || (words == "instance list" && arguments != typed)
            || (words == "task inbox" && has(".instance_version"));
        // There was no invented company.
        if is_old && places.first().is_some_and(|it| typed[*it] == "dev") {
            arguments.extend((!has("--lang") && !has("--empty")).then(|| "--empty".into()));
        }
        let release = is_old.then_some(EarlierRelease::FIRST);
        Self { arguments, script: Some(EarlierScript { words, release, document: documents::old }) }
    }
}

/// Where the first two words stand. The second may be an argument of a command with one word.
fn places_of_words(typed: &[OsString]) -> Vec<usize> {
    let is_word = |at: &usize| {
        let is_value = SHARED_FLAGS.iter().any(|flag| typed[at - 1] == *flag);
        !is_value && !typed[*at].as_encoded_bytes().starts_with(b"-")
    };
    (1..typed.len()).filter(is_word).take(2).collect()
}

fn with_todays_flags(typed: &[OsString], words: &str, last_word: Option<usize>) -> Vec<OsString> {
    let (mut made, mut rest) = (Vec::new(), typed.iter().peekable());
    while let Some(argument) = rest.next_if(|it| *it != "--") {
        let text = argument.to_str().unwrap_or_default();
        let (flag, value) = text.split_once('=').map_or((text, None), |it| (it.0, Some(it.1)));
        match (words, flag, value) {
            ("instance list", "--running", None) => made.push("--state=running".into()),
            ("instance list", "--finished", None) => made.push("--state=finished".into()),
            ("start", "-V" | "--version", None) if typed.len() == 3 => {
                made = vec![typed[0].clone(), argument.clone()];
            }
            ("directory remove", "--department", _) if last_word < Some(made.len()) => {
                made[last_word.unwrap_or_default()] = "remove-department".into();
                made.extend(value.map(OsString::from));
            }
            (_, "--reason", Some(_)) if WITHOUT_REASON.contains(&words) => {}
            (_, "--reason", None) if WITHOUT_REASON.contains(&words) => {
                // Without a value it stays, and is refused.
                let value = rest.next_if(|it| !it.as_encoded_bytes().starts_with(b"--"));
                made.extend(value.is_none().then(|| argument.clone()));
            }
            _ => made.push(argument.clone()),
        }
    }
    made.extend(rest.cloned());
    made
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The arguments that the parser gets, and whether the old meanings hold.
    fn read(line: &str, release: EarlierRelease) -> (String, bool) {
        let typed = format!("quorate {line}").split(' ').map(OsString::from).collect();
        let CommandLine { arguments, script } = CommandLine::of(typed, release);
        let arguments = arguments[1..].join(" ".as_ref()).into_string().unwrap();
        (arguments, script.is_some_and(|it| it.release.is_some()))
    }

    #[test]
    fn old_flags_become_todays() {
        for (typed, parsed, is_old) in [
            ("instance -o json list --running", "instance -o json list --state=running", true),
            ("directory remove --department hr", "directory remove-department hr", false),
            ("directory remove --department=hr", "directory remove-department hr", false),
            ("task read 7 --reason late --user ann", "task read 7 --user ann", false),
            ("instance copy 7 --reason=a=b --to ann", "instance copy 7 --to ann", false),
            ("start -V", "-V", false),
        ] {
            assert_eq!(read(typed, EarlierRelease::Beside), (parsed.to_owned(), is_old));
            assert_eq!(read(typed, EarlierRelease::None), (typed.to_owned(), false));
        }
        assert_eq!(read("dev --port 0", EarlierRelease::First).0, "dev --port 0 --empty");
    }

    #[test]
    fn nothing_else_changes() {
        for typed in [
            "task transfer 7 --reason late",
            "task read 7 --reason --user ann",
            "directory remove -- --department",
            "instance list --business-key=--running",
            "start leave --version 2",
            "dev",
        ] {
            assert_eq!(read(typed, EarlierRelease::Beside), (typed.to_owned(), false));
        }
    }
}
