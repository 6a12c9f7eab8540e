import assert from 'node:assert/strict';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import { createPodDeletions } from '../../../../actors/node/containers/pod-deletions.ts';
import type { Objects } from '../../../../actors/objects/objects.ts';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

const podOf = (name: string): Stored<'Pod'> =>
  ({
    metadata: { name, uid: name, deletionTimestamp: '2026-01-01T00:00:00Z' },
    spec: { nodeName: 'node', containers: [] },
  }) as unknown as Stored<'Pod'>;

describe('the deletions of ended pods', () => {
  it('share a write, and are not held up by a pod that is refused or must stay', async () => {
    const simulation = createSimulation('deletions');
    const written: string[][] = [];
    const write = (async (writes) => {
      const names = writes.map(({ object }) => object.metadata!.name!);
      if (names.includes('refused')) return failed(new SkeinError('conflict', 'it has changed'));
      written.push(names);
      return ok(undefined);
    }) as Objects['write'];
    const deletePod = createPodDeletions(
      { store: { view: { get: () => undefined } }, objects: { write }, nodeName: 'node' },
      simulation.peer('peer').clock,
    );
    const deleteAll = async (names: readonly string[]): Promise<readonly boolean[]> => {
      const outcomes = names.map((name) =>
        deletePod(() => (name === 'staying' ? undefined : podOf(name))),
      );
      await simulation.run({ untilMs: simulation.nowMs() + 5_000 });
      return (await Promise.all(outcomes)).map((outcome) => outcome.ok);
    };

    assert.deepEqual(await deleteAll(['a', 'b', 'staying', 'c']), [true, true, true, true]);
    assert.deepEqual(await deleteAll(['d', 'e', 'refused', 'f']), [true, true, false, true]);
    assert.deepEqual(written, [['a'], ['b', 'c'], ['d'], ['e'], ['f']]);
  });
});
