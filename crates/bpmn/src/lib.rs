//! Reads BPMN 2.0 files, checks them, and compiles each process to a [`Definition`].
//!
//! Pure: no I/O, no clock, no randomness. [`import`] takes the bytes of a file. It returns all
//! executable processes, or all problems. Each problem has a place in the file and says how to mend
//! it. [`RULES`] lists what can be wrong.
//!
//! Files may have extensions of Activiti, Flowable, Camunda 7 and Camunda 8, as their modelers
//! write them. Our own namespace is `https://quorate.dev/bpmn`. It has the attributes of the Java
//! engines under the same names, but a leading `=` starts FEEL. It adds these:
//!
//! | on | attribute |
//! |---|---|
//! | a task, throwing event or its definition | `jobType`, `endpoint`, `attempts`, `expression` |
//! | `endEvent` | `outcome`, `outcomeClass` |
//! | `message`, its event, definition or task | `correlationKey`, `timeToLive` |
//! | `businessRuleTask` | `decision` |
//! | `adHocSubProcess` | `activeElements` |
//! | `callActivity` | `propagateAllParentVariables`, `propagateAllChildVariables` |
//! | `multiInstanceLoopCharacteristics` | `outputCollection`, `outputElement` |
//! | a step that does work | `pays`, `paysFor`, `paysPart` |
//! | `dataObject` | `default` |
//!
//! The elements `approval`, `return`, `deadline`, `copy` and `policies` become [`Approval`] and
//! [`Policies`]. `docs/model/approval-rules.md` describes them. A `rule` becomes a [`RequestRule`].
//!
//! The form of a process has the namespace `https://quorate.dev/form`; see `docs/model/forms.md`.

mod import;
mod dialect;
mod roots;
mod read;
mod activity;
mod event;
mod gateway;
mod extras;
mod data;
mod form;
mod lane;
mod condition;
mod timer;
mod cron;
mod time_zone;
mod text;
mod separators;
mod uel;
mod extension;
mod check;
mod graph;
mod merge;
mod surprise;
mod definition;
mod rules;

pub use cron::{Cron, CronValues, DayOfMonth, DayOfWeek};
pub use definition::*;
pub use form::components::FormFile;
pub use form::link::{FormLink, bundle_form, bundled_form, form_links, own_file};
pub use import::{Examined, ImportedProcesses, examine, import, import_of_first_release};
pub use rules::RULES;
pub use separators::{split_keeping_commas, split_names};
pub use time_zone::{split_zone, zone_named};
pub use timer::parts_of_cycle;
pub use xml::{Limits, Particulars, Problem, RuleId, Severity, SourcePosition, is_one_slip};
