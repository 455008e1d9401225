//! Every frozen sample of release 0.1.0 goes through today's types, and comes back byte for byte.

use std::collections::BTreeSet;

use actors::request::{Answer, Ask};
use engine::Key;
use reads::queries::{ListInbox, Read};
use reads::request::Freshness;
use rmpv::Value;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::*;
use crate::members::{Change, Roster};
use crate::router::{BackupAsk, LeadAsk};

const SAMPLES: &str =
    include_str!("../../../../cluster-tests/tests/cluster/years/frozen/0.1.0/samples.txt");

/// The samples with a name, without their mark. Most are a request and then some answer.
fn samples(name: &str) -> Vec<Vec<u8>> {
    let all = SAMPLES.lines().filter_map(|line| line.strip_prefix(name)?.strip_prefix(" 01"));
    let byte = |pair| u8::from_str_radix(str::from_utf8(pair).unwrap(), 16).unwrap();
    let all = Vec::from_iter(all.map(|hex| hex.as_bytes().chunks(2).map(byte).collect()));
    assert!(!all.is_empty(), "there is no sample of {name}");
    all
}

/// Splits a sample behind a value of this shape, into two payloads.
fn split(shape: &Shape, sample: &[u8]) -> Option<(Vec<u8>, Vec<u8>)> {
    let mut rest = sample;
    DESCRIPTION.types.read(shape, &mut rest, 0).ok()?;
    let first = &sample[..sample.len() - rest.len()];
    Some(([&[MARK], first].concat(), [&[MARK], rest].concat()))
}

fn check_request<T: Serialize + DeserializeOwned>(kind: Kind, old: &[u8]) {
    let (_, new) = request_to_new(kind, old).unwrap();
    let request: T = tagged::decode_request(&new).unwrap();
    assert_eq!(request_to_old(kind, &tagged::encode(&request)).unwrap().1, old);
}

fn check_answer<T: Serialize + DeserializeOwned>(kind: Kind, old: &[u8]) {
    let call = &calls(kind)[0];
    let answer: Result<T, Failure> = tagged::decode(&call.answer_to_new(old).unwrap()).unwrap();
    assert_eq!(call.answer_to_old(&tagged::encode(&answer)), old);
}

#[test]
fn commands_and_their_answers_are_those_of_the_old_release() {
    for sample in samples("ask") {
        let (request, answer) = split(&calls(Kind::Ask)[0].request, &sample).unwrap();
        check_request::<Ask>(Kind::Ask, &request);
        check_answer::<Answer>(Kind::Ask, &answer);
    }
}

#[test]
fn the_calls_of_operators_are_those_of_the_old_release() {
    for sample in samples("backup") {
        let (request, answer) = split(&calls(Kind::Backup)[0].request, &sample).unwrap();
        check_request::<BackupAsk>(Kind::Backup, &request);
        check_answer::<u64>(Kind::Backup, &answer);
    }
    for sample in samples("lead") {
        check_request::<LeadAsk>(Kind::Lead, &[&[MARK], &*sample].concat());
    }
    check_answer::<()>(Kind::Lead, &[MARK, 0]);
    for sample in samples("roster") {
        let ok_and_roster = [&[0], &*sample].concat();
        let (answer, request) = split(&calls(Kind::Members)[0].answer, &ok_and_roster).unwrap();
        check_request::<Change>(Kind::Members, &request);
        check_answer::<Roster>(Kind::Members, &answer);
    }
}

/// The first page of ann's inbox, in the order of creation. The frozen samples only have a sorted one.
fn unsorted_inbox() -> Vec<u8> {
    let (query, user, groups_and_filter, narrow) = (14, [3, b'a', b'n', b'n'], [0; 2], [0; 7]);
    let (sort, page, behind, freshness) = (0, [20, 0], 0, [0; 2]);
    [&[MARK, query][..], &user, &groups_and_filter, &narrow, &[sort], &page, &[behind], &freshness]
        .concat()
}

