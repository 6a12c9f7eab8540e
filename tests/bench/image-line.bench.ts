// How often a large image leaves its registry when many machines start it at once.
//
//   node dist/tests/bench/image-line.bench.js [--machines 10] [--megabytes 500]
//
// Each machine has a network, a containerd and a whole peer of its own, and keeps the image in memory. The bytes are counted
// by the registry. Ends with code 1 if any part was fetched twice. Needs root on Debian.

import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs, promisify } from 'node:util';
import type { ApiList } from '../../cli/client/watch.ts';
import { createRegistry } from '../containerd/image-registry.ts';
import { machineTrouble, type Machine } from '../containerd/machine.ts';
import { isReady, PODS_PATH, temporaryDirectory } from '../e2e/cluster.ts';
import { startMachineZone, type MachineZone } from '../e2e/machine-zone.ts';
import { insist } from '../e2e/small-zone.ts';

const run = promisify(execFile);
const { values: options } = parseArgs({
  options: {
    machines: { type: 'string', default: '10' },
    megabytes: { type: 'string', default: '500' },
  },
});
const [machines, megabytes] = [Number(options.machines), Number(options.megabytes)];

const PORT = 5001;
const LAYERS = 5;
const PARTS = 20;
const LOOK_MS = 1_000;
/** Only ends a hang. */
const PULL_LIMIT_MS = 30 * 60_000;

const say = (line: string): void => void process.stderr.write(`${line}\n`);

/** Busybox, plus layers of incompressible random data. */
async function pushImage({ inside, image, address }: Machine, directory: string): Promise<void> {
  const there = (...words: readonly string[]) => run(inside[0]!, [...inside.slice(1), ...words]);
  const layout = `${join(directory, 'layout')}:large`;
  const plain = ['--src-tls-verify=false', '--dest-tls-verify=false'];
  await there('skopeo', 'copy', ...plain, `docker://${image('pause:1')}`, `oci:${layout}`);
  const [parts, layer] = [join(directory, 'parts'), join(directory, 'layer.tar')];
  mkdirSync(parts);
  const names = Array.from({ length: PARTS }, (_, index) => String(index));
  for (let at = 0; at < LAYERS; at++) {
    for (const name of names) {
      writeFileSync(join(parts, name), randomBytes(Math.ceil((megabytes * 1e6) / LAYERS / PARTS)));
    }
    // All parts are one file when they are unpacked, so that the machines need half the memory.
    await run('tar', ['-cf', layer, '-C', parts, '--transform=s/.*/chance/', ...names]);
    await run('umoci', ['raw', 'add-layer', '--image', layout, layer]);
  }
  await there('skopeo', 'copy', ...plain, `oci:${layout}`, `docker://${address}:${PORT}/large:1`);
  for (const path of [parts, layer]) rmSync(path, { recursive: true });
}

const podOn = (node: string): string => `
apiVersion: v1
kind: Pod
metadata: { name: on-${node} }
spec:
  nodeName: ${node}
  terminationGracePeriodSeconds: 1
  tolerations: [{ operator: Exists }]
  containers: [{ name: main, image: 'registry.test/large:1' }]
`;

/** Returns the ms until all are ready. */
async function startPods(zone: MachineZone, address: string, isOver: AbortSignal): Promise<number> {
  const mirror = `registry.test=http://${address}:${PORT}`;
  await insist(() => zone.skein('peer-1', ['images', 'set', '--mirror', mirror]));
  const beganMs = performance.now();
  await insist(() => zone.skein('peer-1', ['apply', '-f', '-'], zone.names.map(podOn).join('---')));
  for (let told = 0; told < machines;) {
    await delay(LOOK_MS, undefined, { signal: isOver });
    const pods = await zone
      .at('peer-1')
      .json<ApiList>({ path: PODS_PATH })
      .catch(() => undefined);
    const ready = pods?.items.filter(isReady).length ?? told;
    if (ready !== told) say(`${ready} of ${machines} pods are ready`);
    told = ready;
  }
  return Math.round(performance.now() - beganMs);
}

/** For each blob, the bytes of each answer that had some of it. */
function sentBlobs(log: string): ReadonlyMap<string, readonly number[]> {
  const sent = new Map<string, number[]>();
  for (const line of log.split('\n')) {
    const digest = /response completed.*method=GET.*\/blobs\/(\S+)/.exec(line)?.[1];
    const bytes = Number(/http\.response\.written=(\d+)/.exec(line)?.[1]);
    if (digest !== undefined) sent.set(digest, [...(sent.get(digest) ?? []), bytes]);
  }
  return sent;
}

async function measure(zone: MachineZone, directory: string, isOver: AbortSignal): Promise<void> {
  const first = zone.machineOf('peer-1');
  const { inside, address: host } = first;
  const storage = join(directory, 'storage');
  const registry = createRegistry({
    inside,
    host,
    port: PORT,
    directory,
    storage,
    isReadOnly: false,
  });
  await registry.start();
  try {
    await pushImage(first, directory);
    say(`${machines} peers are ready, and the registry has the image`);
    const loadBefore = Number(loadavg()[0]!.toFixed(2));
    const allReadyMs = await startPods(zone, host, isOver);
    const sent = [
      ...sentBlobs(readFileSync(join(directory, `registry-${PORT}.log`), 'utf8')).values(),
    ];
    const imageBytes = sent.reduce((sum, answers) => sum + Math.max(...answers), 0);
    const sentBytes = sent.flat().reduce((sum, bytes) => sum + bytes, 0);
    console.log(
      `${machines} machines run an image of ${(imageBytes / 1e6).toFixed(0)} MB after ${(allReadyMs / 1_000).toFixed(0)} s: it left the registry ${(sentBytes / imageBytes).toFixed(2)} times`,
    );
    const figures = { machines, imageBytes, sentBytes, allReadyMs };
    console.log(JSON.stringify({ bench: 'image-line', loadBefore, ...figures }));
    if (sentBytes !== imageBytes) process.exitCode = 1;
  } finally {
    await registry.kill();
  }
}

if (!Number.isInteger(machines) || machines < 2 || !(megabytes > 0)) {
  throw new Error('--machines must be a whole number from 2 on, and --megabytes more than 0');
}
const trouble = await machineTrouble();
if (trouble !== undefined) throw new Error(`no machines with containerd: ${trouble}`);
const ending = new AbortController();
// Engines would outlive this program.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => ending.abort(signal));
setTimeout(() => ending.abort('it took too long'), PULL_LIMIT_MS).unref();
const zone = await startMachineZone(machines);
const { path, remove } = temporaryDirectory();
try {
  await measure(zone, path, ending.signal);
} finally {
  await zone.end().finally(remove);
}
