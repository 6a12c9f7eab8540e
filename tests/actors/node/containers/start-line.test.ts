// Hundreds of pods on one machine start a few at a time.

import assert from 'node:assert/strict';
import { createStartQueue } from '../../../../actors/node/containers/pod/start-queue.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

describe('pods that start', () => {
  const pods = (count: number): string[] => Array.from({ length: count }, (_, i) => `pod-${i}`);
  const begin = () => {
    const simulation = createSimulation(1);
    const line = createStartQueue(simulation.peer('a').clock, 3);
    const begun = new Map<string, () => void>();
    const given: string[] = [];
    const enter = (uid: string): void =>
      void line
        .join(uid)
        .enter()
        .then((end) => {
          if (end === undefined) given.push(uid);
          else begun.set(uid, end);
        });
    const pass = (ms: number) => simulation.run({ untilMs: simulation.nowMs() + ms });
    return { line, begun, given, enter, pass };
  };

  it('are two for each CPU at once, and the others follow in order', async () => {
    const { begun, enter, pass } = begin();
    for (const uid of pods(9)) enter(uid);
    await pass(1);
    assert.deepEqual([...begun.keys()], pods(6));
    const end = begun.get('pod-2')!;
    end();
    end();
    await pass(1);
    assert.deepEqual([...begun.keys()], pods(7));
  });

  it('do not wait long for one that hangs', async () => {
    const { begun, enter, pass } = begin();
    for (const uid of pods(7)) enter(uid);
    await pass(60_000);
    assert.equal(begun.size, 7);
  });

  it('go before the removal of sandboxes, which waits for a limited time', async () => {
    const { line, begun, enter, pass } = begin();
    const removed: string[] = [];
    const remove = (name: string): void => void line.untilLull().then(() => removed.push(name));
    remove('at once');
    enter('pod');
    await pass(1);
    remove('after the start');
    await pass(2_000);
    assert.deepEqual(removed, ['at once']);
    begun.get('pod')!();
    await pass(1_000);
    assert.deepEqual(removed, ['at once', 'after the start']);
    for (const uid of pods(100)) enter(uid);
    await pass(1);
    remove('in spite of starts');
    await pass(15_000);
    assert.equal(removed.length, 3);
  });

  it('leave the queue when they are deleted', async () => {
    const { line, begun, given, enter, pass } = begin();
    for (const uid of pods(8)) enter(uid);
    await pass(1);
    line.leave('pod-6');
    line.leave('pod-0');
    begun.get('pod-0')!();
    await pass(1);
    assert.deepEqual(given, ['pod-6']);
    assert.deepEqual([...begun.keys()], [...pods(6), 'pod-7']);
  });

  it('do not start when they are deleted while their volumes are prepared', async () => {
    const { line } = begin();
    const place = line.join('pod');
    line.leave('pod');
    assert.equal(await place.enter(), undefined);
    assert.notEqual(await line.join('pod').enter(), undefined, 'another attempt is one of its own');
  });
});
