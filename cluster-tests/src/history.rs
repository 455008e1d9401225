//! Records what clients did and saw, as JSON lines with times of one monotonic clock.
//!
//! `fail` is used only if the server said that it refused the command. If the outcome is unknown,
//! the line is `info`.

use std::fs::File;
use std::io::{BufWriter, Write as _};
use std::path::Path;
use std::sync::Mutex;
use std::time::Instant;

use quorate_client::{Error, ErrorKind};
use serde::{Deserialize, Serialize};

/// The request of a client.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(tag = "f", content = "args", rename_all = "snake_case")]
pub enum Op {
    /// Start an instance under a business key.
    Start {
        /// Business key.
        key: String,
        /// The variable `amount`. It makes payloads differ.
        amount: u32,
    },
    /// Claim a task.
    ClaimTask {
        /// The task.
        task: i64,
        /// Who.
        user: String,
    },
    /// Complete a task.
    CompleteTask {
        /// The task.
        task: i64,
        /// Who.
        user: String,
        /// Decision.
        decision: String,
    },
    /// Decide a work item of a task that has rules.
    Vote {
        /// The work item.
        item: i64,
        /// Who.
        user: String,
        /// Decision.
        decision: String,
    },
    /// Return a work item to the task before.
    Return {
        /// The work item.
        item: i64,
        /// Who.
        user: String,
    },
    /// Add a comment. Only its request id keeps a repeat from adding it twice.
    Comment {
        /// The instance.
        instance: i64,
        /// A text that no other comment has.
        text: String,
    },
    /// Send an acknowledged request again, under the same request id.
    Repeat {
        /// Line of the first request.
        first: u64,
    },
    /// Complete a job.
    CompleteJob {
        /// The job.
        job: i64,
        /// Attempt of the lease.
        attempt: u32,
    },
    /// Lease jobs.
    ActivateJobs {
        /// Name of the worker.
        worker: String,
    },
    /// Read an inbox.
    ListInbox {
        /// Whose.
        user: String,
    },
    /// Read an instance.
    GetInstance {
        /// Which.
        instance: i64,
    },
}

/// The answer to a client. Fields that the operation does not use are none.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct Res {
    /// Partition of the position.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub partition: Option<u32>,
    /// Index of the position.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub log_index: Option<u64>,
    /// The instance.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub instance: Option<i64>,
    /// Its version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<u64>,
    /// True if this operation created it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub created: Option<bool>,
    /// Number of things in a list.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub count: Option<usize>,
}

/// Kinds of lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    /// A client sends a request.
    Invoke,
    /// The request was carried out.
    Ok,
    /// The outcome is unknown, or the test caused a fault.
    Info,
    /// The request was refused.
    Fail,
}

/// One line.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Line {
    /// Number of the line.
    pub n: u64,
    /// Nanoseconds since the recorder was made.
    pub t: u64,
    /// Name of the client, or `nemesis` for faults.
    pub proc: String,
    /// The nodes that the client knows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// Kind of line.
    #[serde(rename = "type")]
    pub kind: Kind,
    /// The request, if the line is one.
    #[serde(flatten)]
    pub op: Option<Op>,
    /// Line of the request that this line answers.
    #[serde(default, rename = "ref", skip_serializing_if = "Option::is_none")]
    pub of: Option<u64>,
    /// The answer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub res: Option<Res>,
    /// Code and message of an error, or the fault that the test caused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub err: Option<String>,
    /// A restore has lost what happened between this time and that of the line.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lost_since: Option<u64>,
}

/// Writes lines. Any thread may use it.
#[derive(Debug)]
pub struct Recorder {
    since: Instant,
    inner: Mutex<(Vec<Line>, BufWriter<File>)>,
}

impl Recorder {
    /// A recorder that writes to a new file.
    ///
    /// # Panics
    /// If the file can't be made.
    #[must_use]
    pub fn new(path: &Path) -> Self {
        let file = File::create(path).expect("the history's file can be made");
        Self { since: Instant::now(), inner: Mutex::new((Vec::new(), BufWriter::new(file))) }
    }

    /// Records that a process sends `op` to `node`. Returns the number of the line.
    pub fn invoke(&self, process: &str, node: &str, op: Op) -> u64 {
        self.add(Line { node: Some(node.to_owned()), op: Some(op), ..line(process, Kind::Invoke) })
    }

