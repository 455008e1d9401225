"""A real mail server, and a stand-in for the bots of three chats that checks keys, signatures and the rate.

Arguments: the port for SMTP, the port for HTTP, and the one secret. Each line of input prints all that has come.
"""
import base64
import email.policy
import hmac
import json
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit

from aiosmtpd.controller import Controller

SECRET, got = sys.argv[3], []


class Mail:
    async def handle_DATA(self, server, session, envelope):
        if envelope.rcpt_tos[0].startswith("gone@"):
            return "550 5.1.1 No such mailbox"
        mail = email.message_from_bytes(envelope.content, policy=email.policy.default)
        got.append({"line": f"mail {envelope.rcpt_tos[0]} {mail['subject']}", "text": mail.get_content()})
        return "250 OK"


def signed(key, text):
    return base64.b64encode(hmac.digest(key.encode(), text.encode(), "sha256")).decode()


class Bot(BaseHTTPRequestHandler):
    def do_POST(self):
        url, now = urlsplit(self.path), time.time()
        chat, query = url.path.split("/")[1], dict(parse_qsl(url.query))
        body = json.loads(self.rfile.read(int(self.headers["content-length"])))
        if chat == "dingtalk":
            right = query["access_token"] == SECRET and query["sign"] == signed(SECRET, f"{query['timestamp']}\n{SECRET}")
            right &= abs(int(query["timestamp"]) / 1000 - now) < 3600
            text = f"{body['at']['atUserIds'][0]} {body['text']['content']}"
        elif chat == "wecom":
            right, text = query["key"] == SECRET, f"{body['text']['mentioned_list'][0]} {body['text']['content']}"
        else:
            right = url.path == f"/feishu/{SECRET}" and body["sign"] == signed(f"{body['timestamp']}\n{SECRET}", "")
            right &= abs(int(body["timestamp"]) - now) < 3600
            text = body["content"]["text"]
        right &= sum(it["line"].startswith(chat) and it["at"] > now - 60 for it in got) < 20
        got.append({"line": f"{chat} {text.splitlines()[0] if right else 'WRONG'}", "text": text, "at": now})
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"code" if chat == "feishu" else "errcode": int(not right)}).encode())

    def log_message(self, *_):
        pass


Controller(Mail(), hostname="127.0.0.1", port=int(sys.argv[1]), ready_timeout=60).start()
ThreadingHTTPServer.request_queue_size = 128
threading.Thread(target=ThreadingHTTPServer(("127.0.0.1", int(sys.argv[2])), Bot).serve_forever, daemon=True).start()
for _ in sys.stdin:
    print("=", json.dumps(got))
