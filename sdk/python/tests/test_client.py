"""The client against the real program. The scenario of sdk/tests has the approval itself."""

import asyncio
import os
import socket
import sqlite3
import subprocess
from contextlib import ExitStack, closing
from datetime import UTC, datetime, timedelta, timezone
from decimal import Decimal

import pytest
import quorate
from conftest import chain, unique
from quorate import Client, api


def test_a_deployment_names_the_file_and_line_of_a_mistake(client, tmp_path):
    key, file = unique(), tmp_path / '报销 "1".bpmn'
    content = chain(key, "task:zoë").content
    file.write_bytes(content.encode())
    client.deploy(file, chain(unique(), "task:ann"))
    (node,) = client.start_instance(key).standing.current_nodes
    assert (type(node.waits_for), node.waits_for.assignee, node.opened_at.tzinfo) == (api.TaskWait, "zoë", UTC)

    file.write_bytes(content.encode("latin-1"))
    with pytest.raises(quorate.Invalid, match='报销 "1".bpmn:3: .*UTF-8'):
        client.deploy(file)


def test_files_and_exports_come_back_whole(client, tmp_path):
    key, content = unique(), bytes(range(256)) * 1000
    assert client.get_file(client.put_file(content).digest) == content
    client.deploy(chain(key, "task:ann"))
    client.start_instance(key, business_key="差旅-1")
    assert "差旅-1" in client.export_instances(key, format="csv").decode()
    assert client.export_instances(key).startswith(b"PK")
    client.get_file_to(tmp_path / "saved", client.put_file(content).digest)
    assert (tmp_path / "saved").read_bytes() == content
    client.export_instances_to(tmp_path / "saved", key, format="csv")
    assert "差旅-1" in (tmp_path / "saved").read_text()


def test_the_directory_takes_records_and_files(client, tmp_path):
    (tmp_path / "people.csv").write_text("id,name\nli,李梅\n")
    client.import_directory_file(tmp_path / "people.csv")
    client.import_directory(people=[api.Person(id="bo", name="Bo")])
    start = datetime(2090, 1, 1, tzinfo=timezone(timedelta(hours=8)))
    absence = api.Absence(from_=start, until=start + timedelta(1), substitute="bo")
    client.set_absences("li", absences=[absence])
    person = client.get_person("li").person
    assert (person.name, person.absences) == ("李梅", [absence])


def test_a_trace_has_all_its_pages(client):
    key = unique()
    client.deploy(chain(key, *["task:ann"] * 30))
    instance = client.start_instance(key).instance_key
    for at in range(1, 31):
        version = client.complete_task_by_node(instance, f"s{at}", operator="ann").standing.version
    assert version > 100
    assert [it.sequence for it in client.trace(instance)] == list(range(1, version + 1))


def test_changes_arrive_in_both_clients(server, client):
    async def watch():
        async with server.async_client() as other:
            changes = other.watch_changes()
            await anext(changes)
            instance = (await other.start_instance(key)).instance_key
            async for change in changes:
                if instance in change.instance_keys:
                    await changes.aclose()
            return instance

    key = unique()
    client.deploy(chain(key, "task:ann"))
    with closing(client.watch_changes()) as changes:
        next(changes)
        instance = asyncio.run(watch())
        assert any(instance in it.instance_keys for it in changes)


def test_a_page_of_the_feed_and_its_position_are_one_transaction(client, tmp_path):
    def copy(fails):
        with closing(sqlite3.connect(tmp_path / "copy.db")) as db:
            db.execute("create table if not exists facts (sequence primary key)")
            for fact in client.feed(quorate.SqlPositions(db), definition_key=key).drain():
                db.execute("insert into facts values (?)", [fact.sequence])
                if fails:
                    return None
            return db.execute("select count(*) from facts").fetchone()[0]

    key = unique()
    client.deploy(chain(key, "task:ann"))
    version = client.start_instance(key).standing.version
    copy(fails=True)
    assert copy(fails=False) == copy(fails=False) == version