    /// Records the result of the request in line `of`.
    pub fn answer(&self, process: &str, of: u64, result: &Result<Res, Error>) {
        let (kind, res, err) = match result {
            Ok(res) => (Kind::Ok, Some(res.clone()), None),
            Err(error) => (kind_of(error), None, Some(error.to_string())),
        };
        self.add(Line { of: Some(of), res, err, ..line(process, kind) });
    }

    /// Records a fault that the test caused.
    pub fn fault(&self, what: String) {
        self.add(Line { err: Some(what), ..line("nemesis", Kind::Info) });
    }

    /// Records that a restore has lost all that happened since this time. No client may be at work.
    pub(crate) fn loss(&self, since: jiff::Timestamp) {
        let ago = jiff::Timestamp::now().duration_since(since).unsigned_abs();
        let lost_since = u64::try_from(self.since.elapsed().saturating_sub(ago).as_nanos()).ok();
        self.add(Line { lost_since, ..line("nemesis", Kind::Info) });
    }

    /// Number of the next line.
    pub(crate) fn next(&self) -> usize {
        self.inner.lock().expect("nobody panics while writing a line").0.len()
    }

    /// How many commands were sent from this line on, and acknowledged.
    pub(crate) fn commands_since(&self, first: usize) -> usize {
        let lines = &self.inner.lock().expect("nobody panics while writing a line").0;
        let is_command = |line: &&Line| line.res.as_ref().is_some_and(|it| it.created.is_some());
        let answers = lines[first..].iter().filter(is_command).filter_map(|line| line.of);
        let sent = answers.filter(|of| *of >= first as u64).map(|of| &lines[of as usize].op);
        sent.filter(|op| !matches!(op, Some(Op::Repeat { .. }))).count()
    }

    fn add(&self, line: Line) -> u64 {
        let mut inner = self.inner.lock().expect("nobody panics while writing a line");
        let n = inner.0.len() as u64;
        // Read while the lock is held, so that numbers and times have the same order.
        let t = u64::try_from(self.since.elapsed().as_nanos()).unwrap_or(u64::MAX);
        let line = Line { n, t, ..line };
        serde_json::to_writer(&mut inner.1, &line).expect("a line can be written");
        inner.1.write_all(b"\n").expect("a line can be written");
        inner.0.push(line);
        n
    }

    /// Every line so far.
    ///
    /// # Panics
    /// If the file can't be written.
    #[must_use]
    pub fn lines(&self) -> Vec<Line> {
        let mut inner = self.inner.lock().expect("nobody panics while writing a line");
        inner.1.flush().expect("the history's file can be written");
        inner.0.clone()
    }
}

fn line(process: &str, kind: Kind) -> Line {
    let proc = process.to_owned();
    Line {
        n: 0,
        t: 0,
        proc,
        node: None,
        kind,
        op: None,
        of: None,
        res: None,
        err: None,
        lost_since: None,
    }
}

/// `fail` only if the server said that it refused.
fn kind_of(error: &Error) -> Kind {
    match error.kind {
        ErrorKind::Invalid
        | ErrorKind::NotAuthorized
        | ErrorKind::NotFound
        | ErrorKind::Conflict => Kind::Fail,
        ErrorKind::Unavailable | ErrorKind::Failed => Kind::Info,
    }
}

/// Reads a history back from its file.
///
/// # Errors
/// If a line has another form.
pub fn read(text: &str) -> Result<Vec<Line>, serde_json::Error> {
    text.lines().map(serde_json::from_str).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_history_is_read_back_as_it_was_written() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("history.jsonl");
        let recorder = Recorder::new(&path);
        let of = recorder.invoke("1", "n1", Op::Start { key: "k".into(), amount: 3 });
        recorder.answer("1", of, &Ok(Res { instance: Some(7), ..Res::default() }));
        recorder.fault("kill node 1".into());
        let lines = recorder.lines();
        assert_eq!(lines.len(), 3);
        assert_eq!(read(&std::fs::read_to_string(&path).unwrap()).unwrap(), lines);
        assert!(lines[0].t <= lines[1].t);
    }
}
