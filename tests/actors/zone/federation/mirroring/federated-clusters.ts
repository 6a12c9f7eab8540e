// Zones with their own stores, federated in memory, whose virtual clocks advance together.

import { createCharterClient } from '../../../../../actors/zone/federation/charter/charter-client.ts';
import { mirroringDuty } from '../../../../../actors/zone/federation/mirroring/mirroring-actor.ts';
import type { MirroringDependencies } from '../../../../../actors/zone/federation/mirroring/mirroring-actor.ts';
import type { SpreadingDependencies } from '../../../../../actors/zone/federation/mirroring/spreading-actor.ts';
import { serveSubscribers } from '../../../../../actors/zone/federation/mirroring/publisher-service.ts';
import type { KindName, KubernetesObject, ObjectTypes } from '../../../../../actors/kinds/kinds.ts';
import { prepareCreate, prepareUpdate } from '../../../../../actors/kinds/write-preparation.ts';
import type { Objects, ObjectWrite } from '../../../../../actors/objects/objects.ts';
import { charterKey, ownZoneKey } from '../../../../../actors/objects/federation/charter.ts';
import type { Charter, SpreadNamespace } from '../../../../../actors/objects/federation/charter.ts';
import { storeKey } from '../../../../../actors/objects/store/object-keys.ts';
import type { DutyDefinition } from '../../../../../actors/zone/duties/duty.ts';
import type { ReplayWrite } from '../../../../../actors/zone/federation/mirroring/write-replay.ts';
import { failed, ok, SkeinError } from '../../../../../runtime/index.ts';
import { createTiedZones, type TiedZones } from '../../../../mesh/federation/memory-federation.ts';
import { createZone, type Zone } from '../../duties/zone.ts';
import { spreadEvidence } from '../../../objects/federation/spread-evidence.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';

const entry = { cluster: 'c', membershipKey: '', apiAuthority: '', addresses: [] };

export interface TiedCluster {
  readonly zone: Zone;
  readonly objects: Objects;
  readonly get: <K extends KindName>(kind: K, name: string) => Readonly<ObjectTypes[K]> | undefined;
  /** Each as a client of this zone would: made whole, and with generations that count. */
  readonly create: (kind: KindName, name: string, object?: object) => Promise<void>;
  readonly change: (kind: KindName, name: string, object: object) => Promise<void>;
  readonly remove: (kind: KindName, name: string) => Promise<void>;
  /** Takes the object out of the store, as a fault would: nothing records a deletion. */
  readonly lose: (kind: KindName, name: string) => void;
}

export interface TiedClusters {
  readonly ties: TiedZones;
  readonly at: (name: string) => TiedCluster;
  /** All zones learn that `shop` is shared, or these namespaces, among all that are tied, or these. */
  readonly share: (
    sharing?: Partial<SpreadNamespace>,
    namespaces?: readonly string[],
    tied?: readonly string[],
  ) => void;
  readonly run: (ms: number) => Promise<void>;
  readonly until: (what: string, holds: () => boolean, limitMs?: number) => Promise<void>;
}

/** No zone accepts unreplicated writes here. */
export const noLateWrites: ReplayWrite = () =>
  Promise.resolve(failed(new SkeinError('unavailable', 'not in this test')));

const STEP_MS = 20;

/** The namespace of all that tests write. */
export const SHOP = 'shop';

export async function createTiedClusters(
  seed: number,
  names: readonly string[],
  duties: (parts: MirroringDependencies & SpreadingDependencies) => readonly DutyDefinition[] = (
    parts,
  ) => [mirroringDuty(parts)],
): Promise<TiedClusters> {
  const ties = createTiedZones(names);
  const clusters = new Map<string, TiedCluster>();
  let version = 1;
  const run = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += STEP_MS) {
      for (const { zone } of clusters.values()) await zone.run(STEP_MS);
    }
  };
  const until: TiedClusters['until'] = async (what, holds, limitMs = 20_000) => {
    for (let passed = 0; !holds(); passed += STEP_MS) {
      if (passed > limitMs) throw new Error(`not within ${limitMs} ms: ${what}`);
      await run(STEP_MS);
    }
  };
  const settle = async (written: Promise<{ readonly ok: boolean }>): Promise<void> => {
    let result: { readonly ok: boolean; readonly error?: Error } | undefined;
    void written.then((done) => (result = done));
    await until('a write of the test is answered', () => result !== undefined);
    if (!result!.ok) throw result!.error!;
  };

  names.forEach((name, index) => {
    const zone = createZone(seed * 10 + index, [`${name}-1`, `${name}-2`]);
    const own = ties.of(name);
    for (const peer of zone.peers) {
      const { store, objects, simulated } = peer;
      const { clock, random } = simulated;
      const charter = createCharterClient({
        store,
        federation: own,
        clock,
        random,
        name,
        entry: () => ok(entry),
      });
      serveSubscribers({
        store,
        view: objects.view,
        federation: own,
        clock,
        log: createRingLogger(clock, 100),
      });
      peer.sit(duties({ store, objects, federation: own, charter, writeLate: noLateWrites }));
    }
    const { objects } = zone.peers[0]!;
    const { view } = objects;
    const placeOf = (kind: KindName) => (kind === 'Namespace' ? '' : SHOP);
    const write = (one: ObjectWrite): Promise<void> => settle(objects.write([one]));
    let made = 0;
    const prepared = <K extends KindName>(kind: K, given: object): ObjectTypes[K] => {
      const uid = `${name}-${++made}`;
      const done = prepareCreate(kind, given, { nowMs: zone.simulation.nowMs(), uid });
      if (!done.ok) throw new Error(done.message);
      return done.object;
    };
    clusters.set(name, {
      zone,
      objects,
      get: (kind, one) => view.get(kind, placeOf(kind), one),
      create: (kind, one, object = {}) => {
        const metadata = {
          name: one,
          namespace: placeOf(kind),
          ...(object as KubernetesObject).metadata,
        };
        return write({ type: 'create', kind, object: prepared(kind, { ...object, metadata }) });
      },
      change: async (kind, one, object) => {
        const old = view.get(kind, placeOf(kind), one)!;
        const metadata = { ...old.metadata, ...(object as KubernetesObject).metadata };
        const done = prepareUpdate(kind, old, { ...old, ...object, metadata });
        if (!done.ok) throw new Error(done.message);
        await write({ type: 'update', kind, object: done.object });
      },
      remove: (kind, one) =>
        write({ type: 'delete', kind, object: view.get(kind, placeOf(kind), one)! }),
      lose: (kind, one) => {
        const key = storeKey({ kind, namespace: placeOf(kind), name: one });
        zone.memory.apply({ compare: [], success: [{ type: 'delete', key }] });
      },
    });
  });

  return {
    ties,
    at: (name) => clusters.get(name)!,
    share: (sharing = {}, namespaces = [SHOP], tied = names) => {
      version += 1;
      const shared = { home: names[0]!, term: version, ...sharing };
      const charter: Charter = {
        epoch: 1,
        version,
        voters: [tied[0]!],
        zones: Object.fromEntries(tied.map((name) => [name, entry])),
        namespaces: Object.fromEntries(namespaces.map((namespace) => [namespace, shared])),
      };
      for (const [name, { zone }] of clusters) {
        zone.memory.apply({
          compare: [],
          success: [
            { type: 'put', key: charterKey, value: JSON.stringify(charter) },
            { type: 'put', key: ownZoneKey, value: name },
            ...(name === shared.home ? namespaces : []).map((one) =>
              spreadEvidence(one, name, name),
            ),
          ],
        });
      }
    },
    run,
    until,
  };
}
