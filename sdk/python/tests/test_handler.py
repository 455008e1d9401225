import base64
import hmac
import json
import os
import socket
import sqlite3
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from datetime import timedelta
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest
import uvicorn
from quorate import Answer, BusinessError, Handler, Invalid, MemoryStore, SqlStore, api
from quorate.testing import DevServer


def event(phase, key="k", **more):
    return {"event": "task.before_submit", "phase": phase, "event_key": key, **more}


def signed(body, key=b"key", age=0):
    sent = str(int(time.time()) - age)
    signature = base64.b64encode(hmac.digest(key, f"id.{sent}.".encode() + body, "sha256")).decode()
    return {"Webhook-Id": "id", "Webhook-Timestamp": sent, "Webhook-Signature": f"v1,other v1,{signature}"}


@pytest.fixture
def connect(tmp_path):
    def opened():
        return sqlite3.connect(tmp_path / "books.db", timeout=60, check_same_thread=False)

    with closing(opened()) as db:
        db.execute("create table books (key, phase, amount)")
    return opened


def booked(connect):
    with closing(connect()) as db:
        return dict(db.execute("select phase, sum(amount) from books group by phase"))


def test_only_a_fresh_signature_of_a_known_secret_passes():
    calls, body = [], json.dumps({"data": event("notify")}).encode()
    handler = Handler(calls.append, secret=["old one", "whsec_a2V5"])
    wrong = [{}, signed(body, b"other"), signed(body, age=900), signed(body, age=-900), signed(body + b" ")]
    wrong += [{**signed(body), name: "密"} for name in signed(body)]
    assert {handler.handle(headers, body).status for headers in wrong} == {401}
    assert not calls
    assert [handler.handle(signed(body, key), body).status for key in (b"key", b"old one")] == [200, 200]
    for missing in ("", None, []):
        with pytest.raises(ValueError, match="empty"):
            Handler(print, secret=missing)


@pytest.mark.parametrize(
    ("body", "status"),
    [(b"", 400), (b"[]", 400), (b'{"data": {}}', 400), (b'{"data": {"test": true}}', 200), (b" " * 2**25, 413)],
    ids=range(5),
)
def test_what_is_no_event_never_reaches_the_function(body, status):
    assert Handler(lambda _: 1 / 0, secret=False).handle({}, body).status == status


@pytest.mark.parametrize("function", [lambda _: False, lambda _: 1 / 0, lambda _: Answer.block("")])
def test_a_function_that_goes_wrong_allows_nothing(function):
    assert Handler(function, secret=False).handle({}, json.dumps({"data": event("try")}).encode()).status == 500


@pytest.mark.parametrize("in_memory", [True, False])
def test_repeats_at_once_run_the_function_once(connect, in_memory):
    calls = []

    def function(_):
        calls.append(1)
        time.sleep(0.05)
        return Answer.result({"number": len(calls)})

    handler = Handler(function, secret=False, store=MemoryStore() if in_memory else SqlStore(connect))
    with ThreadPoolExecutor(8) as pool:
        assert list(pool.map(handler.answer, [event("call")] * 8)) == [Answer.result({"number": 1})] * 8


def test_a_booking_stays_only_with_an_answer_that_allows(connect):
    def function(it):
        it.transaction.execute("insert into books values (?, ?, 1)", [it.key, it.phase])
        answer = answers.pop(0)
        if isinstance(answer, Exception):
            raise answer
        return answer

    def ask(data):
        return Handler(function, secret=False, store=SqlStore(connect)).answer(data)

    answers = [OSError(), Answer.block("no"), Answer.warn("hm"), BusinessError("NO_STOCK"), None]
    with pytest.raises(OSError):
        ask(event("try"))
    assert [ask(event("try")) for _ in range(3)] == [Answer.block("no"), Answer.warn("hm"), Answer.warn("hm")]
    assert [ask(event("call", "c")) for _ in range(2)] == [Answer.error("NO_STOCK")] * 2
    assert booked(connect) == {"try": 1}
    SqlStore(connect).forget(timedelta(days=1))
    assert ask(event("try")) == Answer.warn("hm")
    SqlStore(connect).forget(timedelta(days=-1))
    assert ask(event("try")) == Answer.allow()


