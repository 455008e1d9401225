"""Wrote vote.tar.gz with the program of release 65b7468: python3 record_vote.py PROGRAM.

A vote needs all three. One has returned the request, and it has come straight back to him alone.
"""

import subprocess
import tempfile

from record import HERE, Node

FILE = """<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
    xmlns:quorate="https://quorate.dev/bpmn" targetNamespace="https://example.com">
  <process id="vote" isExecutable="true">
    <startEvent id="asked"/><sequenceFlow id="f1" sourceRef="asked" targetRef="draft"/>
    <userTask id="draft" quorate:assignee="ann"/>
    <sequenceFlow id="f2" sourceRef="draft" targetRef="board"/>
    <userTask id="board">
      <extensionElements>
        <quorate:approval mode="vote" passAt="3">
          <quorate:participant users="bob, carl, eve"/>
        </quorate:approval>
        <quorate:return resubmit="straight_back"/>
      </extensionElements>
    </userTask>
    <sequenceFlow id="f3" sourceRef="board" targetRef="passed"/><endEvent id="passed"/>
  </process>
</definitions>"""


def work(server, user, verb, **body):
    task = server.get(f"/v1/inbox?user={user}")["tasks"][0]["key"]
    server.act(f"/v1/tasks/{task}/{verb}", user, **body)


with tempfile.TemporaryDirectory() as folder:
    old = Node(folder)
    try:
        old.start()
        old.call("POST", "/v1/definitions?resource=vote.bpmn", FILE)
        old.post("/v1/instances", definition_key="vote", initiator="ann")
        work(old, "ann", "complete")
        work(old, "carl", "return", node="draft", reason="too vague")
        work(old, "ann", "complete")
    finally:
        old.process.terminate()
        old.process.wait()
    tar = ["tar", "--owner=0", "--group=0", "--numeric-owner", "--exclude=LOG"]
    subprocess.run([*tar, "-czf", HERE.resolve() / "vote.tar.gz", "data"], cwd=folder, check=True)
