//! What BPMN files compile to, and what is reported about those that are wrong.

mod common;
mod large_files;

mod scopes;
mod approvals;
mod lists;
mod dialects;
mod camunda;
mod flowable;
mod yudao;
mod ruoyi;
mod zeebe;
mod models;
mod rules;
mod frozen_order;
mod robustness;
