//! What a query is: one type that names its answer, its partitions and whom it concerns.
//!
//! To add one, implement [`Query`] in a file of this folder and name the type in `queries!` there.
//! A new file also gets its place in `ALL`; until then, its `SERVED` is dead code.
//! The router, the rights and the calls between nodes see it as an [`AnyQuery`] and need no change.

use std::any::Any;
use std::fmt::Debug;

use actors::request::Failure;
use engine::{Key, Partition, Variables};
use serde::Serialize;
use serde::de::{DeserializeOwned, IgnoredAny};

use super::{ALL, Answered, Reading};
use crate::request::Freshness;
use crate::tagged;

/// A question about the rows of one partition, or of all.
///
/// The query and its answer may travel to another node. The names of the type and of all fields are
/// part of the protocol, and a field that is added to either needs a default.
pub trait Query: AnyQuery + Clone + Serialize + DeserializeOwned {
    /// What it finds.
    type Answer: Serialize + DeserializeOwned + Send + 'static;

    /// What a caller needs a right for.
    fn subject(&self) -> Subject<'_>;

    /// Where it is answered. Definitions and the directory are in every partition, and are read in the first.
    fn partitions(&self) -> Partitions<Self> {
        match self.subject() {
            Subject::Instance(key) | Subject::Trial(key, _) => Partitions::One(key.partition()),
            Subject::Definition(_) | Subject::Tenant | Subject::Own => {
                Partitions::One(Partition(0))
            }
        }
    }

    /// True if it may read so many rows that it is worth a thread of its own.
    fn is_long(&self) -> bool {
        false
    }

    /// Reads one partition.
    ///
    /// # Errors
    /// If there is no such thing, or the state can't be read.
    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer>;
}

