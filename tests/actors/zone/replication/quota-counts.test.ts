// Incremental quota counts equal a full count of the namespace's objects.

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import type { KindName } from '../../../../actors/kinds/kinds.ts';
import { parseQuantity } from '../../../../actors/values/quantity.ts';
import { usedOf } from '../../../../actors/objects/pod-admission/quota.ts';
import { storeKey } from '../../../../actors/objects/store/object-keys.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import { createQuotaCounts } from '../../../../actors/zone/replication/quota/quota-counts.ts';
import type { Operation } from '../../../../consensus/index.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';

const write = (kind: KindName, name: string, object: object | undefined): Operation => {
  const key = storeKey({ kind, namespace: 'default', name });
  if (object === undefined) return { type: 'delete', key };
  const value = JSON.stringify({ kind, metadata: { name, namespace: 'default' }, ...object });
  return { type: 'put', key, value };
};

const pod = fc
  .record({
    name: fc.constantFrom('a', 'b', 'c'),
    isGone: fc.boolean(),
    requests: fc.dictionary(
      fc.constantFrom('cpu', 'memory'),
      fc.constantFrom('1', '100m', '64Mi', '1e3'),
    ),
    phase: fc.constantFrom('Running', 'Succeeded'),
  })
  .map(({ name, isGone, requests, phase }) => {
    const spec = { containers: [{ name: 'x', image: 'x', resources: { requests } }] };
    return write('Pod', name, isGone ? undefined : { spec, status: { phase } });
  });
const quota = fc
  .record({
    name: fc.constantFrom('p', 'q'),
    isGone: fc.boolean(),
    hard: fc.subarray(['pods', 'requests.cpu', 'requests.memory', 'count/pods', 'configmaps']),
    scopes: fc.subarray(['BestEffort', 'NotBestEffort'], { maxLength: 1 }),
  })
  .map(({ name, isGone, hard, scopes }) => {
    const spec = { hard: Object.fromEntries(hard.map((one) => [one, '9'])), scopes };
    return write('ResourceQuota', name, isGone ? undefined : { spec });
  });
const map = fc.boolean().map((isGone) => write('ConfigMap', 'a', isGone ? undefined : {}));

describe('what a quota counts', () => {
  it('equals a full recount after any changes', async () => {
    await fc.assert(
      fc.property(fc.array(fc.oneof(pod, quota, map), { maxLength: 40 }), (operations) => {
        const store = createMemoryStore();
        const { view } = createObjects(store);
        const counts = createQuotaCounts(view);
        for (const operation of operations) {
          store.apply({ compare: [], success: [operation] });
          for (const one of view.list('ResourceQuota')) {
            const amounts = (used: Readonly<Record<string, string>>) =>
              Object.entries(used).map(([name, text]) => [name, parseQuantity(text)?.nanos]);
            assert.deepEqual(amounts(counts.usedOf(one)), amounts(usedOf(view, one)));
          }
        }
      }),
      { numRuns: 200 },
    );
  });
});
