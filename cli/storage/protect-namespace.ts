// Brings a namespace to its survival goal: stores the goal, spreads the namespace, converts its claims, and waits.

import type {
  Gap,
  PlacementSpec,
  SurvivalGoal,
  SurvivalReport,
  VolumeMoveObject,
} from '../../actors/index.ts';
import type { Client } from '../client/client.ts';
import { delay, portsOf } from '../client/command-ports.ts';
import type { Invocation } from '../shell/command.ts';
import { isForbidden, isNotFound, refused } from '../shell/failure.ts';
import { followMove, startMove } from './volume-moves.ts';
import { skeinPath } from './volume-reports.ts';
import { spreadNamespace } from '../zones/spreading.ts';

const POLL_INTERVAL_MS = 500;
/** Workloads that have just restarted, and zones that have just got the namespace, report after a moment. */
const SETTLE_MS = 5_000;

export type Survival = SurvivalReport['status'];

export interface Goal {
  readonly namespace: string;
  readonly survive: SurvivalGoal;
  readonly maxDataLoss?: string | undefined;
}

export async function survivalOf(client: Client, { namespace, survive }: Goal): Promise<Survival> {
  const path = `${skeinPath(namespace, 'survivalreports')}/${survive}`;
  const { status } = await client.json<SurvivalReport>({ path }).catch((error: unknown) => {
    throw isNotFound(error)
      ? refused(
          'This peer runs a release that cannot protect namespaces: upgrade the cluster first.',
        )
      : error;
  });
  return status;
}

export const gapsText = (gaps: readonly Gap[]): string =>
  gaps
    .map(({ why, remedy }) => `  ${why}\n${remedy === undefined ? '' : `    ${remedy}\n`}`)
    .join('');

export function refuseUnless(prerequisites: readonly Gap[], { namespace, survive }: Goal): void {
  if (prerequisites.length > 0)
    throw refused(
      `${namespace} cannot survive the loss of a ${survive} in this cluster:\n${gapsText(prerequisites).trimEnd()}`,
    );
}

/** Removes the goal for undefined. */
export async function storeGoal(
  { terminal }: Invocation,
  client: Client,
  namespace: string,
  survive: SurvivalGoal | undefined,
): Promise<void> {
  const { SURVIVE } = await portsOf(terminal).loadModule(import('../../actors/index.ts'));
  const body = { metadata: { annotations: { [SURVIVE]: survive ?? null } } };
  const path = `/api/v1/namespaces/${encodeURIComponent(namespace)}`;
  await client
    .json({ method: 'PATCH', path, body, contentType: 'application/merge-patch+json' })
    .catch((error: unknown) => {
      if (!isForbidden(error)) throw error;
      throw refused(
        `You may not set the goal of namespace ${namespace}. An administrator of its home zone can: skein protect ${namespace} --survive ${survive ?? 'nothing'}`,
      );
    });
}

/** Stores the goal, and spreads the namespace for it. Neither stops a pod, and new claims then get the goal's class. */
export async function adoptGoal(
  invocation: Invocation,
  client: Client,
  goal: Goal,
  { storedGoal }: Survival,
): Promise<void> {
  const { namespace, survive, maxDataLoss } = goal;
  if (storedGoal !== survive) await storeGoal(invocation, client, namespace, survive);
  if (survive !== 'zone') return;
  const { items } = await client.json<{
    readonly items: readonly { readonly spec: PlacementSpec }[];
  }>({ path: skeinPath(namespace, 'placements') });
  const { singleWriters, jobs, zones, maxDataLoss: present } = items[0]?.spec ?? {};
  const isAlone = zones?.length === 1;
  if (
    singleWriters === 'move' &&
    jobs === 'anywhere' &&
    !isAlone &&
    (maxDataLoss ?? present) === present
  )
    return;
  const context = { client: (await invocation.session()).client, terminal: invocation.terminal };
  // The report that follows says what is still missing, so the outcomes are not printed.
  if (isAlone) await spreadNamespace(context, { namespace });
  await spreadNamespace(context, {
    namespace,
    settings: { singleWriters: 'move', jobs: 'anywhere', maxDataLoss },
  });
}