#[test]
fn every_query_and_every_answer_is_that_of_the_old_release() {
    let all = calls(Kind::Read);
    let (mut requests, mut answers) = (BTreeSet::from([unsorted_inbox()]), BTreeSet::new());
    // No node ever sent the query for the status, so it has no call. Its sample has an answer too.
    let status = Shape::Behind(vec![30], Box::new(Shape::Type("Freshness".into())));
    for sample in samples("read") {
        let served = all.iter().find_map(|it| split(&it.request, &sample));
        requests.extend(served.as_ref().map(|it| it.0.clone()));
        answers.insert(served.or_else(|| split(&status, &sample)).unwrap().1);
    }
    let mut reads = Vec::new();
    for old in &requests {
        let (call, new) = request_to_new(Kind::Read, old).unwrap();
        let read = Read::decode(&new).unwrap();
        assert_eq!(request_to_old(Kind::Read, &read.query.encode(&read.freshness)).unwrap().1, old);
        reads.push((call, read));
    }
    for call in all {
        let (_, read) = reads.iter().find(|it| std::ptr::eq(it.0, call)).expect("it has a sample");
        let mut has_found = false;
        for old in &answers {
            let Ok(new) = call.answer_to_new(old) else { continue };
            let answer = read.query.decode_answer(&new).unwrap();
            has_found |= answer.is_ok();
            assert_eq!(call.answer_to_old(&read.query.encode_answer(answer)), old);
        }
        assert!(has_found, "no sample answers {:?}", read.query);
    }
}

#[test]
fn the_names_of_the_description_are_those_of_the_fields() {
    let (_, new) = request_to_new(Kind::Read, &unsorted_inbox()).unwrap();
    let read = Read::decode(&new).unwrap();
    let query = read.query.get::<ListInbox>().unwrap();
    assert_eq!((query.inbox.user.as_str(), query.page.items_max), ("ann", 20));
}

/// A request for a diagram, as a later release might send it.
fn later_request(name: &str, layers: Value) -> Vec<u8> {
    let query = Value::Map(vec![("instance".into(), 7.into()), ("layers".into(), layers)]);
    let freshness = tagged::tree(&tagged::encode(&Freshness::default())).unwrap();
    let mut bytes = Vec::new();
    rmpv::encode::write_value(&mut bytes, &vec![name.into(), query, freshness].into()).unwrap();
    bytes
}

#[test]
fn what_an_old_node_would_ignore_is_not_sent_to_it() {
    let today = reads::queries::GetGraph { instance: Key(7) };
    let today = Read::new(today, Freshness::default());
    let sent = |new: &[u8]| request_to_old(Kind::Read, new).map(|it| it.1);
    let unset = sent(&later_request("GetGraph", Value::Nil)).unwrap();
    assert_eq!(unset, sent(&today.query.encode(&today.freshness)).unwrap());
    for later in [later_request("GetGraph", 2.into()), later_request("GetLayers", Value::Nil)] {
        let refused = sent(&later);
        assert!(matches!(&refused, Err(Failure::Rejected { code, .. }) if code == "LEVEL_TOO_LOW"));
    }
}

#[test]
fn an_answer_that_an_old_node_cannot_read_leaves_the_outcome_open() {
    #[derive(Serialize)]
    enum Later {
        Postponed,
    }
    let old = calls(Kind::Ask)[0].answer_to_old(&tagged::encode(&Err::<(), _>(Later::Postponed)));
    let answer: Result<Answer, Failure> = raft_store::decode(&old).unwrap();
    assert!(matches!(answer, Err(Failure::Unavailable { .. })), "{answer:?}");
}

#[test]
fn a_payload_that_is_cut_short_or_too_long_is_refused() {
    let whole = unsorted_inbox();
    assert!((0..whole.len()).all(|end| request_to_new(Kind::Read, &whole[..end]).is_none()));
    assert!(request_to_new(Kind::Read, &[&*whole, &[0]].concat()).is_none());
}

#[test]
fn the_deepest_variable_is_translated() {
    let nested = |depth| "{\"a\":".repeat(depth) + "1" + &"}".repeat(depth);
    let deepest = (1..).map_while(|it| expr::Value::parse_json(nested(it)).ok()).last().unwrap();
    let query =
        reads::queries::CheckRoute { instance: Key(7), variables: [("a".into(), deepest)].into() };
    let new = Read::new(query, Freshness::default()).query.encode(&Freshness::default());
    let (_, old) = request_to_old(Kind::Read, &new).unwrap();
    assert_eq!(request_to_new(Kind::Read, &old).unwrap().1, new);
    assert!(Read::decode(&new).is_ok());
}
