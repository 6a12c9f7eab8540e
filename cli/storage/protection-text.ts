// The texts of `skein protect`: the plan for a survival goal, and whether a namespace meets it.

import {
  GOAL_CLASSES,
  type Gap,
  type SurvivalGoal,
  type SurvivalReport,
  type VolumeMoveObject,
} from '../../actors/index.ts';
import { dataLossText, outcomeText } from '../output/forecast-words.ts';
import { type OutputFormat, formatResult } from '../output/object-output.ts';
import type { Terminal } from '../shell/terminal.ts';
import { binaryBytesText } from '../output/amounts.ts';
import { formatTable } from '../output/table.ts';
import { oldDataText, pauseText } from './volume-moves.ts';
import { warningLine } from '../shell/warnings.ts';

export type Survival = SurvivalReport['status'];

export interface Goal {
  readonly namespace: string;
  readonly survive: SurvivalGoal;
  readonly maxDataLoss?: string | undefined;
}

export interface Protection {
  readonly goal: Goal;
  readonly survival: Survival;
  /** The moves that gave claims the goal's class. */
  readonly moves: readonly VolumeMoveObject[];
}

/** Each remedy stands once, after all gaps that it closes. */
export const gapsText = (gaps: readonly Gap[]): string =>
  [...Map.groupBy(gaps, ({ remedy }) => remedy)]
    .flatMap(([remedy, own]) => [
      ...own.map(({ why }) => `  ${why}\n`),
      remedy === undefined ? '' : `    ${remedy}\n`,
    ])
    .join('');

export function planText(
  { namespace, survive }: Goal,
  survival: Survival,
  conversions: readonly { readonly claims: readonly string[] }[],
): string {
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
      .filter(({ name, loses }) => loses !== 'all' && !moved.some(([claim]) => claim === name))
      .map((claim) => [claim.name, dataLossText(claim)]),
    ...workloads
      .filter(({ outcome }) => outcome !== 'stops')
      .map((workload) => [workload.name, outcomeText(workload)]),
  ];
}

function verdictText(
  { namespace, survive }: Goal,
  { isMet, claims, workloads, prerequisites, gaps, otherZones = [] }: Survival,
): string {
  if (!isMet)
    return `${namespace} does not survive the loss of a ${survive}:\n${gapsText([...prerequisites, ...gaps])}`;
  if (survive === 'machine' && otherZones.length > 0)
    return `${namespace} survives the loss of any one machine of this zone. Its pods and data in ${otherZones.join(', ')} were not checked: add --zone NAME.\n`;
  if (claims.length + workloads.length === 0)
    return `${namespace} is empty. What you deploy there is set up to survive the loss of a ${survive}.\n`;
  const loss = claims.some(({ loses }) => loses === 'recent')
    ? 'loses only the writes since the last snapshot, usually up to 10 s'
    : 'loses no data';
  return `${namespace} survives the loss of any one ${survive}, and ${loss}.\n`;
}

export function printProtection(
  terminal: Terminal,
  { goal, survival, moves }: Protection,
  format: OutputFormat,
): void {
  const report = {
    kind: 'SurvivalReport',
    apiVersion: 'skein.dev/v1',
    metadata: { name: goal.survive, namespace: goal.namespace },
    status: survival,
  };
  terminal.out(
    formatResult(
      report,
      format,
      () => formatTable(resultRows(survival, moves)) + verdictText(goal, survival),
    ),
  );
  if (survival.isMet && survival.forNewClaims.length > 0)
    terminal.err(
      warningLine(
        'protection-gap',
        `a new claim could not be protected:\n${gapsText(survival.forNewClaims)}`.trimEnd(),
      ),
    );
  for (const move of moves) terminal.err(oldDataText(move));
}
