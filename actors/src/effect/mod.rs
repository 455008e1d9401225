//! Child actors of a partition that work on durable rows: due times, offered jobs, distribution and
//! parcels. Each can be lost and started again, because the rows say what is left to do.

pub(crate) mod dispatcher;
pub(crate) mod distribute;
pub(crate) mod due_times;
pub(crate) mod job_offers;
pub(crate) mod outbox;
