// Decides whether an ended container is restarted, and whether its pod is finished. Pure.

import type { Container } from 'kubernetes-types/core/v1.d.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { mayComplete } from '../../../kinds/pod/pod-completion.ts';
import { isPodTerminal } from '../../../kinds/pod/pod-status.ts';
import type { RestartRule } from '../../../kinds/pod/restart-validation.ts';
import { isAtRest, isSetUp, specOf } from './pod-state.ts';
import type { ContainerLifecycle, ContainerRun, PodLifecycle } from './pod-state.ts';

/** The exit code of a container that was killed. */
export const KILLED = 137;

/**
 * Decided by the container's first matching rule, its own policy, or the pod's. Init containers restart only until
 * they succeed.
 */
export function isRestarted(
  pod: Stored<'Pod'>,
  { name, role, run }: ContainerLifecycle,
  exitCode: number,
): boolean {
  if (role === 'ephemeral') return false;
  if (role === 'sidecar') return true;
  if (role === 'init' && exitCode === 0) return false;
  const spec: (Container & { readonly restartPolicyRules?: readonly RestartRule[] }) | undefined =
    specOf(pod, name);
  if ((spec?.restartPolicyRules ?? []).some((rule) => fits(rule, exitCode))) return true;
  const policy = spec?.restartPolicy ?? pod.spec?.restartPolicy ?? 'Always';
  return policy === 'Always' || (policy === 'OnFailure' && (exitCode !== 0 || hasFailedProbe(run)));
}

const hasFailedProbe = (run: ContainerRun): boolean =>
  (run.type === 'running' ? run.stop : run.type === 'exited' ? run : undefined)?.hasFailedProbe ===
  true;

function fits({ action, exitCodes }: RestartRule, exitCode: number): boolean {
  if (action !== 'Restart' || exitCodes === undefined) return false;
  const isListed = (exitCodes.values ?? []).includes(exitCode);
  return exitCodes.operator === 'NotIn' ? !isListed : isListed;
}

/** Whether the container has exited and will not restart, unless the pod gets a new sandbox. */
const isOver = (pod: Stored<'Pod'>, container: ContainerLifecycle): boolean => {
  const { run } = container;
  return (
    run.type === 'exited' && run.isPast !== true && !isRestarted(pod, container, run.exit.exitCode)
  );
};

/**
 * A server also exits with 0 when its machine shuts down, but then its sandbox ends too. So an exit counts as the end of
 * the container's work only if the sandbox outlives it by this long.
 */
const COMPLETION_DELAY_MS = 2_000;

/**
 * Whether a container of a pod that may complete stays exited. A new sandbox starts it again, unless the pod has
 * completed by then.
 */
export const staysExited = (pod: Stored<'Pod'>, { role, run }: ContainerLifecycle): boolean =>
  role === 'main' &&
  run.type === 'exited' &&
  run.isPast !== true &&
  run.exit.reason === 'Completed' &&
  !hasFailedProbe(run) &&
  run.hasFailedPostStart !== true &&
  mayComplete(pod, run.exit.finishedAtMs - run.exit.startedAtMs);

/** The time until the pod has completed; undefined if one of its containers runs, or will run again. */
export function msToCompletion(
  pod: Stored<'Pod'>,
  { containers, sandbox, ending, shutdown }: PodLifecycle,
  nowMs: number,
): number | undefined {
  const mains = containers.filter(({ role }) => role === 'main');
  if (sandbox.type !== 'ready' || (ending ?? shutdown) !== undefined) return undefined;
  if (!mains.every((one) => staysExited(pod, one))) return undefined;
  const endedAtMs = Math.max(
    ...mains.map(({ run }) => (run.type === 'exited' ? run.endedAtMs : 0)),
  );
  return Math.max(0, endedAtMs + COMPLETION_DELAY_MS - nowMs);
}

export const hasSucceeded = ({ run }: ContainerLifecycle): boolean =>
  run.type === 'exited' && run.exit.exitCode === 0;

/**
 * Whether the pod has finished by itself: no main container will run again. Sidecars and ephemeral containers do not
 * keep a pod running.
 */
export function hasRunItsCourse(pod: Stored<'Pod'>, { containers }: PodLifecycle): boolean {
  const mains = containers.filter(({ role }) => role === 'main');
  const hasFailedInit = containers.some((c) => isSetUp(c) && isOver(pod, c) && !hasSucceeded(c));
  return hasFailedInit
    ? mains.every(isAtRest)
    : mains.length > 0 && mains.every((container) => isOver(pod, container));
}

/** Whether a pod that lost its sandbox still has something to do in a new one. */
export const outlivesSandbox = (pod: Stored<'Pod'>, { containers }: PodLifecycle): boolean =>
  containers.some(
    (one) =>
      one.role === 'main' &&
      !isOver(pod, one) &&
      (one.run.type !== 'running' || isRestarted(pod, one, KILLED)),
  );

/**
 * The instances that exited with 0 only because of a shutdown, and that the peer's next run would take for a success.
 * Empty once the store shows that the pod has ended.
 */
export function falseSuccesses(
  pod: Stored<'Pod'>,
  { containers, shutdown }: PodLifecycle,
): readonly string[] {
  if (shutdown === undefined || isPodTerminal(pod)) return [];
  return containers.flatMap((one) => {
    const { run, role } = one;
    if (role !== 'main' || run.type !== 'exited' || run.endedAtMs < shutdown.sinceMs) return [];
    return hasSucceeded(one) && !isRestarted(pod, one, 0) ? [run.id] : [];
  });
}
