// An application that stores numbered orders in SQLite, or in PostgreSQL through a pool, and can misbehave on request.

const DOCKERFILE = `FROM docker.io/library/debian:12-slim
RUN apt-get update && apt-get install -y --no-install-recommends python3-psycopg2 && rm -rf /var/lib/apt/lists/*
COPY app.py /
CMD ["python3", "/app.py"]
`;

/** Like many applications, it fails a request whose pooled connection has been closed, and ends at SIGTERM at once. */
const PROGRAM = `import os, random, sqlite3, threading, time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from psycopg2.pool import ThreadedConnectionPool

time.sleep(float(os.environ.get("START_SECONDS", 0)))
if "EXIT_SECONDS" in os.environ:
    threading.Timer(float(os.environ["EXIT_SECONDS"]), os._exit, [1]).start()

URL = os.environ.get("DATABASE_URL")
pool = URL and ThreadedConnectionPool(4, 4, URL)
file = None if pool else sqlite3.connect(os.environ.get("FILE", ":memory:"), check_same_thread=False)
turns = threading.Semaphore(4 if pool else 1)


def query(text):
    with turns:
        db = pool.getconn() if pool else file
        try:
            cursor = db.cursor()
            cursor.execute(text)
            rows = cursor.fetchall() if cursor.description else []
            db.commit()
            return rows
        finally:
            if pool:
                pool.putconn(db)


class Page(BaseHTTPRequestHandler):
    def answer(self, work):
        try:
            if random.random() < float(os.environ.get("FAILING", 0)):
                raise RuntimeError("this release is broken")
            status, text = 200, work()
        except Exception as error:
            status, text = 500, str(error)
        self.send_response(status)
        self.send_header("Content-Length", str(len(text.encode())))
        self.end_headers()
        self.wfile.write(text.encode())

    def do_GET(self):
        numbers = lambda: " ".join(str(number) for (number,) in query("select number from orders"))
        self.answer(numbers if self.path == "/orders" else lambda: "open")

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        store = lambda: str(query(f"insert into orders values ({int(body)})"))
        self.answer((lambda: str(len(body))) if self.path == "/upload" else store)

    def log_message(self, *args):
        pass


if not pool:
    query("pragma journal_mode = wal")
query("create table if not exists orders (number integer)")
ThreadingHTTPServer.request_queue_size = 1024
ThreadingHTTPServer(("", 8000), Page).serve_forever()
`;

export const hostOf = (project: string): string => `${project}.test`;

/** The files of a project in a folder of its name. `web` has further keys of that service. */
export function projectFiles(
  name: string,
  web: object,
  { services = {}, ...more }: { readonly services?: object; readonly volumes?: object } = {},
): Readonly<Record<string, string>> {
  const { 'x-skein': settings, ...keys } = web as { readonly 'x-skein'?: object };
  const own = {
    build: '.',
    init: true,
    restart: 'always',
    ...keys,
    'x-skein': { host: hostOf(name), port: 8000, ...settings },
  };
  return {
    [`${name}/Dockerfile`]: DOCKERFILE,
    [`${name}/.dockerignore`]: 'compose.yaml\n',
    [`${name}/app.py`]: PROGRAM,
    [`${name}/compose.yaml`]: JSON.stringify({
      name,
      services: { web: own, ...services },
      ...more,
    }),
  };
}
