// The records in which each zone reports its part of a PodDisruptionBudget of a spread namespace, and their sum.
//
//   /skein/zones/counts/paris/shop/budgets/web    {"healthy":2,"pods":2,"scales":{"Deployment/web":3}}

import { z } from 'zod';
import type { Operation, StoreView } from '../../../../consensus/index.ts';
import { ownZone } from '../../../objects/federation/charter.ts';
import { isZoneLost } from '../../../objects/federation/failover-records.ts';
import {
  countsPrefix,
  readReport,
  updateRecord,
} from '../../../objects/federation/zone-records.ts';
import { needsReservation, otherZonesOf } from '../../../objects/replication/spread-budget.ts';
import { parseWorkKey, workKey } from '../../duties/controller.ts';

type Records = Pick<StoreView, 'get'>;

const count = z.int().nonnegative();
const budgetReport = z.object({
  healthy: count,
  pods: count,
  /** The desired replicas of the pods' workloads, by KIND/NAME. */
  scales: z.record(z.string(), count),
});
export type BudgetReport = z.infer<typeof budgetReport>;

function reportKey(zone: string, key: string): string {
  const { namespace, name } = parseWorkKey(key);
  return `${countsPrefix(zone)}${namespace}/budgets/${name}`;
}

/** The work key of the budget that a record is about. */
export function budgetsOfRecord(key: string): readonly string[] {
  const [, namespace, name] =
    /^\/skein\/zones\/counts\/[^/]+\/([^/]+)\/budgets\/(.+)$/.exec(key) ?? [];
  return name === undefined ? [] : [workKey(namespace, name)];
}

/** Updates this zone's report. Without a report, or without other zones, the record is deleted. */
export function updateReport(
  records: Records,
  key: string,
  report: BudgetReport | undefined,
): readonly Operation[] {
  const self = ownZone(records);
  const isRead = needsReservation(records, parseWorkKey(key).namespace);
  return self === undefined
    ? []
    : updateRecord(records, reportKey(self, key), isRead ? report : undefined);
}

/** The sum of this zone's report and those of the other zones, without the zones that are lost. */
export function sumReports(
  records: Records,
  key: string,
  own: BudgetReport,
): BudgetReport & { readonly lost: readonly string[] } {
  const zones = otherZonesOf(records, parseWorkKey(key).namespace);
  const lost = zones.filter((zone) => isZoneLost(records, zone));
  const sum = zones
    .filter((zone) => !lost.includes(zone))
    .flatMap((zone) => readReport(records, reportKey(zone, key), budgetReport) ?? [])
    .reduce(
      (all, one) => ({
        healthy: all.healthy + one.healthy,
        pods: all.pods + one.pods,
        scales: { ...one.scales, ...all.scales },
      }),
      own,
    );
  return { ...sum, lost };
}