/** The claims that need the goal's class, each group with a client of the zone that has its data. */
export async function conversionsOf(
  { session }: Invocation,
  goal: Goal,
  here: Survival,
): Promise<readonly { readonly client: Client; readonly claims: readonly string[] }[]> {
  const { client, inZone } = await session();
  const there = (here.otherZones ?? []).map(async (zone) => {
    const other = await inZone(zone);
    return (await survivalOf(other, goal)).conversions.map((claims) => ({ client: other, claims }));
  });
  // The claims of a zone that does not respond remain as gaps.
  const settled = await Promise.allSettled(there);
  return [
    ...here.conversions.map((claims) => ({ client, claims })),
    ...settled.flatMap((one) => (one.status === 'fulfilled' ? one.value : [])),
  ];
}

/** Checks all moves first. Then moves one group after the other, so that the replicas of a database stop in turn. */
export async function convertClaims(
  invocation: Invocation,
  goal: Goal,
  survival: Survival,
  onMoved: (move: VolumeMoveObject) => void,
): Promise<void> {
  const { GOAL_CLASSES } = await portsOf(invocation.terminal).loadModule(
    import('../../actors/index.ts'),
  );
  const conversions = await conversionsOf(invocation, goal, survival);
  const start = (
    { client, claims }: (typeof conversions)[number],
    isDryRun: boolean,
  ): Promise<VolumeMoveObject> =>
    startMove(
      client,
      goal.namespace,
      { claims: [...claims], storageClassName: GOAL_CLASSES[goal.survive] },
      isDryRun,
    );
  for (const conversion of conversions) await start(conversion, true);
  for (const conversion of conversions)
    onMoved(
      await followMove(conversion.client, await start(conversion, false), invocation.terminal),
    );
}

/** Resolves when the goal is met, when waiting would not help, or at the timeout. */
export async function awaitGoal(
  { terminal }: Invocation,
  client: Client,
  goal: Goal,
  timeoutMs: number,
): Promise<Survival> {
  const printed = new Set<string>();
  for (const startMs = client.clock.monotonicMs(); ;) {
    const survival = await survivalOf(client, goal);
    const waitedMs = client.clock.monotonicMs() - startMs;
    const pending = survival.gaps.find(({ isTemporary }) => isTemporary === true);
    if (survival.isMet || waitedMs >= timeoutMs || (pending === undefined && waitedMs >= SETTLE_MS))
      return survival;
    if (pending !== undefined && waitedMs >= SETTLE_MS && !printed.has(pending.why)) {
      terminal.err(`Waiting: ${pending.why}\n`);
      printed.add(pending.why);
    }
    await delay(client.clock, POLL_INTERVAL_MS, terminal.interrupted);
  }
}

export function verdictText(
  { namespace, survive }: Goal,
  { isMet, claims, workloads, prerequisites, gaps, otherZones = [] }: Survival,
): string {
  if (!isMet)
    return `${namespace} does not survive the loss of every ${survive}:\n${gapsText([...prerequisites, ...gaps])}`;
  if (survive === 'machine' && otherZones.length > 0)
    return `${namespace} survives the loss of any one machine of this zone. Its pods and data in ${otherZones.join(', ')} were not checked: add --zone NAME.\n`;
  if (claims.length + workloads.length === 0)
    return `${namespace} is empty. What you deploy there is set up to survive the loss of a ${survive}.\n`;
  const loss = claims.some(({ loses }) => loses === 'recent')
    ? 'loses only the writes since the last snapshot, usually up to 10 s'
    : 'loses no data';
  return `${namespace} survives the loss of any one ${survive}, and ${loss}.\n`;
}
