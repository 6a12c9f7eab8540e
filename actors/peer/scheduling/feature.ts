// The scheduling feature: the scheduler, the rebalancer, and the explanations of `skein why`.

import { bootstrapRule } from '../../zone/duties/bootstrap-controller.ts';
import { rebalanceDuty } from '../../zone/scheduling/rebalance/rebalance-actor.ts';
import { rebalanceRule } from '../../zone/scheduling/rebalance/setting.ts';
import { runtimeClassBootstrap } from '../../zone/scheduling/runtime-class-bootstrap.ts';
import { schedulingDuties } from '../../zone/scheduling/scheduler-actor.ts';
import { allocationRule } from '../../zone/write-guard/shared-records.ts';
import type { Feature } from '../feature.ts';
import { allocations } from '../../resources/scheduling/allocation-resource.ts';
import { explanations } from '../../resources/scheduling/explanation-resource.ts';
import { rebalances } from '../../resources/scheduling/rebalance-resource.ts';

export const schedulingFeature: Feature = {
  duties: ({ parts: { store, objects, mesh, federation } }) => [
    ...schedulingDuties(store, objects, mesh),
    rebalanceDuty({ store, objects, mesh, federation }),
  ],
  recordRules: ({ duties }) => [
    allocationRule(duties),
    rebalanceRule,
    bootstrapRule(runtimeClassBootstrap),
  ],
  start: ({ parts, ports: { clock } }) => ({
    resources: [
      explanations({ ...parts, clock }),
      allocations(parts),
      rebalances({ ...parts, clock }),
    ],
  }),
};
