//! Lists the files of the console for the program to include. Without a built console the list is
//! empty, so that `cargo build` needs no Node.

use std::error::Error;
use std::fmt::Write as _;
use std::path::Path;

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed=../console/dist");
    let mut list = String::new();
    for file in std::fs::read_dir("../console/dist").into_iter().flatten() {
        let name = file?.file_name().to_string_lossy().into_owned();
        if !name.starts_with('.') {
            let path =
                format!("concat!(env!(\"CARGO_MANIFEST_DIR\"), \"/../console/dist/{name}\")");
            writeln!(list, "({name:?}, include_bytes!({path})),")?;
        }
    }
    let out = std::env::var("OUT_DIR")?;
    Ok(std::fs::write(Path::new(&out).join("console.rs"), format!("&[{list}]"))?)
}
