// The demo cluster of `npm start`: it comes up, a dead peer is reported and restarted, and nothing is left behind.

import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { ApiList } from '../../cli/client/watch.ts';
import { somePorts } from '../some-ports.ts';
import { skein, temporaryDirectory } from './cluster.ts';
import { startSkein, type Spoken } from './spoken-program.ts';
import { eventually } from '../until.ts';

const startFlight = (directory: string, words: readonly string[]): Spoken =>
  startSkein(directory, ['demo', ...words]);

/** The arguments, environment and open files of a process, to identify it by. '' if it has exited. */
function marksOf(pid: string): string {
  const home = `/proc/${pid}`;
  try {
    const files = readdirSync(`${home}/fd`).map((fd) => {
      try {
        return readlinkSync(`${home}/fd/${fd}`);
      } catch {
        return '';
      }
    });
    const texts = ['cmdline', 'environ'].map((name) => readFileSync(`${home}/${name}`, 'utf8'));
    return [...texts, ...files].join('\n');
  } catch {
    return '';
  }
}

/** Processes that match one of the marks: the directory for peers and keepers, the address for pods. */
function processesWith(...marks: readonly string[]): readonly string[] {
  if (process.platform !== 'linux') return [];
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name) && Number(name) !== process.pid)
    .filter((pid) => {
      const found = marksOf(pid);
      return marks.some((mark) => found.includes(mark));
    });
}

/** A keeper reports that its pod has ended before it exits itself. */
const untilNoneHas = (...marks: readonly string[]): Promise<unknown> =>
  eventually(
    () => Promise.resolve(processesWith(...marks)),
    (left) => left.length === 0,
  );

describe('npm start', function () {
  let directory = '';
  let remove = (): void => undefined;
  let ports: readonly string[] = [];
  after(() => remove());
  before(async () => {
    ({ path: directory, remove } = temporaryDirectory());
    const [mesh, , , api] = await somePorts(6);
    ports = [`--mesh-port=${mesh}`, `--api-port=${api}`];
  });

  it('brings the example up, tells of a dead peer, brings it back, and leaves nothing running', async () => {
    const flight = startFlight(directory, ports);
    let addresses: readonly string[] = [];
    try {
      await flight.says(/the service answers from 3 different pods/);
      const [, pid] = await flight.says(/kill -9 (\d+)/);
      await flight.says(/Ctrl-C here stops/);
      const kubeconfig = join(directory, '.skein', 'kubeconfig');
      const pods = await skein(['get', 'pods', '-o', 'json', '--kubeconfig', kubeconfig]);
      const { items } = JSON.parse(pods.out) as ApiList;
      addresses = items.map(({ status }) => `SKEIN_POD_IP=${String(status?.['podIP'])}\0`);
      assert.equal(addresses.length, 3, pods.err);
      if (process.platform === 'linux') {
        assert.equal(processesWith(...addresses).length, 3, 'one process for each pod');
        // Three peers, and a keeper for each pod.
        assert.ok(processesWith(directory).length >= 6, 'peers and keepers are seen');
      }
      process.kill(Number(pid), 'SIGKILL');
      await flight.says(/peer-3 \(pid \d+\) was killed by SIGKILL/);
      flight.child.stdin?.write('\n');
      await flight.says(/starting peer-3 again[\s\S]*peer-3 is ready/);
    } finally {
      flight.child.kill('SIGINT');
    }
    assert.equal(await flight.exited, 0, flight.text());
    assert.match(flight.text(), /ended\n$/);
    await untilNoneHas(directory, ...addresses);
  });

  it('starts again from its data, also after it was killed', async () => {
    const flight = startFlight(directory, []);
    await flight.says(/the service answers from 3 different pods/);
    assert.match(flight.text(), /service\/hello unchanged/);
    flight.child.kill('SIGKILL');
    await flight.exited;
    const again = await startWhenFree(directory);
    again.child.kill('SIGTERM');
    assert.equal(await again.exited, 0, again.text());
    await untilNoneHas(directory);
  });

  it('makes three zones with one application over them, beside the peers of one zone', async () => {
    const flight = startFlight(directory, ['--zones=3']);
    const kubeconfig = `--kubeconfig=${join(directory, '.skein', 'kubeconfig')}`;
    try {
      await flight.says(/the service answers from 3 different pods[\s\S]*Ctrl-C here stops/);
      const { out, err } = await skein(['zones', '-o', 'json', kubeconfig]);
      const { items } = JSON.parse(out) as ApiList;
      const states = items.map(({ metadata, status }) => [metadata?.name, status?.['state']]);
      assert.deepEqual(
        Object.fromEntries(states),
        { aws: 'open', office: 'here', paris: 'open' },
        err,
      );
    } finally {
      flight.child.kill('SIGINT');
    }
    assert.equal(await flight.exited, 0, flight.text());
    await untilNoneHas(directory);
  });

  it('says that a pinned port is taken, and starts nothing', async () => {
    const server = createServer();
    await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
    const { port } = server.address() as AddressInfo;
    const empty = join(directory, 'empty');
    mkdirSync(empty);
    try {
      const flight = startFlight(empty, [`--api-port=${port}`]);
      assert.equal(await flight.exited, 1);
      assert.match(
        flight.text(),
        new RegExp(`skein: --api-port ${port}: port ${port} .*cannot be used`),
      );
      assert.deepEqual(processesWith(empty), []);
    } finally {
      server.close();
    }
  });
});

/**
 * Peers whose parent was killed exit by themselves. Until then a new start reports that their ports, and then their
 * directories, are in use.
 */
async function startWhenFree(directory: string): Promise<Spoken> {
  for (;;) {
    const flight = startFlight(directory, []);
    const said = await flight.says(/the service answers from 3 different pods/).then(
      () => true,
      () => false,
    );
    if (said) return flight;
    assert.match(
      flight.text(),
      /keep their ports.*another program listens|is in use by process \d+/,
    );
  }
}
