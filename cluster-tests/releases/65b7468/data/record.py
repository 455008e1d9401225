"""Wrote folder.tar.gz with the program of release 65b7468: python3 record.py PROGRAM.

The archive has the data folder, ended by kill -9, and the answers of that program.
The first half of the work is in the state, with a purged log. The rest is only in the log.
"""

import json
import shutil
import socket
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request
import uuid
from pathlib import Path

HERE = Path(__file__).parent
ADMIN = {"user": "root", "groups": ["admin"]}
DAY_MS = 86_400_000


class Node:
    """The old program. It keeps every request that had an id."""

    def __init__(self, folder):
        self.folder, self.requests, self.process, self.port = folder, [], None, 0

    def start(self, *settings):
        with socket.socket() as free:
            free.bind(("127.0.0.1", 0))
            self.port = free.getsockname()[1]
        own = ["node.id=1", "node.data=data", "cluster.id=promises", "cluster.partitions=2"]
        own += ["cluster.peers=1=127.0.0.1:7401", f"listen.client=127.0.0.1:{self.port}"]
        own += ["listen.peer=127.0.0.1:0", "listen.admin=127.0.0.1:0", "log.level=error"]
        flags = [word for it in [*own, *settings] for word in ("--set", it)]
        self.process = subprocess.Popen([sys.argv[1], "server", *flags], cwd=self.folder)
        until(lambda: self.send("GET", "/v1/instances")["status"] == 200)

    def send(self, verb, path, body=""):
        kind = "application/xml" if body.startswith("<") else "application/json"
        url, headers = f"http://127.0.0.1:{self.port}{path}", {"content-type": kind}
        request = urllib.request.Request(url, body.encode() or None, headers, method=verb)
        try:
            with urllib.request.urlopen(request) as answer:
                return {"status": answer.status, "body": json.load(answer)}
        except urllib.error.HTTPError as refusal:
            return {"status": refusal.code, "body": json.load(refusal)}
        except OSError:
            return {"status": 0}

    def call(self, verb, path, body=""):
        answer = self.send(verb, path, body)
        assert answer["status"] == 200, (path, answer)
        return answer["body"]

    def get(self, path):
        return self.call("GET", path)

    def post(self, path, **body):
        return self.call("POST", path, json.dumps(body))

    def act(self, path, user=None, **body):
        if user:
            body["operator"] = ADMIN if user == "root" else {"user": user, "groups": ["finance"]}
        # A number with a zero at its end has another digest today.
        text = json.dumps({"request_id": str(uuid.uuid4()), **body}).replace("1200.5", "1200.50")
        self.requests.append(("POST", path, text))
        return self.call("POST", path, text)

    def keys(self):
        return [it["key"] for it in self.get("/v1/instances?page_size=1000")["instances"]]

    def standing(self, key):
        return self.get(f"/v1/instances/{key}")["standing"]

    def task(self, key, node, user=None):
        nodes = self.standing(key)["current_nodes"]
        tasks = [it for it in nodes if it["node"] == node and it["waits_for"]["kind"] == "task"]
        found = next(it for it in tasks if it["waits_for"]["assignee"] in (user, None))
        return f"/v1/tasks/{found['key']}"

    def decide(self, key, node, user, decision="approve", **body):
        self.act(self.task(key, node, user) + "/complete", user, decision=decision, **body)

    def begin(self, definition, business_key=None, **variables):
        body = {"definition_key": definition, "business_key": business_key, "initiator": "ann"}
        return self.act("/v1/instances", variables=variables, **body)["standing"]["instance_key"]

    def lease(self):
        wish = {"worker": "w", "lease_ms": 3_600_000, "jobs_max": 1, "wait_ms": 10_000}
        return self.post("/v1/jobs/activate", job_type="pay", **wish)["jobs"][0]


def until(holds):
    deadline = time.time() + 120
    while not holds():
        assert time.time() < deadline
        time.sleep(0.05)


def deploy(node, name, change=("", "")):
    content = (HERE / name).read_text().replace(*change)
    node.call("POST", f"/v1/definitions?resource={name}", content)


def contract(node, name, until_node, finance="approve"):
    key = node.begin("contract", name, amount=1200.5, note=None, title="合同")
    steps = [("draft", "ann"), ("finance", "fin"), ("legal", "bob"), ("voting", "carl")]
    for step, user in [*steps, ("voting", "eve"), ("board", "dora")]:
        if step == until_node:
            break
        word, at = finance if step == "finance" else "approve", step.replace("voting", "legal")
        node.decide(key, at, user, word, opinion=f"says {user}", variables={"last": user})
    return key


