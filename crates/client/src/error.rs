//! The error of a call: the stable code of the server with all its data.

use std::ops::Deref;
use std::time::Duration;

use proto::v1::ErrorDetail;
use tonic::{Code, Status};

/// An error of the application's own code, such as its store.
pub type ApplicationError = Box<dyn std::error::Error + Send + Sync>;

/// Why a call gave no answer: the server's report, and what it means for the caller. Programs
/// should use the code or [`Error::kind`], never the message.
///
/// With [`ErrorKind::Unavailable`] the outcome of the call may be unknown: repeat it under the same
/// request id. With every other kind nothing was changed.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{}: {}", detail.code, detail.message)]
pub struct Error {
    /// Code, message, state of the instance, and data that helps to send a request that is
    /// accepted.
    pub detail: Box<ErrorDetail>,
    /// Kind of the error.
    pub kind: ErrorKind,
    /// Id under which the call was sent. A repeat under this id can't have an effect twice.
    pub request_id: Option<String>,
    /// True if this comes from the service itself, not from the transport.
    pub(crate) has_detail: bool,
    // Copies from the detail, for programs of release 65b7468.
    #[doc(hidden)]
    pub code: String,
    #[doc(hidden)]
    pub retry_after: Option<Duration>,
    #[doc(hidden)]
    pub remedy: Option<Box<crate::Remedy>>,
}

impl Deref for Error {
    type Target = ErrorDetail;

    fn deref(&self) -> &ErrorDetail {
        &self.detail
    }
}

/// Kinds of errors. They are enough to decide what to do next.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ErrorKind {
    /// The request is malformed; it can never succeed.
    Invalid,
    /// The operator may not do this.
    NotAuthorized,
    /// There is no such instance, definition, task or job.
    NotFound,
    /// The instance is in another state than the caller believes. `standing` has the real one.
    Conflict,
    /// There was no answer, no leader or too much load. Repeat the call later.
    Unavailable,
    /// Something else went wrong on the server.
    Failed,
}

impl Error {
    /// An error of the caller, found before anything was sent.
    pub(crate) fn invalid(message: impl Into<String>) -> Self {
        Self::new("INVALID_ARGUMENT", message.into(), ErrorKind::Invalid)
    }

    /// The error for an answer that this program can't read, because the server has another
    /// version.
    pub(crate) fn unreadable(problem: impl std::fmt::Display) -> Self {
        let message = format!("the answer can't be read: {problem}");
        Self::new("INTERNAL", message, ErrorKind::Failed)
    }

    fn new(code: &str, message: String, kind: ErrorKind) -> Self {
        let retryable = kind == ErrorKind::Unavailable;
        let detail =
            ErrorDetail { code: code.to_owned(), message, retryable, ..Default::default() };
        Self::of(detail, kind, false)
    }

    fn of(detail: ErrorDetail, kind: ErrorKind, has_detail: bool) -> Self {
        let (code, remedy) = (detail.code.clone(), crate::Remedy::of(&detail));
        let retry_after = detail.retry_after_ms.map(Duration::from_millis);
        Self {
            detail: Box::new(detail),
            kind,
            request_id: None,
            has_detail,
            code,
            retry_after,
            remedy,
        }
    }

    /// The error for a status of the node at `address`.
    pub(crate) fn of_status(status: &Status, address: &str) -> Self {
        let (code, kind) = code_and_kind(status.code());
        match proto::detail_of(status) {
            None => Self::new(code, format!("{address}: {}", status.message()), kind),
            Some(detail) => Self::of(detail, kind, true),
        }
    }

    /// How long to wait before trying again, if the server said so.
    pub(crate) fn retry_after(&self) -> Duration {
        Duration::from_millis(self.retry_after_ms.unwrap_or_default())
    }

    /// Turns the last error of a call into the error for a call whose time is over.
    pub(crate) fn given_up(mut self, after: Duration) -> Self {
        let seconds = after.as_secs_f64();
        self.detail.message =
            format!("gave up after {seconds:.1} s; last answer: {}", self.message);
        self
    }

    /// Adds the id under which the call was sent.
    pub(crate) fn under(self, id: Option<String>) -> Self {
        Self { request_id: id, ..self }
    }
}

/// The kind of an error, and the code to use if the server gave none.
fn code_and_kind(code: Code) -> (&'static str, ErrorKind) {
    match code {
        Code::InvalidArgument => ("INVALID_ARGUMENT", ErrorKind::Invalid),
        Code::OutOfRange => ("OUT_OF_RANGE", ErrorKind::Invalid),
        Code::PermissionDenied => ("NOT_AUTHORIZED", ErrorKind::NotAuthorized),
        Code::Unauthenticated => ("UNAUTHENTICATED", ErrorKind::NotAuthorized),
        Code::NotFound => ("NOT_FOUND", ErrorKind::NotFound),
        Code::FailedPrecondition => ("FAILED_PRECONDITION", ErrorKind::Conflict),
        Code::AlreadyExists => ("ALREADY_EXISTS", ErrorKind::Conflict),
        Code::Aborted => ("ABORTED", ErrorKind::Conflict),
        Code::ResourceExhausted => ("OVERLOADED", ErrorKind::Unavailable),
        Code::Unavailable | Code::DeadlineExceeded | Code::Cancelled | Code::Unknown => {
            ("UNAVAILABLE", ErrorKind::Unavailable)
        }
        Code::Unimplemented => ("UNIMPLEMENTED", ErrorKind::Failed),
        Code::Internal | Code::DataLoss | Code::Ok => ("INTERNAL", ErrorKind::Failed),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proto::v1::Standing;

    #[test]
    fn the_detail_of_the_server_is_taken_over() {
        let detail = ErrorDetail {
            code: "TASK_NOT_OPEN".into(),
            message: "the task is not open".into(),
            correctable: true,
            standing: Some(Standing { instance_key: 7, ..Standing::default() }),
            retry_after_ms: Some(250),
            missing: vec!["cost".into()],
            ..ErrorDetail::default()
        };
        let status = proto::status_of(Code::FailedPrecondition, &detail);
        let error = Error::of_status(&status, "a:1");
        assert_eq!(error.to_string(), "TASK_NOT_OPEN: the task is not open");
        assert_eq!(error.kind, ErrorKind::Conflict);
        assert!(error.correctable && !error.retryable && error.has_detail);
        assert_eq!(error.standing.as_ref().map(|standing| standing.instance_key), Some(7));
        assert_eq!(error.missing, ["cost"]);
        assert_eq!(error.retry_after(), Duration::from_millis(250));
    }

    #[test]
    fn a_status_without_our_detail_keeps_its_sort() {
        let error = Error::of_status(&Status::not_found("no such thing"), "a:1");
        assert_eq!((error.code.as_str(), error.kind), ("NOT_FOUND", ErrorKind::NotFound));
        let broken = Status::with_details(Code::Unavailable, "down", b"\xff\xff".to_vec().into());
        let error = Error::of_status(&broken, "a:1");
        assert!(error.retryable && !error.has_detail);
        assert_eq!(error.message, "a:1: down");
    }
}
