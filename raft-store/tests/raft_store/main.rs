//! The store on real files: its log, its state, snapshots, and clusters in one process.

mod common;

mod log;
mod log_model;
mod state;
mod directory;
mod snapshot;
mod growth;
mod damage;
mod healing;
mod suite;
mod cluster;
