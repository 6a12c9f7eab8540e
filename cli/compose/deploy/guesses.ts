// Goes on without a service that runs, but does not do what the deployment has guessed: end, or open its port.

import type { AppService } from '../translate/context.ts';
import { disprovesGuess, OBSERVATIONS, OBSERVED } from '../translate/observations.ts';
import { idOf } from '../translate/translate.ts';
import { revisionOf, templateOf } from '../translate/pod-template.ts';
import type { Plan } from './plan.ts';
import { hasRolledOut } from './progress.ts';
import type { Rollout } from './rollout-state.ts';
import { warningLine } from '../../shell/warnings.ts';

const portOf = ({ workload }: AppService): number | string | undefined =>
  templateOf(workload).spec!.containers[0]!.readinessProbe?.tcpSocket?.port;

/** What the user can write, so that the deployment need not guess. */
export const guessRemedy = (service: AppService): string =>
  service.guess === 'ends'
    ? 'If it is meant to keep running, set x-skein.job: false'
    : `If it need not listen on port ${portOf(service)}, set \`healthcheck: { disable: true }\`; if it starts slowly, give it a \`healthcheck\``;

/** Whether an earlier deployment has waited for the same pods in vain. */
export function isDisproved({ live }: Plan, { guess, workload }: AppService): boolean {
  const found = live.get(idOf(workload));
  return (
    guess !== undefined &&
    found !== undefined &&
    revisionOf(found) === revisionOf(workload) &&
    disprovesGuess(found)
  );
}

/** The port of a service whose previous version has opened it is no guess, and that version must go on serving. */
export function isOnlyGuessed({ live }: Plan, { guess, workload }: AppService): boolean {
  const found = live.get(idOf(workload));
  if (guess !== 'listens' || found === undefined) return guess !== undefined;
  return revisionOf(found) === revisionOf(workload) && !hasRolledOut(found);
}

/** Records the observation for later deployments, and tells the user. */
export async function giveUpGuess(
  { objects, terminal }: Rollout,
  service: AppService,
): Promise<void> {
  const { key, guess, workload } = service;
  await objects.patch(workload, {
    metadata: { annotations: { [OBSERVED]: OBSERVATIONS[guess!] } },
  });
  const fact =
    guess === 'ends'
      ? 'has not exited. It keeps running, but is not restarted if it fails or its machine is drained'
      : `runs, but has not opened port ${portOf(service)}`;
  terminal.err(warningLine('guessed-role', `${key} ${fact}. ${guessRemedy(service)}.`));
}
