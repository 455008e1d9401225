//! The engine from outside: golden scripts first, then examples, then random processes against
//! reference models. `cargo test --workspace --test engine golden` runs only the scripts.

mod support;

mod golden;
mod frozen;
mod actions;
mod advice;
mod ahead;
mod last_check;
mod one_account;
mod computed_values;
mod corrections;
mod ad_hoc_debts;
mod thrown_payments;
mod begun_anew;
mod tied_branches;
mod dropped_nodes;
mod guarded_results;
mod skipped_rounds;
mod derived_values;
mod unknown_values;
mod other_choosers;
mod rounds_and_calls;
mod flags_and_copies;
mod recounts;
mod rework_loops;
mod straight_back;
mod cashiers;
mod interruptions;
mod left_behind;
mod waivers;
mod owed_people;
mod not_found;
mod named_places;
mod imported_files;
mod ended_calls;
mod late_calls;
mod effects;
mod certain;
mod withdrawal;
mod migration_waivers;
mod request_rules;
mod audit_record;
mod contract;
mod data_objects;
mod endings;
mod graph;
mod calls_out;
mod reach;
mod lines;
mod lines_and_words;
mod shared_lines;
mod joined_words;
mod withheld;
mod said_since;
mod mapped_tasks;
mod models;
mod notices;
mod cards;
mod probes;
mod receivers;
mod start_timer;
mod time_zones;
mod votes;
mod transfer;
mod random;
mod as_new;
mod active_path;
mod many_hands;
mod rules_of_people;
mod what_is_drawn;
mod search;
mod proofs;

/// The allocator of the server. The searches spend a fifth of their time in that of the system.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
