"""The two nodes of these tests, `quorate dev` and one with sign-in, and plain requests to them."""

import atexit
import ctypes
import functools
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import urllib.error
import urllib.request
from dataclasses import dataclass, field, replace
from decimal import Decimal
from pathlib import Path

from cluster import address, direct, reserve_port, wait_for

HERE = Path(__file__).parent
ROOT, GLOBEX = "the-root-token-of-these-tests-0123456789", "the-token-of-the-tenant-globex-0123456789"


@dataclass(frozen=True)
class Caller:
    url: str
    headers: dict = field(default_factory=dict)

    def with_header(self, name, value):
        return replace(self, headers={**self.headers, name: value})

    def with_token(self, token):
        return self.with_header("Authorization", f"Bearer {token}")

    def send(self, method, path, body=None):
        """The status and the body of the reply. A body in bytes goes as it is."""
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        headers = {"Content-Type": "application/json", **self.headers}
        try:
            reply = direct.open(urllib.request.Request(self.url + path, data, headers, method=method), timeout=180)
        except urllib.error.HTTPError as refusal:
            reply = refusal
        with reply:
            text = reply.read().decode()
            is_json = "json" in reply.headers.get("Content-Type", "")
            return reply.status, json.loads(text, parse_float=Decimal) if is_json else text

    def ok(self, method, path, body=None):
        status, reply = self.send(method, path, body)
        assert status < 300, (method, path, status, reply)
        return reply

    def post(self, path, body=None):
        return self.ok("POST", path, body or {})

    def get(self, path):
        return self.ok("GET", path)

    def refused(self, status, words, path, body=None, method="POST"):
        """Checks that a request is refused with this status, and that the refusal has these words."""
        found, reply = self.send(method, path, {} if body is None and method == "POST" else body)
        assert found == status and words in json.dumps(reply, default=str), (path, body, found, reply)
        return reply

    def deploy(self, name):
        xml = self.with_header("Content-Type", "application/xml")
        xml.post(f"/v1/definitions?resource={name}", (HERE / name).read_bytes())

    def start(self, process, **variables):
        body = {"processDefinitionId": process, "variables": variables}
        return self.post("/v2/process-instances", body)["processInstanceKey"]

    def search(self, what, **conditions):
        return self.post(f"/v2/{what}/search", {"filter": conditions})["items"]

    def task(self, instance, **conditions):
        """The path of the one open task of an instance."""
        (task,) = self.search("user-tasks", processInstanceKey=instance, **conditions)
        return f"/v2/user-tasks/{task['userTaskKey']}"

    def standing(self, instance):
        return self.get(f"/v1/instances/{instance}")["standing"]

    def nodes(self, instance):
        return self.get(f"/v1/instances/{instance}/current-nodes")["nodes"]


def run(arguments, files):
    """Starts a node in a new folder with these files. It ends with this process."""
    folder = Path(tempfile.mkdtemp())
    for name, text in files.items():
        (folder / name).write_text(text)
    prctl = ctypes.CDLL(None).prctl if sys.platform == "linux" else lambda *_: None
    with open(folder / "log", "wb") as log:
        node = subprocess.Popen(
            [os.environ["QUORATE_BIN"], *arguments], cwd=folder, stdout=log, stderr=log,
            preexec_fn=lambda: prctl(1, signal.SIGKILL),  # PR_SET_PDEATHSIG
        )
    atexit.register(lambda: (node.kill(), node.wait(), shutil.rmtree(folder)))

    def output():
        text = (folder / "log").read_text()
        assert node.poll() is None, text
        return text

    return output


@functools.cache
def dev():
    output = run(["dev", "--empty", "--port", "0"], {})
    url = wait_for("the greeting", lambda: next((it for it in output().split() if it.startswith("http://")), None))
    return Caller(url.rstrip("/"))


@functools.cache
def guarded():
    """The holder of the root token of a node that also has the tenant globex."""
    ports = {use: reserve_port() for use in ("client", "peer", "admin")}
    lines = [
        'node = { id = 1, data = "data" }',
        f'cluster = {{ id = "test", partitions = 2, peers = [{{ id = 1, address = "{address(ports["peer"])}" }}] }}',
        *(f'listen.{use} = "{address(port)}"' for use, port in ports.items()),
        'access.root_token_file = "root"',
        'tenants.globex.access.root_token_file = "globex"',
    ]
    output = run(["server", "--config", "node.toml"], {"node.toml": "\n".join(lines), "root": ROOT, "globex": GLOBEX})
    wait_for("a ready node", lambda: (output(), direct.open(f"http://{address(ports['admin'])}/health/ready").close()))
    return Caller(f"http://{address(ports['client'])}").with_token(ROOT)
