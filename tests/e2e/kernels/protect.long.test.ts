// "Protect the database" of docs/tutorials/compose.md, on machines with DRBD. README.md says what differs from the page.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { PersistentVolumeClaim, PodList } from 'kubernetes-types/core/v1.d.ts';
import { findCondition } from '../../../actors/kinds/meta/conditions.ts';
import { REPLICATED } from '../../../actors/objects/storage/replicated-volumes.ts';
import { compareOutput } from '../../acceptance/tutorial-page.ts';
import { readTutorial } from '../../acceptance/tutorial-run.ts';
import {
  createCustomer,
  createEmptyDatabase,
  NODE_PORT,
  POSTGRESQL,
  postgresPrograms,
  postgresUser,
  type Customer,
} from '../../bench/power-cut/database.ts';
import { PROGRAM } from '../../program.ts';
import { skipBecause } from '../../skip-because.ts';
import { eventually, until } from '../../until.ts';
import { kernelTrouble } from './kernel-network.ts';
import { FOURTH_PEER, startKernelZone, THIRD_PEER, type KernelZone } from './kernel-zone.ts';

const RSYNC = { name: 'rsync', holds: '/usr/bin/rsync' };
const FILES = ['examples/compose/compose.yaml', 'tests/e2e/kernels/compose.override.yaml'];
const SHOP = '/api/v1/namespaces/shop';
const ORDERS = 30;

const DATABASE_PORT = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'orders' },
  spec: {
    type: 'NodePort',
    selector: { app: 'db' },
    ports: [{ port: 5432, targetPort: 'main', nodePort: NODE_PORT }],
  },
};

