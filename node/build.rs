//! Lists the files of the console for the program to include. It takes those that `make` has built
//! into `console/dist`. Without them, as under `cargo install`, it builds the console in `OUT_DIR`.
//!
//! It never writes into the sources, and never fails for want of Node: the list is empty then.
//!
//! It also links the C++ runtime into the program.

use std::error::Error;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs, io};

/// What the console is built from.
const SOURCES: [&str; 5] = ["src", "build.js", "tsconfig.json", "package.json", LOCK];
const LOCK: &str = "package-lock.json";
/// The build of the console writes this file last.
const PAGE: &str = "index.html";

fn main() -> Result<(), Box<dyn Error>> {
    let console = Path::new(&env::var("CARGO_MANIFEST_DIR")?).with_file_name("console");
    let out = PathBuf::from(env::var("OUT_DIR")?);
    link_runtime(&out)?;
    let dist = console.join("dist");
    // Cargo would run this at every build for a path that is not there.
    watch(if dist.exists() { &dist } else { &console });
    let list = if dist.join(PAGE).exists() {
        list(&dist)?
    } else {
        SOURCES.iter().for_each(|name| watch(&console.join(name)));
        match build(&console, &out.join("console")) {
            Ok(built) => list(&built)?,
            Err(why) => {
                warn(&why.to_string());
                String::new()
            }
        }
    };
    Ok(fs::write(out.join("console.rs"), format!("&[{list}]"))?)
}

/// The compiler of RocksDB may be newer than the `libstdc++.so` of the system on which the program runs. The linker takes
/// the archive instead if it finds that first.
fn link_runtime(out: &Path) -> io::Result<()> {
    const ARCHIVE: &str = "libstdc++.a";
    let found = Command::new("c++").arg(format!("-print-file-name={ARCHIVE}")).output();
    let found = found.map(|it| PathBuf::from(String::from_utf8_lossy(&it.stdout).trim()));
    let is_native = env::var_os("HOST") == env::var_os("TARGET") && env::var_os("CXX").is_none();
    if let Some(archive) = found.ok().filter(|it| is_native && it.is_absolute()) {
        fs::write(out.join(ARCHIVE), fs::read(archive)?)?;
        println!("cargo::rustc-link-search=native={}", out.display());
    }
    Ok(())
}

fn watch(path: &Path) {
    println!("cargo::rerun-if-changed={}", path.display());
}

fn warn(why: &str) {
    println!("cargo::warning=quorate is built WITHOUT its console; the API works without it.");
    println!("cargo::warning=For the console, install Node 26 or newer with npm, and build again.");
    why.lines().for_each(|line| println!("cargo::warning={line}"));
}

/// The name and the content of each file, as Rust.
fn list(folder: &Path) -> Result<String, Box<dyn Error>> {
    let mut names = Vec::new();
    for file in fs::read_dir(folder)? {
        names.push(file?.file_name().to_string_lossy().into_owned());
    }
    names.sort();
    let mut list = String::new();
    for name in names.iter().filter(|name| !name.starts_with('.')) {
        let path = folder.join(name).display().to_string();
        writeln!(list, "({name:?}, include_bytes!({path:?})),")?;
    }
    Ok(list)
}

/// Builds a copy of the console, and returns the folder of its files.
fn build(console: &Path, copy: &Path) -> Result<PathBuf, Box<dyn Error>> {
    // npm writes this file when it has installed everything.
    let is_installed = copy.join("node_modules/.package-lock.json").exists()
        && fs::read(copy.join(LOCK)).ok() == Some(fs::read(console.join(LOCK))?);
    let stale = if is_installed { copy.join("src") } else { copy.to_owned() };
    if stale.exists() {
        fs::remove_dir_all(stale)?;
    }
    fs::create_dir_all(copy)?;
    for name in SOURCES {
        copy_all(&console.join(name), &copy.join(name))?;
    }
    if !is_installed {
        run(copy, "npm", &["ci", "--omit=dev", "--ignore-scripts", "--no-audit", "--no-fund"])?;
    }
    run(copy, "node", &["build.js"])?;
    Ok(copy.join("dist"))
}

fn copy_all(from: &Path, to: &Path) -> io::Result<()> {
    if !from.is_dir() {
        // A plain copy would keep the mode, and the sources may be read-only.
        return fs::write(to, fs::read(from)?);
    }
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let name = entry?.file_name();
        copy_all(&from.join(&name), &to.join(&name))?;
    }
    Ok(())
}

fn run(folder: &Path, program: &str, arguments: &[&str]) -> Result<(), String> {
    let output = Command::new(program).args(arguments).current_dir(folder).output();
    let output = output.map_err(|error| format!("`{program}` can't be started: {error}"))?;
    if output.status.success() {
        return Ok(());
    }
    let said = String::from_utf8_lossy(&output.stderr);
    Err(format!("`{program} {}` failed:\n{said}", arguments.join(" ")))
}
