import json
import threading
import time
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from itertools import pairwise
from pathlib import Path

import pytest
from quorate import api
from quorate.testing import DevServer

ROOT = Path(__file__).parents[3]
STEPS = {
    "task": '<userTask id="s{0}" quorate:assignee="{1}"/>',
    "job": '<serviceTask id="s{0}" quorate:jobType="{1}"/>',
    "timer": '<intermediateCatchEvent id="s{0}"><timerEventDefinition><timeDuration>{1}</timeDuration>'
    "</timerEventDefinition></intermediateCatchEvent>",
}


def unique():
    return f"p{uuid.uuid4().hex}"


def chain(key, *steps):
    """A process of the steps s1, s2 and so on, which are written like `job:pay`."""
    inner = [STEPS[step.split(":")[0]].format(at, step.split(":")[1]) for at, step in enumerate(steps, 1)]
    ids = ["begin", *(f"s{at + 1}" for at in range(len(steps))), "end"]
    inner += [f'<sequenceFlow id="to-{b}" sourceRef="{a}" targetRef="{b}"/>' for a, b in pairwise(ids)]
    content = f"""<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="t"
        xmlns:quorate="https://quorate.dev/bpmn"><process id="{key}" isExecutable="true">
        <startEvent id="begin"/>{"".join(inner)}<endEvent id="end"/></process></definitions>"""
    return api.Resource(name=f"{key}.bpmn", content=content)


def wait_for(condition):
    deadline = time.monotonic() + 60
    while not (value := condition()):
        assert time.monotonic() < deadline, "waited in vain"
        time.sleep(0.02)
    return value


@pytest.fixture(scope="session")
def server():
    with DevServer() as started:
        yield started


@pytest.fixture
def client(server):
    return server.client


class Script(BaseHTTPRequestHandler):
    """Gives the server's answers in turn, and the last one for ever. `None` closes the connection."""

    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        self.server.seen.append({"path": self.path, "body": body, "authorization": self.headers["authorization"]})
        answer = self.server.answers.pop(0) if len(self.server.answers) > 1 else self.server.answers[0]
        if answer is not None:
            status, content = answer
            content = content if isinstance(content, bytes) else json.dumps(content).encode()
            self.send_response(status)
            self.send_header("content-length", str(len(content)))
            self.end_headers()
            self.wfile.write(content)

    do_GET = do_DELETE = do_POST

    def log_message(self, *_):
        pass


@pytest.fixture
def scripted():
    with ThreadingHTTPServer(("127.0.0.1", 0), Script) as fake:
        fake.seen, fake.url = [], f"http://127.0.0.1:{fake.server_port}"
        threading.Thread(target=fake.serve_forever, args=[0.01], daemon=True).start()
        yield fake
        fake.shutdown()
