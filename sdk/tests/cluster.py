"""Three real nodes, and what stands between them and the players: relays that can lose replies."""

import ctypes
import json
import signal
import socket
import subprocess
import sys
import threading
import time
import urllib.request
from contextlib import suppress
from http.client import HTTPException

TOKEN = "the-root-token-of-the-scenario-0123456789"
SECRET = "whsec_c2NlbmFyaW8tc2VjcmV0LTAxMjM0NTY3ODk="
NODES = (1, 2, 3)
PARTITIONS = (0, 1)
WAIT_SECONDS_MAX = 180

direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def wait_for(what, condition):
    """The first true value of `condition`, which may also fail for a while."""
    end, last = time.monotonic() + WAIT_SECONDS_MAX, None
    while time.monotonic() < end:
        try:
            if value := condition():
                return value
        except (OSError, HTTPException) as error:
            last = error
        time.sleep(0.1)
    raise AssertionError(f"waited in vain for {what}" + (f": {last}" if last else ""))


def background(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


def reserve_port():
    """A socket that refuses connections, and whose port only a listener with SO_REUSEADDR can take."""
    reserved = socket.socket()
    reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    reserved.bind(("127.0.0.1", 0))
    return reserved


def address(of):
    return f"127.0.0.1:{of.getsockname()[1]}"


class Cluster:
    """Only the main thread may start nodes, because they end with the thread that started them."""

    def __init__(self, program, folder, endpoints):
        self.program, self.folder, self.running = program, folder, {}
        self.ports = {node: {use: reserve_port() for use in ("client", "peer", "admin")} for node in NODES}
        (folder / "token").write_text(TOKEN)
        (folder / "secret").write_text(SECRET)
        peers = ", ".join(f'{{ id = {node}, address = "{address(self.ports[node]["peer"])}" }}' for node in NODES)
        for node in NODES:
            lines = [
                f'node = {{ id = {node}, data = "data-{node}" }}',
                f'cluster = {{ id = "scenario", partitions = {len(PARTITIONS)}, peers = [{peers}] }}',
                *(f'listen.{use} = "{address(port)}"' for use, port in self.ports[node].items()),
                'access.root_token_file = "token"',
                'outbound.allow_networks = ["127.0.0.1"]',
                *(
                    f'endpoints.{name} = {{ url = "{url}", secret = {{ file = "secret" }}, timeout_ms = 60000 }}'
                    for name, url in endpoints.items()
                ),
            ]
            (folder / f"node-{node}.toml").write_text("\n".join(lines))

    def heal(self):
        """Starts the nodes that are down, and waits until all have caught up."""
        prctl = ctypes.CDLL(None).prctl if sys.platform == "linux" else lambda *_: None
        for node in set(NODES) - set(self.running):
            with open(self.folder / f"node-{node}.log", "ab") as log:
                self.running[node] = subprocess.Popen(
                    [self.program, "server", "--config", f"node-{node}.toml"],
                    cwd=self.folder, stdout=log, stderr=log,
                    preexec_fn=lambda: prctl(1, signal.SIGKILL),  # PR_SET_PDEATHSIG
                )
        wait_for("three ready nodes", lambda: all(self.is_ready(node) for node in NODES))

    def is_ready(self, node):
        assert self.running[node].poll() is None, (self.folder / f"node-{node}.log").read_text()[-2000:]
        with direct.open(f"http://{address(self.ports[node]['admin'])}/health/ready", timeout=10):
            return True

    def kill_leader(self, partition):
        leader = wait_for("a leader", lambda: self.get("cluster/status")["partitions"][partition]["leader"])
        self.kill(leader)

    def kill(self, node):
        process = self.running.pop(node)
        process.kill()
        process.wait()

    def stop(self):
        for node in list(self.running):
            self.kill(node)

    def get(self, path):
        def ask():
            url = f"http://{address(self.ports[min(self.running)]['client'])}/v1/{path}"
            request = urllib.request.Request(url, headers={"Authorization": f"Bearer {TOKEN}"})
            with direct.open(request, timeout=30) as reply:
                return json.load(reply)

        return wait_for(path, ask)

    def facts(self, definition):
        found = []
        for partition in PARTITIONS:
            page = {"next_after": 0, "truncated": True}
            while page["truncated"]:
                page = self.get(f"feed?partition={partition}&after={page['next_after']}&definition_key={definition}")
                found += page["entries"]
        return found


class Relays:
    """A port for each node that passes bytes on, so it serves REST and gRPC alike."""

    def __init__(self, cluster):
        self.is_holding, self.connections, self.addresses = False, [], []
        self.lock = threading.Lock()
        for node in NODES:
            listener = socket.create_server(("127.0.0.1", 0))
            self.addresses.append(f"http://{address(listener)}")
            background(self.accept, listener, cluster.ports[node]["client"].getsockname())

    def hold_replies(self):
        self.is_holding = True

    def lose_replies(self):
        with self.lock:
            cut(*self.connections)
            self.is_holding, self.connections = False, []

    def accept(self, listener, target):
        while True:
            player, _ = listener.accept()
            try:
                node = socket.create_connection(target)
            except OSError:
                player.close()
                continue
            for it in (player, node):
                it.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            with self.lock:
                self.connections += [player, node]
            background(self.copy, player, node, False)
            background(self.copy, node, player, True)

    def copy(self, source, sink, is_reply):
        with suppress(OSError):
            while data := source.recv(65536):
                if not (is_reply and self.is_holding):
                    sink.sendall(data)
        cut(source, sink)


def cut(*connections):
    for it in connections:
        with suppress(OSError):
            it.shutdown(socket.SHUT_RDWR)
