import { equal } from 'node:assert/strict';
import { priceActor } from '../../../../../actors/node/metrics/telemetry/price-actor.ts';
import { createObjects } from '../../../../../actors/objects/store/object-store.ts';
import {
  createActorSystem,
  failed,
  ok,
  SkeinError,
  type Result,
} from '../../../../../runtime/index.ts';
import { createMemoryStore } from '../../../objects/memory-store.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';

describe('the price of a machine', () => {
  it('follows its file each minute, and stays while that cannot be read', async () => {
    const simulation = createSimulation(1);
    const { clock, random, dispatcher } = simulation.peer('a');
    const log = createRingLogger(clock);
    const onFailure = (_path: string, error: Error): void => {
      throw error;
    };
    const system = createActorSystem({ peer: 'a', clock, random, log, dispatcher, onFailure });
    const objects = createObjects(createMemoryStore());
    await objects.write([{ type: 'create', kind: 'Node', object: { metadata: { name: 'a' } } }]);
    const price = () =>
      objects.view.get('Node', '', 'a')?.metadata?.annotations?.['skein.dev/price'];
    let file: Result<string> = ok('0.12');
    system.spawn('price', priceActor, { name: 'a', objects, read: async () => file });
    await simulation.run({ until: () => price() === '0.12', limitMs: 1_000 });
    equal(price(), '0.12');
    file = failed(new SkeinError('unavailable', 'it is gone'));
    await simulation.run({ untilMs: 120_000 });
    equal(price(), '0.12');
    file = ok('0.05');
    await simulation.run({ until: () => price() === '0.05', limitMs: 60_000 });
    equal(price(), '0.05');
  });
});
