// Answers the queries of other zones: about failover, disruption budgets, CronJobs, and the metrics of autoscaled pods.

import { createUsageCollection } from '../../node/metrics/telemetry/usage-collection.ts';
import type { FailoverReport, ZoneQuery } from '../../objects/federation/zone-queries.ts';
import { failoverStateOf } from '../../objects/federation/zone-records.ts';
import { countBudget, otherZonesOf } from '../../objects/replication/spread-budget.ts';
import { isCovering } from '../../zone/federation/distribution/zone-failover.ts';
import { alertReport } from '../../zone/health/zone-alerts-actor.ts';
import { answerMetrics } from '../../zone/replication/autoscaling/target-measurement.ts';
import type { RunningPeer } from '../feature.ts';
import { castScheduleVote } from '../../zone/federation/jobs/schedule-votes.ts';
import { lagHere } from '../../resources/federation/move-resource.ts';
import { wouldRefuse } from '../../resources/federation/spread-check-resource.ts';
import { readinessHere } from '../../resources/protection/forecast-facts.ts';

const BARRIER_TIMEOUT_MS = 2_000;

/** The returned function resolves to undefined if this zone has no answer, or may not give it to that zone. */
export function createQueryAnswerer({
  parts,
  ports: { clock },
  measuring,
  ask,
  holds,
}: RunningPeer): (from: string, query: ZoneQuery) => Promise<unknown> {
  const { system, mesh, store, objects, federation } = parts;
  const { view: records } = store;
  const usage = createUsageCollection({ system, mesh, clock });
  const failover = (): FailoverReport => ({
    covers: federation.zones().flatMap(({ name }) => {
      const state = failoverStateOf(records, name);
      return state !== undefined && isCovering(state, clock.wallMs()) ? name : [];
    }),
    ...alertReport(objects.view, records),
  });
  return async (from, query) => {
    const { namespace, name, term = 0, dueMs = 0 } = query;
    if (query.query === 'holds') return holds.answerZone(from, query.request);
    if (query.query === 'schedule')
      return {
        vote: await castScheduleVote(store, from, { namespace, term, dueMs }, clock.wallMs()),
      };
    const isAboutZone = query.query === 'failover' || query.query === 'spread';
    if (!isAboutZone && !otherZonesOf(records, namespace).includes(from)) return undefined;
    // Without a quorum, this zone's view of its pods may be long outdated.
    if (!(await store.barrier(BARRIER_TIMEOUT_MS)).ok) return undefined;
    if (query.query === 'failover') return failover();
    if (query.query === 'spread')
      return { isRefused: wouldRefuse(objects.view, records, { namespace, home: name }) };
    if (query.query === 'volumes') return lagHere(parts, clock, namespace);
    if (query.query === 'readiness') return readinessHere(objects.view, records, namespace);
    if (query.query === 'metrics') {
      const sources = { series: () => measuring.series, ask };
      return answerMetrics({ objects, usage, sources, records }, query, clock.wallMs());
    }
    const budget = objects.view.get('PodDisruptionBudget', namespace, name);
    return budget && countBudget(objects.view, budget);
  };
}
