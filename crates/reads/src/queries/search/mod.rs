//! Finds cards in one partition.
//!
//! There are two ways. A *narrow* condition, such as a business key, names few cards: all are read and
//! sorted. Otherwise a *walk* reads an index that has the wanted order, until the page is full. Both are
//! tried with a small budget first, so a search costs about as much as the cheaper one.

mod filter;
pub(super) mod groups;
mod hit;
pub(super) mod versions;

use std::collections::BTreeSet;

use engine::{Directory, Key};
use raft_store::{
    Card, CardIndex, CardKind, CardPlace, Catalogue, Drawer, PAGE_ROWS_MAX, Scale, TasksOf, Term,
};

pub(super) use self::hit::{described, summary};
use super::{Answered, Reading, merge_ranked, no_instance, unreadable};
use crate::queries::query::{Partitions, Query, Subject, answers, queries};
use crate::request::{Hit, Rank, Ranked, Search};

queries!(Search);

impl Query for Search {
    type Answer = Ranked<Hit>;

    fn subject(&self) -> Subject<'_> {
        Subject::Own
    }

    fn partitions(&self) -> Partitions<Self> {
        match self.instance {
            Some(instance) => Partitions::One(instance.partition()),
            None => Partitions::All(|query, parts| {
                merge_ranked(query.items_max, answers(parts).collect())
            }),
        }
    }

    fn is_long(&self) -> bool {
        // Such cards lie far apart and cost a block each, so partitions are searched side by side.
        self.filter.initiator.is_some()
            || self.filter.text.is_some()
            || self.held_by.is_some()
            || self.scale == Some(raft_store::Scale::Priority)
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.search(self)
    }
}

/// Cards that the rounds of a search may read. After the last one, the page is returned unfinished.
const BUDGETS: [usize; 3] = [64, 1_024, 16_384];
/// A place costs this many times less than a card.
const PLACES_PER_CARD: usize = 8;
/// Most drawers that are looked at. With more, a search walks through all cards.
pub const DRAWERS_MAX: usize = 2_000;

/// A search while it is carried out.
struct Searching<'a> {
    reading: &'a Reading<'a>,
    search: &'a Search,
    catalogue: &'a Catalogue<'a>,
    directory: &'a Directory,
}

impl Reading<'_> {
    fn search(&self, search: &Search) -> Answered<Ranked<Hit>> {
        self.searching(search, |searching| {
            let Ranked { items, next, is_cut } = searching.page()?;
            let mut hits = Vec::with_capacity(items.len());
            for (rank, card) in items {
                hits.push((rank, self.hit(card)?));
            }
            Ok(Ranked { items: hits, next, is_cut })
        })
    }

    fn searching<T>(
        &self,
        search: &Search,
        work: impl FnOnce(&Searching<'_>) -> Answered<T>,
    ) -> Answered<T> {
        self.check_names(search)?;
        let directory = &*self.reader.directory().map_err(unreadable)?;
        self.reader
            .catalogue(search.kind, |catalogue| {
                work(&Searching { reading: self, search, catalogue, directory })
            })
            .map_err(unreadable)?
    }
}

fn rank([value, at, key]: CardPlace) -> Rank {
    Rank { value: u128::from(value) << 64 | u128::from(at), key: Key(key), number: 0 }
}

