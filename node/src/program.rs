//! The `quorate` program: the server's commands and the client's.

mod help;
mod restart;

use std::io::{ErrorKind, Write as _};
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;

use clap::{Args, CommandFactory as _, FromArgMatches as _, Parser, Subcommand};
use raft_store::Stop;
use sd_notify::NotifyState;
use tokio::signal::unix::{Signal, SignalKind, signal};

use crate::backup;
use crate::data_folder::RESTORING;
use crate::dev;
use crate::handler_check::HandlerCheck;
use crate::logging;
use crate::server::{FatalHook, Listeners, Server, ServerHandle};
use crate::standalone::Standalone;
use cluster::config::{Addresses, Config, Source, dump, load};
use cluster::exit_error::{Coded, EXIT_FATAL};
use cluster::spans;

/// A replicated BPMN engine in one program.
#[derive(Debug, Parser)]
#[command(name = "quorate", version, propagate_version = true, arg_required_else_help = true)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run a node on this machine with the console and a small invented company; data is kept between runs
    Dev(Dev),
    /// Run a single node for a company, with sign-in, and print a link for its first administrator
    Standalone {
        #[command(flatten)]
        node: Standalone,
        #[command(flatten)]
        source: SourceArguments,
    },
    /// Run a node of a cluster
    Server(StartArguments),
    /// Look at the configuration of a node without starting it
    #[command(subcommand)]
    Config(ConfigCommand),
    /// Take a backup of a cluster, list or check backups, or restore a node from one
    #[command(subcommand)]
    Backup(BackupCommand),
    /// Test a handler of events, without a cluster
    #[command(subcommand)]
    Handler(HandlerCommand),
    /// Make a private authority, and certificates for nodes and clients
    Cert(crate::cert::Cert),
    /// Print a page of the reference as Markdown
    Reference {
        /// Which page
        page: help::Page,
    },
    /// Print the script with which a shell completes commands and flags
    Completions {
        /// Which shell
        shell: help::Shell,
    },
    /// Make a new data folder of one that release 65b7468 has written
    #[command(hide = true)]
    UpgradeData(earlier::format4::UpgradeData),
    #[command(flatten)]
    Client(Box<quorate_client::cli::Command>),
}

#[derive(Debug, Args)]
struct Dev {
    /// Data folder
    #[arg(long, value_name = "DIR", default_value = "./quorate-data")]
    data: PathBuf,
    /// Port for clients; metrics are two ports above; 0 uses free ports
    #[arg(long, default_value_t = 7400)]
    port: u16,
    /// File with the sections `endpoints`, `outbound`, `inbound`, `engine` and `console` (TOML)
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Language of the invented company that a new data folder gets
    #[arg(long, default_value = "en")]
    lang: dev::CompanyLanguage,
    /// Leave the invented company out
    #[arg(long, conflicts_with = "lang")]
    empty: bool,
}

#[derive(Debug, Args)]
struct StartArguments {
    #[command(flatten)]
    server: ServerArguments,
    /// Vote with the present data folder, though acknowledged work may be missing: only for the
    /// first start after all nodes with newer data are lost
    #[arg(long)]
    accept_loss: bool,
}

#[derive(Debug, Args)]
struct ServerArguments {
    #[command(flatten)]
    source: SourceArguments,
    /// Listen on addresses that other machines can reach, without authentication
    #[arg(long)]
    insecure: bool,
}

#[derive(Debug, Args)]
struct SourceArguments {
    /// Configuration file (TOML)
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// A setting that overrides file and environment, as in node.id=2; may be repeated
    #[arg(long = "set", value_name = "SECTION.KEY=VALUE")]
    settings: Vec<String>,
}

#[derive(Debug, Subcommand)]
enum ConfigCommand {
    /// Check it and report what is wrong
    Check(ServerArguments),
    /// Print the effective configuration as TOML
    Dump(SourceArguments),
}

