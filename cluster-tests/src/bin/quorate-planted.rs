//! The program `quorate` with the bug that the environment names. It must never be shipped.

fn main() -> std::process::ExitCode {
    planted::plant_from_environment();
    node::program::main()
}
