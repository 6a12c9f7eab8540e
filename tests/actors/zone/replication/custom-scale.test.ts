// Workloads of custom kinds, which give their desired replica count in their own fields.

import assert from 'node:assert/strict';
import { withAcceptedNames } from '../../../../actors/kinds/custom/accepted-names.ts';
import type { KindId, KubernetesObject, Stored } from '../../../../actors/kinds/kinds.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import {
  resizeWrite,
  scaleTargetOf,
} from '../../../../actors/zone/replication/autoscaling/scale-target.ts';
import { expectedScales } from '../../../../actors/zone/replication/disruption/expected-scale.ts';
import { definitionOf, openVersion } from '../../kinds/custom/sample-definitions.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';

const scale = {
  specReplicasPath: '.spec.birds',
  statusReplicasPath: '.status.birds',
  labelSelectorPath: '.status.selector',
};
const definition = withAcceptedNames(
  definitionOf('birds.example.com', { plural: 'flocks', kind: 'Flock' }, [
    openVersion('v1', { subresources: { status: {}, scale } }),
  ]),
  [],
  '2026-01-01T00:00:00Z',
);
const flock = {
  apiVersion: 'birds.example.com/v1',
  kind: 'Flock',
  metadata: { name: 'south', namespace: 'default', uid: 'flock' },
  spec: { birds: 5, route: 'Gibraltar' },
  status: { birds: 1, selector: 'flock=south' },
};
const owner = { apiVersion: flock.apiVersion, kind: 'Flock', name: 'south', uid: 'flock' };
const bird: Stored<'Pod'> = {
  metadata: {
    name: 'a',
    namespace: 'default',
    uid: 'a',
    labels: { flock: 'south' },
    ownerReferences: [{ ...owner, controller: true }],
  },
};

describe('a workload of a custom kind', () => {
  const { view, write } = createObjects(createMemoryStore());
  before(async () => {
    const all: [KindId, KubernetesObject][] = [
      ['CustomResourceDefinition', definition],
      ['flocks.birds.example.com', flock],
      ['Pod', bird],
    ];
    for (const [kind, object] of all)
      assert.ok((await write([{ type: 'create', kind, object }])).ok);
  });

  it('is scaled by the paths of its definition', () => {
    const target = scaleTargetOf(view, 'default', owner);
    assert.ok(typeof target !== 'string');
    assert.equal(target.replicas, 5);
    assert.deepEqual(
      target.pods.map(({ metadata }) => metadata?.name),
      ['a'],
    );
    const { object } = resizeWrite(target, 7);
    assert.deepEqual((object as typeof flock).spec, { birds: 7, route: 'Gibraltar' });
  });

  it('counts in disruption budgets with its desired replicas', () => {
    assert.deepEqual(Object.values(expectedScales(view, [bird])), [5]);
  });
});
