//! All that serves only earlier releases: their data folders, requests, flags and settings.
//!
//! New work must never need this crate, and nothing here may show in help, reference or OpenAPI.

pub mod format4;
pub mod programs;
