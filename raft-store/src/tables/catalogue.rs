//! The catalogue: all cards by time, and three indexes that lead to them.
//!
//! Every row ends with the time and the key of its card. So every index has the order of its list, and
//! several drawers are merged without reading a card.

use std::collections::BTreeSet;

use engine::{Key, Millis, Partition};
use rocksdb::{DBRawIterator, ReadOptions, Snapshot};

use super::card::{About, Card, CardKind, Drawer, Scale};
use crate::codec;
use crate::damage::Damage;
use crate::error::Result;
use crate::keys::{self, PREFIX_BYTES, RowKey, table};
use crate::rows::Rows;

/// The place of a card in a list: on its scale, then its time, then its key. Without a scale the first is 0.
pub type CardPlace = [u64; 3];

/// Bytes of time and key.
const END_BYTES: usize = 16;

/// Something that the cards of an instance are found by. Terms of one name are sorted by value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Term(Vec<u8>);

impl Term {
    fn of(parts: &[&str]) -> Self {
        let mut bytes = Vec::with_capacity(parts.iter().map(|it| it.len() + 1).sum());
        for part in parts {
            bytes.extend(part.bytes().map(|byte| byte.max(1)));
            bytes.push(0);
        }
        Self(bytes)
    }

    /// The term of an initiator.
    #[must_use]
    pub fn initiator(user: &str) -> Self {
        Self::of(&["i", user])
    }

    /// The term of a business key.
    #[must_use]
    pub fn business_key(key: &str) -> Self {
        Self::of(&["k", key])
    }

    /// The term of a searchable variable. Numbers that differ only after 15 digits may share one.
    #[must_use]
    pub fn field(name: &str, value: &str) -> Self {
        match value.parse::<f64>().ok().filter(|it| it.is_finite()).map(|it| (it + 0.0).to_bits()) {
            Some(bits) => Self::of(&[
                "n",
                name,
                &format!("{:016x}", if bits >> 63 == 1 { !bits } else { bits | 1 << 63 }),
            ]),
            None => Self::of(&["t", name, value]),
        }
    }

    /// Stands for all terms whose values begin with the value of this one.
    #[must_use]
    pub fn as_prefix(&self) -> Self {
        Self(self.0[..self.0.len() - 1].to_vec())
    }

    /// Stands for all terms of its name.
    #[must_use]
    pub fn any_value(&self) -> Self {
        let end = self.as_prefix().0.iter().rposition(|byte| *byte == 0);
        Self(self.0[..end.map_or(0, |end| end + 1)].to_vec())
    }

    fn rows(&self, partition: Partition, kind: CardKind) -> RowKey {
        RowKey::new(partition, table::CARD_BY_TERM).raw(&[kind as u8]).raw(&self.0)
    }
}

/// A sorted list of cards.
#[derive(Debug, Clone)]
pub enum CardIndex {
    /// All cards of a kind, by time.
    All,
    /// Those in any of these drawers, by time.
    Drawers(Vec<Drawer>),
    /// Those with a term, by time.
    Term(Term),
    /// Those with a place of their own on a scale.
    Scale(Scale),
    /// Those at these places, by time.
    Places(Vec<CardPlace>),
}

fn of_kind(partition: Partition, kind: CardKind) -> RowKey {
    RowKey::new(partition, table::CARD).raw(&[kind as u8])
}

fn of_drawer(partition: Partition, drawer: &impl serde::Serialize) -> RowKey {
    RowKey::new(partition, table::CARD_BY_DRAWER).raw(&codec::encode(drawer))
}

fn of_scale(partition: Partition, kind: CardKind, scale: Scale) -> RowKey {
    RowKey::new(partition, table::CARD_BY_SCALE).raw(&[kind as u8, scale as u8])
}

/// The row of a card, and those in its drawers, on its scales and under its terms.
pub(crate) fn rows(card: &Card) -> Vec<(RowKey, Vec<u8>)> {
    let (partition, kind) = (card.key.partition(), card.head().0);
    let drawers = card.drawers().into_iter().map(|it| of_drawer(partition, &it));
    let scales = Scale::ALL
        .into_iter()
        .filter_map(|it| Some(of_scale(partition, kind, it).number(card.place_on(it)?)));
    let rows = drawers
        .chain(scales)
        .chain(terms(card.head().1).map(|it| it.rows(partition, kind)))
        .map(|row| (row, Vec::new()))
        .chain([(of_kind(partition, kind), codec::encode(&card.thing))]);
    rows.map(|(row, value)| (row.number(card.at.0).key(card.key), value)).collect()
}

fn terms(about: &About) -> impl Iterator<Item = Term> {
    about
        .description
        .iter()
        .flat_map(|it| &it.fields)
        .map(|(name, value)| Term::field(name, &value.to_text()))
        .chain(about.initiator.as_deref().map(Term::initiator))
        .chain(about.business_key.as_deref().map(Term::business_key))
}

/// The numbers at the end of a row.
fn place_in(end: &[u8]) -> CardPlace {
    let mut place = [0; 3];
    for (number, bytes) in place.iter_mut().rev().zip(end.as_rchunks().1.iter().rev()) {
        *number = u64::from_be_bytes(*bytes);
    }
    place
}

fn decode([_, at, key]: CardPlace, value: &[u8]) -> Result<Card> {
    Ok(Card { at: Millis(at), key: Key(key), thing: codec::decode(value)? })
}

/// The card of an instance that began at this time.
pub(crate) fn of_instance(db: &Rows<'_>, at: Millis, key: Key) -> Result<Option<Card>> {
    let row = of_kind(key.partition(), CardKind::Instance).number(at.0).key(key);
    db.get(row)?.map(|value| decode([0, at.0, key.0], &value)).transpose()
}