def test_two_readers_with_one_name_do_not_both_commit_a_page(tmp_path):
    one, other = (quorate.SqlPositions(sqlite3.connect(tmp_path / "copy.db")) for _ in "12")
    one.save(0, 5)
    with pytest.raises(RuntimeError, match="another reader"):
        other.save(0, 5)
    assert other.load(0) == 5
    other.save(0, 2**62)


def test_a_feed_follows_until_it_is_stopped(client):
    key, amounts = unique(), []
    client.deploy(chain(key, "task:ann"))
    client.start_instance(key, variables={"amount": Decimal("0.1")})
    feed = client.feed(definition_key=key)
    for fact in feed:
        if fact.kind == "variables.set":
            amounts.append(fact.variables["amount"])
            feed.stop() if amounts[1:] else client.start_instance(key, variables={"amount": 2})
    assert amounts == [Decimal("0.1"), 2]


@pytest.fixture
def secured(tmp_path):
    """The address of a node with TLS, sign-in and the tenant globex."""
    program = os.environ.get("QUORATE_BIN", "quorate")
    for command in ("authority", "node 1 --cluster c --host 127.0.0.1", "client bob --organization Acme"):
        subprocess.run([program, "cert", *command.split()], cwd=tmp_path, check=True, capture_output=True)
    for name in ("root", "globex"):
        (tmp_path / name).write_text(name * 10)
    with ExitStack() as stack:
        reserved = [stack.enter_context(socket.socket()) for _ in range(3)]
        for it in reserved:
            it.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            it.bind(("127.0.0.1", 0))
        client, peer, admin = (f"127.0.0.1:{it.getsockname()[1]}" for it in reserved)
        (tmp_path / "node.toml").write_text(f"""
            node = {{ id = 1, data = "data" }}
            listen = {{ client = "{client}", peer = "{peer}", admin = "{admin}" }}
            cluster = {{ id = "c", partitions = 1, peers = [{{ id = 1, address = "{peer}" }}] }}
            access = {{ root_token_file = "root", organization = "Acme" }}
            tenants.globex.access.root_token_file = "globex"
            [tls]
            certificate = "certs/node-1.pem"
            key = "certs/node-1.key"
            authority = "certs/authority.pem"
            client_authority = "certs/authority.pem"
        """)
        node = stack.enter_context(subprocess.Popen([program, "server", "--config", "node.toml"], cwd=tmp_path))
        stack.callback(node.kill)
        yield f"https://{client}"


def test_every_way_to_sign_in(secured, tmp_path, monkeypatch):
    certs, password = tmp_path / "certs", "a long password: 密码"
    trust = {"authority": certs / "authority.pem", "call_timeout": 60, "attempt_timeout": 30}
    for name, value in {"ENDPOINT": secured, "TOKEN": "globex" * 10, "AUTHORITY": trust["authority"]}.items():
        monkeypatch.setenv(f"QUORATE_{name}", str(value))
    root = Client(call_timeout=60)
    root.import_directory(people=[api.Person(id="mia")])
    root.set_password("mia", password=password)
    assert "SetPassword" in str([it.operation for it in root.audit()])

    mia = Client(secured, user="mia", password=password, tenant="globex", **trust)
    mia.sign_out()
    assert mia.who_am_i().user == "mia", "it signs in again"
    bob = Client(secured, certificate=(certs / "client-bob.pem", certs / "client-bob.key"), **trust)
    assert bob.who_am_i().user == "bob"
    with pytest.raises(quorate.NotAuthorized):
        Client(secured, user="mia", password=password, **trust).who_am_i()
    with pytest.raises(quorate.NotAuthorized):
        Client(secured, token="wrong", **trust).worker("pay", print).run()
    with pytest.raises(quorate.OutcomeUnknown):
        Client(secured, token="root" * 10, call_timeout=0.3).who_am_i()