describe('the protected database of the Compose tutorial', function () {
  this.timeout(10 * 60_000);
  this.bail(true);
  const ending = new AbortController();
  let emptyDatabase: string | undefined;
  let zone: KernelZone;
  let customer: Customer;
  let lostMachine: string;

  /** Resolves to all output of a command that must succeed. On these kernels it may outlast the usual timeout. */
  async function skein(command: string, input = ''): Promise<string> {
    const [program, ...words] = [...zone.beside, process.execPath, PROGRAM, ...command.split(' ')];
    const env = {
      ...process.env,
      SKEIN_KUBECONFIG: join(zone.directoryOf(THIRD_PEER), 'kubeconfig'),
      DB_PASSWORD: 'unused',
      POSTGRES_UID: postgresUser(),
      POSTGRES_PROGRAMS: postgresPrograms(),
      EMPTY_DATABASE: emptyDatabase,
    };
    const running = promisify(execFile)(program!, words, { env, signal: ending.signal });
    running.child.stdin!.end(input);
    const { stdout, stderr } = await running.catch((error: Error & { stdout: string }) =>
      assert.fail(error.message + error.stdout),
    );
    if (process.env['SKEIN_TRANSCRIPT'] === '1')
      console.log(`$ skein ${command}\n${stderr}${stdout}`);
    return stderr + stdout;
  }

  const claim = (name: string): Promise<PersistentVolumeClaim> =>
    zone.at(THIRD_PEER).json({ path: `${SHOP}/persistentvolumeclaims/${name}` });

  const untilReplicated = (status: 'True' | 'False'): Promise<unknown> =>
    eventually(
      () => claim('db-data'),
      (one) => findCondition(one.status?.conditions, REPLICATED)?.status === status,
    );

  /** The customer goes on ordering afterwards, until its connection ends. */
  async function placeOrders(): Promise<void> {
    const wanted = customer.acknowledged.length + ORDERS;
    await until(`${ORDERS} more orders`, async () => {
      await customer.write();
      return customer.acknowledged.length >= wanted;
    });
  }

  /** When each state of the database's replacement was first seen, until it is ready. */
  async function timelineSince(cutMs: number): Promise<string> {
    const seen = new Map<string, number>();
    await until('the database is ready on another machine', async () => {
      const { items } = await zone.at(THIRD_PEER).json<PodList>({ path: `${SHOP}/pods` });
      const states = items
        .filter(({ spec }) => spec?.nodeName !== lostMachine)
        .flatMap(({ status }) => [
          'created',
          ...(status?.conditions ?? []).flatMap((one) => (one.status === 'True' ? one.type : [])),
          status?.phase ?? '',
        ]);
      for (const state of states) if (!seen.has(state)) seen.set(state, performance.now() - cutMs);
      return seen.has('Ready');
    });
    return [...seen].map(([state, ms]) => `${state} ${(ms / 1_000).toFixed(1)} s`).join(', ');
  }

  before(async function () {
    skipBecause(this, 'kernels of their own', await kernelTrouble(POSTGRESQL, RSYNC));
    emptyDatabase = createEmptyDatabase();
    zone = await startKernelZone();
    await skein(`deploy db -f ${FILES.join(' -f ')}`);
    await skein('apply -n shop -f -', JSON.stringify(DATABASE_PORT));
    customer = createCustomer(zone.beside, await zone.nodeAddress(), ending.signal, {
      pauseMs: 50,
    });
  });

  after(async () => {
    ending.abort();
    if (emptyDatabase !== undefined) rmSync(emptyDatabase, { recursive: true });
    await zone?.end();
  });

  it('moves to a replicated volume while orders arrive, and keeps them all', async () => {
    assert.equal((await claim('db-data')).spec?.storageClassName, 'skein-local');
    await placeOrders();
    const [, command, shown] = /^```text\nlaptop\$ skein (protect .*)\n([^`]*)\n```/m.exec(
      readTutorial('compose'),
    )!;
    const output = await skein(command!);
    assert.ok(!('missing' in compareOutput(shown!.split('\n'), output)), output);
    assert.equal((await claim('db-data')).spec?.storageClassName, 'replicated');
    await placeOrders();
    assert.deepEqual(await customer.lost(), []);
  });

  it('has every acknowledged order after its machine is switched off', async () => {
    await untilReplicated('True');
    await placeOrders();
    const pods = await zone.at(THIRD_PEER).json<PodList>({ path: `${SHOP}/pods` });
    lostMachine = pods.items.find((pod) => pod.metadata?.labels?.['app'] === 'db')!.spec!.nodeName!;
    const cutMs = performance.now();
    await zone.cutPower(lostMachine);
    const timeline = timelineSince(cutMs);
    await customer.hangUp();
    const { length } = customer.acknowledged;
    await customer.write();
    const outageMs = Math.round(performance.now() - cutMs);
    console.log(`      ${length} orders, then none for ${outageMs} ms; load ${loadavg()[0]}`);
    console.log(`      ${await timeline}`);
    await customer.hangUp();
    assert.deepEqual(await customer.lost(), []);
  });

  it('gets a second replica on a new machine, once the lost one is removed', async () => {
    await untilReplicated('False');
    await zone.start(FOURTH_PEER);
    await skein(`peers remove ${lostMachine}`);
    await untilReplicated('True');
    await skein('protect shop --survive machine');
    await placeOrders();
    assert.deepEqual(await customer.lost(), []);
  });

  it('gives a new claim the class replicated', async () => {
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '32Mi' } } };
    const uploads = {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: 'uploads' },
      spec,
    };
    await skein('apply -n shop -f -', JSON.stringify(uploads));
    const { spec: assigned } = await eventually(
      () => claim('uploads'),
      (one) => one.spec?.storageClassName !== undefined,
    );
    assert.equal(assigned?.storageClassName, 'replicated');
  });

  it('comes back from `compose down -v` by undelete, with every order and both replicas', async () => {
    await customer.hangUp();
    await skein(`compose down -v -f ${FILES.join(' -f ')}`);
    assert.match(await skein('volumes undelete db-data -n shop'), /has its data again/);
    await skein(`deploy db -f ${FILES.join(' -f ')}`);
    await untilReplicated('True');
    await placeOrders();
    assert.deepEqual(await customer.lost(), []);
  });

  it('is backed up, and restored with every order that came before', async () => {
    await untilReplicated('True');
    const backup = join(zone.directoryOf(THIRD_PEER), 'shop.backup');
    writeFileSync(`${backup}.passphrase`, 'a passphrase for tests');
    const passphrase = `--passphrase-file=${backup}.passphrase`;
    await placeOrders();
    // Pods that run as processes cannot be frozen, so only a copy of the idle database is consistent.
    await customer.hangUp();
    const lastBefore = customer.acknowledged.at(-1)!;
    await eventually(
      () => skein(`backup ${backup} --volumes ${passphrase}`),
      (output) => output.includes('Saved the data of claim shop/db-data'),
    );
    await placeOrders();
    await customer.hangUp();
    await skein(`restore ${backup} pvc/db-data -n shop --replace ${passphrase}`);
    assert.equal((await claim('db-data')).spec?.storageClassName, 'replicated');
    const lost = await customer.lost();
    assert.ok(lost.length >= ORDERS && lost[0]! > lastBefore, `${lastBefore}; lost ${lost.join()}`);
  });
});
