// A view that is loaded in steps, and walks that last while the store changes.

import assert from 'node:assert/strict';
import type { ObjectView } from '../../../../actors/objects/objects.ts';
import { createObjects, loadObjects } from '../../../../actors/objects/store/object-store.ts';
import type { Operation, Store, Watcher } from '../../../../consensus/index.ts';
import { createMemoryStore } from '../memory-store.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

const keyOf = (name: string): string => `/registry/pods/default/${name}`;
const put = (name: string): Operation => ({
  type: 'put',
  key: keyOf(name),
  value: JSON.stringify({ metadata: { name, namespace: 'default' } }),
});
const remove = (name: string): Operation => ({ type: 'delete', key: keyOf(name) });
const textsOf = (view: ObjectView) => view.texts('Pod');

describe('a view of a store that changes meanwhile', () => {
  for (const isCompacted of [false, true]) {
    it(`is consistent once it is loaded${isCompacted ? ', also after a compaction' : ''}`, async () => {
      const simulation = createSimulation(1);
      const store = createMemoryStore();
      const apply = (...success: Operation[]): void => void store.apply({ compare: [], success });
      for (let at = 1_000; at < 2_200; at++) apply(put(`p${at}`));
      const loading = loadObjects(store, simulation.peer('a').clock);
      apply(remove('p1000'), put('a'), put('p1001'), remove('p2100'), put('z'));
      apply(put('p2101'));
      if (isCompacted) store.compact(store.view.revision());
      await simulation.run({ untilMs: 1_000 });
      const { view, close } = await loading;
      assert.equal(view.revision(), store.view.revision());
      assert.deepEqual(textsOf(view), textsOf(createObjects(store).view));
      close();
      apply(put('late'));
      assert.equal(view.get('Pod', 'default', 'late'), undefined);
    });
  }

  it('catches up with a snapshot in steps, and lets nobody act on it meanwhile', async () => {
    const simulation = createSimulation(1);
    const memory = createMemoryStore();
    const apply = (...success: Operation[]): void => void memory.apply({ compare: [], success });
    apply(put('gone'));
    let watcher: Watcher | undefined;
    let stop: (() => void) | undefined;
    const watch: Store['watch'] = (from, end, after, given) =>
      (stop = memory.watch(from, end, after, (watcher = given)));
    const { view, store } = await loadObjects({ ...memory, watch }, simulation.peer('a').clock);
    const names = new Set(['gone']);
    view.watch(['Pod'], ({ key, object }) =>
      object ? names.add(key.name) : names.delete(key.name),
    );
    stop!();
    for (let at = 1_000; at < 4_000; at++) apply(put(`p${at}`));
    apply(remove('gone'));
    watcher!.ended('compacted');
    assert.ok(view.count('Pod') < 1_500);

    apply(remove('p1000'), remove('p3000'), put('a'));
    apply(put('p3000'));
    const written = await store.transact({ compare: [], success: [put('early')] });
    assert.equal(written.ok || written.error.code, 'unavailable');
    const afterBarrier = store.barrier(1_000).then(({ ok }) => ok && textsOf(view));
    await simulation.run({ untilMs: 1_000 });
    assert.deepEqual(await afterBarrier, textsOf(createObjects(memory).view));
    assert.deepEqual(
      [...names].sort(),
      [...view.keys('Pod')].map(({ name }) => name),
    );
  });

  it('is walked without missing an object that stays, or meeting one that is gone', () => {
    const store = createMemoryStore();
    store.apply({ compare: [], success: ['a', 'b', 'c', 'd'].map(put) });
    const met: string[] = [];
    for (const { name } of createObjects(store).view.keys('Pod')) {
      met.push(name);
      if (name === 'a') store.apply({ compare: [], success: ['a', 'b'].map(remove) });
    }
    assert.deepEqual(met, ['a', 'c', 'd']);
  });
});
