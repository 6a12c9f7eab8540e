"""The shop's worker: computes the checksum of each uploaded photo."""

import hashlib
import os
import time
from contextlib import closing
from pathlib import Path

import psycopg2

while True:
    time.sleep(1)
    try:
        with closing(psycopg2.connect(os.environ["DATABASE_URL"])) as db, db, db.cursor() as cursor:
            cursor.execute("select name from photos where checksum is null for update skip locked")
            for (name,) in cursor.fetchall():
                checksum = hashlib.sha256(Path("/uploads", name).read_bytes()).hexdigest()
                cursor.execute("update photos set checksum = %s where name = %s", (checksum, name))
    except psycopg2.OperationalError as error:
        print(f"waiting for the database: {error}", flush=True)