@pytest.mark.parametrize(("phase", "answer"), [("call", Answer.block("no")), ("try", Answer.error("NO"))])
def test_an_answer_for_another_phase_books_nothing(connect, phase, answer):
    def function(it):
        it.transaction.execute("insert into books values (?, ?, 1)", [it.key, it.phase])
        return answer

    with pytest.raises(TypeError, match="event.phase"):
        Handler(function, secret=False, store=SqlStore(connect)).answer(event(phase))
    assert booked(connect) == {}


def test_a_business_error_keeps_its_variables():
    def function(_):
        raise BusinessError("NO_STOCK", "none", {"left": 0})

    members = Handler(function, secret=False).answer(event("call")).members
    assert members == {"error": {"code": "NO_STOCK", "message": "none"}, "variables": {"left": 0}}


def test_a_store_refuses_a_connection_without_transactions(tmp_path):
    with pytest.raises(ValueError, match="autocommit"):
        SqlStore(lambda: sqlite3.connect(tmp_path / "a.db", isolation_level=None))


@pytest.mark.parametrize("interface", ["wsgi", "asgi"])
def test_it_passes_the_check_of_the_program(connect, interface):
    def book(it):
        if it.phase in ("confirm", "cancel"):
            it.transaction.execute("delete from books where key = ?", [it.key])
        if it.phase != "cancel":
            it.transaction.execute("insert into books values (?, ?, 10)", [it.key, it.phase])

    async def book_later(it):
        book(it)

    class State(BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.end_headers()
            self.wfile.write(json.dumps(booked(connect), sort_keys=True).encode())

    def check(url, *flags):
        command = [os.environ.get("QUORATE_BIN", "quorate"), "handler", "check", url, "--secret-env", "SECRET", *flags]
        command += ["--state", f"http://127.0.0.1:{state.server_port}"]
        subprocess.run(command, env={**os.environ, "SECRET": "whsec_a2V5"}, check=True)

    handler = Handler(book if interface == "wsgi" else book_later, secret="whsec_a2V5", store=SqlStore(connect))
    state = HTTPServer(("127.0.0.1", 0), State)
    threading.Thread(target=state.serve_forever, daemon=True).start()
    if interface == "wsgi":
        with handler.serve() as served:
            check(served.url)
    else:
        listener = socket.create_server(("127.0.0.1", 0))
        served = uvicorn.Server(uvicorn.Config(handler.asgi, lifespan="on", log_config=None))
        threading.Thread(target=served.run, args=[[listener]], daemon=True).start()
        check(f"http://127.0.0.1:{listener.getsockname()[1]}", "--binary")
        served.should_exit = True
    assert booked(connect)["call"] >= 10


def test_the_options_of_a_field_come_from_the_handler():
    async def projects(lookup):
        known = {"p1": "Depot", "p2": "仓库"} if (lookup.field, lookup.user) == ("project", "ann") else {}
        return {value: label for value, label in known.items() if lookup.text in label}

    model = """<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="t"
        xmlns:form="https://quorate.dev/form"><process id="p" isExecutable="true"><extensionElements><form:fields>
        <form:field name="project" label="Project" type="lookup" endpoint="erp"/></form:fields></extensionElements>
        <startEvent id="begin"/></process></definitions>"""
    with DevServer(endpoints={"erp": Handler(options=projects, secret="a secret of both")}) as server:
        server.client.deploy(api.Resource(name="p.bpmn", content=model))
        ann = server.client.acting_for("ann")
        listed = ann.list_field_options(definition_key="p", field="project", text="仓").options
        assert [(it.value, it.label) for it in listed] == [("p2", "仓库")]
        assert ann.start_instance("p", variables={"project": {"value": "p1"}}).created
        with pytest.raises(Invalid):
            ann.start_instance("p", variables={"project": {"value": "p3"}})


def test_a_handler_answers_only_what_it_has_a_function_for():
    asked = {"type": "quorate.options.list", "data": {"definition_key": "p", "field": "project"}}
    assert Handler(print, secret=False).handle({}, json.dumps(asked).encode()).status == 501
    tried = json.dumps({"data": event("try")}).encode()
    assert Handler(options=lambda _: {}, secret=False).handle({}, tried).status == 500


@pytest.mark.parametrize(("name", "statuses"), [("resolver.call", [200, 500]), ("service.call", [500, 200])])
def test_a_resolver_and_a_service_task_do_not_take_the_answer_of_the_other(name, statuses):
    body = json.dumps({"data": {**event("call"), "event": name}}).encode()
    functions = [lambda _: Answer.participants(["ann"]), lambda _: Answer.result({"paid": True})]
    assert [Handler(it, secret=False).handle({}, body).status for it in functions] == statuses
