// `skein protect`: makes a namespace survive the loss of a machine or of a zone, and keeps it so.

import {
  GOAL_CLASSES,
  GOALS,
  USEFUL_LIMIT_MS,
  type VolumeMoveObject,
} from '../../../actors/index.ts';
import type { Client } from '../../client/client.ts';
import { binaryBytesText } from '../../output/amounts.ts';
import { dataLossText, outcomeText } from '../../output/forecast-words.ts';
import { formatValue, outputFormat } from '../../output/object-output.ts';
import { formatTable } from '../../output/table.ts';
import {
  adoptGoal,
  awaitGoal,
  conversionsOf,
  convertClaims,
  gapsText,
  refuseUnless,
  storeGoal,
  survivalOf,
  verdictText,
  type Goal,
  type Survival,
} from '../protect-namespace.ts';
import type { Command, Invocation } from '../../shell/command.ts';
import { parseSeconds } from '../../shell/durations.ts';
import { EXIT, isForbidden, isNotFound, refused, wrongUsage } from '../../shell/failure.ts';
import { oldDataText, pauseText } from '../volume-moves.ts';

const NAME = 'protect';
const DEFAULT_TIMEOUT = '10m';

function resultRows(
  { workloads, claims }: Survival,
  moves: readonly VolumeMoveObject[],
): readonly (readonly string[])[] {
  const moved = moves.flatMap((move) =>
    move.status.claims.map(({ name, usedBytes = 0, storageClassName }) => [
      name,
      `${binaryBytesText(usedBytes)} copied to a ${storageClassName} volume${pauseText(move)}`,
    ]),
  );
  return [
    ...moved,
    ...claims
      .filter(({ name, loses }) => loses !== 'all' && !moved.some(([one]) => one === name))
      .map((one) => [one.name, dataLossText(one)]),
    ...workloads
      .filter(({ outcome }) => outcome !== 'stops')
      .map((one) => [one.name, outcomeText(one)]),
  ];
}

async function planText(invocation: Invocation, goal: Goal, survival: Survival): Promise<string> {
  const { namespace, survive } = goal;
  const conversions = await conversionsOf(invocation, goal, survival);
  const steps = [
    survival.storedGoal === survive
      ? []
      : `give new claims the class ${GOAL_CLASSES[survive]}, and keep the images on other machines`,
    survive === 'zone' && survival.storedGoal !== survive
      ? 'spread it, and let its volumes fail over by themselves. A database then stops while its zone is cut off from the others'
      : [],
    conversions.map(
      ({ claims }) =>
        `copy ${claims.join(', ')} to the class ${GOAL_CLASSES[survive]}, and restart the pods that use ${claims.length === 1 ? 'it' : 'them'}`,
    ),
  ].flat();
  return steps.length === 0
    ? ''
    : `Plan for ${namespace}:\n${steps.map((step) => `  - ${step}\n`).join('')}`;
}

async function requireNamespace(client: Client, namespace: string): Promise<void> {
  await client
    .json({ path: `/api/v1/namespaces/${encodeURIComponent(namespace)}` })
    .catch((error: unknown) => {
      if (isNotFound(error))
        throw refused(
          `This zone has no namespace ${JSON.stringify(namespace)}. If another zone has it, add --zone NAME. Otherwise deploy first, or run: skein create namespace ${namespace}`,
        );
      if (!isForbidden(error)) throw error;
    });
}

/** Returns the exit code. */
function printResult(
  { args, terminal }: Invocation,
  goal: Goal,
  survival: Survival,
  moves: readonly VolumeMoveObject[],
): number {
  const format = outputFormat(args.text('output'), NAME);
  const report = {
    kind: 'SurvivalReport',
    apiVersion: 'skein.dev/v1',
    metadata: { name: goal.survive, namespace: goal.namespace },
    status: survival,
  };
  terminal.out(
    format === 'json' || format === 'yaml'
      ? formatValue(report, format)
      : formatTable(resultRows(survival, moves)) + verdictText(goal, survival),
  );
  if (survival.isMet && survival.forNewClaims.length > 0)
    terminal.err(
      `Warning: a new claim could not be protected:\n${gapsText(survival.forNewClaims)}`,
    );
  return survival.isMet ? EXIT.done : EXIT.refused;
}

