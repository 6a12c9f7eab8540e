"""A shop's first page: the products from PostgreSQL, and a visit counter from Redis."""

import os
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg2
import redis

GREETING = "Welcome to the shop"

cache = redis.from_url(os.environ["REDIS_URL"], socket_connect_timeout=0.5, socket_timeout=2)


def products() -> list[str]:
    with closing(psycopg2.connect(os.environ["DATABASE_URL"])) as db, db.cursor() as cursor:
        cursor.execute("select name from products order by name")
        return [name for (name,) in cursor]


def visit() -> str:
    try:
        return f"You are visitor {cache.incr('visits')}."
    except redis.RedisError:
        return "The visit counter is unavailable."


class Page(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        body = f"{GREETING}. We sell {' and '.join(products())}. {visit()}\n".encode()
        self.send_response(200)
        self.send_header("Content-Type", "text/plain; charset=utf-8")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


ThreadingHTTPServer(("", 8000), Page).serve_forever()
