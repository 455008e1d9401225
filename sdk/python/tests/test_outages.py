"""Nodes that hang or break off, and what has happened meanwhile."""

import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from quorate import Client, FeedGap, MemoryPositions, NotAuthorized, OutcomeUnknown

PATIENT = {"call_timeout": 60, "attempt_timeout": 60}
HEAD = b'event: head\ndata: {"size":6}\n\n'
PIECE = b"event: content\ndata: YWJj\n\n"


def late(status, code):
    members = f'"type":"urn:quorate:problem:{code}","status":{status},"code":"{code}","detail":"no"'
    return 200, HEAD + PIECE + f"event: problem\ndata: {{{members}}}\n\n".encode()


@pytest.fixture
def frozen():
    with socket.create_server(("127.0.0.1", 0)) as silent:
        yield f"127.0.0.1:{silent.getsockname()[1]}"


@pytest.mark.parametrize(
    ("call", "answer"),
    [
        (lambda client: client.get_file("d").decode(), b"abcabc"),
        (lambda client: client.export_instances("p").decode(), HEAD + PIECE * 2),
        (lambda client: next(client.watch_changes()).cursor, b'data: {"cursor":"abcabc"}\n\n'),
    ],
)
def test_a_download_or_stream_leaves_a_node_that_hangs(scripted, frozen, call, answer):
    scripted.answers = [(200, answer)]
    client = Client(frozen, scripted.url, attempt_timeout=0.2, call_timeout=4)
    assert call(client) == "abcabc"


def test_an_export_that_has_begun_may_pause_for_longer_than_a_call():
    def serve():
        with listener.accept()[0] as connection:
            connection.recv(65536)
            connection.sendall(b"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n")
            time.sleep(2.2)
            connection.sendall(HEAD + PIECE * 2)

    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=serve, daemon=True).start()
        assert Client(f"127.0.0.1:{listener.getsockname()[1]}", call_timeout=2).export_instances("p") == b"abcabc"


def test_only_a_whole_export_replaces_a_file(scripted, tmp_path):
    client, file = Client(scripted.url, **PATIENT), tmp_path / "report.csv"
    scripted.answers = [(200, HEAD + PIECE), late(503, "NODE_NOT_READY"), (200, HEAD + PIECE * 2)]
    client.export_instances_to(file, "p")
    assert (file.read_bytes(), scripted.seen[0]["path"]) == (b"abcabc", "/v1/definitions/p/export")
    scripted.answers = [late(403, "NOT_AUTHORIZED")]
    with pytest.raises(NotAuthorized):
        client.export_instances_to(file, "p")
    assert [it.read_bytes() for it in tmp_path.iterdir()] == [b"abcabc"]


def test_calls_that_wait_for_a_sign_in_do_not_add_up_their_times(frozen):
    client, began = Client(frozen, user="ann", password="her password", call_timeout=1), time.monotonic()
    with ThreadPoolExecutor(30) as threads:
        calls = [threads.submit(client.get_status) for _ in range(30)]
    assert all(isinstance(it.exception(), OutcomeUnknown) for it in calls)
    assert time.monotonic() - began < 25


def test_a_stream_of_changes_outlasts_an_outage(scripted):
    scripted.answers = [(200, b'data: {"cursor":"c1"}\n\n')]
    changes = Client(scripted.url, call_timeout=5).watch_changes()
    assert next(changes).cursor == "c1"
    away = {"type": "urn:quorate:", "status": 503, "code": "UNAVAILABLE", "detail": "no", "retry_after_ms": 9000}
    scripted.answers = [(503, away), (200, b'data: {"cursor":"c2"}\n\n')]
    assert next(changes).cursor == "c2"


def page(after, removed_until, truncated=False):
    return 200, {"next_after": after, "removed_until": removed_until, "truncated": truncated}


def test_a_reader_of_an_empty_partition_hears_of_what_came_and_went(scripted):
    feed = Client(scripted.url, **PATIENT).feed(partitions=[0])
    scripted.answers = [page(0, 0), page(50, 50)]
    assert list(feed.drain()) == []
    with pytest.raises(FeedGap):
        list(feed.drain())


def test_a_reader_that_follows_reads_an_added_partition_from_its_beginning(scripted, monkeypatch):
    monkeypatch.setattr("quorate._feed.LOOK_MS", 0)
    one, two = ((200, {"partitions": [{"partition": it} for it in range(count)]}) for count in (1, 2))
    scripted.answers = [one, page(7, 0), two, page(7, 0), (200, {"entries": [{"instance_key": "9"}]})]
    assert int(next(iter(Client(scripted.url, **PATIENT).feed())).instance_key) == 9
    assert all(it in scripted.seen[-1]["path"] for it in ("partition=1", "after=0"))


def test_an_accepted_gap_is_logged_once(scripted, caplog):
    positions = MemoryPositions()
    positions.save(0, 10)
    scripted.answers = [page(20, 50, truncated=True), page(60, 50)]
    list(Client(scripted.url, **PATIENT).feed(positions, partitions=[0], accept_gaps=True).drain())
    assert caplog.text.count("up to 50 are removed") == 1
