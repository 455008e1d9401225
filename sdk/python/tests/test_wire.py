"""What a client does with answers that a healthy server does not give."""

import asyncio
import pickle
import re
import socket
from dataclasses import make_dataclass
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal

import pytest
import quorate
from conftest import ROOT
from quorate import AsyncClient, Client, OutcomeUnknown, api

DONE = (200, {"instance_key": "7"})
PATIENT = {"call_timeout": 60, "attempt_timeout": 60}


def problem(status, code):
    return status, {"type": f"urn:quorate:problem:{code}", "status": status, "code": code, "detail": "no"}


def test_every_attempt_has_the_same_bytes_and_a_fresh_token(scripted):
    scripted.answers = [None, (502, b"<html>"), problem(503, "NOT_LEADER"), problem(429, "OVERLOADED"), DONE]
    tokens = iter("abcde")
    client = Client(f"{scripted.url}/below/", token=lambda: next(tokens), **PATIENT)
    assert client.complete_task_by_node("7", "a/b ?经", operator="mia").instance_key == "7"
    assert {it["path"] for it in scripted.seen} == {"/below/v1/instances/7/nodes/a%2Fb%20%3F%E7%BB%8F/complete"}
    (body,) = {it["body"] for it in scripted.seen}
    assert quorate.loads(body)["request_id"]
    assert [it["authorization"] for it in scripted.seen] == [f"Bearer {it}" for it in "abcde"]


def test_a_node_that_hangs_is_left_for_the_next(scripted):
    scripted.answers = [DONE]
    with socket.create_server(("127.0.0.1", 0)) as silent:
        client = Client(f"127.0.0.1:{silent.getsockname()[1]}", scripted.url, attempt_timeout=0.2, call_timeout=60)
        assert client.complete_task("1").instance_key == "7"


def test_without_an_answer_the_outcome_is_unknown_and_names_the_id(scripted):
    scripted.answers = [None]
    with pytest.raises(OutcomeUnknown) as raised:
        Client(scripted.url, call_timeout=0.2).complete_task("1", request_id="mine")
    assert (raised.value.request_id, raised.value.repair) == ("mine", "repeat")


@pytest.mark.parametrize(
    "answers",
    [
        [None, problem(401, "UNAUTHENTICATED")],
        [None, (404, b"<html>")],
        [(200, b"<html>")],
        [(200, [])],
        [problem(500, "INTERNAL")],
    ],
)
def test_what_may_have_happened_is_no_refusal(scripted, answers):
    scripted.answers = answers
    with pytest.raises(OutcomeUnknown):
        Client(scripted.url, **PATIENT).complete_task("1")


@pytest.mark.parametrize("refusal", [problem(404, "USER_NOT_FOUND"), problem(403, "NOT_AUTHORIZED")])
def test_a_write_without_an_id_may_meet_its_own_effect(scripted, refusal):
    scripted.answers = [None, refusal]
    client = Client(scripted.url, **PATIENT)
    with pytest.raises(OutcomeUnknown):
        client.remove_user("mia")
    with pytest.raises(quorate.Refused, match=refusal[1]["code"]):
        client.remove_user("mia")


def test_no_list_of_the_directory_stands_for_the_other(scripted):
    pages = [(200, {"departments": [{"id": "sales"}], "next_cursor": "c"}), (200, {"people": [{"id": "mia"}]})]
    client, scripted.answers = Client(scripted.url, **PATIENT), pages * 2
    assert [it.id for it in client.list_directory_people()] == ["mia"]
    assert [it.id for it in client.list_directory_departments()] == ["sales"]
    with pytest.raises(TypeError):
        list(client.list_directory())


def test_an_error_is_no_data_even_as_a_dataclass():
    with pytest.raises(TypeError, match="NoBudget"):
        quorate.dumps(make_dataclass("NoBudget", ["amount"], bases=(Exception,))(1))


def test_after_a_failure_a_worker_does_not_wait_for_work(scripted):
    async def work():
        async with AsyncClient(scripted.url, **PATIENT) as client, quorate.AsyncWorker(client, "pay", print):
            while len(scripted.seen) < 3:
                await asyncio.sleep(0.01)

    scripted.answers = [problem(500, "INTERNAL"), (200, {})]
    asyncio.run(work())
    assert [quorate.loads(it["body"])["wait_ms"] for it in scripted.seen[:3]] == [10000, 0, 10000]


def test_a_refusal_is_not_repeated_and_survives_pickling(scripted):
    scripted.answers = [problem(409, "NODE_MISMATCH")]
    with pytest.raises(quorate.NodeMismatch) as raised:
        Client(scripted.url, **PATIENT).complete_task("1")
    copy = pickle.loads(pickle.dumps(raised.value))
    assert (len(scripted.seen), copy.code, copy.request_id) == (1, "NODE_MISMATCH", raised.value.request_id)


def test_the_repairs_are_those_of_the_reference():
    rows = re.findall(r"`([A-Z_]+)` \| \d+ \w+ \| ([a-z ]+) \|", (ROOT / "docs/reference/errors.md").read_text())
    assert len(rows) > 50
    assert [(code, quorate.QuorateError(code, "").repair.replace("_", " ")) for code, _ in rows] == rows