/// What a query shows, and so which right its caller needs.
#[derive(Debug, Clone, Copy)]
pub enum Subject<'a> {
    /// The instance of this key.
    Instance(Key),
    /// The instance of this key, with other values in place of its own.
    Trial(Key, Option<&'a Variables>),
    /// One definition or decision.
    Definition(&'a str),
    /// Anything, so the right must hold for all definitions.
    Tenant,
    /// What colleagues know of each other, or a list that is censored line by line.
    Own,
}

impl<'a> Subject<'a> {
    /// One definition if a key is given, else all.
    pub(crate) fn definition(key: Option<&'a str>) -> Self {
        key.filter(|it| !it.is_empty()).map_or(Self::Tenant, Self::Definition)
    }
}

/// The partitions that a query reads.
pub enum Partitions<Q: Query> {
    /// This one.
    One(Partition),
    /// All. The function makes one answer of theirs.
    All(fn(&Q, Parts<Q::Answer>) -> Q::Answer),
}

/// The answers of all partitions.
pub type Parts<A> = Vec<(Partition, A)>;

/// The answers alone.
pub(crate) fn answers<A>(parts: Parts<A>) -> impl Iterator<Item = A> {
    parts.into_iter().map(|(_, answer)| answer)
}

/// A query of any type, so that code which only passes it on is compiled once. `queries!` implements it.
pub trait AnyQuery: Any + Debug + Send + Sync {
    /// A copy.
    fn boxed(&self) -> Box<dyn AnyQuery>;
    /// See [`Query::subject`].
    fn any_subject(&self) -> Subject<'_>;
    /// The partition that answers it. None if all do.
    fn partition(&self) -> Option<Partition>;
    /// See [`Query::is_long`].
    fn needs_thread(&self) -> bool;
    /// See [`Query::find`].
    ///
    /// # Errors
    /// The same.
    fn any_find(&self, on: &Reading<'_>) -> Answered<Found>;
    /// Makes one answer of those of all partitions.
    fn merge(&self, parts: Parts<Found>) -> Found;
    /// The call to another node.
    fn encode(&self, freshness: &Freshness) -> Vec<u8>;
    /// The answer to such a call, with the log position at which it is true.
    fn encode_answer(&self, answer: Answered<(u64, Found)>) -> Vec<u8>;
    /// Reads that answer.
    ///
    /// # Errors
    /// If the bytes are something else.
    fn decode_answer(&self, bytes: &[u8]) -> Result<Answered<(u64, Found)>, String>;
}

impl dyn AnyQuery {
    /// The query, if it has this type.
    pub fn get<Q: Query>(&self) -> Option<&Q> {
        (self as &dyn Any).downcast_ref()
    }

    /// The same, to change it.
    pub fn get_mut<Q: Query>(&mut self) -> Option<&mut Q> {
        (self as &mut dyn Any).downcast_mut()
    }
}

/// The answer to an [`AnyQuery`].
#[derive(Debug)]
pub struct Found(Box<dyn Any + Send>);

impl Found {
    /// Hides the type of an answer.
    pub fn of<Q: Query>(answer: Q::Answer) -> Self {
        Self(Box::new(answer))
    }

    /// The answer to the query that was asked.
    ///
    /// # Panics
    /// If the query had another type.
    #[must_use]
    pub fn take<Q: Query>(self) -> Q::Answer {
        *self.0.downcast().expect("a query gets the answer that it names")
    }
}

/// A query, and how fresh its answer must be.
#[derive(Debug)]
pub struct Read {
    /// The query.
    pub query: Box<dyn AnyQuery>,
    /// How fresh the state must be.
    pub freshness: Freshness,
}

impl Read {
    /// A read of this query.
    pub fn new(query: impl Query, freshness: Freshness) -> Self {
        Self { query: Box::new(query), freshness }
    }

    /// Reads the call of another node.
    ///
    /// # Errors
    /// If it has something that this release does not know.
    pub fn decode(bytes: &[u8]) -> Answered<Self> {
        let (name, ..): (&str, IgnoredAny, IgnoredAny) =
            tagged::decode(bytes).map_err(|why| tagged::not_known(&why))?;
        let mut all = ALL.iter().copied().flatten();
        let (_, decode) = all.find(|it| it.0 == name).ok_or_else(|| tagged::not_known(name))?;
        decode(bytes)
    }
}

/// The answer to a query.
#[derive(Debug)]
pub struct ReadAnswer<A = Found> {
    /// The log positions at which it is true, one per partition that was read.
    pub positions: Vec<(Partition, u64)>,
    /// The result.
    pub found: A,
}

impl ReadAnswer {
    /// The answer to the query that was asked. See [`Found::take`].
    #[must_use]
    pub fn take<Q: Query>(self) -> ReadAnswer<Q::Answer> {
        ReadAnswer { positions: self.positions, found: self.found.take::<Q>() }
    }
}

/// The name of a query between nodes, and the function that reads its call.
pub(crate) type Served = (&'static str, fn(&[u8]) -> Answered<Read>);

pub(crate) fn decode<Q: Query>(bytes: &[u8]) -> Answered<Read> {
    let (_, query, freshness): (&str, Q, _) = tagged::decode_request(bytes)?;
    Ok(Read::new(query, freshness))
}

pub(crate) fn merge<Q: Query>(query: &Q, parts: Parts<Found>) -> Found {
    let Partitions::All(merge) = query.partitions() else {
        unreachable!("only one partition was asked")
    };
    let parts = parts.into_iter().map(|(partition, found)| (partition, found.take::<Q>()));
    Found::of::<Q>(merge(query, parts.collect()))
}

pub(crate) fn decode_answer<Q: Query>(bytes: &[u8]) -> Result<Answered<(u64, Found)>, String> {
    let answer: Result<(u64, Q::Answer), Failure> = tagged::decode(bytes)?;
    Ok(answer.map(|(position, answer)| (position, Found::of::<Q>(answer))))
}

/// Lists the queries of a file as `SERVED`, and implements [`AnyQuery`] for them. A blanket
/// implementation would be compiled again in every crate that asks a query.
macro_rules! queries {
    ($($query:ident),+ $(,)?) => {
        pub(in $crate::queries) const SERVED: &[$crate::queries::query::Served] =
            &[$((stringify!($query), $crate::queries::query::decode::<$query>)),+];

        $(const _: () = {
            use $crate::queries::{Answered, Reading};
            use $crate::queries::query::{self, AnyQuery, Found, Parts, Partitions, Query, Subject};

            impl AnyQuery for $query {
                fn boxed(&self) -> Box<dyn AnyQuery> {
                    Box::new(self.clone())
                }
                fn any_subject(&self) -> Subject<'_> {
                    self.subject()
                }
                fn partition(&self) -> Option<engine::Partition> {
                    match self.partitions() {
                        Partitions::One(partition) => Some(partition),
                        Partitions::All(_) => None,
                    }
                }
                fn needs_thread(&self) -> bool {
                    self.is_long()
                }
                fn any_find(&self, on: &Reading<'_>) -> Answered<Found> {
                    self.find(on).map(Found::of::<Self>)
                }
                fn merge(&self, parts: Parts<Found>) -> Found {
                    query::merge(self, parts)
                }
                fn encode(&self, freshness: &$crate::request::Freshness) -> Vec<u8> {
                    $crate::tagged::encode(&(stringify!($query), self, freshness))
                }
                fn encode_answer(&self, answer: Answered<(u64, Found)>) -> Vec<u8> {
                    $crate::tagged::encode_answer(&answer.map(|it| (it.0, it.1.take::<Self>())))
                }
                fn decode_answer(&self, bytes: &[u8]) -> Result<Answered<(u64, Found)>, String> {
                    query::decode_answer::<Self>(bytes)
                }
            }
        };)+
    };
}
pub(crate) use queries;

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn no_two_queries_have_one_name() {
        let names = Vec::from_iter(ALL.iter().copied().flatten().map(|it| it.0));
        assert_eq!(BTreeSet::from_iter(&names).len(), names.len());
    }

    #[test]
    fn a_query_of_a_later_release_is_refused_by_its_name() {
        let refused = Read::decode(&tagged::encode(&("Later", (), Freshness::default())));
        let Err(Failure::Rejected { code, message, .. }) = refused else { panic!("{refused:?}") };
        assert_eq!(code, "LEVEL_TOO_LOW");
        assert!(message.contains("Later"), "{message}");
    }
}
