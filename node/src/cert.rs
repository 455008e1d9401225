//! `quorate cert`: a private authority for those who have none.

use std::path::PathBuf;

use access::certificate::{Certified, issue, make_authority, node_name};
use clap::{Args, Subcommand, value_parser};

use cluster::exit_error::Coded;

/// The arguments.
#[derive(Debug, Args)]
pub struct Cert {
    #[command(subcommand)]
    what: What,
    /// The folder of the authority. New files go there too
    #[arg(long, global = true, default_value = "certs")]
    dir: PathBuf,
    /// How long it is valid [default: 3650 for an authority, else 365]
    #[arg(long, global = true, value_parser = value_parser!(u32).range(1..=36_500))]
    days: Option<u32>,
}

#[derive(Debug, Subcommand)]
enum What {
    /// Make the authority. Keep its key away from the nodes
    Authority,
    /// Make or renew the certificate of a node
    Node {
        /// Its node.id
        #[arg(value_parser = value_parser!(u64).range(1..))]
        id: u64,
        /// Its cluster.id
        #[arg(long)]
        cluster: String,
        /// The names or addresses under which clients reach it
        #[arg(long, value_delimiter = ',', default_value = "localhost,127.0.0.1")]
        host: Vec<String>,
    },
    /// Make or renew the certificate of a person or system
    Client {
        /// The name under which it acts
        name: String,
        /// What access.organization says
        #[arg(long)]
        organization: String,
    },
}

impl Cert {
    /// Writes the files, and says which.
    ///
    /// # Errors
    /// If they can't be made.
    pub fn run(self) -> Result<String, Coded> {
        let issue = |file: String, to| {
            issue(&self.dir, &file.replace('/', "-"), to, self.days.unwrap_or(365))
        };
        let made = match self.what {
            What::Authority => make_authority(&self.dir, self.days.unwrap_or(3_650)),
            What::Node { id, cluster, host: mut hosts } => {
                hosts.push(node_name(&cluster, id));
                issue(
                    format!("node-{id}"),
                    Certified { name: format!("node {id}"), hosts, ..Certified::default() },
                )
            }
            What::Client { name, organization } => {
                issue(format!("client-{name}"), Certified { name, organization, hosts: Vec::new() })
            }
        };
        let [certificate, key] = made.map_err(|error| {
            Coded::config("CERT_FAILED", format!("{}: {error}", self.dir.display()))
        })?;
        Ok(format!("wrote {} and {}\n", certificate.display(), key.display()))
    }
}
