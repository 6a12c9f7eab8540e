// Carries out one step of a maintenance: observes, plans, stores the record, and then acts.

import { planMaintenance } from './maintenance-plan.ts';
import {
  actionKey,
  type ActionResult,
  type ActionResults,
  type ApiFacts,
  type ClusterFacts,
  type MaintenanceAction,
} from './maintenance-facts.ts';
import type { Maintenance } from './maintenance-record.ts';

const STEP_INTERVAL_MS = 500;
/** After actions that were all refused for now, as by a disruption budget. */
const RETRY_MS = 2_000;

/** Where a maintenance runs: in the duty, in the command line, or in a peer that leaves. */
export interface MaintenanceHost {
  readonly nowMs: () => number;
  readonly observe: (maintenance: Maintenance) => Promise<ClusterFacts & ApiFacts>;
  /** Resolves with false if the step must be planned again. Without it, the caller has the only copy. */
  readonly save?: (before: Maintenance, next: Maintenance) => Promise<boolean>;
  readonly perform: (action: MaintenanceAction, maintenance: Maintenance) => Promise<ActionResult>;
}

export interface MaintenanceProgress {
  readonly maintenance: Maintenance;
  readonly results: ActionResults;
  /** Until the next step. */
  readonly delayMs: number;
}

export async function stepMaintenance(
  host: MaintenanceHost,
  before: Maintenance,
  previous: ActionResults = new Map(),
): Promise<MaintenanceProgress> {
  const facts = { ...(await host.observe(before)), nowMs: host.nowMs(), results: previous };
  const { maintenance, actions } = planMaintenance(before, facts);
  if ((await host.save?.(before, maintenance)) === false)
    return { maintenance: before, results: previous, delayMs: STEP_INTERVAL_MS };
  const performed = actions.map(
    async (action) => [actionKey(action), await host.perform(action, maintenance)] as const,
  );
  const results = new Map(await Promise.all(performed));
  const hasProgressed = (key: string): boolean =>
    results.get(key)?.type === 'ok' && previous.get(key)?.type !== 'ok';
  if (maintenance.phase !== before.phase || [...results.keys()].some(hasProgressed))
    return { maintenance, results, delayMs: 0 };
  const isBlocked = [...results].some(
    ([key, { type }]) => type === 'retry' && previous.get(key)?.type === 'retry',
  );
  return { maintenance, results, delayMs: isBlocked ? RETRY_MS : STEP_INTERVAL_MS };
}
