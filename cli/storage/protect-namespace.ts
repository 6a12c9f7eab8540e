// Brings a namespace to its survival goal: stores the goal, spreads the namespace, converts its claims, and waits.

import { extendSchedule } from '../zones/backup-schedules.ts';
import {
  type Gap,
  type SurvivalGoal,
  type VolumeMoveObject,
  GOAL_CLASSES,
  SURVIVE,
} from '../../actors/index.ts';
import type { Client } from '../client/client.ts';
import { reportingHeldRequests } from '../network/held-requests.ts';
import { isForbidden, isNotFound, refused } from '../shell/failure.ts';
import { followMove, leftoverDataText, startMove, oldDataText } from './volume-moves.ts';
import { spreadNamespace } from '../zones/spreading.ts';
import {
  type Goal,
  type Protection,
  type Survival,
  gapsText,
  planText,
} from './protection-text.ts';
import type { OperationContext } from '../client/session.ts';
import { type StorageContext, withOwnNotes } from './storage-context.ts';
import { waitFor } from '../client/waiting.ts';

const POLL_INTERVAL_MS = 500;
/** Workloads that have just restarted, and zones that have just got the namespace, report after a moment. */
const SETTLE_MS = 5_000;
const JOIN_TIMEOUT_MS = 90_000;
const IMAGES_TIMEOUT_MS = 180_000;
const IMAGES_INTERVAL_MS = 2_000;

export async function survivalOf(client: Client, { namespace, survive }: Goal): Promise<Survival> {
  const { status } = await client.api
    .survivalReports(namespace)
    .get(survive)
    .catch((error: unknown) => {
      throw isNotFound(error)
        ? refused(
            'This peer runs a release that cannot protect namespaces: upgrade the cluster first.',
          )
        : error;
    });
  return status;
}

/** Machines and zones that have just joined get their votes, and report their storage, within a moment. */
export const settledSurvival = (
  context: OperationContext,
  goal: Goal,
  lacking: (survival: Survival) => readonly Gap[] = ({ prerequisites }) => prerequisites,
): Promise<Survival> =>
  waitFor(context.client, context.terminal.interrupted, () => survivalOf(context.client, goal), {
    until: (survival) =>
      lacking(survival).length === 0 ||
      lacking(survival).some(({ isTemporary }) => isTemporary !== true),
    timeoutMs: JOIN_TIMEOUT_MS,
    intervalMs: POLL_INTERVAL_MS,
    progress: (survival) => lacking(survival).map(({ why }) => `Waiting: ${why}`),
  });

export function refuseUnless(prerequisites: readonly Gap[], { namespace, survive }: Goal): void {
  if (prerequisites.length > 0)
    throw refused(
      `${namespace} cannot survive the loss of a ${survive} in this cluster:\n${gapsText(prerequisites).trimEnd()}`,
    );
}

export async function requireNamespace(client: Client, namespace: string): Promise<void> {
  await client.api.namespaces.get(namespace).catch((error: unknown) => {
    if (isNotFound(error))
      throw refused(
        `This zone has no namespace ${JSON.stringify(namespace)}. If another zone has it, add --zone NAME. Otherwise deploy first, or run: skein create namespace ${namespace}`,
      );
    if (!isForbidden(error)) throw error;
  });
}

/** Removes the goal for undefined. */
export async function storeGoal(
  client: Client,
  namespace: string,
  survive: SurvivalGoal | undefined,
): Promise<void> {
  await client.api.namespaces
    .patch(namespace, { metadata: { annotations: { [SURVIVE]: survive ?? null } } })
    .catch((error: unknown) => {
      if (!isForbidden(error)) throw error;
      throw refused(
        `You may not set the goal of namespace ${namespace}. An administrator of its home zone can: skein protect ${namespace} --survive ${survive ?? 'nothing'}`,
      );
    });
}

/** Stores the goal, and spreads the namespace for it. Neither stops a pod, and new claims then get the goal's class. */
export async function adoptGoal(
  context: OperationContext,
  goal: Goal,
  { storedGoal }: Survival,
): Promise<void> {
  const { client } = context;
  const { namespace, survive, maxDataLoss } = goal;
  if (storedGoal !== survive) await storeGoal(client, namespace, survive);
  if (survive !== 'zone') return;
  const [placement] = await client.api.placements(namespace).list();
  const { singleWriters, jobs, zones, maxDataLoss: present } = placement?.spec ?? {};
  const isAlone = zones?.length === 1;
  const failsOver = singleWriters === 'move' && jobs === 'anywhere';
  const keepsLimit = maxDataLoss === undefined || maxDataLoss === present;
  if (failsOver && keepsLimit && !isAlone) return;
  // The report that follows says what is still missing, so the outcomes are not printed.
  if (isAlone) await spreadNamespace(context, { namespace });
  await spreadNamespace(context, {
    namespace,
    settings: { singleWriters: 'move', jobs: 'anywhere', maxDataLoss },
  });
}

/** Claims that need the goal's class and move together, with a client of the zone that has their data. */
interface Conversion {
  readonly client: Client;
  readonly claims: readonly string[];
}

