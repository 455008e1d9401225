//! Limits of one instance and one step. Each has a unit in its name.

/// Limits that prevent one instance from harming the others.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Limits {
    /// Most moves of one step. Branches that still have to move then are parked with an incident.
    pub step_moves_max: usize,
    /// Most passings of one fork that one step may leave open in a scope. A cycle without a wait
    /// exceeds this. The next branch is stopped with an incident.
    pub step_forks_max: usize,
    /// Most bytes of the facts of one step. Branches that still have to move then are parked with
    /// an incident.
    pub step_bytes_max: usize,
    /// Most bytes of an instance. Above this, branches are parked with an incident.
    pub instance_bytes_max: usize,
    /// Most bytes of one variable.
    pub variable_bytes_max: usize,
    /// Most bytes of all variables of an instance.
    pub variables_bytes_max: usize,
    /// Most bytes of an id, name or key that a caller sends.
    pub id_bytes_max: usize,
    /// Most bytes of a text that a caller sends, such as an opinion or an error message.
    pub text_bytes_max: usize,
    /// Most local ids of one instance. Above this, branches are parked with an incident.
    pub ids_max: u32,
    /// Most visits on the active paths of one instance. Above this, branches are parked with an
    /// incident.
    pub visits_max: usize,
    /// Most runs of one loop.
    pub loop_runs_max: usize,
    /// Most runs that all loops start in one step. A loop with more runs pauses, and goes on in
    /// another step.
    pub loop_runs_per_step_max: usize,
    /// Most work items of one task, including closed ones.
    pub task_items_max: usize,
    /// Most callers above a call.
    pub call_depth_max: u16,
    /// Most helpers between a work item and its owner.
    pub helpers_max: usize,
    /// Time after which the holder of a work item may be reminded again.
    pub remind_interval_ms: u64,
    /// Most bytes of the variables in one draft.
    pub draft_bytes_max: usize,
    /// Most references to files in one comment.
    pub attachments_max: usize,
    /// Most bytes of a reference to a file.
    pub reference_bytes_max: usize,
    /// Most copies of one instance.
    pub copies_max: usize,
    /// Most temporary steps of one instance that are still to come.
    pub steps_max: usize,
    /// Most commands that a preview tries out.
    pub ahead_commands_max: usize,
    /// Most visits of one node on one active path in a preview. More visits mean a cycle.
    pub ahead_rounds_max: usize,
    /// Most people of one temporary step.
    pub step_users_max: usize,
    /// Limits of one decision, with everything that it requires. The calculations of a form share
    /// as much fuel, and so do its checks.
    pub decision: expr::Limits,
    /// Limits of expressions.
    pub expr: expr::Limits,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            step_moves_max: 10_000,
            step_forks_max: 100,
            step_bytes_max: 8 * 1024 * 1024,
            instance_bytes_max: crate::INSTANCE_BYTES_MAX / 2,
            variable_bytes_max: 256 * 1024,
            variables_bytes_max: 2 * 1024 * 1024,
            id_bytes_max: 256,
            text_bytes_max: 64 * 1024,
            ids_max: crate::Key::LOCAL_MAX - 1_000,
            visits_max: 50_000,
            loop_runs_max: 10_000,
            loop_runs_per_step_max: 250,
            task_items_max: 1_000,
            call_depth_max: 32,
            helpers_max: 5,
            remind_interval_ms: 600_000,
            draft_bytes_max: 64 * 1024,
            attachments_max: 20,
            reference_bytes_max: 2 * 1024,
            copies_max: 1_000,
            steps_max: 100,
            ahead_commands_max: 1_000,
            ahead_rounds_max: 50,
            step_users_max: 50,
            decision: expr::Limits { fuel_steps_max: 1_000_000, ..expr::Limits::default() },
            expr: expr::Limits::default(),
        }
    }
}
