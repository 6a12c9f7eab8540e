// What people are told about a Job: how far it is, its turn, and no names that they may not see.

import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { explainJob } from '../../../../../actors/zone/scheduling/batch/job-explanation.ts';
import { pendingPod } from '../../../../../actors/zone/scheduling/demand.ts';
import type { Explanation } from '../../../../../actors/zone/scheduling/explanation.ts';
import { clusterView, nodeView } from '../cluster.ts';
import type { Stored } from '../../../../../actors/kinds/kinds.ts';

const job = (
  name: string,
  spec: object = {},
  conditions: readonly object[] = [],
): Stored<'Job'> => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name, namespace: 'default', uid: name, creationTimestamp: '2026-01-01T00:00:00Z' },
  spec: { parallelism: 2, completions: 2, template: {}, ...spec },
  status: { conditions: [...conditions] as never },
});

/** Asks for CPUs, and waits unless it has a node. */
const podOf = (
  owner: string,
  name: string,
  cpu: string,
  more: Partial<Pod['spec']> = {},
): Stored<'Pod'> => ({
  metadata: {
    name,
    namespace: owner === 'hidden' ? 'secret' : 'default',
    uid: name,
    creationTimestamp: `${owner === 'hidden' ? 2025 : 2026}-01-01T00:00:00Z`,
    annotations: { 'skein.dev/gang': String(owner === 'gang') },
    ownerReferences: [
      { apiVersion: 'batch/v1', kind: 'Job', name: owner, uid: owner, controller: true },
    ],
  },
  spec: { containers: [{ name: 'a', image: 'x', resources: { requests: { cpu } } }], ...more },
  status: { phase: more?.nodeName === undefined ? 'Pending' : 'Running' },
});

function explain(about: Stored<'Job'>, pods: readonly Stored<'Pod'>[] = []): Explanation {
  const view = clusterView([nodeView('one')], pods);
  const jobs = new Map([[about.metadata.uid, about]]);
  return explainJob(
    {
      view: { ...view, job: (uid) => jobs.get(uid) },
      pods,
      pendingPod: (pod) => pendingPod(pod, undefined),
      maySee: (namespace) => namespace !== 'secret',
    },
    about,
  );
}

describe('scheduling/batch/job-explanation', () => {
  const ended = (type: string) => [{ type, status: 'True', reason: 'Why', message: 'because' }];
  const CASES: readonly [string, Stored<'Job'>, readonly Stored<'Pod'>[], RegExp][] = [
    ['is complete', job('a', {}, ended('Complete')), [], /^It is complete\. Pods: 0 succ/],
    ['has failed', job('a', {}, ended('Failed')), [], /^It has failed: Why: because\./],
    ['is suspended', job('a', { suspend: true }), [], /^It is suspended, until `spec.suspend`/],
    [
      'is run by somebody else',
      job('a', { managedBy: 'example.com/kueue' }),
      [],
      /^It is waiting for the controller example.com\/kueue/,
    ],
    [
      'runs, but lacks a pod',
      job('a'),
      [podOf('a', 'a-1', '1', { nodeName: 'one' })],
      /^Pods: 1 running, 1 not created yet, 0 of 2 succeeded\.$/,
    ],
    [
      'is a gang that is not whole',
      job('gang'),
      [podOf('gang', 'g-1', '1')],
      /It is alone in the queue\. All pods start together, once 1 more is created\./,
    ],
    [
      'is a gang that fits in part',
      job('gang'),
      [podOf('gang', 'g-1', '3'), podOf('gang', 'g-2', '3')],
      /All 2 pods must start together, and there is capacity for 1\. Nodes with capacity .* 1 of 1\.$/,
    ],
  ];
  for (const [what, about, pods, expected] of CASES) {
    it(`says that a Job ${what}`, () => assert.match(explain(about, pods).summary, expected));
  }

  it('counts Jobs of other namespaces, and names only those that one may see', () => {
    const pods = [podOf('hidden', 'h-1', '5'), podOf('a', 'a-1', '5')];
    const { summary, queue } = explain(job('a'), pods);
    assert.match(summary, /It is number 2 of 2 in the queue, behind 1 other\. 0\/1 nodes/);
    assert.deepEqual(queue, { place: 2, length: 2, before: [] });
  });

  it('says which capacity is reserved, for the Job or for others', () => {
    const kept = { ...podOf('b', 'b-1', '4'), status: { nominatedNodeName: 'one' } };
    const pods = [podOf('a', 'a-1', '1'), kept];
    assert.match(explain(job('a'), pods).summary, /Capacity on one is reserved for other pods\.$/);
    assert.match(explain(job('b'), pods).summary, /Capacity is reserved for it on one\.$/);
  });
});
