// Which writes get a warning because they break the survival goal of their namespace.

import { deepEqual, match } from 'node:assert/strict';
import { protectionWarnings } from '../../../actors/api/writes/protection-warnings.ts';
import type { KindId } from '../../../actors/kinds/kinds.ts';
import { SURVIVE } from '../../../actors/objects/storage/survival-goal.ts';
import { recordsOf, viewOf } from '../objects/view-of.ts';

function warningsOf(goal: string | undefined, kind: KindId, spec: object): readonly string[] {
  const annotations = goal === undefined ? {} : { [SURVIVE]: goal };
  const view = viewOf([
    { kind: 'Namespace', object: { metadata: { name: 'shop', annotations } } },
    ...['replicated', 'geo-replicated'].map((name) => ({
      kind: 'StorageClass' as const,
      object: { metadata: { name }, provisioner: `skein.dev/${name}` },
    })),
  ]);
  const object = { metadata: { namespace: 'shop', name: 'db' }, spec };
  return protectionWarnings(view, recordsOf({}), kind, object, undefined);
}

describe('a write to a namespace with a survival goal', () => {
  const pinned = { template: { spec: { nodeName: 'one', containers: [] } } };
  const breaking: readonly (readonly [string, KindId, object, RegExp])[] = [
    [
      'machine',
      'PersistentVolumeClaim',
      { storageClassName: 'skein-local' },
      /no copy outside its machine/,
    ],
    [
      'zone',
      'PersistentVolumeClaim',
      { storageClassName: 'replicated' },
      /no copy outside its zone/,
    ],
    ['machine', 'Deployment', pinned, /can run only on one/],
    ['machine', 'Pod', { restartPolicy: 'Always' }, /nothing replaces a pod/],
    ['zone', 'Placement', { zones: ['a'] }, /needs several zones/],
  ];

  for (const [goal, kind, spec, warning] of breaking) {
    it(`gets a warning if a ${kind} breaks the goal ${goal}, and none without a goal`, () => {
      match(warningsOf(goal, kind, spec).join(), warning);
      deepEqual(warningsOf(undefined, kind, spec), []);
    });
  }

  it("gets none for a claim of the goal's class", () => {
    deepEqual(
      warningsOf('machine', 'PersistentVolumeClaim', { storageClassName: 'replicated' }),
      [],
    );
    deepEqual(
      warningsOf('zone', 'PersistentVolumeClaim', { storageClassName: 'geo-replicated' }),
      [],
    );
  });
});
