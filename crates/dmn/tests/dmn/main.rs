//! What DMN files decide, and what is reported about those that are wrong.

mod common;
mod large_files;

mod tables;
mod columns;
mod hit_policies;
mod requirements;
mod boxed;
mod functions;
mod types;
mod imports;
mod mapping;
mod dialects;
mod faults;
mod rules;
mod robustness;
