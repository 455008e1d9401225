//! The little that `roster.rs` takes from the rest of the server. `main.rs` gives it the server's names.

pub(crate) mod config {
    pub(crate) const NODES_MAX: usize = 9;

    pub(crate) struct PeerConfig {
        pub(crate) id: u64,
        pub(crate) address: String,
    }
}

pub(crate) mod request {
    use actors::request::Failure;

    pub(crate) fn rejected(code: &str, message: String, retryable: bool) -> Failure {
        let (code, correctable, standing, remedy) = (code.to_owned(), false, None, None);
        Failure::Rejected { code, message, retryable, correctable, standing, remedy }
    }
}
