//! Reads the people, groups and departments of a company from LDAP.

use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::path::PathBuf;
use std::time::Duration;

use ldap3::adapters::{Adapter, EntriesOnly, PagedResults};
use ldap3::{Ldap, LdapConnAsync, LdapConnSettings, Scope, SearchEntry};
use serde::{Deserialize, Serialize};

use crate::{secret, tls};

/// Longest time of one reading.
const TIMEOUT: Duration = Duration::from_secs(120);
const PAGE_ENTRIES: i32 = 500;
/// Most entries that one filter may find.
const ENTRIES_MAX: usize = 100_000;
const ATTRIBUTES: [&str; 12] = [
    "cn",
    "ou",
    "displayName",
    "mail",
    "title",
    "manager",
    "managedBy",
    "seeAlso",
    "member",
    "uniqueMember",
    "memberUid",
    "preferredLanguage",
];

type Read<T> = Result<T, Box<dyn Error + Send + Sync>>;

/// `[ldap]`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LdapConfig {
    /// The server. Empty if there is none.
    pub url: String,
    authority: PathBuf,
    bind_dn: String,
    password_file: PathBuf,
    base: String,
    people: String,
    groups: String,
    departments: String,
    id_attribute: String,
    /// Pause between two readings.
    pub pause_seconds: u64,
    /// How many may leave at once, beyond a tenth.
    pub removes_max: u32,
}

impl Default for LdapConfig {
    fn default() -> Self {
        Self {
            url: String::new(),
            authority: PathBuf::new(),
            bind_dn: String::new(),
            password_file: PathBuf::new(),
            base: String::new(),
            people: "(objectClass=inetOrgPerson)".into(),
            groups: "(objectClass=groupOfNames)".into(),
            departments: "(objectClass=organizationalUnit)".into(),
            id_attribute: "uid".into(),
            pause_seconds: 300,
            removes_max: 10,
        }
    }
}

/// All that LDAP says, by id.
pub struct Company {
    /// The people.
    pub people: BTreeMap<String, Employee>,
    /// The departments that have people in or below them. An id is a path, such as `Sales/East`.
    pub departments: BTreeMap<String, OrgUnit>,
}

/// A person in LDAP.
pub struct Employee {
    /// The name to show.
    pub name: Option<String>,
    /// The mail address.
    pub mail: Option<String>,
    /// The title.
    pub title: Option<String>,
    /// `en` or `zh`.
    pub language: Option<String>,
    /// The groups, also those that contain them.
    pub groups: Vec<String>,
    /// The nearest department above the entry.
    pub department: Option<String>,
    /// The manager.
    pub leader: Option<String>,
}

/// A department in LDAP.
pub struct OrgUnit {
    /// The name to show.
    pub name: Option<String>,
    /// The department above it.
    pub parent: Option<String>,
    /// Its leader.
    pub leader: Option<String>,
}

/// Entries by their plain distinguished names.
type Entries = BTreeMap<String, SearchEntry>;

fn plain(dn: &str) -> String {
    dn.to_lowercase().replace(", ", ",")
}

fn all<'a>(entry: &'a SearchEntry, name: &'a str) -> impl Iterator<Item = &'a String> {
    entry
        .attrs
        .iter()
        .filter(move |(it, _)| it.eq_ignore_ascii_case(name))
        .flat_map(|(_, values)| values)
}

fn first(entry: &SearchEntry, names: &[&str]) -> Option<String> {
    names.iter().find_map(|name| all(entry, name).next().cloned())
}

/// The departments above an entry, nearest first.
fn above<'a>(dn: &'a str, units: &'a Entries) -> impl DoubleEndedIterator<Item = &'a str> {
    dn.match_indices(',').map(|(at, _)| &dn[at + 1..]).filter(|it| units.contains_key(*it))
}

/// The name of each group. Those that share a name get their DN, or one would have the roles of the other.
fn names_of(groups: &Entries) -> BTreeMap<&String, String> {
    let mut by_name = BTreeMap::<_, Vec<_>>::new();
    for (dn, group) in groups {
        let name = first(group, &["cn"]).filter(|it| !it.contains('='));
        by_name.entry(name.unwrap_or_else(|| dn.clone())).or_default().push(dn);
    }
    by_name
        .iter()
        .flat_map(|(name, all)| {
            all.iter().map(move |dn| (*dn, if all.len() == 1 { name } else { dn }.clone()))
        })
        .collect()
}

impl LdapConfig {
    /// Checks the settings, if there are any.
    ///
    /// # Errors
    /// If one is missing or wrong.
    pub fn check(&self) -> Result<(), String> {
        if *self == Self::default() {
            return Ok(());
        }
        let has_password = secret::read("ldap.password_file", &self.password_file)?.is_some();
        if self.base.is_empty()
            || self.pause_seconds == 0
            || has_password == self.bind_dn.is_empty()
        {
            return Err("[ldap] needs base, pause_seconds from 1, and both or none of bind_dn and password_file".to_owned());
        }
        if let Some(filter) = [&self.people, &self.groups, &self.departments]
            .into_iter()
            .find(|it| ldap3::parse_filter(it).is_err())
        {
            return Err(format!(
                "[ldap] has `{filter}`, which is no filter; write one like (objectClass=person)"
            ));
        }
        self.settings().map(drop)
    }

