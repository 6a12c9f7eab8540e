// The counts of pods by node: whatever changes, they are what counting again would give.

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { KindName, KubernetesObject, Stored } from '../../../../../actors/kinds/kinds.ts';
import { encodeObject } from '../../../../../actors/objects/store/object-codec.ts';
import { objectKey, storeKey } from '../../../../../actors/objects/store/object-keys.ts';
import { createObjects } from '../../../../../actors/objects/store/object-store.ts';
import {
  createPodCounts,
  inAll,
  ownedBy,
} from '../../../../../actors/zone/scheduling/affinity/pod-counts.ts';
import type { PodSet } from '../../../../../actors/zone/scheduling/affinity/terms.ts';
import { createMemoryStore } from '../../../objects/memory-store.ts';
import { runningPod } from '../cluster.ts';

const set = (app: string, change: Partial<PodSet> = {}): PodSet => ({
  namespaces: ['default'],
  namespaceSelector: undefined,
  selector: [{ key: 'app', operator: 'in', values: [app] }],
  ...change,
});
const blue = [{ key: 'team', operator: 'in', values: ['blue'] }] as const;
const QUESTIONS = [
  ownedBy('set-1'),
  inAll([set('web')], true),
  inAll([set('web')], false),
  inAll(
    [set('web'), set('db', { selector: [{ key: 'old', operator: 'exists', values: [] }] })],
    true,
  ),
  inAll([set('db', { selector: [] })], true),
  inAll([set('web', { namespaces: [], namespaceSelector: blue })], true),
];

const anti = (app: string): NonNullable<Pod['spec']> => ({
  containers: [],
  affinity: {
    podAntiAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: [
        { topologyKey: 'zone', labelSelector: { matchLabels: { app } } },
      ],
    },
  },
});

describe('scheduling/affinity/pod-counts', () => {
  const changes = fc.array(
    fc.oneof(
      fc.record({
        pod: fc.constantFrom('a', 'b', 'c', 'd'),
        namespace: fc.constantFrom('default', 'other'),
        node: fc.constantFrom('', 'n1', 'n2'),
        labels: fc.record({ app: fc.constantFrom('web', 'db') }, { requiredKeys: [] }),
        isOld: fc.boolean(),
        phase: fc.constantFrom('Running', 'Running', 'Failed'),
        isEnding: fc.boolean(),
      }),
      fc.record({ gone: fc.constantFrom('a', 'b', 'c', 'd'), namespace: fc.constant('default') }),
      fc.record({ team: fc.constantFrom('blue', 'green') }),
    ),
    { maxLength: 40 },
  );

  it('follows every change of pods and namespaces', async () => {
    await fc.assert(
      fc.property(changes, (changes) => {
        const store = createMemoryStore();
        const { view } = createObjects(store);
        const census = createPodCounts(view);
        view.watch(['Pod', 'Namespace'], census.follow);
        const put = (kind: KindName, object: KubernetesObject): void => {
          const key = storeKey(objectKey(kind, object));
          const value = encodeObject(kind, object);
          store.apply({ compare: [], success: [{ type: 'put', key, value }] });
        };
        for (const question of QUESTIONS) census.count(question);
        for (const change of changes) {
          if ('team' in change) {
            put('Namespace', { metadata: { name: 'other', labels: { team: change.team } } });
          } else if ('gone' in change) {
            const key = storeKey({ kind: 'Pod', namespace: 'default', name: change.gone });
            store.apply({ compare: [], success: [{ type: 'delete', key }] });
          } else {
            const labels = { ...change.labels, ...(change.isOld && { old: '' }) };
            const pod = runningPod(change.pod, change.node, labels);
            const metadata = {
              ...pod.metadata,
              namespace: change.namespace,
              ...(change.isEnding && { deletionTimestamp: '2026-01-01T00:00:00Z' }),
            };
            // A pod's affinity cannot change.
            const spec = change.pod === 'a' ? anti('web') : change.pod === 'b' ? anti('db') : {};
            put('Pod', {
              ...pod,
              metadata,
              spec: { ...pod.spec, ...spec },
              status: { phase: change.phase },
            } as Pod);
          }
        }
        const fresh = createPodCounts(view);
        for (const question of QUESTIONS) {
          assert.deepEqual(census.count(question), fresh.count(question));
        }
        for (const app of ['web', 'db']) {
          const about = (one: typeof census) =>
            new Map(
              one
                .termsAbout(runningPod('x', '', { app }))
                .map(({ term, counts }) => [term.text, counts]),
            );
          assert.deepEqual(about(census), about(fresh));
        }
      }),
      { numRuns: 300 },
    );
  });

  it('reports whether a change affects a query', () => {
    const store = createMemoryStore();
    const { view } = createObjects(store);
    const census = createPodCounts(view);
    const told: boolean[] = [];
    view.watch(['Pod'], (change) => told.push(census.follow(change)));
    const put = (pod: Stored<'Pod'>): void => {
      const key = storeKey(objectKey('Pod', pod));
      const value = encodeObject('Pod', pod);
      store.apply({ compare: [], success: [{ type: 'put', key, value }] });
    };
    put(runningPod('a', 'n1', { app: 'web' }));
    census.count(inAll([set('web')], true));
    put(runningPod('b', 'n1', { app: 'web' }));
    put(runningPod('c', 'n1', { app: 'db' }));
    put({
      ...runningPod('b', 'n1', { app: 'web' }),
      status: { phase: 'Running', podIP: '1.2.3.4' },
    });
    assert.deepEqual(told, [false, true, false, false]);
  });
});
