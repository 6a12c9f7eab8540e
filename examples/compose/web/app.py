"""A shop: products in PostgreSQL, a visit counter in Redis, and uploaded photos in a folder."""

import os
import re
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg2
import redis

GREETING = "Welcome to the shop"

cache = redis.from_url(os.environ["REDIS_URL"], socket_connect_timeout=0.5, socket_timeout=2)


def query(statement: str, *values: str) -> list[tuple]:
    with closing(psycopg2.connect(os.environ["DATABASE_URL"])) as db, db, db.cursor() as cursor:
        cursor.execute(statement, values)
        return cursor.fetchall()


def visit() -> str:
    try:
        return f"You are visitor {cache.incr('visits')}."
    except redis.RedisError:
        return "The visit counter is unavailable."


class Page(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        if self.path == "/photos":
            photos = query("select name, coalesce(checksum, 'waiting') from photos order by name")
            return self.reply(200, "\n".join(" ".join(photo) for photo in photos))
        products = [name for (name,) in query("select name from products order by name")]
        self.reply(200, f"{GREETING}. We sell {' and '.join(products)}. {visit()}")

    def do_PUT(self) -> None:
        name = self.path.removeprefix("/photos/")
        if not re.fullmatch(r"\w[\w.-]*", name):
            return self.reply(404, "Upload to /photos/NAME.")
        with open(f"/uploads/{name}", "wb") as file:
            file.write(self.rfile.read(int(self.headers["Content-Length"])))
            file.flush()
            os.fsync(file.fileno())
        query("insert into photos values (%s) on conflict (name) do update set checksum = null returning 1", name)
        self.reply(201, f"Stored {name}.")

    def reply(self, status: int, text: str) -> None:
        body = f"{text}\n".encode()
        self.send_response(status)
        self.send_header("Content-Type", "text/plain; charset=utf-8")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


ThreadingHTTPServer(("", 8000), Page).serve_forever()