/** Does all that the goal needs, and prints the result. Returns the exit code. */
export async function protect(
  invocation: Invocation,
  goal: Goal,
  timeoutMs: number,
): Promise<number> {
  const { terminal, session } = invocation;
  const { client } = await session();
  const before = await survivalOf(client, goal);
  refuseUnless(before.prerequisites, goal);
  terminal.err(await planText(invocation, goal, before));
  await adoptGoal(invocation, client, goal, before);
  // Only now can the other zones be asked what they lack.
  const spread = await survivalOf(client, goal);
  refuseUnless(spread.prerequisites, goal);
  const moves: VolumeMoveObject[] = [];
  try {
    await convertClaims(invocation, goal, spread, (move) => moves.push(move));
    return printResult(
      invocation,
      goal,
      await awaitGoal(invocation, client, goal, timeoutMs),
      moves,
    );
  } finally {
    for (const move of moves) terminal.err(oldDataText(move));
  }
}

export const protectCommand: Command = {
  name: NAME,
  summary: 'Make a namespace survive the loss of a machine or of a zone, or check that it does',
  usage: 'NAMESPACE',
  flags: {
    survive: {
      value: 'LOSS',
      help: 'machine or zone; `nothing` removes the goal, and changes nothing else',
    },
    'max-data-loss': {
      value: 'DURATION',
      help: 'with zone: the most writes that an automatic failover may lose (default 60s)',
    },
    'dry-run': { help: 'only show the plan, and what is missing now' },
    timeout: {
      value: 'TIME',
      help: `how long to wait for replicas, standbys and images (default: ${DEFAULT_TIMEOUT})`,
    },
    output: { short: 'o', value: 'FORMAT', help: 'json or yaml' },
  },
  asksPeer: true,
  examples: [
    'skein protect shop --survive machine',
    'skein protect shop --survive zone',
    'skein protect shop',
  ],
  run: async (invocation) => {
    const { args, terminal, session } = invocation;
    outputFormat(args.text('output'), NAME);
    const [namespace, ...more] = args.positionals;
    if (namespace === undefined || more.length > 0)
      throw wrongUsage('Specify one namespace.', NAME);
    const [given, maxDataLoss, timeout = DEFAULT_TIMEOUT] = [
      'survive',
      'max-data-loss',
      'timeout',
    ].map(args.text);
    const survive = GOALS.find((one) => one === given);
    const seconds = parseSeconds(timeout);
    if (given !== undefined && given !== 'nothing' && survive === undefined)
      throw wrongUsage(`--survive ${JSON.stringify(given)} is not machine, zone or nothing.`, NAME);
    if (seconds === undefined)
      throw wrongUsage(`--timeout ${JSON.stringify(timeout)} is not a time such as 2m.`, NAME);
    if (maxDataLoss !== undefined && (survive !== 'zone' || !parseSeconds(maxDataLoss)))
      throw wrongUsage(
        `--max-data-loss ${JSON.stringify(maxDataLoss)} needs --survive zone, and a time such as 90s.`,
        NAME,
      );
    if (maxDataLoss !== undefined && parseSeconds(maxDataLoss)! * 1_000 < USEFUL_LIMIT_MS)
      throw wrongUsage(
        `--max-data-loss ${maxDataLoss} would rule out automatic failover. It limits the upper bound of the loss, which includes the time to notice a failure: give at least ${USEFUL_LIMIT_MS / 1_000}s.`,
        NAME,
      );
    const isDryRun = args.isSet('dry-run') === true;
    const { client } = await session();
    await requireNamespace(client, namespace);
    if (given === 'nothing') {
      if (!isDryRun) await storeGoal(invocation, client, namespace, undefined);
      terminal.out(
        `${namespace} has no goal any more. Its volumes keep their classes, and it keeps its zones and its automatic failover.${isDryRun ? ' (dry run)' : ''}\n`,
      );
      return EXIT.done;
    }
    if (survive !== undefined && !isDryRun)
      return protect(invocation, { namespace, survive, maxDataLoss }, seconds * 1_000);
    const { storedGoal } = await survivalOf(client, { namespace, survive: 'machine' });
    const goal = { namespace, survive: survive ?? storedGoal ?? 'machine' } as const;
    const survival = await survivalOf(client, goal);
    if (survive !== undefined) terminal.err(await planText(invocation, goal, survival));
    else if (storedGoal === undefined)
      terminal.err(
        `${namespace} has no goal. To set one, add --survive machine or --survive zone.\n`,
      );
    return printResult(invocation, goal, survival, []);
  },
};
