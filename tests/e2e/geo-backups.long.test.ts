// A chain of backups that was taken under a writing PostgreSQL restores a lost cluster, and passes pg_amcheck.

import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { lockFor } from '../../actors/index.ts';
import { whyNoBtrfs } from '../../actors/node/storage/btrfs/btrfs-program.ts';
import { skipBecause } from '../skip-because.ts';
import { somePorts } from '../some-ports.ts';
import { eventually } from '../until.ts';
import { backUpNow } from './backup-chain.ts';
import { temporaryDirectory } from './cluster.ts';
import { createSmallZone, insist } from './small-zone.ts';

const BIN = '/usr/lib/postgresql/15/bin';
const PASSPHRASE = 'a passphrase for tests';
const LINKS = 4;
const BALANCED = `select count(distinct total) from (select sum(abalance) total from pgbench_accounts
  union all select sum(bbalance) from pgbench_branches union all select sum(delta) from pgbench_history) sums`;

const manifest = (port: number): string => `
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      terminationGracePeriodSeconds: 1
      securityContext: { runAsUser: 65534, runAsGroup: 65534 }
      containers:
        - name: main
          image: none
          command:
            - sh
            - -ec
            - |
              cd $SKEIN_ROOT
              test -e data/db || ${BIN}/initdb -N -k -A trust -U postgres data/db
              rm -f data/db/postmaster.pid
              exec ${BIN}/postgres -D data/db -k '' -h 127.0.0.1 -p ${port} -c shared_buffers=4MB
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { storageClassName: geo-replicated, accessModes: [ReadWriteOnce], resources: { requests: { storage: 400Mi } } }
`;

describe('backups of a geo-replicated volume under a writing PostgreSQL', () => {
  it('restore a lost cluster with every transaction that was committed before the last one', async function () {
    skipBecause(this, 'Btrfs', await whyNoBtrfs());
    skipBecause(this, 'PostgreSQL', existsSync(BIN) ? undefined : 'install postgresql-15');
    const [port] = await somePorts(1);
    const env = { PGHOST: '127.0.0.1', PGPORT: String(port), PGUSER: 'postgres' };
    const run = async (program: string, ...args: string[]): Promise<string> =>
      (await promisify(execFile)(join(BIN, program), args, { env })).stdout.trim();
    const ask = async (query: string): Promise<number> => Number(await run('psql', '-Atc', query));
    const untilRows = (least: number, table = 'pgbench_history'): Promise<number> =>
      eventually(
        () => ask(`select count(*) from ${table}`),
        (rows) => rows >= least,
      );
    const { path: directory, remove } = temporaryDirectory();
    const [to, lock] = [join(directory, 'scheduled'), await lockFor(PASSPHRASE)];
    const passphrase = `--passphrase-file=${join(directory, 'passphrase')}`;
    writeFileSync(join(directory, 'passphrase'), PASSPHRASE);
    mkdirSync(to);
    let zone = createSmallZone();
    try {
      await zone.start('old');
      await insist(() => zone.skein('old', ['apply', '-f', '-'], manifest(port!)));
      await untilRows(1, 'pg_class');
      await run('pgbench', '-qi', '-s', '2');
      // It ends when the server does.
      spawn(join(BIN, 'pgbench'), ['-n', '-c', '4', '-T', '300'], { env, stdio: 'ignore' });
      let [committed, last] = [0, ''];
      for (let link = 0; link < LINKS; link++) {
        committed = await untilRows((await untilRows(0)) + 500);
        last = await backUpNow(zone.at('old'), to, lock);
      }
      assert.ok(readdirSync(`${last}.volumes`).some((name) => name.startsWith('after+')));
      await zone.end();

      zone = createSmallZone();
      await zone.start('new', [`--restore=${last}`, passphrase, '--yes']);
      const { code, err } = await zone.skein('new', ['restore', last, '--volumes', passphrase]);
      assert.equal(code, 0, err);
      assert.ok((await untilRows(0)) >= committed);
      assert.equal(await ask(BALANCED), 1);
      await run('pg_amcheck', '--install-missing', '--heapallindexed', '--parent-check');
    } finally {
      await zone.end();
      remove();
    }
  });
});
