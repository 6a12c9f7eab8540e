// The real API with the backup resource, over a store in memory.

import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { Objects } from '../../actors/objects/objects.ts';
import { createObjects } from '../../actors/objects/store/object-store.ts';
import { backups } from '../../actors/resources/backup/backup-resource.ts';
import { encodeCommand } from '../../consensus/store/command.ts';
import { createStateMachine, type StateMachine } from '../../consensus/store/state-machine.ts';
import { createSystemClock } from '../../runtime/index.ts';
import { createMemoryStore, type MemoryStore } from '../actors/objects/memory-store.ts';
import { startApiServer, type ApiServer } from './api-server.ts';
import { createRingLogger } from '../runtime/simulator/ring-logger.ts';
import { backupSchedules } from '../../actors/resources/backup/schedule-resource.ts';

export const PASSPHRASE = 'a passphrase for tests';
const authority = { membershipSeed: Buffer.alloc(32, 1), api: { certificate: 'c', key: 'k' } };
const member = {
  peer: 'here',
  name: 'old',
  zone: 'z',
  sealingKey: '',
  admittedAtMs: 0,
  addresses: ['192.0.2.1:7460'],
};
const cluster = { name: 'skein-1', membershipKey: '', apiAuthority: 'c' };

/** A replica's state with what the store in memory has. */
function stateOf({ view }: MemoryStore): StateMachine {
  const machine = createStateMachine();
  for (const { key, value } of view.range('/', '0').kvs) {
    const transaction = { compare: [], success: [{ type: 'put', key, value }] } as const;
    machine.apply(machine.appliedIndex() + 1, encodeCommand({ type: 'transaction', transaction }));
  }
  return machine;
}

export interface BackupServer {
  readonly api: ApiServer;
  readonly objects: Objects;
  /** A test sets these. */
  readonly faults: { lacksKeys: boolean; breaksOff: boolean; isEndless: boolean };
  /** The timers of the backups that wait for a reader. */
  readonly unread: ReadonlySet<() => void>;
}

/** The file `passphrase` in the API's directory holds `PASSPHRASE`. */
export async function startBackupServer(): Promise<BackupServer> {
  const faults = { lacksKeys: false, breaksOff: false, isEndless: false };
  const unread = new Set<() => void>();
  const store = createMemoryStore();
  const objects = createObjects(store);
  const put = (key: string, value: object) =>
    ({ type: 'put', key, value: JSON.stringify(value) }) as const;
  const success = [put('/skein/cluster', cluster), put('/skein/peers/here', member)];
  store.apply({ compare: [], success });
  const snapshot = function* () {
    yield* stateOf(store).snapshot();
    while (faults.isEndless) yield randomBytes(1 << 20);
    if (faults.breaksOff) throw new Error('the peer ends');
  };
  const source = {
    parts: {
      store,
      objects,
      zoneLog: { snapshot } as never,
      mesh: { member: () => undefined } as never,
      secretKeys: undefined,
    },
    zone: 'default',
    authority: () => (faults.lacksKeys ? undefined : authority),
    clock: {
      ...createSystemClock(),
      setTimer: (_delayMs: number, fire: () => void) => {
        unread.add(fire);
        return { cancel: () => void unread.delete(fire) };
      },
    },
    log: createRingLogger(createSystemClock(), 10),
    // The same peer, which has it from now on.
    holderApi: () => {
      faults.lacksKeys = false;
      return api.server;
    },
  };
  const api: ApiServer = await startApiServer({
    store,
    extras: [backups(source), backupSchedules({ store, clock: createSystemClock() })],
  });
  writeFileSync(join(api.directory, 'passphrase'), PASSPHRASE);
  return { api, objects, faults, unread };
}

/** Deletes the pod that holds a claim in namespace `shop` for a command, and returns it. */
export async function endHolder(api: ApiServer): Promise<Pod> {
  const pods = '/api/v1/namespaces/shop/pods';
  for (;;) {
    const { items } = (await api.fixture.json('GET', pods)) as { readonly items: Pod[] };
    const holder = items.find(
      ({ metadata }) => metadata?.name?.startsWith('skein-holds-') && !metadata.deletionTimestamp,
    );
    if (holder !== undefined) {
      await api.fixture.json('DELETE', `${pods}/${holder.metadata?.name}`);
      return holder;
    }
    await delay(20);
  }
}