    fn settings(&self) -> Result<LdapConnSettings, String> {
        let url = url::Url::parse(&self.url).ok().filter(|it| {
            matches!(it.scheme(), "ldap" | "ldaps") && it.has_host() && it.password().is_none()
        });
        let url = url.ok_or("ldap.url must be like ldaps://host or ldap://host")?;
        let wants_tls = !tls::is_local(&url) || !self.authority.as_os_str().is_empty();
        Ok(LdapConnSettings::new()
            .set_starttls(url.scheme() == "ldap" && wants_tls)
            .set_config(tls::trusting("ldap.authority", &self.authority)?.into()))
    }

    /// Reads everything.
    ///
    /// # Errors
    /// If any part is missing. Half a company would make the other half leave.
    pub async fn read(&self) -> Read<Company> {
        let reading = async {
            let (connection, mut ldap) =
                LdapConnAsync::with_settings(self.settings()?, &self.url).await?;
            tokio::spawn(connection.drive());
            if let Some(password) = secret::read("ldap.password_file", &self.password_file)? {
                ldap.simple_bind(&self.bind_dn, &password).await?.success()?;
            }
            let people = self.search(&mut ldap, &self.people).await?;
            let groups = self.search(&mut ldap, &self.groups).await?;
            let units = self.search(&mut ldap, &self.departments).await?;
            ldap.unbind().await?;
            self.company(&people, &groups, &units)
        };
        tokio::time::timeout(TIMEOUT, Box::pin(reading)).await?
    }

    async fn search(&self, ldap: &mut Ldap, filter: &str) -> Read<Entries> {
        let adapters: Vec<Box<dyn Adapter<_, _>>> =
            vec![Box::new(EntriesOnly::new()), Box::new(PagedResults::new(PAGE_ENTRIES))];
        let wanted: Vec<String> =
            ATTRIBUTES.map(str::to_owned).into_iter().chain([self.id_attribute.clone()]).collect();
        let (mut found, mut entries) = (
            Entries::new(),
            ldap.streaming_search_with(adapters, &self.base, Scope::Subtree, filter, wanted)
                .await?,
        );
        while let Some(entry) = entries.next().await?.map(SearchEntry::construct) {
            if found.len() == ENTRIES_MAX || entry.attrs.keys().any(|it| it.contains(";range=")) {
                return Err(format!(
                    "{filter} finds too many entries or members at {}; narrow it",
                    entry.dn
                )
                .into());
            }
            found.insert(plain(&entry.dn), entry);
        }
        entries.finish().await.success()?;
        Ok(found)
    }

    fn company(&self, people: &Entries, groups: &Entries, units: &Entries) -> Read<Company> {
        let id_of = |dn: String| first(people.get(&plain(&dn))?, &[&self.id_attribute]);
        let name_of = |unit: &str| first(&units[unit], &["ou", "cn"]);
        let path = |unit: &str| {
            Vec::from_iter(above(unit, units).rev().chain([unit]).filter_map(name_of)).join("/")
        };
        let mut member_of = BTreeMap::<_, Vec<_>>::new();
        for (dn, group) in groups {
            for member in
                ["member", "uniqueMember", "memberUid"].into_iter().flat_map(|it| all(group, it))
            {
                member_of.entry(plain(member)).or_default().push(dn);
            }
        }
        let names = names_of(groups);
        let mut company = Company { people: BTreeMap::new(), departments: BTreeMap::new() };
        for (dn, entry) in people {
            let Some(id) = first(entry, &[&self.id_attribute]) else { continue };
            let (mut todo, mut own) = (vec![dn.clone(), plain(&id)], BTreeSet::new());
            while let Some(member) = todo.pop() {
                todo.extend(
                    member_of
                        .get(&member)
                        .into_iter()
                        .flatten()
                        .copied()
                        .filter(|it| own.insert(*it))
                        .cloned(),
                );
            }
            for unit in above(dn, units) {
                company.departments.entry(path(unit)).or_insert_with(|| OrgUnit {
                    name: name_of(unit),
                    parent: above(unit, units).next().map(path),
                    leader: first(&units[unit], &["managedBy", "seeAlso"]).and_then(id_of),
                });
            }
            let person = Employee {
                name: first(entry, &["displayName", "cn"]),
                mail: first(entry, &["mail"]),
                title: first(entry, &["title"]),
                language: first(entry, &["preferredLanguage"]).and_then(|it| {
                    Some(["en", "zh"].into_iter().find(|known| it.starts_with(known))?.to_owned())
                }),
                groups: Vec::from_iter(BTreeSet::from_iter(
                    own.into_iter().filter_map(|it| names.get(it).cloned()),
                )),
                department: above(dn, units).next().map(path),
                leader: first(entry, &["manager"]).and_then(id_of).filter(|it| *it != id),
            };
            if company.people.insert(id.clone(), person).is_some() {
                return Err(format!("two entries have the id {id}").into());
            }
        }
        if company.people.is_empty() {
            return Err("ldap.people finds nobody with ldap.id_attribute".into());
        }
        Ok(company)
    }
}
