// Applies `x-skein.survive` around a deployment, and says what each volume of a project would survive.

import { extendSchedule } from '../../zones/backup-schedules.ts';
import type { Gap, VolumeReport } from '../../../actors/index.ts';
import {
  adoptGoal,
  refuseUnless,
  settledSurvival,
  survivalOf,
  protectNamespace,
} from '../../storage/protect-namespace.ts';
import { refused, unlessUnavailable } from '../../shell/failure.ts';
import { volumeReports } from '../../storage/volume-reports.ts';
import type { Application } from '../translate/context.ts';
import type { ProjectContext } from './project-objects.ts';
import type { Session } from '../../client/session.ts';
import { gapsText, printProtection, type Survival } from '../../storage/protection-text.ts';
import { warningLine } from '../../shell/warnings.ts';

/** Before the rollout, so that new claims get the goal's class at once. Throws if the cluster cannot meet a new goal. */
export async function prepareProtection(
  { objects, terminal }: ProjectContext,
  { namespace, survive, claims }: Application,
): Promise<void> {
  if (survive === undefined) return;
  const goal = { namespace, survive };
  const context = { client: objects.client, terminal };
  const lacking = ({ forNewClaims, prerequisites }: Survival): readonly Gap[] =>
    claims.length > 0 ? forNewClaims : prerequisites;
  const survival = await settledSurvival(context, goal, lacking);
  // The loss that a stored goal is for must not keep a fix out.
  if (survival.storedGoal === survive && lacking(survival).length > 0) return;
  refuseUnless(lacking(survival), goal);
  objects.forget();
  await adoptGoal(context, goal, survival);
}

const SURVIVALS: Readonly<
  Record<NonNullable<VolumeReport['status']['protection']>['survives'], string>
> = {
  nothing: 'would not survive the loss of its machine',
  machine: 'survives the loss of a machine',
  zone: 'survives the loss of a zone',
  storage: 'depends on its storage system',
};

/** One line for all volumes with the same protection. */
function survivalText(namespace: string, reports: readonly VolumeReport[]): string {
  const lines = Object.entries(SURVIVALS).flatMap(([survives, text]) => {
    const names = reports
      .filter(({ status }) => status.protection?.survives === survives)
      .map(({ metadata }) => metadata.name);
    const remedy = survives === 'nothing' ? `: see skein protect ${namespace}` : '';
    return names.length === 0
      ? []
      : `${names.length === 1 ? 'Volume' : 'Each of the volumes'} ${names.join(', ')} ${text}${remedy}\n`;
  });
  return lines.join('');
}

/** After the rollout: converts the claims that existed before the goal, and waits until it is met. */
export async function finishProtection(
  session: Session,
  { objects, terminal }: ProjectContext,
  { namespace, survive, claims, zones }: Application,
  timeoutMs: number,
): Promise<void> {
  if (survive !== undefined) {
    const { prerequisites, storedGoal } = await survivalOf(objects.client, { namespace, survive });
    if (storedGoal === survive && prerequisites.length > 0)
      return terminal.err(
        warningLine(
          'protection-gap',
          `${namespace} would not survive the loss of a ${survive} now:\n${gapsText(prerequisites)}`.trimEnd(),
        ),
      );
    // The project may name another context than the command line.
    const context = { ...session, client: objects.client, terminal };
    const protection = await protectNamespace(context, { namespace, survive }, timeoutMs);
    printProtection(terminal, protection, 'table');
    if (protection.survival.isMet) return;
    throw refused(`The services run, but x-skein.survive is not met.`);
  }
  if (zones.length > 0) await extendSchedule({ ...session, client: objects.client, terminal });
  const reports =
    claims.length === 0
      ? []
      : ((await unlessUnavailable(volumeReports(objects.client, namespace))) ?? []);
  const own = reports.filter((report) =>
    claims.some(({ metadata }) => metadata.name === report.metadata.name),
  );
  terminal.out(survivalText(namespace, own));
}