impl Searching<'_> {
    fn page(&self) -> Answered<Ranked<Card>> {
        if let Some(instance) = self.search.instance {
            return self.sorted(self.of_instance(instance)?);
        }
        let (drawers, mut page) = (self.drawers()?, self.sorted(Vec::new())?);
        for budget in BUDGETS {
            if let Some(cards) = self.of_holder(budget * PLACES_PER_CARD)? {
                return self.sorted(cards);
            }
            if let Some(cards) = self.held_instances(budget)? {
                return self.sorted(cards);
            }
            page = match self.narrow(drawers.as_deref(), budget)? {
                Some(places) if self.search.scale.is_none() => {
                    self.walk(&CardIndex::Places(places), budget)?
                }
                Some(places) => {
                    return self.sorted(self.catalogue.cards_at(places).map_err(unreadable)?);
                }
                None => self.in_order(drawers.clone(), budget)?,
            };
            if page.next.is_none() || self.is_full(&page) {
                break;
            }
        }
        Ok(page)
    }

    fn is_full(&self, page: &Ranked<Card>) -> bool {
        page.items.len() >= self.search.items_max as usize
    }

    /// Turns a place of the store into one of this list, in which the first is the smallest, and back.
    fn turned(&self, place: CardPlace) -> CardPlace {
        if self.search.backwards { place.map(|it| !it) } else { place }
    }

    /// The place on the scale of cards that have none of their own.
    fn usual(&self) -> u64 {
        match self.search.scale {
            // They come last in either direction.
            Some(Scale::Due) if self.search.backwards => 0,
            scale => scale.map_or(0, |it| it.usual(self.search.kind)),
        }
    }

    fn place(&self, card: &Card) -> CardPlace {
        let own = self.search.scale.and_then(|scale| card.place_on(scale));
        self.turned([own.unwrap_or(self.usual()), card.at.0, card.key.0])
    }

    /// The page among all cards that may fit.
    fn sorted(&self, cards: Vec<Card>) -> Answered<Ranked<Card>> {
        let mut items = Vec::new();
        for card in cards {
            let rank = rank(self.place(&card));
            if Some(rank) > self.search.behind && self.accepts(&card)? {
                items.push((rank, card));
            }
        }
        Ok(merge_ranked(self.search.items_max, vec![Ranked { items, next: None, is_cut: false }]))
    }

    fn of_instance(&self, key: Key) -> Answered<Vec<Card>> {
        let reader = self.reading.reader;
        let instance = reader.instance(key).map_err(unreadable)?.ok_or_else(|| no_instance(key))?;
        match self.search.kind {
            CardKind::Dispatch => reader.dispatch_cards(&instance).map_err(unreadable),
            kind => Ok(Card::all_of(&instance, kind)),
        }
    }

    /// The drawers that fit. None if they don't help.
    fn drawers(&self) -> Answered<Option<Vec<Drawer>>> {
        if !self.names_drawers() && self.search.scale.is_none() {
            return Ok(None);
        }
        let (drawers, all) = self.fitting_drawers()?;
        Ok((all < DRAWERS_MAX
            && (drawers.len() < all
                || self.search.filter.definition_key.is_some()
                || self.search.scale.is_some()))
        .then_some(drawers))
    }

    /// The drawers that fit, and how many were looked at.
    fn fitting_drawers(&self) -> Answered<(Vec<Drawer>, usize)> {
        let all = self
            .catalogue
            .drawers(self.search.filter.definition_key.as_deref(), DRAWERS_MAX)
            .map_err(unreadable)?;
        let count = all.len();
        let fitting = all
            .into_iter()
            .filter_map(|it| self.fits(&it).map(|fits| fits.then_some(it)).transpose());
        Ok((fitting.collect::<Answered<_>>()?, count))
    }

    /// The ranges of terms that the instance of a result has.
    fn terms(&self) -> impl Iterator<Item = (Term, Term)> {
        let filter = &self.search.filter;
        let single = [
            filter.business_key.as_deref().map(Term::business_key),
            filter.business_key_prefix.as_deref().map(|it| Term::business_key(it).as_prefix()),
            filter.initiator.as_deref().map(Term::initiator),
        ];
        single
            .into_iter()
            .flatten()
            .map(|it| (it.clone(), it))
            .chain(self.search.comparisons.iter().map(|it| it.terms(&self.search.comparisons)))
    }

    /// The places of all cards that may fit, if one condition names few enough.
    fn narrow(
        &self,
        drawers: Option<&[Drawer]>,
        budget: usize,
    ) -> Answered<Option<Vec<CardPlace>>> {
        let scale = self.search.scale;
        let places_max = if scale.is_none() { budget * PLACES_PER_CARD } else { budget };
        for terms in self.terms() {
            let places = self.catalogue.with_terms(&terms, places_max).map_err(unreadable)?;
            if places.len() < places_max {
                return Ok(Some(places));
            }
        }
        let Some(drawers) = drawers.filter(|_| scale.is_some()) else { return Ok(None) };
        let mut places = Vec::new();
        for drawer in drawers {
            places.extend(self.catalogue.in_drawer(drawer, budget).map_err(unreadable)?);
            if places.len() >= budget {
                return Ok(None);
            }
        }
        Ok(Some(places))
    }

    /// The tasks of the wanted person or group, if they are few. The rows of an inbox are cards already.
    fn of_holder(&self, cards_max: usize) -> Answered<Option<Vec<Card>>> {
        let Search { kind, filter, .. } = self.search;
        let list = filter
            .holder
            .as_deref()
            .map(TasksOf::Assignee)
            .or(filter.offered_to.as_deref().map(TasksOf::CandidateGroup));
        let (mut all, mut after) = (Vec::new(), None);
        while let Some(list) = list.filter(|_| *kind == CardKind::Task && all.len() < cards_max) {
            let (items, next) =
                self.reading.reader.items(&[list], after, cards_max).map_err(unreadable)?;
            all.extend(items);
            if next.is_none() {
                return all
                    .iter()
                    .map(|it| Ok(Some(Card::of_item(it.key, it.row().map_err(unreadable)?))))
                    .collect();
            }
            after = next;
        }
        Ok(None)
    }

    /// The instances in which the wanted person has open work, if they are few.
    fn held_instances(&self, tasks_max: usize) -> Answered<Option<Vec<Card>>> {
        let (reader, Some(holder)) = (self.reading.reader, &self.search.held_by) else {
            return Ok(None);
        };
        let tasks =
            reader.inbox(&[TasksOf::Assignee(holder)], None, tasks_max).map_err(unreadable)?;
        if tasks.next.is_some() {
            return Ok(None);
        }
        let mut cards = Vec::new();
        for key in BTreeSet::from_iter(tasks.keys.into_iter().map(Key::instance)) {
            let instance = reader.instance(key).map_err(unreadable)?;
            cards.extend(instance.iter().flat_map(|it| Card::all_of(it, CardKind::Instance)));
        }
        Ok(Some(cards))
    }

    /// Walks through the best index that has the wanted order.
    fn in_order(&self, mut drawers: Option<Vec<Drawer>>, budget: usize) -> Answered<Ranked<Card>> {
        let Some(scale) = self.search.scale else {
            let initiator = self.search.filter.initiator.as_deref().map(Term::initiator);
            let equal = self
                .search
                .comparisons
                .iter()
                .map(|it| it.terms(&self.search.comparisons))
                .find(|(first, last)| first == last);
            let is_narrower =
                self.search.kind != CardKind::Instance || self.search.filter.state.is_none();
            let term = initiator.or(equal.map(|(term, _)| term)).filter(|_| is_narrower);
            return self.walk(
                &term
                    .map(CardIndex::Term)
                    .or(drawers.map(CardIndex::Drawers))
                    .unwrap_or(CardIndex::All),
                budget,
            );
        };
        let has_own =
            drawers.as_ref().is_none_or(|all| all.iter().any(|it| it.on_scale[scale as usize]));
        let own = if has_own {
            self.walk(&CardIndex::Scale(scale), budget)?
        } else {
            self.sorted(Vec::new())?
        };
        if own.next.is_some_and(|next| next < rank([self.turned([self.usual(); 3])[0], 0, 0])) {
            return Ok(own);
        }
        drawers.iter_mut().for_each(|all| all.retain(|it| !it.on_scale[scale as usize]));
        let others = self.walk(&drawers.map_or(CardIndex::All, CardIndex::Drawers), budget)?;
        Ok(merge_ranked(self.search.items_max, vec![own, others]))
    }

    /// The places between which an index can have results.
    fn bounds(&self, index: &CardIndex) -> (CardPlace, CardPlace) {
        let (filter, usual) = (&self.search.filter, self.usual());
        let time = |ms: Option<i64>, or| ms.map_or(or, |ms| ms.max(0).cast_unsigned());
        let (one, other) = match index {
            CardIndex::Scale(Scale::Due) => ([0; 3], [time(filter.due_before_ms, u64::MAX), 0, 0]),
            CardIndex::Scale(_) => ([0; 3], [u64::MAX; 3]),
            _ => {
                ([usual, time(filter.since_ms, 0), 0], [usual, time(filter.before_ms, u64::MAX), 0])
            }
        };
        if self.search.backwards { (self.turned(other), self.turned(one)) } else { (one, other) }
    }

    /// Reads an index until the page is full or the budget is used up.
    fn walk(&self, index: &CardIndex, budget: usize) -> Answered<Ranked<Card>> {
        let ((first, last), search) = (self.bounds(index), self.search);
        let mut at = search
            .behind
            .map_or(first, |it| first.max([(it.value >> 64) as u64, it.value as u64, it.key.0]));
        let (mut page, mut read) = (Ranked { items: Vec::new(), next: None, is_cut: false }, 0);
        while at < last {
            if read >= budget {
                return Ok(Ranked { next: Some(rank(at)), ..page });
            }
            // One more card shows whether the list goes on.
            let limit = read.min(PAGE_ROWS_MAX).max(search.items_max as usize + 1);
            let cards = self
                .catalogue
                .cards(index, self.turned(at), search.backwards, limit)
                .map_err(unreadable)?;
            let is_last = cards.len() < limit;
            read += limit;
            for card in cards {
                let place = self.place(&card);
                // An index by time may have cards that the scale has too.
                let value = if matches!(index, CardIndex::Scale(_)) { place[0] } else { first[0] };
                if value == place[0] && self.accepts(&card)? {
                    if self.is_full(&page) {
                        return Ok(Ranked { next: Some(rank(at)), ..page });
                    }
                    page.items.push((rank(place), card));
                }
                at = [value, place[1], place[2]];
            }
            if is_last {
                break;
            }
        }
        Ok(page)
    }
}