#[derive(Debug, Subcommand)]
enum BackupCommand {
    /// Save everything that a running cluster holds at one moment, and verify it
    Create {
        /// A new folder, or s3://BUCKET/FOLDER
        place: String,
        /// Read the data folder of the stopped node with this configuration file, and call no cluster
        #[arg(long, value_name = "FILE")]
        stopped_node: Option<PathBuf>,
        #[command(flatten)]
        flags: Box<quorate_client::cli::Flags>,
    },
    /// Say which backups a place has, and how far its log goes
    List(PlaceArguments),
    /// Check every file of the backups and the log in a place, without a cluster
    Verify(PlaceArguments),
    /// Fill the empty data folder of a node; do it for each node of the new cluster, then start them
    Restore {
        #[command(flatten)]
        place: PlaceArguments,
        /// Go to the last cut at or before this time, as in 2027-07-01T09:00:00Z
        #[arg(long, value_name = "TIME|latest", default_value = "latest")]
        until: backup::Until,
        /// A setting that overrides file and environment, as in node.id=2; may be repeated
        #[arg(long = "set", value_name = "SECTION.KEY=VALUE")]
        settings: Vec<String>,
    },
}

#[derive(Debug, Args)]
struct PlaceArguments {
    /// The folder of one backup, or a backup.place; either may be s3://BUCKET/FOLDER
    place: String,
    /// Configuration file (TOML); its section `backup` has the key and the settings of S3
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// The key of encrypted backups, instead of backup.key_file
    #[arg(long, value_name = "FILE")]
    key_file: Option<PathBuf>,
}

impl PlaceArguments {
    fn read(&self, settings: Vec<String>) -> Result<Config, Coded> {
        let mut config = read(SourceArguments { config: self.config.clone(), settings })?;
        config.backup.key_file = self.key_file.clone().unwrap_or(config.backup.key_file);
        Ok(config)
    }
}

#[derive(Debug, Subcommand)]
enum HandlerCommand {
    /// Call it twice with one key, late, out of order and after a cancel, and say what it does wrong
    Check(HandlerCheck),
}

/// Most tasks that a busy thread runs before it looks at its sockets again. With more of them, more
/// commands share one entry of the log and more replies share one write.
const TASKS_BETWEEN_POLLS: u32 = 256;

/// Every command of the program, with its flags and its help.
fn command() -> clap::Command {
    help::grouped(Cli::command())
}

/// Carries out the command of the command line.
pub fn main() -> ExitCode {
    let typed = earlier::programs::CommandLine::read().unwrap_or_else(|error| failed(&error));
    let matches = command().get_matches_from(&typed.arguments);
    let cli = Cli::from_arg_matches(&matches).unwrap_or_else(|it| it.exit());
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .event_interval(TASKS_BETWEEN_POLLS)
        .enable_all()
        .build();
    let runtime = match runtime {
        Ok(runtime) => runtime,
        Err(error) => {
            failed(&Coded::unavailable("RUNTIME", format!("no runtime: {error}")));
        }
    };
    let is_node =
        matches!(cli.command, Command::Dev(_) | Command::Standalone { .. } | Command::Server(_));
    let outcome = runtime.block_on(async {
        let outcome = match cli.command {
            Command::Client(command) => return Ok(typed.run(*command).await),
            Command::Handler(HandlerCommand::Check(check)) => {
                let (report, has_passed) = Box::pin(check.run()).await?;
                logging::print(std::io::stdout(), report);
                return Ok(if has_passed { ExitCode::SUCCESS } else { ExitCode::FAILURE });
            }
            Command::Reference { page } => {
                return print_all(help::page(page, command()).as_bytes());
            }
            Command::Completions { shell } => {
                return print_all(&help::completions(shell, command()));
            }
            Command::Backup(command) => return Box::pin(run_backup(command)).await,
            Command::Dev(arguments) => tokio::spawn(run_dev(arguments)).await,
            Command::Standalone { node, source } => {
                tokio::spawn(run_standalone(node, source)).await
            }
            Command::Server(arguments) => tokio::spawn(run_server(arguments)).await,
            Command::Cert(command) => {
                Ok(command.run().map(|said| logging::print(std::io::stdout(), said)))
            }
            Command::Config(command) => Ok(config(command)),
            Command::UpgradeData(command) => {
                return print_all(Box::pin(command.run(RESTORING, fatal_hook())).await?.as_bytes());
            }
        };
        let outcome = outcome.unwrap_or_else(|error| {
            let message = format!("the program failed: {error}");
            Err(Coded { code: "FAULT", message, exit: EXIT_FATAL })
        });
        outcome.map(|()| ExitCode::SUCCESS)
    });
    runtime.shutdown_background();
    logging::finish();
    let code = outcome.unwrap_or_else(|error| failed(&error));
    // A check of the files may still be opening a database.
    if is_node { end(0) } else { code }
}