def first_half(node):
    for name in ["others.bpmn", "contract.bpmn", "order.bpmn", "discount.dmn"]:
        deploy(node, name)
    people = [{"id": it, "department": "law"} for it in ["ann", "bob", "carl", "dora", "eve"]]
    calendar = {"time_zone": "Asia/Shanghai", "holidays": ["2030-01-01"]}
    departments = [{"id": "law", "name": "Law", "leader": "dora"}]
    node.post("/v1/directory", people=people, departments=departments, calendar=calendar)
    finished = contract(node, "finished", None)
    node.act(f"/v1/jobs/{node.lease()['key']}/complete", attempt=1, variables={"receipt": 1})
    until(lambda: node.standing(finished)["outcome"])
    node.act(f"/v1/instances/{contract(node, 'withdrawn', 'legal')}/withdraw", "ann")
    voting = contract(node, "voting", "voting")
    node.act(node.task(voting, "legal", "carl") + "/draft", "carl", opinion="not yet")
    node.act(node.task(voting, "legal", "eve") + "/delegate", "eve", to="dora")
    node.act(f"/v1/instances/{voting}/copies", "ann", users=["dora"], circulate=True)
    node.act(f"/v1/instances/{voting}/comments", "ann", text="Please hurry")
    node.act(f"/v1/instances/{voting}/steps", "root", node="board", before=True, users=["bob"])
    for name in ["back", "returned"]:
        key = contract(node, name, "board")
        node.act(node.task(key, "board", "dora") + "/return", "dora", node="draft", reason="typo")
        if name == "back":
            node.decide(key, "draft", "ann")
    contract(node, "went-on", "board", finance="reject")
    node.begin("order", "waiting", amount=1200, pay_within="P9D", lines=["pen", "ink"])
    node.begin("pause", weight=1200.5)
    message = {"name": "paid", "time_to_live_ms": DAY_MS, "variables": {"paid": 1200.5}}
    node.act("/v1/messages/publish", correlation_key="early", **message)
    return key


def second_half(node, returned):
    """Returns the jobs that workers have had."""
    deploy(node, "contract.bpmn", ('name="Contract"', 'name="Contract, second version"'))
    away = {"substitute": "bob", "from_ms": 4_000_000_000_000, "until_ms": 4_100_000_000_000}
    node.post("/v1/directory", people=[{"id": "fin", "groups": ["finance"], "absences": [away]}])
    node.act(f"/v1/instances/{returned}/variables", variables={"title": "合同 2"})
    node.act(f"/v1/instances/{returned}/suspend", "root", reason="audit")
    jobs = {}
    for name in ["leased", "incident", "ended"]:
        key = contract(node, name, None)
        jobs[name] = node.lease()
    failure = {"attempt": 1, "attempts_left": 0, "message": "no money"}
    node.act(f"/v1/jobs/{jobs['incident']['key']}/fail", **failure)
    node.act(f"/v1/instances/{key}/suspend", "root", reason="audit")
    # The caller ends although it is suspended.
    node.act(f"/v1/jobs/{jobs['ended']['key']}/complete", attempt=1)
    node.begin("order", "delivering", amount=50, pay_within="P9D", lines=["pen", "ink"])
    time.sleep(2)
    node.act("/v1/messages/correlate", name="paid", correlation_key="delivering")
    node.act("/v1/messages/publish", name="paid", correlation_key="late", time_to_live_ms=DAY_MS)
    node.act("/v1/signals/broadcast", name="nobody", variables={"nothing": None})
    time.sleep(2)
    return jobs


def questions(node):
    paths = ["instances", "definitions", "decisions", "decisions/discount", "directory"]
    paths += ["definitions/contract?version=1", "definitions/contract", "initiated?user=ann"]
    for user in ["ann", "bob", "carl", "dora"]:
        paths += [f"{it}?user={user}" for it in ["inbox", "done", "copies"]]
    paths += [f"feed?partition={it}&limit=1000" for it in (0, 1)]
    for key in node.keys():
        paths += [f"instances/{key}{it}" for it in ["", "/trace?page_size=1000"]]
        for it in node.standing(key)["current_nodes"]:
            if it["waits_for"].get("assignee"):
                paths += [f"tasks/{it['key']}", f"tasks/{it['key']}/returnable"]
    # The last command once more, under its id but with another word.
    verb, path, body = next(it for it in reversed(node.requests) if '"approve"' in it[2])
    other = (verb, path, body.replace('"approve"', '"reject"'))
    asked = [*node.requests, other, *[("GET", f"/v1/{it}", "") for it in paths]]
    return [[dict(zip(["verb", "path", "body"], it, strict=True)), node.send(*it)] for it in asked]


def main():
    with tempfile.TemporaryDirectory() as folder:
        node = Node(folder)
        try:
            node.start("raft.snapshot_entries=10", "raft.keep_entries=5")
            returned = first_half(node)
            time.sleep(3)
            node.process.terminate()
            node.process.wait()
            node.start()
            jobs = second_half(node, returned)
            answers = {"stored_at_s": int(time.time()), "questions": questions(node), "jobs": jobs}
        finally:
            node.process.kill()
            node.process.wait()
        Path(folder, "answers.json").write_text(json.dumps(answers))
        tar = ["tar", "--owner=0", "--group=0", "--numeric-owner", "--exclude=LOG"]
        tar += ["--exclude=LOG.old.*", "-czf", "folder.tar.gz", "data", "answers.json"]
        subprocess.run(tar, cwd=folder, check=True)
        shutil.move(Path(folder, "folder.tar.gz"), HERE / "folder.tar.gz")


if __name__ == "__main__":
    main()
