//! Limits and times of the actors of one partition. Each name has a unit or says what is counted.

/// Limits of one partition. The defaults are those of the product.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Options {
    /// Requests admitted and not yet answered.
    pub inflight_requests_max: usize,
    /// Bytes of those requests.
    pub inflight_bytes_max: usize,
    /// Time after which a refused caller should try again.
    pub retry_after_ms: u64,
    /// Shortest time for which a repeat of a request gets its first reply.
    pub request_kept_ms: u64,
    /// How long a request waits for a partition that is being opened.
    pub ready_wait_ms: u64,
    /// Pause between attempts to open the partition.
    pub open_retry_ms: u64,
    /// Pause before a child actor that failed is started again.
    pub child_restart_ms: u64,
    /// Most instances held in memory.
    pub live_instances_max: usize,
    /// An instance leaves memory after this time without a request.
    pub idle_ms: u64,
    /// Number of panics of one instance within `panics_window_ms` that puts it in quarantine.
    pub panics_max: usize,
    /// Time within which panics are counted.
    pub panics_window_ms: u64,
    /// Most instances whose panics are remembered.
    pub panicked_instances_max: usize,
    /// Most compiled definitions held in memory. Those of one file are kept together.
    pub models_max: usize,
    /// Most due timers, leases and retry waits that are carried out at once.
    pub due_inflight_max: usize,
    /// Most due rows that wait for another attempt after a failure.
    pub due_paused_max: usize,
    /// Longest sleep of the due actor, so that it notices when the clock is changed.
    pub due_tick_ms: u64,
    /// Pause before a failed due row is tried again.
    pub due_retry_ms: u64,
    /// How long an instance may take for a due row before it is tried again.
    pub due_answer_ms: u64,
    /// Most parked requests for jobs.
    pub polls_max: usize,
    /// Most jobs given to one request.
    pub poll_jobs_max: u32,
    /// Bytes of variables after which a request for jobs gets no further job.
    pub poll_bytes_max: usize,
    /// Longest wait of a request for jobs.
    pub poll_wait_ms_max: u64,
    /// Longest lease.
    pub lease_ms_max: u64,
    /// Most leases of one job type that are written at once.
    pub leases_inflight_max: usize,
    /// Most rows of offered jobs that one scan looks at.
    pub offer_rows_max: usize,
    /// Pause between scans for parked requests when no hint comes.
    pub offer_tick_ms: u64,
    /// Most files in one deployment.
    pub resources_max: usize,
    /// Most definitions and decisions in one deployment.
    pub definitions_max: usize,
    /// How long a deployment waits until every partition has it.
    pub distribute_wait_ms: u64,
    /// Pause between attempts to distribute.
    pub distribute_retry_ms: u64,
    /// How long one partition may take to install a definition.
    pub install_wait_ms: u64,
    /// Most partitions that definitions are sent to at once.
    pub installs_inflight_max: usize,
    /// Most instances whose parcels are delivered at once.
    pub post_inflight_max: usize,
    /// Most of these instances that may belong to one family.
    pub post_family_max: usize,
    /// Most called instances of one family that run at once.
    pub family_instances_max: usize,
    /// How long a caller waits to learn what its command caused in other instances of the family.
    pub family_wait_ms: u64,
    /// Most instances of the family in one reply.
    pub family_told_max: usize,
    /// Bytes of these instances after which a reply gets no further one.
    pub family_told_bytes_max: usize,
    /// Most parcels that are taken from an instance at once, to be delivered one after the other.
    pub post_parcels_max: usize,
    /// Most instances whose failed deliveries are remembered.
    pub post_paused_max: usize,
    /// Pause after the first failed delivery of an instance. Each further failure doubles it.
    pub post_retry_ms: u64,
    /// Longest pause between attempts to deliver.
    pub post_retry_ms_max: u64,
    /// How long one parcel may take before it is tried again.
    pub post_answer_ms: u64,
    /// Pause between looks for parcels when no hint comes.
    pub post_tick_ms: u64,
    /// Most dispatches of one lane that wait in memory, and most tries of one lane that are under way.
    pub lane_dispatches_max: usize,
    /// Pause between looks for dispatches when no hint comes.
    pub dispatch_tick_ms: u64,
    /// Most requests in one record of the mailbox.
    pub mail_batch_max: usize,
    /// Bytes of variables after which a record of the mailbox takes no further request.
    pub mail_batch_bytes_max: usize,
    /// Most messages kept at one address.
    pub mails_max: usize,
    /// Longest time to live of a message.
    pub mail_ttl_ms_max: u64,
    /// Most rows of addresses held in memory.
    pub shelf_rows_max: usize,
    /// Most deliveries of messages held in memory.
    pub mail_open_max: usize,
    /// Most deliveries of messages that run at once.
    pub mail_inflight_max: usize,
    /// Pause after the first failed delivery of a message. Each further failure doubles it.
    pub mail_retry_ms: u64,
    /// Longest pause between attempts to deliver a message.
    pub mail_retry_ms_max: u64,
    /// How long one delivery of a message may take before it is tried again.
    pub mail_answer_ms: u64,
    /// Longest sleep of the mailbox, so that it notices when the clock is changed.
    pub mail_tick_ms: u64,
    /// Most addresses whose messages are checked for their deadline at once.
    pub mail_expire_max: usize,
    /// Most signals that are being delivered. Further ones are refused.
    pub signals_max: usize,
    /// Most instances that a signal is sent to at once.
    pub signal_inflight_max: usize,
    /// Most versions of a definition that are searched for a tag or a time of deployment.
    pub versions_max: usize,
    /// Limits of instances and steps.
    pub limits: engine::Limits,
    /// Limits of BPMN files.
    pub import: bpmn::Limits,
    /// Limits of DMN files.
    pub decisions: dmn::Limits,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            inflight_requests_max: 4_096,
            inflight_bytes_max: 64 * 1024 * 1024,
            retry_after_ms: 50,
            request_kept_ms: 24 * 60 * 60 * 1_000,
            ready_wait_ms: 5_000,
            open_retry_ms: 200,
            child_restart_ms: 1_000,
            live_instances_max: 512,
            idle_ms: 5_000,
            panics_max: 3,
            panics_window_ms: 60_000,
            panicked_instances_max: 10_000,
            models_max: 256,
            due_inflight_max: 256,
            due_paused_max: 4_096,
            due_tick_ms: 1_000,
            due_retry_ms: 1_000,
            due_answer_ms: 30_000,
            polls_max: 1_000,
            poll_jobs_max: 1_000,
            poll_bytes_max: 2 * 1024 * 1024,
            poll_wait_ms_max: 60_000,
            lease_ms_max: 24 * 60 * 60 * 1_000,
            leases_inflight_max: 64,
            offer_rows_max: 1_024,
            offer_tick_ms: 1_000,
            resources_max: 100,
            definitions_max: 5_000,
            distribute_wait_ms: 10_000,
            distribute_retry_ms: 500,
            install_wait_ms: 5_000,
            installs_inflight_max: 8,
            post_inflight_max: 256,
            post_family_max: 16,
            family_instances_max: 10_000,
            family_wait_ms: 1_000,
            family_told_max: 100,
            family_told_bytes_max: 1024 * 1024,
            post_parcels_max: 64,
            post_paused_max: 4_096,
            post_retry_ms: 100,
            post_retry_ms_max: 10_000,
            post_answer_ms: 30_000,
            post_tick_ms: 10_000,
            lane_dispatches_max: 1_000,
            dispatch_tick_ms: 1_000,
            mail_batch_max: 256,
            mail_batch_bytes_max: 4 * 1024 * 1024,
            mails_max: 10_000,
            mail_ttl_ms_max: 30 * 24 * 60 * 60 * 1_000,
            shelf_rows_max: 100_000,
            mail_open_max: 10_000,
            mail_inflight_max: 256,
            mail_retry_ms: 100,
            mail_retry_ms_max: 10_000,
            mail_answer_ms: 30_000,
            mail_tick_ms: 1_000,
            mail_expire_max: 256,
            signals_max: 1_000,
            signal_inflight_max: 64,
            versions_max: 1_000,
            limits: engine::Limits::default(),
            import: bpmn::Limits::default(),
            decisions: dmn::Limits::default(),
        }
    }
}