/// Prints a long text, however slowly a pager reads it. The reader may leave before its end.
fn print_all(text: &[u8]) -> Result<ExitCode, Coded> {
    match std::io::stdout().write_all(text) {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => {
            let message = format!("standard output can't be written: {error}");
            Err(Coded { code: "OUTPUT_FAILED", message, exit: 1 })
        }
        _ => Ok(ExitCode::SUCCESS),
    }
}

fn failed(error: &Coded) -> ! {
    logging::print(std::io::stderr(), format!("error: {error}\n"));
    end(error.exit)
}

/// Ends the process at once. The databases have threads of their own, which may still run or hang
/// on a broken disk. A normal exit would destroy data that they use, and then crash or wait for
/// them.
fn end(code: u8) -> ! {
    signal_hook::low_level::exit(i32::from(code))
}

fn read(arguments: SourceArguments) -> Result<Config, Coded> {
    let split = |setting: String| match setting.split_once('=') {
        Some((name, value)) => Ok((name.to_owned(), value.to_owned())),
        None => Err(Coded::config(
            "CONFIG_INVALID",
            format!("--set {setting} must be section.key=value, as in node.id=2"),
        )),
    };
    let flags = arguments.settings.into_iter().map(split).collect::<Result<_, _>>()?;
    // Names and values that are not Unicode can't be settings.
    let env = std::env::vars_os()
        .filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)))
        .collect();
    load(&Source { file: arguments.config, env, flags, tenant: String::new() })
}

fn config(command: ConfigCommand) -> Result<(), Coded> {
    match command {
        ConfigCommand::Check(arguments) => {
            read(arguments.source)?.check(arguments.insecure)?;
            logging::print(std::io::stdout(), "the configuration is valid\n".to_owned());
        }
        ConfigCommand::Dump(arguments) => {
            let mut config = read(arguments)?;
            config.check_secrets()?;
            // The default depends on the kind of endpoint, and the dump shows what holds.
            let of_tenants = config.tenants.iter_mut().flat_map(|it| it.endpoints.values_mut());
            for endpoint in config.endpoints.values_mut().chain(of_tenants) {
                endpoint.timeout_ms = Some(endpoint.attempt_ms());
            }
            logging::print(std::io::stdout(), dump(&config));
        }
    }
    Ok(())
}

async fn run_backup(command: BackupCommand) -> Result<ExitCode, Coded> {
    let said = match command {
        BackupCommand::Create { place, stopped_node, flags } => {
            let ended = async {
                let source = stopped_node
                    .map(|it| SourceArguments { config: Some(it), settings: Vec::new() });
                let config = source.map(read).transpose()?;
                backup::create(&place, &flags, config.map(|it| (it, fatal_hook()))).await
            };
            let ended = Box::pin(ended).await;
            return Ok(ended.unwrap_or_else(|it| flags.fail(it.code, &it.message, it.exit)));
        }
        BackupCommand::List(it) => backup::list(&it.place, &it.read(Vec::new())?.backup).await?,
        BackupCommand::Verify(it) => {
            backup::verify(&it.place, &it.read(Vec::new())?.backup).await?
        }
        BackupCommand::Restore { place, until, settings } => {
            let config = place.read(settings)?;
            // A restore listens nowhere, so it does not matter whether the ports are safe.
            config.check(true)?;
            Box::pin(backup::restore(&place.place, until, &config, fatal_hook())).await?
        }
    };
    logging::print(std::io::stdout(), format!("{said}\n"));
    Ok(ExitCode::SUCCESS)
}

async fn run_server(arguments: StartArguments) -> Result<(), Coded> {
    let mut config = read(arguments.server.source)?;
    config.accepts_loss = arguments.accept_loss;
    let addresses = config.check(arguments.server.insecure)?;
    logging::to_stderr(&config.log)?;
    Box::pin(serve(config, addresses, None)).await
}

async fn run_standalone(node: Standalone, source: SourceArguments) -> Result<(), Coded> {
    let config = node.prepare(read(source)?)?;
    let addresses = config.check(false)?;
    logging::to_file(&config.log, &config.node.data.join(dev::LOG_FILE))?;
    Box::pin(serve(config, addresses, Some(node))).await
}

