//! Makes a private authority and its certificates, and reads whom a certificate names.

use std::error::Error;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose,
};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName};
use x509_parser::extensions::GeneralName;
use x509_parser::x509::AttributeTypeAndValue;

use crate::secret::{fingerprint, hex};

const DAY: Duration = Duration::from_secs(24 * 60 * 60);
const AUTHORITY: &str = "authority";

/// The files that were written: a certificate and its key.
type Made = Result<[PathBuf; 2], Box<dyn Error>>;

/// The DNS name in the certificate of a node. An id that is no part of such a name stands there as its digest.
#[must_use]
pub fn node_name(cluster: &str, node: u64) -> String {
    let is_plain = cluster.len() < 64
        && cluster.split('-').all(|word| {
            !word.is_empty()
                && word.bytes().all(|it| it.is_ascii_lowercase() || it.is_ascii_digit())
        });
    let cluster = if is_plain {
        cluster.to_owned()
    } else {
        format!("{}.id", hex(&fingerprint(cluster)[..16]))
    };
    format!("node-{node}.{cluster}.quorate.internal")
}

/// Whom a certificate names.
#[derive(Debug, Default)]
pub struct Certified {
    /// Its common name.
    pub name: String,
    /// Its organization.
    pub organization: String,
    /// Its DNS names.
    pub hosts: Vec<String>,
}

impl Certified {
    /// Reads a certificate that TLS has checked. A name that it has twice counts as missing.
    #[must_use]
    pub fn by(der: &[u8]) -> Self {
        let Ok((_, it)) = x509_parser::parse_x509_certificate(der) else { return Self::default() };
        let only = |all: Vec<&AttributeTypeAndValue<'_>>| match all[..] {
            [one] => one.as_str().unwrap_or_default().to_owned(),
            _ => String::new(),
        };
        let names = it
            .subject_alternative_name()
            .ok()
            .flatten()
            .into_iter()
            .flat_map(|it| &it.value.general_names);
        Self {
            name: only(it.subject().iter_common_name().collect()),
            organization: only(it.subject().iter_organization().collect()),
            hosts: names
                .filter_map(|it| {
                    if let GeneralName::DNSName(host) = it {
                        Some((*host).to_owned())
                    } else {
                        None
                    }
                })
                .collect(),
        }
    }

    fn params(self, days: u32) -> Result<CertificateParams, rcgen::Error> {
        let mut params = CertificateParams::new(self.hosts)?;
        params.distinguished_name.push(DnType::CommonName, self.name);
        if !self.organization.is_empty() {
            params.distinguished_name.push(DnType::OrganizationName, self.organization);
        }
        // Another clock may be late.
        params.not_before = (SystemTime::now() - DAY).into();
        params.not_after = (SystemTime::now() + DAY * days).into();
        Ok(params)
    }
}

/// Makes an authority in a folder.
///
/// # Errors
/// If there is one already, or the folder can't be written.
pub fn make_authority(folder: &Path, days: u32) -> Made {
    if files(folder, AUTHORITY).iter().any(|it| it.exists()) {
        return Err("there is an authority already; for a new one, name another folder".into());
    }
    let key = KeyPair::generate()?;
    let name = format!("Quorate authority {}", hex(&fingerprint(key.public_key_pem())[..4]));
    let mut params = Certified { name, ..Certified::default() }.params(days)?;
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    std::fs::create_dir_all(folder)?;
    write(files(folder, AUTHORITY), &params.self_signed(&key)?.pem(), &key)
}

/// Makes a certificate of the authority in a folder, and replaces an older one with this `file` name.
///
/// # Errors
/// If there is no authority, or the folder can't be written.
pub fn issue(folder: &Path, file: &str, to: Certified, days: u32) -> Made {
    let [authority, key] = files(folder, AUTHORITY).map(|it| {
        std::fs::read_to_string(&it).map_err(|error| {
            format!("{}: {error}; run `quorate cert authority` first", it.display())
        })
    });
    let (authority, key) = (authority?, KeyPair::from_pem(&key?)?);
    // While the authority changes, the file has two.
    let has_key = |it: &CertificateDer<'_>| {
        x509_parser::parse_x509_certificate(it)
            .is_ok_and(|(_, it)| it.public_key().subject_public_key.data == key.public_key_raw())
    };
    let own = CertificateDer::pem_slice_iter(authority.as_bytes()).flatten().find(has_key);
    let issuer = Issuer::from_ca_cert_der(
        &own.ok_or("authority.key fits no certificate in authority.pem")?,
        key,
    )?;
    if let Some(host) =
        to.hosts.iter().find(|it| ServerName::try_from(it.trim_start_matches("*.")).is_err())
    {
        return Err(format!(
            "`{host}` is no host; write a DNS name or an IP address, without a port"
        )
        .into());
    }
    if to.name.is_empty() || (to.hosts.is_empty() && to.organization.is_empty()) {
        return Err("a client needs a name and an organization".into());
    }
    let (serves, mut params, key) = (!to.hosts.is_empty(), to.params(days)?, KeyPair::generate()?);
    params.use_authority_key_identifier_extension = true;
    params.is_ca = IsCa::ExplicitNoCa;
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
    params.extended_key_usages.extend(serves.then_some(ExtendedKeyUsagePurpose::ServerAuth));
    write(files(folder, file), &params.signed_by(&key, &issuer)?.pem(), &key)
}

/// The certificate of the authority in a folder.
#[must_use]
pub fn authority_file(folder: &Path) -> PathBuf {
    let [certificate, _] = files(folder, AUTHORITY);
    certificate
}

pub(crate) fn files(folder: &Path, name: &str) -> [PathBuf; 2] {
    ["pem", "key"].map(|end| folder.join(format!("{name}.{end}")))
}

/// Only its owner may read the key.
fn write(files: [PathBuf; 2], certificate: &str, key: &KeyPair) -> Made {
    std::fs::File::options()
        .write(true)
        .create(true)
        .truncate(true)
        .mode(0o600)
        .open(&files[1])?
        .write_all(key.serialize_pem().as_bytes())?;
    std::fs::write(&files[0], certificate)?;
    Ok(files)
}
