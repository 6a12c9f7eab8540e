// Asks before a restart costs something, if the user may not have changed the service at all.
//
// A workload without the hash of its input, which the present translation does not reproduce, is replaced. The cause may
// be a change to the file, or only a new release of Skein.

import { hasCondition } from '../../client/common-fields.ts';
import { confirm } from '../../shell/confirmation.ts';
import { refused } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';
import type { Application, AppService } from '../translate/context.ts';
import { serviceNameOf, type Plan } from './plan.ts';

export interface DoubtfulRestart {
  readonly key: string;
  readonly loss: 'task-runs-again' | 'anonymous-files';
}

export interface Restarts {
  readonly plan: Plan;
  readonly reruns: ReadonlySet<string>;
  /** The keys of the services that the user wants to run again. */
  readonly forced: readonly string[];
}

export function doubtfulRestarts(
  { services }: Application,
  { plan, reruns, forced }: Restarts,
): readonly DoubtfulRestart[] {
  const hasFinished = ({ name }: AppService): boolean =>
    [...plan.live.values()].some(
      (one) => one.kind === 'Job' && serviceNameOf(one) === name && hasCondition(one, 'Complete'),
    );
  const doubtful = new Set<string>();
  const found: DoubtfulRestart[] = [];
  for (const service of services.filter(({ key }) => !forced.includes(key))) {
    const { key, name, workload, dependencies, doubt } = service;
    const followsDependency =
      reruns.has(name) && dependencies.some((one) => doubtful.has(one.name));
    if (workload.kind === 'CronJob' || (doubt === undefined && !followsDependency)) continue;
    doubtful.add(name);
    if (hasFinished(service)) found.push({ key, loss: 'task-runs-again' });
    else if (doubt?.mayHaveAnonymousFiles === true) found.push({ key, loss: 'anonymous-files' });
  }
  return found;
}

export const restartText = ({ key, loss }: DoubtfulRestart): string =>
  loss === 'task-runs-again'
    ? `${key} has finished, and would run again.`
    : `${key} would lose any files in the VOLUMEs of its image, which could not be examined.`;

/** Asks at a terminal, and otherwise refuses. */
export async function confirmRestarts(
  restarts: readonly DoubtfulRestart[],
  terminal: Terminal,
): Promise<void> {
  if (restarts.length === 0) return;
  const facts = [
    'An earlier release has deployed this project, so Skein cannot tell whether you have changed these services.',
    ...restarts.map(restartText),
  ].join('\n');
  if (terminal.isInteractive) return confirm(terminal, `${facts}\nType yes to continue: `);
  const keys = restarts.map(({ key }) => key).join(' ');
  throw refused(
    `${facts}\nNothing was changed. To accept that, deploy once with --force-recreate ${keys}. To leave them alone, name the services to deploy.`,
  );
}
