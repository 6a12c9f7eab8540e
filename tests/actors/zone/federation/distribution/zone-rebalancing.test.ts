// When a replica may move to a zone that the Placement prefers.

import { deepEqual } from 'node:assert/strict';
import type { Stored } from '../../../../../actors/kinds/kinds.ts';
import { charterKey } from '../../../../../actors/objects/federation/charter.ts';
import { countsKey } from '../../../../../actors/objects/federation/zone-records.ts';
import type { ReplicaDistribution } from '../../../../../actors/objects/federation/zone-records.ts';
import { mayMove } from '../../../../../actors/zone/federation/distribution/zone-rebalancing.ts';
import { testCharter } from '../../../objects/stored-values.ts';
import { recordsOf, viewOf } from '../../../objects/view-of.ts';
import { asStored } from '../../../../stored-objects.ts';

const metadata = { namespace: 'shop', name: 'web' };
const selector = { matchLabels: { app: 'web' } };
const deployment: Stored<'Deployment'> = asStored({
  metadata,
  spec: { selector, template: { metadata: { labels: selector.matchLabels } } },
});

/** Zone a has two replicas. */
function isMovable({ disruptionsAllowed = 1, available = 2 }): boolean {
  const status = { disruptionsAllowed, currentHealthy: 2, desiredHealthy: 1, expectedPods: 2 };
  const object = { metadata, spec: { selector }, status };
  const records = recordsOf({
    [charterKey]: testCharter({ zones: { a: {} }, namespaces: {} }),
    [countsKey('a', { resource: 'deployments', ...metadata })]: {
      generation: 1,
      replicas: 2,
      updated: 2,
      ready: available,
      available,
    },
  });
  const distribution = { copies: { a: 2 } } as unknown as ReplicaDistribution;
  return mayMove(
    viewOf([{ kind: 'PodDisruptionBudget', object }]),
    records,
    deployment,
    distribution,
    0,
  );
}

describe('rebalancing between zones', () => {
  it('moves a replica only while its disruption budget allows one', () => {
    deepEqual([isMovable({}), isMovable({ disruptionsAllowed: 0 })], [true, false]);
  });

  it('moves a replica only while all replicas are available', () => {
    deepEqual([isMovable({}), isMovable({ available: 1 })], [true, false]);
  });
});
