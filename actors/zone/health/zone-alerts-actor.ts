// The duty that raises the alert `zone-unreachable`, in only one of the zones that reach each other.
//
// The first zone in name order that has a receiver raises it, and keeps it until the lost zone is back. If that has not
// happened after a minute, any zone with a receiver does.

import type { Operation, Store, StoreView } from '../../../consensus/index.ts';
import type { LoopDefinition, StepContext } from '../../../runtime/index.ts';
import { ownZone } from '../../objects/federation/charter.ts';
import { failoverReport, queryZones } from '../../objects/federation/zone-queries.ts';
import type {
  FailoverReport,
  ZoneQueryDependencies,
  ZoneResponses,
} from '../../objects/federation/zone-queries.ts';
import type { ZoneOutage } from '../../objects/federation/failover-records.ts';
import type { Objects, ObjectView } from '../../objects/objects.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import type { DutyDefinition, DutyNeed, DutyLock } from '../duties/duty.ts';
import { lockCompare, loopWork } from '../duties/duty.ts';
import { alertOf, alertRecords, firingIn, firingKey, idOf } from './alert.ts';

export const ZONE_ALERTS_DUTY = 'zone-alerts';

const CHECK_INTERVAL_MS = 5_000;
/** How long a zone waits for another zone to raise the alert. */
const DEFERRAL_TIMEOUT_MS = 60_000;
/** The alert resolves when the zone has been back for this long. */
const RESOLVE_AFTER_MS = 30_000;

const subjectOf = (name: string) => ({ kind: 'Zone', namespace: '', name });

/** This zone's part of its response to the query `failover`. */
export const alertReport = (
  view: Pick<ObjectView, 'list'>,
  records: Pick<StoreView, 'range'>,
): Omit<FailoverReport, 'covers'> => ({
  hasReceiver: view.list('AlertReceiver').some(({ spec }) => spec?.type !== 'heartbeat'),
  alertsAbout: [...firingIn(records).values()].flatMap(({ kind, name }) =>
    kind === 'Zone' ? name : [],
  ),
});

interface ZoneAlertDependencies extends Pick<ZoneQueryDependencies, 'federation'> {
  readonly store: Store;
  readonly objects: Pick<Objects, 'view'>;
  readonly outages: () => readonly ZoneOutage[];
}

interface ZoneAlertArguments extends ZoneAlertDependencies {
  readonly lock: DutyLock;
}

interface ZoneAlertState extends ZoneAlertArguments {
  /** By lost zone: since when no zone is known to alert about it. */
  readonly unclaimedMs: Map<string, number>;
  /** By zone with an alert: since when it has been back. */
  readonly backMs: Map<string, number>;
}

function outagesOf({ objects, store, outages: read }: ZoneAlertState) {
  const { hasReceiver, alertsAbout } = alertReport(objects.view, store.view);
  const outages = hasReceiver ? read() : [];
  return { outages, alertsAbout, fresh: outages.filter(({ zone }) => !alertsAbout.includes(zone)) };
}

function raise(outage: ZoneOutage, nowMs: number): Operation {
  const { zone, sinceMs = nowMs, isCritical, title, effect, remedy } = outage;
  const symptom = {
    ...subjectOf(zone),
    rule: 'zone-unreachable',
    severity: isCritical ? 'critical' : 'warning',
    title: title.replace(/^z/, 'Z'),
    why: effect,
    remedy,
  } as const;
  return alertRecords.at(idOf(symptom)).put(alertOf(symptom, sinceMs, nowMs));
}

/** The time since `sinceMs` got the zone. Zones that are not among `zones` are forgotten. */
function timers(sinceMs: Map<string, number>, zones: readonly string[], nowMs: number) {
  for (const zone of sinceMs.keys()) if (!zones.includes(zone)) sinceMs.delete(zone);
  for (const zone of zones) if (!sinceMs.has(zone)) sinceMs.set(zone, nowMs);
  return (zone: string): number => nowMs - (sinceMs.get(zone) ?? nowMs);
}

function decide(
  state: ZoneAlertState,
  { responses, missing }: ZoneResponses<FailoverReport>,
  { clock }: StepContext,
): readonly Operation[] {
  const { outages, alertsAbout, fresh } = outagesOf(state);
  const self = ownZone(state.store.view) ?? '';
  const claimed = [...responses.values()].flatMap((report) => report.alertsAbout);
  const unclaimed = fresh.filter(({ zone }) => !claimed.includes(zone));
  const isLost = (name: string): boolean => outages.some(({ zone }) => zone === name);
  const isFirst =
    missing.every(isLost) &&
    [...responses].every(([zone, { hasReceiver }]) => zone > self || !hasReceiver);
  const nowMs = clock.monotonicMs();
  const names = unclaimed.map(({ zone }) => zone);
  const unclaimedFor = timers(state.unclaimedMs, names, nowMs);
  const back = alertsAbout.filter((zone) => !isLost(zone));
  const backFor = timers(state.backMs, back, nowMs);
  return [
    ...unclaimed
      .filter(({ zone }) => isFirst || unclaimedFor(zone) >= DEFERRAL_TIMEOUT_MS)
      .map((outage) => raise(outage, clock.wallMs())),
    ...back
      .filter((zone) => backFor(zone) >= RESOLVE_AFTER_MS)
      .map((zone): Operation => ({ type: 'delete', key: firingKey(idOf(subjectOf(zone))) })),
  ];
}

function zoneAlertsLoop(args: ZoneAlertArguments): LoopDefinition {
  const { store, federation, lock } = args;
  const state: ZoneAlertState = { ...args, unclaimedMs: new Map(), backMs: new Map() };
  return {
    step: async (ctx) => {
      const { outages, fresh } = outagesOf(state);
      // Other zones are asked only while there is an alert to raise.
      const asked = (fresh.length === 0 ? [] : federation.zones())
        .map(({ name }) => name)
        .filter((name) => !outages.some(({ zone }) => zone === name));
      const responses = await queryZones(
        { federation, clock: ctx.clock },
        asked,
        { query: 'failover' },
        failoverReport,
      );
      const success = decide(state, responses, ctx);
      const behalf = inNameOf({ type: 'duty', duty: ZONE_ALERTS_DUTY });
      if (success.length > 0)
        await store.transact({ compare: [lockCompare(lock)], success }, behalf);
      return CHECK_INTERVAL_MS;
    },
  };
}

export const zoneAlertsDuty = (deps: ZoneAlertDependencies, need: DutyNeed): DutyDefinition => ({
  name: ZONE_ALERTS_DUTY,
  writes: {},
  need,
  spawn: loopWork(ZONE_ALERTS_DUTY, (lock) => zoneAlertsLoop({ ...deps, lock })),
});