/// Runs a node until it is stopped. One that stands alone greets when it is ready.
async fn serve(
    config: Config,
    addresses: Addresses,
    alone: Option<Standalone>,
) -> Result<(), Coded> {
    spans::begin(&config)?;
    let mut stop = StopSignal::new()?;
    let listeners = Listeners::bind(&addresses).await?;
    let (node, cluster) = (config.node.id, config.cluster.id.clone());
    let data = config.node.data.display().to_string();
    let start = Server::start(config, listeners, fatal_hook());
    let handle = tokio::select! {
        started = start => started?,
        () = stop.next() => return Ok(()),
        never = ask_systemd_for_time() => match never {},
    };
    let addresses = handle.addresses();
    tracing::info!(
        event = "node_started",
        version = env!("CARGO_PKG_VERSION"),
        node,
        cluster,
        data,
        client = %addresses.client,
        peer = %addresses.peer,
        admin = %addresses.admin,
    );
    // A node can't serve before a majority runs, and systemd must not wait for other machines.
    tell_systemd(&[NotifyState::Ready, NotifyState::Status("waits for its cluster")]);
    let serves = async {
        handle.ready().await;
        tell_systemd(&[NotifyState::Status("has joined its cluster")]);
        if let Some(node) = alone {
            logging::print(std::io::stdout(), node.greeting(&handle).await?);
        }
        std::future::pending().await
    };
    let outcome = tokio::select! {
        failed = serves => failed,
        () = stop.next() => Ok(()),
        removed = handle.removed() => removed,
        () = handle.healed() => {
            tell_systemd(&[NotifyState::Status("restarts to heal")]);
            stop_node(handle, stop).await;
            failed(&restart::again("its healing is prepared"));
        }
    };
    tell_systemd(&[NotifyState::Stopping, NotifyState::Status("hands its leaderships over")]);
    stop_node(handle, stop).await;
    spans::finish().await;
    outcome
}

/// A node that heals before it opens its groups may start for longer than systemd would wait.
async fn ask_systemd_for_time() -> std::convert::Infallible {
    const PAUSE_SECONDS: u32 = 10;
    loop {
        tokio::time::sleep(std::time::Duration::from_secs(PAUSE_SECONDS.into())).await;
        tell_systemd(&[NotifyState::ExtendTimeoutUsec(3 * PAUSE_SECONDS * 1_000_000)]);
    }
}

/// Does nothing unless systemd has started the process.
fn tell_systemd(state: &[NotifyState]) {
    if let Err(error) = sd_notify::notify(state) {
        tracing::warn!(event = "systemd_not_told", error = %error);
    }
}

async fn run_dev(arguments: Dev) -> Result<(), Coded> {
    let config = dev::with_endpoints(
        dev::config(arguments.data.clone(), arguments.port)?,
        arguments.config,
    )?;
    std::fs::create_dir_all(&arguments.data).map_err(|error| {
        let message = format!("{} can't be made: {error}", arguments.data.display());
        Coded::data("DATA_FOLDER_UNREADABLE", message)
    })?;
    logging::to_file(&config.log, &arguments.data.join(dev::LOG_FILE))?;
    let mut stop = StopSignal::new()?;
    let company = (!arguments.empty).then_some(arguments.lang);
    let dev::Dev { handle, workers } = tokio::select! {
        started = Box::pin(dev::start(config, company, fatal_hook())) => started?,
        () = stop.next() => return Ok(()),
    };
    logging::print(std::io::stdout(), format!("{}\n", dev::greeting(&handle, &arguments.data)));
    stop.next().await;
    drop(workers);
    stop_node(handle, stop).await;
    Ok(())
}

/// Stops the node after a signal. A second signal ends the process at once.
async fn stop_node(handle: ServerHandle, mut stop: StopSignal) {
    tracing::info!(event = "node_stops", "finishing; a second signal ends the process at once");
    logging::node_stops();
    tokio::select! {
        () = handle.stop() => tracing::info!(event = "node_stopped"),
        () = stop.next() => {
            tracing::warn!(event = "node_stopped_at_once");
            logging::finish();
            end(0);
        }
    }
}

/// Ends the process when a write has failed. The node must never answer as if something that is not
/// on disk were safe.
fn fatal_hook() -> FatalHook {
    Arc::new(|why| {
        let error = match why {
            Stop::Storage(message) => Coded { code: "STORAGE_FAILED", message, exit: EXIT_FATAL },
            Stop::Fault(message) => Coded { code: "FAULT", message, exit: EXIT_FATAL },
            Stop::Folder(error) => Coded::data(error.code(), error.to_string()),
            Stop::Restart(why) => restart::again(&why),
        };
        tracing::error!(event = "fatal", code = error.code, reason = error.message);
        logging::finish();
        failed(&error)
    })
}

