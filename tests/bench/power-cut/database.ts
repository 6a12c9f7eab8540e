// Debian's PostgreSQL as a StatefulSet on a replicated claim, and a client of its Service that records acknowledged
// commits.

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, existsSync, mkdtempSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { run } from '../../e2e/cluster.ts';

const VERSIONS = '/usr/lib/postgresql';
export const NODE_PORT = 30432;
const RETRY_MS = 200;
/** Of a row. Each has a checksum of its number, too, so that a wrong one is seen. */
const ROW_BYTES = 1_024;

export const POSTGRESQL = { name: 'postgresql', holds: VERSIONS };

/** The directory of PostgreSQL's programs. */
export const postgresPrograms = (): string =>
  readdirSync(VERSIONS)
    .map((version) => `${VERSIONS}/${version}/bin`)
    .findLast((place) => existsSync(`${place}/postgres`))!;

export const postgresUser = (): string =>
  execFileSync('id', ['-u', 'postgres'], { encoding: 'utf8' }).trim();

/** Runs initdb on this machine's kernel, where it is many times faster. Pods copy the result, and the caller deletes it. */
export function createEmptyDatabase(): string {
  const path = mkdtempSync(join(tmpdir(), 'skein-initdb-'));
  const uid = Number(postgresUser());
  chownSync(path, uid, 0);
  const flags = ['--auth=trust', '--data-checksums', '--no-locale', '--no-sync'];
  execFileSync(`${postgresPrograms()}/initdb`, [...flags, path], { uid, cwd: path });
  return path;
}

/** With the settings that PostgreSQL comes with: each commit is flushed. */
export function databaseManifest(): string {
  return `
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      securityContext: { runAsUser: ${postgresUser()} }
      containers:
        - name: postgres
          image: postgres
          command: [sh, -ec]
          args:
            - |
              cd "$SKEIN_ROOT/data"
              if [ ! -d db ]; then
                rm -rf new
                ${postgresPrograms()}/initdb --auth=trust --data-checksums --no-locale --no-sync new
                sync -f new
                mv new db
                sync .
              fi
              chmod 700 db
              # Its number may be that of another process on this machine.
              rm -f db/postmaster.pid
              exec ${postgresPrograms()}/postgres -D db -h "$SKEIN_POD_IP" -p "$SKEIN_PORT_SQL" -k '' -c shared_buffers=16MB
          ports: [{ name: sql, containerPort: 5432 }]
          readinessProbe: { tcpSocket: { port: sql }, periodSeconds: 1 }
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        storageClassName: replicated
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 256Mi } }
---
apiVersion: v1
kind: Service
metadata: { name: db }
spec:
  type: NodePort
  selector: { app: db }
  ports: [{ port: 5432, targetPort: sql, nodePort: ${NODE_PORT} }]
`;
}

export interface Customer {
  /** The numbers of the rows whose commit was acknowledged. */
  readonly acknowledged: readonly number[];
  /** Writes row after row, unless it does so already. Resolves once its connection has had a commit. */
  readonly write: () => Promise<void>;
  /** Gives the connection up. Resolves once all that came over it is counted. */
  readonly hangUp: () => Promise<void>;
  /** Those that were acknowledged, and are not in the database as they were written. */
  readonly lost: () => Promise<readonly number[]>;
}

/** `beside` runs a program on the machine whose node port the client uses, at `address`. */
export function createCustomer(
  beside: readonly string[],
  address: string,
  isOver: AbortSignal,
  { pauseMs = 0 }: { readonly pauseMs?: number } = {},
): Customer {
  const place = `host=${address} port=${NODE_PORT} user=postgres sslmode=disable connect_timeout=10`;
  const [program, ...words] = [
    ...beside,
    `${postgresPrograms()}/psql`,
    '-XqAt',
    '-vON_ERROR_STOP=1',
    place,
  ];
  const content = `repeat(md5(n::text), ${ROW_BYTES / 32})`;
  const acknowledged: number[] = [];
  let serial = 0;
  let isWriting = false;
  let hangUp = (): Promise<void> => Promise.resolve();
  isOver.addEventListener('abort', () => void hangUp());

  /** Resolves at the first commit, or when the connection ends before one. */
  const connect = (): Promise<void> => {
    const psql = spawn(program, words, { stdio: ['pipe', 'pipe', 'ignore'] });
    const closed = once(psql, 'close').then(() => void (isWriting = false));
    hangUp = () => {
      psql.kill('SIGKILL');
      return closed;
    };
    const insert = (): boolean =>
      psql.stdin.write(
        `insert into rows select n, ${content} from (values (${++serial})) as one(n) returning n;\n`,
      );
    psql.stdin.on('error', () => undefined);
    psql.stdin.write('create table if not exists rows (n int primary key, content text);\n');
    insert();
    return new Promise((resolve) => {
      // psql prints a result only after the server has said that it is committed.
      createInterface({ input: psql.stdout }).on('line', (line) => {
        acknowledged.push(Number(line));
        isWriting = true;
        resolve();
        if (pauseMs === 0) insert();
        else setTimeout(insert, pauseMs);
      });
      void closed.then(resolve);
    });
  };

  return {
    acknowledged,
    write: async () => {
      if (isWriting) return;
      for (;;) {
        await connect();
        if (isWriting) return;
        await delay(RETRY_MS, undefined, { signal: isOver });
      }
    },
    hangUp: () => hangUp(),
    lost: async () => {
      const promised = [...acknowledged];
      const question = `select n from rows where content = ${content}`;
      for (;;) {
        const { code, out } = await run(program, [...words, '-c', question]);
        const there = new Set(out.split('\n').map(Number));
        if (code === 0) return promised.filter((number) => !there.has(number));
        await delay(RETRY_MS, undefined, { signal: isOver });
      }
    },
  };
}
