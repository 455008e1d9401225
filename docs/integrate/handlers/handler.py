#!/usr/bin/env python3
"""A complete handler: it keeps a budget. docs/integrate/events.md explains it.

    python3 handler.py PORT FILE      with HANDLER_SECRET set, it checks signatures
"""
import base64, hmac, json, os, sqlite3, sys, time
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

PORT, FILE, SECRET = int(sys.argv[1]), sys.argv[2], os.environ.get("HANDLER_SECRET")
STATES = {"try": "reserved", "confirm": "booked", "cancel": "cancelled", "call": "paid", "notify": "noted"}


def handle(db, event):
    """Runs in one transaction, so the key and the booking are stored together or not at all."""
    key, phase = event["event_key"], event["phase"]
    amount = 0 if event.get("decision") == "reject" else (event.get("variables") or {}).get("amount", 0)
    (known,) = db.execute("select state from books where key = ?", [key]).fetchone() or [None]
    if phase == "try" and known == "cancelled":
        return {"alertMessage": "This try was cancelled."}
    if phase == "try" and amount > 10_000:
        return {"alertMessage": "There is no budget for this amount."}
    # A known key acts no more. Only a reservation can still be confirmed, and it or a payment cancelled.
    if known is None or (known == "reserved" and phase != "try") or (known, phase) == ("paid", "cancel"):
        is_refund = phase == "call" and "undoes" in (event.get("variables") or {})
        operation = event.get("operation_key", key)  # A newer call for the same operation replaces the older one.
        db.execute("update books set state = 'cancelled' where operation = ?", [operation])
        db.execute("replace into books values (?, ?, ?, ?)", [key, "refunded" if is_refund else STATES[phase], amount, operation])
    if phase == "try" and amount > 1_000:
        return {"alertMessage": "This is more than usual.", "weakBlock": True}
    return {"outcome": "paid", "variables": {"receipt": key}} if phase == "call" else {}


def is_signed(headers, body):
    sent = headers.get("webhook-timestamp", "")
    signed = f"{headers['webhook-id']}.{sent}.".encode() + body
    wanted = b"v1," + base64.b64encode(hmac.digest(SECRET.encode(), signed, "sha256"))
    return hmac.compare_digest(wanted, headers.get("webhook-signature", "").encode()) and abs(time.time() - int(sent)) < 300


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["content-length"]))
        if SECRET and not is_signed(self.headers, body):
            return self.answer(401, {})
        with closing(sqlite3.connect(FILE)) as db, db:
            db.execute("begin immediate")
            answer = handle(db, json.loads(body)["data"])
        self.answer(200, answer)

    def do_GET(self):
        with closing(sqlite3.connect(FILE)) as db:
            sums = db.execute("select state, sum(amount) from books where state != 'cancelled' group by state")
            self.answer(200, dict(sums))

    def answer(self, status, value):
        self.send_response(status)
        self.send_header("content-type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(value, sort_keys=True, separators=",:").encode())


with closing(sqlite3.connect(FILE)) as db:
    db.execute("create table if not exists books (key primary key, state, amount, operation)")
ThreadingHTTPServer.request_queue_size = 256
ThreadingHTTPServer(("127.0.0.1", PORT), Handler).serve_forever()
