// The work of the duties grows linearly with the zone, while that of one turn and of one pod start does not grow.
//
// Work is the number of objects and records that are read.

import assert from 'node:assert/strict';
import { createObjects } from '../../../actors/objects/store/object-store.ts';
import { dutyActor } from '../../../actors/zone/duties/duty-actor.ts';
import { replicationDuties } from '../../../actors/zone/replication/replication-duties.ts';
import { schedulingDuties } from '../../../actors/zone/scheduling/scheduler-actor.ts';
import { storageDuties } from '../../../actors/zone/storage/storage-duties.ts';
import type { Store } from '../../../consensus/index.ts';
import { createActorSystem } from '../../../runtime/index.ts';
import { deploymentOf, preload, zoneWithPods } from '../../bench/scale/large-zone.ts';
import { createZone } from './duties/zone.ts';
import { NO_USAGE } from './replication/cluster.ts';
import { createRingLogger } from '../../runtime/simulator/ring-logger.ts';

const PODS = 900;
const NEW_PODS = 10;
/** Virtual time in which the duties finish their work. */
const SETTLING_MS = 2_000;

interface Work {
  readonly starting: number;
  readonly longestTurn: number;
  readonly startingPods: number;
}

async function workWith(pods: number): Promise<Work> {
  const zone = createZone(1, ['a']);
  const { simulated, mesh, store: plain } = zone.peers[0]!;
  const { clock, random, dispatcher } = simulated;
  zone.peers[0]!.objects.close();
  await preload(zone.memory, zoneWithPods(pods), clock.wallMs());

  let recordsRead = 0;
  const range: Store['view']['range'] = (...query) => {
    const found = plain.view.range(...query);
    recordsRead += found.kvs.length;
    return found;
  };
  const store: Store = { ...plain, view: { ...plain.view, range } };
  const objects = createObjects(store);
  const read = (): number => recordsRead + objects.view.objectsRead();
  let longestTurn = 0;
  const system = createActorSystem({
    peer: 'a',
    clock,
    random,
    dispatcher,
    log: createRingLogger(clock),
    onFailure: (_path, error) => assert.fail(error),
    processing: (path, turn) => {
      const before = read();
      const result = turn();
      // These list the Nodes, which stay parsed.
      const listsNodes = /api-endpoints|dns-service|geo-replicated/.test(path);
      if (path.includes('duty-') && !listsNodes)
        longestTurn = Math.max(longestTurn, read() - before);
      return result;
    },
  });
  const readDuring = async (begin: () => void): Promise<number> => {
    const before = read();
    begin();
    await zone.run(SETTLING_MS);
    return read() - before;
  };

  const duties = [
    ...replicationDuties(store, objects, NO_USAGE, () => 'authority'),
    ...schedulingDuties(store, objects, mesh),
    ...storageDuties(store, objects),
  ];
  const starting = await readDuring(() => {
    for (const definition of duties) {
      system.spawn(`duty-${definition.name}`, dutyActor, { definition, store, mesh });
    }
  });
  const deployment = deploymentOf('team-0', 'new', NEW_PODS);
  const object = { ...deployment, metadata: { ...deployment.metadata, uid: 'new' } };
  const startingPods = await readDuring(
    () => void objects.write([{ type: 'create', kind: 'Deployment', object }]),
  );
  const bound = objects.view.list('Pod').filter(({ spec }) => spec?.nodeName !== undefined);
  assert.equal(bound.length, pods + NEW_PODS);
  return { starting, longestTurn, startingPods };
}

describe('a zone with five times as many pods, Services and Nodes', () => {
  let small: Work;
  let large: Work;
  before(async () => {
    small = await workWith(PODS);
    large = await workWith(5 * PODS);
  });
  const assertAtMost = (times: number, what: keyof Work): void =>
    assert.ok(large[what] <= times * small[what], `${small[what]} grew to ${large[what]}`);

  it('takes at most seven times the work to start its duties', () => assertAtMost(7, 'starting'));
  it('has no longer turns', () => assertAtMost(1.5, 'longestTurn'));
  it('starts a pod with the same work', () => assertAtMost(1.2, 'startingPods'));
});