/// SIGTERM and Ctrl-C.
struct StopSignal {
    terminate: Signal,
    interrupt: Signal,
}

impl StopSignal {
    fn new() -> Result<Self, Coded> {
        let of = |kind| {
            signal(kind)
                .map_err(|error| Coded::unavailable("SIGNALS", format!("no signals: {error}")))
        };
        Ok(Self {
            terminate: of(SignalKind::terminate())?,
            interrupt: of(SignalKind::interrupt())?,
        })
    }

    async fn next(&mut self) {
        tokio::select! {
            _ = self.terminate.recv() => {}
            _ = self.interrupt.recv() => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use std::path::{Path, PathBuf};

    /// The Markdown files of a folder, and of those below it if it is part of the manual.
    fn pages(folder: &Path) -> Vec<PathBuf> {
        let mut found = Vec::new();
        for path in std::fs::read_dir(folder).unwrap().map(|file| file.unwrap().path()) {
            if path.extension().is_some_and(|end| end == "md") {
                found.push(path);
            } else if path.is_dir() && (folder.ends_with("docs") || folder.ends_with("zh")) {
                found.extend(pages(&path));
            }
        }
        found
    }

    /// The pieces of code in a document, inline and in blocks.
    fn code_of(page: &str) -> Vec<String> {
        let mut in_block = false;
        let mut code = Vec::new();
        for line in page.replace("\\\n", " ").lines() {
            if line.trim_start().starts_with("```") {
                in_block = !in_block;
            } else if in_block {
                code.push(line.to_owned());
            } else {
                code.extend(line.split('`').skip(1).step_by(2).map(str::to_owned));
            }
        }
        code
    }

    /// The words of one command, up to its end in a shell line.
    fn words(line: &str) -> Vec<&str> {
        let mut open = 0;
        let mut words = Vec::new();
        for word in line.split_whitespace() {
            if ["|", "||", "&&", ";", "#"].contains(&word) || word.contains("quorate") {
                break;
            }
            open += word.matches('(').count();
            let closed = word.matches(')').count();
            words.push(word.trim_matches(|c: char| "\"'();,".contains(c)));
            if closed > open || word.ends_with(';') {
                break;
            }
            open -= closed;
        }
        words
    }

    /// What is wrong with a command: an unknown name or option.
    fn fault(program: &clap::Command, words: &[&str]) -> Option<String> {
        let mut command = program;
        let mut names = words.iter();
        for word in names.by_ref() {
            match command.find_subcommand(word) {
                Some(found) => command = found,
                None if command.has_subcommands() && word.starts_with(char::is_alphabetic) => {
                    return Some(format!("there is no command `{word}`"));
                }
                // The shell chooses the command, so its options are not known here.
                None if command.has_subcommands() && word.starts_with('$') => return None,
                None => break,
            }
        }
        let option = |word: &&str| Some(word.strip_prefix("--")?.split('=').next()?.to_owned());
        let mut options = words.iter().filter_map(option).filter(|name| !name.is_empty());
        let known = |name: &str| command.get_arguments().any(|arg| arg.get_long() == Some(name));
        options.find(|name| !known(name)).map(|name| format!("there is no option --{name}"))
    }

    #[test]
    fn commands_in_documents_exist() {
        let mut program = super::command();
        program.build();
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        let (mut count, mut faults) = (0, Vec::new());
        for path in ["", "docs", "docker"].iter().flat_map(|it| pages(&root.join(it))) {
            for line in code_of(&std::fs::read_to_string(&path).unwrap()) {
                for (at, name) in line.match_indices("quorate ") {
                    let words = words(&line[at + name.len()..]);
                    // The path of the program may be the value of a variable for another command.
                    let before = line[..at].rsplit([' ', '(']).next().unwrap_or_default();
                    let is_called = !before.contains('=')
                        && !line.starts_with("from quorate import ")
                        && words.first().is_some_and(|word| word.starts_with(char::is_lowercase));
                    if !is_called {
                        continue;
                    }
                    count += 1;
                    let fault = fault(&program, &words);
                    faults.extend(fault.map(|it| format!("{}: {it}: {line}", path.display())));
                }
            }
        }
        assert!(count > 50, "only {count} commands were found");
        assert!(faults.is_empty(), "{}", faults.join("\n"));
    }
}
