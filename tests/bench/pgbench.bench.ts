// pgbench on a replicated volume, beside a local volume, which is a plain directory on the same disk.
//
//   node dist/tests/bench/pgbench.bench.js [--rounds 3] [--seconds 10]
//
// One pod mounts both volumes, on a kernel of its own with DRBD. It runs PostgreSQL and pgbench's default transaction on
// each volume in turn, over a Unix socket. Each commit is flushed. Needs root on Debian.

import { rmSync } from 'node:fs';
import { loadavg } from 'node:os';
import { parseArgs } from 'node:util';
import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.d.ts';
import { findCondition } from '../../actors/kinds/meta/conditions.ts';
import { REPLICATED } from '../../actors/objects/storage/replicated-volumes.ts';
import { kernelTrouble } from '../e2e/kernels/kernel-network.ts';
import { startKernelZone, THIRD_PEER, type KernelZone } from '../e2e/kernels/kernel-zone.ts';
import { insist } from '../e2e/small-zone.ts';
import { until } from '../until.ts';
import {
  createEmptyDatabase,
  POSTGRESQL,
  postgresPrograms,
  postgresUser,
} from './power-cut/database.ts';

const { values: options } = parseArgs({
  options: { rounds: { type: 'string', default: '3' }, seconds: { type: 'string', default: '10' } },
});
const [rounds, seconds] = [Number(options.rounds), Number(options.seconds)];
if (![rounds, seconds].every((one) => Number.isInteger(one) && one > 0))
  throw new Error('--rounds and --seconds must be whole numbers from 1 on');

/** Each is also the name of a claim, and of its mount point. */
const CLASSES = ['skein-local', 'replicated'] as const;
const CLIENTS = [1, 4] as const;
/** As many branches as clients, or they would mostly wait for each other's locks. */
const SCALE = 4;

interface Run {
  readonly storageClass: string;
  readonly clients: number;
  readonly transactionsPerSecond: number;
  readonly load: number;
}

const claimManifest = (name: string): string => `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: ${name} }
spec:
  storageClassName: ${name}
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 384Mi } }
`;

const podManifest = (): string => `
apiVersion: v1
kind: Pod
metadata: { name: db }
spec:
  nodeSelector: { kubernetes.io/hostname: one }
  securityContext: { runAsUser: ${postgresUser()} }
  volumes: [${CLASSES.map((name) => `{ name: ${name}, persistentVolumeClaim: { claimName: ${name} } }`).join()}]
  containers:
    - name: postgres
      image: postgres
      command: [sleep, infinity]
      volumeMounts: [${CLASSES.map((name) => `{ name: ${name}, mountPath: /${name} }`).join()}]
`;

/** Runs pgbench against a server on that volume, which runs only meanwhile. Resolves to pgbench's output. */
async function runPgbench(zone: KernelZone, volume: string, flags: string): Promise<string> {
  const script = `PATH=${postgresPrograms()}:$PATH
    cd "$SKEIN_ROOT/${volume}"
    [ -d db ] || cp -a ${emptyDatabase} db
    pg_ctl start -D db -l log -o "-h '' -k /tmp -c shared_buffers=64MB"
    pgbench -h /tmp ${flags} postgres
    pg_ctl stop -D db
    sync -f .`;
  const { code, out, err } = await zone.skein(THIRD_PEER, [
    'exec',
    'db',
    '--',
    'sh',
    '-ec',
    script,
  ]);
  if (code !== 0) throw new Error(`pgbench failed on ${volume}:\n${out}${err}`);
  return out;
}

/** With one replica, the volume would be faster than it is. The time shows an interruption that is over. */
async function replicatedSince(zone: KernelZone): Promise<string | undefined> {
  const path = '/api/v1/namespaces/default/persistentvolumeclaims/replicated';
  const { status } = await zone.at(THIRD_PEER).json<PersistentVolumeClaim>({ path });
  const condition = findCondition(status?.conditions, REPLICATED);
  return condition?.status === 'True' ? (condition.lastTransitionTime ?? '') : undefined;
}

async function measure(zone: KernelZone): Promise<readonly Run[]> {
  const manifests = [...CLASSES.map(claimManifest), podManifest()].join('---');
  await insist(() => zone.skein(THIRD_PEER, ['apply', '-f', '-'], manifests));
  await insist(() => zone.skein(THIRD_PEER, ['exec', 'db', '--', 'true']));
  await until('two replicas', async () => (await replicatedSince(zone)) !== undefined);
  for (const volume of CLASSES) await runPgbench(zone, volume, `--initialize --scale=${SCALE}`);
  const since = await replicatedSince(zone);
  const runs: Run[] = [];
  for (let round = 1; round <= rounds; round++) {
    for (const clients of CLIENTS) {
      for (const storageClass of CLASSES) {
        const out = await runPgbench(zone, storageClass, `--client=${clients} --time=${seconds}`);
        if (since === undefined || (await replicatedSince(zone)) !== since)
          throw new Error('the volume has lost a replica: repeat this with less other work');
        const transactionsPerSecond = Math.round(Number(/^tps = (\S+)/m.exec(out)![1]));
        const load = Number(loadavg()[0]!.toFixed(1));
        runs.push({ storageClass, clients, transactionsPerSecond, load });
        console.log(
          `round ${round}, ${storageClass}, --client=${clients}: ${transactionsPerSecond} transactions a second, load ${load}`,
        );
      }
    }
  }
  return runs;
}

const trouble = await kernelTrouble(POSTGRESQL);
if (trouble !== undefined) throw new Error(`no machines with kernels of their own: ${trouble}`);
const loadBefore = Number(loadavg()[0]!.toFixed(2));
const emptyDatabase = createEmptyDatabase();
process.on('exit', () => rmSync(emptyDatabase, { recursive: true }));
const zone = await startKernelZone();
// Kernels would outlive this program.
const interrupted = new Promise<never>((_, reject) => {
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => reject(new Error(signal)));
});
try {
  const runs = await Promise.race([measure(zone), interrupted]);
  console.log(JSON.stringify({ bench: 'pgbench', loadBefore, seconds, runs }));
} finally {
  await zone.end();
}
