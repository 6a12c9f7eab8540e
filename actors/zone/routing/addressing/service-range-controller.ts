// Creates the ServiceCIDR `kubernetes`, which shows the zone's Service range as in Kubernetes. Users may add others.

import type { StoreView } from '../../../../consensus/index.ts';
import { randomUuid } from '../../../../runtime/index.ts';
import { NO_PLAN, type Controller, type Moment, type Plan } from '../../duties/controller.ts';
import { networkOf } from '../../../objects/routing/zone-network.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { findCondition } from '../../../kinds/meta/conditions.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { prepareCreate } from '../../../kinds/write-preparation.ts';
import { SERVICE_RANGE_DUTY } from '../../../objects/routing/added-ranges.ts';
import { reconcileAddedRange } from './added-range-plan.ts';

/** The name of the built-in ServiceCIDR, which has the ranges that the zone was created with. */
const NAME = 'kubernetes';

function reconcileOwnRange(
  view: ObjectView,
  { nowMs, random }: Moment,
  cidrs: readonly string[],
): Plan {
  const known = view.get('ServiceCIDR', '', NAME);
  if (findCondition(known?.status?.conditions, 'Ready')?.status === 'True') return NO_PLAN;
  const ready = {
    type: 'Ready',
    status: 'True',
    reason: 'Served',
    message: 'Service addresses are allocated from this range',
    lastTransitionTime: timestamp(nowMs),
  };
  const status = { conditions: [ready] };
  if (known !== undefined) {
    return { writes: [{ type: 'update', kind: 'ServiceCIDR', object: { ...known, status } }] };
  }
  const given = { metadata: { name: NAME }, spec: { cidrs } };
  const made = prepareCreate('ServiceCIDR', given, { nowMs, uid: randomUuid(random) });
  if (!made.ok) throw new Error(`the Service range is not valid: ${made.message}`);
  return { writes: [{ type: 'create', kind: 'ServiceCIDR', object: { ...made.object, status } }] };
}

export const serviceRangeController = (records: StoreView): Controller => ({
  name: SERVICE_RANGE_DUTY,
  writes: { ServiceCIDR: ['create', 'update', 'update-status', 'delete'] },
  kinds: ['ServiceCIDR'],
  keysOf: ({ key }) => [key.name],
  allKeys: (view) => [
    ...new Set([NAME, ...view.list('ServiceCIDR').map(({ metadata }) => metadata.name)]),
  ],
  reconcile: (view, key, moment) =>
    key === NAME
      ? reconcileOwnRange(view, moment, networkOf(records).services)
      : reconcileAddedRange(view, records, key, moment),
});