def test_what_a_later_server_adds_does_no_harm(scripted):
    node = {"node": "a", "waits_for": {"kind": "oracle", "id": 1}, "new": 1}
    standing = {"version": 2**63, "current_nodes": [node], "outcome": {"class": "novel"}, "new": [1]}
    scripted.answers = [(200, {"standing": standing})]
    found = Client(scripted.url, **PATIENT).get_instance("1").standing
    assert (found.version, found.outcome.class_) == (2**63, "novel")
    assert found.current_nodes[0].waits_for == api.Unknown(kind="oracle", members={"kind": "oracle", "id": 1})


def test_an_empty_page_does_not_end_a_list(scripted):
    scripted.answers = [(200, {"next_cursor": "a+b"}), (200, {"tasks": [{"key": "1"}]})]
    assert [it.key for it in Client(scripted.url, **PATIENT).list_inbox(user="mia")] == ["1"]
    assert scripted.seen[1]["path"] == "/v1/inbox?user=mia&cursor=a%2Bb"


def test_a_stream_of_changes_goes_on_behind_its_cursor(scripted):
    broken = b': hello\n\nid: c1\ndata: {"cursor":"c1"}\n\ndata: {"cur'
    scripted.answers = [(200, broken), (200, b'data: {"cursor":"c2"}\n\n')]
    changes = Client(scripted.url, **PATIENT).watch_changes()
    assert [next(changes).cursor, next(changes).cursor] == ["c1", "c2"]
    assert scripted.seen[1]["path"] == "/v1/changes?cursor=c1"


def test_a_reader_says_that_facts_are_gone_unless_it_is_new(scripted):
    def page(after, truncated):
        return 200, {"next_after": after, "removed_until": 50, "truncated": truncated, "entries": [{"sequence": after}]}

    client, positions = Client(scripted.url, **PATIENT), quorate.MemoryPositions()
    scripted.answers = [page(10, True), page(60, False)]
    assert [it.sequence for it in client.feed(partitions=[0]).drain()] == [10, 60]
    positions.save(0, 10)
    with pytest.raises(quorate.FeedGap):
        list(client.feed(positions, partitions=[0]).drain())
    assert len(list(client.feed(positions, partitions=[0], accept_gaps=True).drain())) == 1


def test_acting_for_somebody_names_them_only_where_a_call_names_nobody(scripted):
    scripted.answers = [(200, {})]
    mia = Client(scripted.url, **PATIENT).acting_for("mia", ["a"])
    mia.list_inbox().page(), mia.list_inbox(user="max").page(), mia.list_instances().page()
    mia.start_instance("p"), mia.remove_approver("1", user="max")
    paths = ["/v1/inbox?user=mia&groups=a", "/v1/inbox?user=max", "/v1/instances"]
    assert [it["path"] for it in scripted.seen[:3]] == paths
    start, remove = (quorate.loads(it["body"]) for it in scripted.seen[3:])
    assert (start["initiator"], start["groups"]) == ("mia", ["a"])
    assert (remove["user"], remove["operator"]) == ("max", {"user": "mia", "groups": ["a"]})


def test_an_async_client_takes_an_async_token_and_serves_several_loops(scripted):
    async def token():
        return "t"

    async def call():
        async with client:
            return (await client.complete_task("1")).instance_key

    scripted.answers, client = [DONE], AsyncClient(scripted.url, token=token, **PATIENT)
    assert [asyncio.run(call()), asyncio.run(call())] == ["7", "7"]
    assert scripted.seen[0]["authorization"] == "Bearer t"


def test_values_are_written_exactly():
    values = [Decimal("0.10"), 2**64, date(2027, 1, 2), datetime(2027, 1, 2, tzinfo=UTC), timedelta(2, 3, 400)]
    assert quorate.dumps(values) == '[0.10,18446744073709551616,"2027-01-02","2027-01-02T00:00:00+00:00","P2DT3.0004S"]'


def test_wrong_arguments_are_refused_before_anything_is_sent(scripted):
    client = Client(scripted.url)
    for wrong in [
        lambda: client.get_instance(".."),
        lambda: client.get_instance(""),
        lambda: client.list_inbox(due_before=datetime(2027, 1, 1)).page(),
        lambda: client.start_instance("p", variables={"a": Decimal("NaN")}),
        lambda: client.start_instance("p", variables={"a": b"bytes"}),
        lambda: client.acting_for("mia", "managers"),
        lambda: client.worker("pay", print, concurrency=0),
        lambda: Client(scripted.url, token="a\nb").get_status(),
        lambda: Client(scripted.url, authority="ca.pem"),
        lambda: Client(scripted.url, tokn="a"),
        lambda: Client(scripted.url, user="mia"),
        lambda: Client("ftp://127.0.0.1"),
    ]:
        with pytest.raises((ValueError, TypeError)):
            wrong()
    assert not scripted.seen
