// What a machine does when a Service range is added, and when the range conflicts with one of its own networks.

import assert from 'node:assert/strict';
import { addedRangesActor } from '../../../../actors/node/routing/added-ranges-actor.ts';
import { addedRangesKey } from '../../../../actors/objects/routing/added-ranges.ts';
import { networkKey } from '../../../../actors/objects/routing/zone-network.ts';
import { createActorSystem, failed, ok, SkeinError } from '../../../../runtime/index.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

it('an added Service range is routed on this machine, once no other network uses it', async () => {
  const simulation = createSimulation('ranges');
  const { clock, random, dispatcher } = simulation.peer('a');
  const log = createRingLogger(clock);
  const onFailure = (path: string, why: Error): void => assert.fail(`${path}: ${why.message}`);
  const system = createActorSystem({ peer: 'a', clock, random, log, dispatcher, onFailure });
  const store = createMemoryStore();
  const elements = new Set(['10.96.0.0/24']);
  let isTaken = true;
  system.spawn('added-ranges', addedRangesActor, {
    store,
    open: (range) =>
      Promise.resolve(
        isTaken && range === '10.112.0.0/16'
          ? failed(new SkeinError('unavailable', 'in use on this machine'))
          : ok(undefined),
      ),
    rules: {
      change: (_family, changes) => {
        for (const change of changes) {
          if (change.type === 'element' && change.in === 'service-ranges') elements.add(change.key);
          if (change.type === 'no-element') elements.delete(change.key);
        }
      },
      expect: () => () => undefined,
      settled: () => Promise.resolve(ok(undefined)),
    },
    memory: { opened: new Set<string>(), shown: ['10.96.0.0/24'] },
  });
  const put = (key: string, value: object): void =>
    void store.apply({
      compare: [],
      success: [{ type: 'put', key, value: JSON.stringify(value) }],
    });
  put(networkKey, { services: ['10.96.0.0/24'] });
  const set = async (ranges: object): Promise<readonly string[]> => {
    put(addedRangesKey, ranges);
    await simulation.run({ untilMs: simulation.nowMs() + 60_000 });
    return [...elements].sort();
  };
  // The rules take no range that is a part of another.
  const both = { '10.96.0.0/16': 'open', '10.112.0.0/16': 'open' };
  assert.deepEqual(await set(both), ['10.96.0.0/16']);
  assert.equal(log.lines().length, 1);
  isTaken = false;
  assert.deepEqual(await set(both), ['10.112.0.0/16', '10.96.0.0/16']);
  assert.deepEqual(await set({}), ['10.96.0.0/24']);
});
