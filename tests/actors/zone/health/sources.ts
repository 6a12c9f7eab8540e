// The diagnoser's sources for tests: objects in a store, without other zones, network policies or a scheduler.

import { Readable } from 'node:stream';
import { createRouteWatch } from '../../../../actors/objects/ingress/route-watch.ts';
import type { ObjectView } from '../../../../actors/objects/objects.ts';
import type { LeafSource } from '../../../../actors/promql/leaf.ts';
import type { DiagnoserDependencies } from '../../../../actors/zone/health/diagnoser.ts';
import { createPortChecks } from '../../../../actors/zone/health/port-checks.ts';
import { createTrafficReadings } from '../../../../actors/zone/health/traffic-readings.ts';
import type { Store } from '../../../../consensus/index.ts';
import { failed, ok, SkeinError, type Clock } from '../../../../runtime/index.ts';
import { MemorySource } from '../../promql/memory-source.ts';
import {
  createComparisonReadings,
  type SearchLogs,
} from '../../../../actors/zone/health/comparison/comparison-readings.ts';

export const testSources = (
  store: Pick<Store, 'view' | 'watch'>,
  view: ObjectView,
  clock: Clock,
  series: Pick<LeafSource, 'answer'> = new MemorySource([]),
  searchLogs: SearchLogs = async () => [],
): DiagnoserDependencies => ({
  view,
  records: store.view,
  clock,
  routes: createRouteWatch(store, view),
  ports: createPortChecks(async () => failed(new SkeinError('unavailable', 'no network')), clock),
  traffic: createTrafficReadings(() => series, view, clock),
  policyProblems: () => [],
  refusingPolicies: () => [],
  outages: () => [],
  verdictsOn: () => [],
  readLog: async () => ok(Readable.from([Buffer.from('first\nno \u001bdatabase\n')])),
  searchLogs,
  comparisons: createComparisonReadings(searchLogs, () => series, clock),
});
