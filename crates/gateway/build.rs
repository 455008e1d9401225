//! Compiles `gateway.proto` to Rust.

fn main() -> Result<(), Box<dyn std::error::Error>> {
    println!("cargo::rerun-if-changed=gateway.proto");
    Ok(prost_build::compile_fds(protox::compile(["gateway.proto"], ["."])?)?)
}