async function listConversions(
  { client, inZone }: StorageContext,
  goal: Goal,
  here: Survival,
): Promise<readonly Conversion[]> {
  const there = (here.otherZones ?? []).map(async (zone) => {
    const other = await inZone(zone);
    return (await survivalOf(other, goal)).conversions.map((claims) => ({ client: other, claims }));
  });
  // The claims of a zone that does not respond remain as gaps.
  const settled = await Promise.allSettled(there);
  return [
    ...here.conversions.map((claims) => ({ client, claims })),
    ...settled.flatMap((zone) => (zone.status === 'fulfilled' ? zone.value : [])),
  ];
}

/** A machine that sends images to other zones is slow to restart its pods, and visitors would wait for it. */
function awaitImages(context: OperationContext, goal: Goal): Promise<Survival> {
  const { client, terminal } = context;
  return waitFor(withOwnNotes(context), terminal.interrupted, () => survivalOf(client, goal), {
    until: ({ pullingZones = [] }) => pullingZones.length === 0,
    timeoutMs: IMAGES_TIMEOUT_MS,
    intervalMs: IMAGES_INTERVAL_MS,
    progress: ({ pullingZones = [] }) =>
      pullingZones.length === 0
        ? []
        : ['Waiting until the other zones have the images. The pods keep running.'],
  });
}

/** Checks all moves first. Then moves one group after the other, so that the replicas of a database stop in turn. */
async function convertClaims(
  context: StorageContext,
  goal: Goal,
  survival: Survival,
  onMoved: (move: VolumeMoveObject) => void,
): Promise<void> {
  const conversions = await listConversions(context, goal, survival);
  const storageClassName = GOAL_CLASSES[goal.survive];
  const start = ({ client, claims }: Conversion, isDryRun: boolean): Promise<VolumeMoveObject> =>
    startMove(client, goal.namespace, { claims: [...claims], storageClassName }, isDryRun);
  for (const conversion of conversions) await start(conversion, true);
  if (conversions.length === 0) return;
  if (goal.survive === 'zone') await awaitImages(context, goal);
  await reportingHeldRequests(context, goal.namespace, async () => {
    for (const conversion of conversions) {
      const started = await start(conversion, false);
      onMoved(await followMove({ ...context, client: conversion.client }, started));
    }
  });
}

const temporaryGap = ({ gaps }: Survival): Gap | undefined =>
  gaps.find(({ isTemporary }) => isTemporary === true);

/** Resolves when the goal is met, when waiting would not help, or at the timeout. */
function awaitGoal(context: OperationContext, goal: Goal, timeoutMs: number): Promise<Survival> {
  const { client, terminal } = context;
  const settledMs = client.clock.monotonicMs() + SETTLE_MS;
  const hasSettled = (): boolean => client.clock.monotonicMs() >= settledMs;
  return waitFor(withOwnNotes(context), terminal.interrupted, () => survivalOf(client, goal), {
    until: (survival) => survival.isMet || (hasSettled() && temporaryGap(survival) === undefined),
    timeoutMs,
    intervalMs: POLL_INTERVAL_MS,
    progress: (survival) => {
      const gap = temporaryGap(survival);
      return gap !== undefined && hasSettled() ? [`Waiting: ${gap.why}`] : [];
    },
  });
}

async function printPlan(context: StorageContext, goal: Goal, survival: Survival): Promise<void> {
  context.terminal.err(planText(goal, survival, await listConversions(context, goal, survival)));
}

/** Changes nothing. Prints the plan for `survive`; without it, checks the stored goal. */
export async function checkProtection(
  context: StorageContext,
  namespace: string,
  survive: SurvivalGoal | undefined,
): Promise<Protection> {
  const { client, terminal } = context;
  const { storedGoal } = await survivalOf(client, { namespace, survive: 'machine' });
  const goal = { namespace, survive: survive ?? storedGoal ?? 'machine' } as const;
  const survival = await survivalOf(client, goal);
  if (survive !== undefined) await printPlan(context, goal, survival);
  else if (storedGoal === undefined)
    terminal.err(
      `${namespace} has no goal. To set one, add --survive machine or --survive zone.\n`,
    );
  return { goal, survival, moves: [] };
}

/** Does all that the goal needs. `timeoutMs` limits only the wait for replicas, standbys and images. */
export async function protectNamespace(
  context: StorageContext,
  goal: Goal,
  timeoutMs: number,
): Promise<Protection> {
  const { client, terminal } = context;
  const before = await settledSurvival(context, goal);
  refuseUnless(before.prerequisites, goal);
  await printPlan(context, goal, before);
  terminal.err(await leftoverDataText(context, goal.namespace));
  await adoptGoal(context, goal, before);
  // Only now can the other zones be asked what they lack.
  const spread = await survivalOf(client, goal);
  refuseUnless(spread.prerequisites, goal);
  const moves: VolumeMoveObject[] = [];
  try {
    await convertClaims(context, goal, spread, (move) => moves.push(move));
    if (goal.survive === 'zone') await extendSchedule(context);
    return { goal, survival: await awaitGoal(context, goal, timeoutMs), moves };
  } catch (error) {
    // The moves that have finished have left their old volumes behind.
    for (const move of moves) terminal.err(oldDataText(move));
    throw error;
  }
}
