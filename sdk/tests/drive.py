"""Lets players play the scenario on one cluster, calmly and with faults. README.md has the rules."""

import json
import os
import queue
import re
import shutil
import subprocess
import sys
import tempfile
import urllib.error
import urllib.request
import uuid
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from cluster import (
    PARTITIONS,
    SECRET,
    TOKEN,
    WAIT_SECONDS_MAX,
    Cluster,
    Relays,
    address,
    background,
    direct,
    reserve_port,
    wait_for,
)

HERE = Path(__file__).parent
SCENARIO = json.loads((HERE / "scenario.json").read_bytes(), parse_float=Decimal)
ROUNDS = ("calm", "faults")


class Player:
    def __init__(self, program):
        self.name, self.handler, self.complaints = Path(program).name, None, []
        self.process = subprocess.Popen([program], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.lines = queue.Queue()
        background(self.listen)

    def listen(self):
        for line in self.process.stdout:
            self.lines.put(line)
        self.lines.put(b"")

    def ask(self, step):
        self.process.stdin.write(json.dumps(step).encode() + b"\n")
        self.process.stdin.flush()
        try:
            line = self.lines.get(timeout=WAIT_SECONDS_MAX)
        except queue.Empty:
            raise AssertionError("the player gave no reply") from None
        assert line, "the player has ended"
        return json.loads(line)

    def end(self):
        try:
            self.process.stdin.close()
            self.process.wait(10)
        except (OSError, subprocess.TimeoutExpired):
            self.process.kill()
            self.process.wait()


class Repeater(BaseHTTPRequestHandler):
    """Passes a call of the engine on to the player that its path names: once forged, then twice at once."""

    def do_POST(self):
        player = self.server.players[self.path[1:]]
        body = self.rfile.read(int(self.headers["content-length"]))
        headers = {name: value for name, value in self.headers.items() if name.lower() != "host"}

        def send(body):
            try:
                with direct.open(urllib.request.Request(player.handler, body, headers), timeout=60) as reply:
                    return reply.status, json.load(reply, parse_float=Decimal)
            except urllib.error.HTTPError as error:
                return error.code, {}

        forged, _ = send(body.replace(b'"ann"', b'"eve"'))
        with ThreadPoolExecutor(2) as pool:
            first, second = pool.map(send, [body, body])
        if forged != 401 or first != second or first[0] != 200:
            player.complaints.append(f"its handler gave {forged} to a forged call, then {first} and {second}")
        answer = exact(first[1]).encode()
        self.send_response(first[0])
        self.send_header("content-length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    def log_message(self, *_):
        pass


class Play:
    """One player in one round."""

    def __init__(self, player, round_, cluster):
        self.player, self.cluster, self.name = player, cluster, f"{player.name}-{round_}"
        self.failure, self.facts_read = None, []
        self.values = {"play": self.name, "uuid": str(uuid.uuid4()), "positions": str(cluster.folder / self.name)}
        self.values["model"] = self.filled((HERE / SCENARIO["model"]).read_text(encoding="utf-8"))

    def filled(self, value):
        if isinstance(value, dict):
            return {name: self.filled(it) for name, it in value.items()}
        if isinstance(value, list):
            return [self.filled(it) for it in value]
        if not isinstance(value, str):
            return value
        if re.fullmatch(r"\$\w+", value):
            return self.values[value[1:]]
        return re.sub(r"\$(\w+)", lambda found: self.values[found[1]], value)

    def attempt(self, what, function, *arguments):
        try:
            function(*arguments)
        except Exception as error:
            self.failure = self.failure or f"{what}: {type(error).__name__}: {error}"

    def step(self, step):
        step = self.filled(step)
        expect, keep, until, _ = (step.pop(name, {}) for name in ("expect", "keep", "until", "fault"))
        expect = {"refused": None, **expect}
        if "variables" in step:
            step["variables"] = exact(step["variables"])
        if step["do"] == "handled":
            wait_for("the last dispatch", lambda: not self.open_dispatches())
        reply = {}

        def is_as_expected():
            reply.clear()
            reply.update({"refused": None, **self.player.ask(step)})
            if "variables" in reply:
                reply["variables"] = json.loads(reply["variables"], parse_float=Decimal)
            return fits(reply, expect)

        try:
            assert wait_for("that", is_as_expected) if until else is_as_expected(), "it does not fit"
        except AssertionError as error:
            raise AssertionError(f"expected {exact(expect)}, got {exact(reply)}: {error}") from None
        self.facts_read += reply.get("facts", [])
        for name, path in keep.items():
            member, _, index = path.partition(".")
            self.values[name] = reply[member][int(index)] if index else reply[member]

    def open_dispatches(self):
        return self.cluster.get(f"dispatches?definition_key={self.name}")["dispatches"]

    def decided(self):
        """How many starts and decisions the server has committed."""
        return sum(it["kind"] in ("process.started", "task.completed") for it in self.cluster.facts(self.name))

    def await_commit(self, before):
        wait_for("the command to be committed", lambda: self.failure or self.decided() > before)

    def audit(self):
        facts = self.cluster.facts(self.name)
        kinds = Counter(it["kind"] for it in facts)
        assert fits({kind: kinds[kind] for kind in SCENARIO["facts"]}, SCENARIO["facts"]), f"the server has {kinds}"
        read, written = Counter(self.facts_read), Counter(f"{it['instance_key']}:{it['sequence']}" for it in facts)
        assert read == written, f"its feed lacks {list(written - read)}, and has too many of {list(read - written)}"
        assert not self.player.complaints, self.player.complaints[0]


def exact(value):
    if isinstance(value, dict):
        return "{" + ", ".join(f"{exact(name)}: {exact(it)}" for name, it in value.items()) + "}"
    return str(value) if isinstance(value, Decimal) else json.dumps(value, ensure_ascii=False, default=str)


def fits(found, expected):
    if isinstance(expected, dict):
        return all(name in found and fits(found[name], it) for name, it in expected.items())
    return Counter(found) == Counter(expected) if isinstance(expected, list) else found == expected


def play_round(plays, cluster, relays, has_faults):
    """All players do each step together, so that one fault meets a request of each."""
    kills = 0
    for number, step in enumerate(SCENARIO["steps"], 1):
        what, fault = f"step {number} ({step['do']})", has_faults and step.get("fault")
        alive = [play for play in plays if not play.failure]
        if fault:
            cluster.heal()
            before = {play: play.decided() for play in alive}
            relays.hold_replies()
        with ThreadPoolExecutor(len(plays)) as pool:
            for play in alive:
                pool.submit(play.attempt, what, play.step, step)
            if fault:
                for play in alive:
                    play.attempt(what, play.await_commit, before[play])
                if fault == "kill":
                    cluster.kill_leader(PARTITIONS[kills % len(PARTITIONS)])
                    kills += 1
                relays.lose_replies()
    cluster.heal()
    for play in plays:
        if not play.failure:
            play.attempt("at the end", play.audit)
        print(f"scenario {play.name} ... {f'FAILED in {play.failure}' if play.failure else 'ok'}", flush=True)


def drive(program, players, folder):
    repeater = ThreadingHTTPServer(("127.0.0.1", 0), Repeater)
    repeater.players = {player.name: player for player in players}
    background(repeater.serve_forever)
    url = f"http://{address(repeater.socket)}"
    endpoints = {f"{it.name}-{round_}": f"{url}/{it.name}" for it in players for round_ in ROUNDS}
    cluster = Cluster(program, folder, endpoints)
    relays, dead, plays = Relays(cluster), reserve_port(), []
    connect = {"do": "connect", "addresses": [f"http://{address(dead)}", *relays.addresses]}
    try:
        cluster.heal()
        for player in players:
            player.handler = player.ask({**connect, "token": TOKEN, "secret": SECRET})["handler"]
        for round_ in ROUNDS:
            # A player that has failed may be in any state.
            failed = {play.player for play in plays if play.failure}
            if now := [Play(player, round_, cluster) for player in players if player not in failed]:
                play_round(now, cluster, relays, round_ == "faults")
            plays += now
    finally:
        cluster.stop()
    return sum(not play.failure for play in plays)


def main():
    program = shutil.which(os.environ.get("QUORATE_BIN", "quorate"))
    if not program or len(sys.argv) < 2:
        sys.exit("usage: QUORATE_BIN=PROGRAM drive.py PLAYER...")
    players = [Player(os.path.abspath(it)) for it in sys.argv[1:]]
    try:
        with tempfile.TemporaryDirectory() as folder:
            passed = drive(os.path.abspath(program), players, Path(folder))
    finally:
        for player in players:
            player.end()
    failed = len(players) * len(ROUNDS) - passed
    print(f"test result: {'FAILED' if failed else 'ok'}. {passed} passed; {failed} failed;")
    sys.exit(1 if failed else 0)


main()
