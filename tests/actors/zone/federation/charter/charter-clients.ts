// In-memory zones, each with a log and one peer, whose charter clients agree on charters over links that can be cut.

import { createCharterClient } from '../../../../../actors/zone/federation/charter/charter-client.ts';
import type { CharterClient } from '../../../../../actors/objects/federation/charter.ts';
import { createSeededRandom, createSystemClock, ok } from '../../../../../runtime/index.ts';
import { createTiedZones, type TiedZones } from '../../../../mesh/federation/memory-federation.ts';
import { createMemoryStore, type MemoryStore } from '../../../objects/memory-store.ts';
import { judgedStore, judgeOf } from '../../write-guard/guarded-store.ts';

export const entryOf = (name: string) => ({
  cluster: `cluster-${name}`,
  membershipKey: '',
  apiAuthority: '',
  addresses: [],
});

export interface TiedDesks {
  readonly ties: TiedZones;
  readonly stores: ReadonlyMap<string, MemoryStore>;
  readonly desks: ReadonlyMap<string, CharterClient>;
}

export function createTiedDesks(names: readonly string[]): TiedDesks {
  const ties = createTiedZones(names);
  const clock = createSystemClock();
  const stores = new Map<string, MemoryStore>();
  const desks = new Map<string, CharterClient>();
  for (const name of names) {
    const memory = createMemoryStore();
    stores.set(name, memory);
    const store = judgedStore(memory, 'peer', judgeOf(memory, clock));
    const random = createSeededRandom(1);
    const entry = () => ok(entryOf(name));
    desks.set(
      name,
      createCharterClient({ store, federation: ties.of(name), clock, random, name, entry }),
    );
  }
  return { ties, stores, desks };
}