/// The cards of one kind in one partition, at one moment. So none is missed because it changes its drawer.
pub struct Catalogue<'a> {
    pub(crate) snapshot: Snapshot<'a>,
    pub(crate) damage: &'a Damage,
    pub(crate) partition: Partition,
    pub(crate) kind: CardKind,
}

impl Catalogue<'_> {
    /// The rows from those that begin with `first` to those that begin with `last`.
    fn between(&self, first: &RowKey, last: &RowKey) -> DBRawIterator<'_> {
        let mut options = ReadOptions::default();
        options.set_iterate_lower_bound(first.bytes());
        options
            .set_iterate_upper_bound(keys::after_prefix(last.bytes()).max(first.bytes().to_vec()));
        self.snapshot.raw_iterator_opt(options)
    }

    /// The cards at these places. One iterator finds them all, which is cheap where they share blocks.
    pub fn cards_at(&self, places: impl IntoIterator<Item = CardPlace>) -> Result<Vec<Card>> {
        let all = of_kind(self.partition, self.kind);
        let (mut rows, mut cards) = (self.between(&all, &all), Vec::new());
        for place @ [_, at, key] in places {
            let wanted = all.clone().number(at).number(key);
            rows.seek(&wanted);
            self.damage.seen(rows.status())?;
            if let Some((_, value)) = rows.item().filter(|(row, _)| *row == wanted.bytes()) {
                cards.push(decode(place, value)?);
            }
        }
        Ok(cards)
    }

    /// The first drawers that are not empty, of one definition or of all.
    pub fn drawers(&self, definition: Option<&str>, limit: usize) -> Result<Vec<Drawer>> {
        let prefix = match definition {
            Some(key) => of_drawer(self.partition, &(self.kind, key)),
            None => of_drawer(self.partition, &self.kind),
        };
        let (mut rows, mut found) = (self.between(&prefix, &prefix), Vec::new());
        rows.seek_to_first();
        while let Some(row) = rows.key().filter(|_| found.len() < limit) {
            let drawer = &row[..row.len() - END_BYTES];
            found.push(codec::decode(&drawer[PREFIX_BYTES..])?);
            let next = keys::after_prefix(drawer);
            rows.seek(next);
        }
        self.damage.seen(rows.status()).map(|()| found)
    }

    /// The first places in a drawer.
    pub fn in_drawer(&self, drawer: &Drawer, limit: usize) -> Result<Vec<CardPlace>> {
        let prefix = of_drawer(self.partition, drawer);
        self.places(&prefix, &prefix, limit)
    }

    /// The first places of the cards with the terms from `first` to `last`.
    pub fn with_terms(&self, (first, last): &(Term, Term), limit: usize) -> Result<Vec<CardPlace>> {
        self.places(
            &first.rows(self.partition, self.kind),
            &last.rows(self.partition, self.kind),
            limit,
        )
    }

    fn places(&self, first: &RowKey, last: &RowKey, limit: usize) -> Result<Vec<CardPlace>> {
        let (mut rows, mut found) = (self.between(first, last), Vec::new());
        rows.seek_to_first();
        while let Some(row) = rows.key().filter(|_| found.len() < limit) {
            found.push(place_in(&row[row.len() - END_BYTES..]));
            rows.next();
        }
        self.damage.seen(rows.status()).map(|()| found)
    }

    /// The next cards of an index behind a place, or before it if it is read `backwards`.
    pub fn cards(
        &self,
        index: &CardIndex,
        behind: CardPlace,
        backwards: bool,
        limit: usize,
    ) -> Result<Vec<Card>> {
        let Self { partition, kind, .. } = *self;
        let prefixes = match index {
            CardIndex::All => vec![of_kind(partition, kind)],
            CardIndex::Drawers(drawers) => {
                drawers.iter().map(|it| of_drawer(partition, it)).collect()
            }
            CardIndex::Places(_) => Vec::new(),
            CardIndex::Term(term) => vec![term.rows(partition, kind)],
            CardIndex::Scale(scale) => vec![of_scale(partition, kind, *scale)],
        };
        let numbers = if matches!(index, CardIndex::Scale(_)) { &behind[..] } else { &behind[1..] };
        let turned = |place: CardPlace| if backwards { place.map(|it| !it) } else { place };
        let (mut next, mut cards) = (BTreeSet::new(), Vec::new());
        for prefix in prefixes {
            let from = numbers.iter().fold(prefix.clone(), |row, number| row.number(*number));
            let mut rows = self.between(&prefix, &prefix);
            if backwards {
                rows.seek_for_prev(&from)
            } else {
                rows.seek(&from)
            }
            while let Some((row, value)) = rows.item().filter(|_| cards.len() < limit) {
                let place = place_in(&row[prefix.bytes().len()..]);
                match index {
                    _ if row == from.bytes() => {}
                    CardIndex::All => cards.push(decode(place, value)?),
                    _ => {
                        next.insert(turned(place));
                        if next.len() > limit && next.pop_last() == Some(turned(place)) {
                            break;
                        }
                    }
                }
                if backwards { rows.prev() } else { rows.next() }
            }
            self.damage.seen(rows.status())?;
        }
        if let CardIndex::Places(places) = index {
            next = places
                .iter()
                .copied()
                .map(turned)
                .filter(|it| it[1..] > turned(behind)[1..])
                .collect();
        }
        if next.is_empty() {
            Ok(cards)
        } else {
            self.cards_at(next.into_iter().take(limit).map(turned))
        }
    }
}
