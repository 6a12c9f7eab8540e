// The initial state of a pod on this peer: new, or taken over from an earlier run with its restart counts. Pure.

import type { Container, ContainerStatus as ShownStatus } from 'kubernetes-types/core/v1.d.ts';
import { unreachable } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { ContainerStatus, PodSandbox } from '../driver/container-driver.ts';
import { podSecurityOf } from '../manifest/container-security.ts';
import { containersOf, isSetUp, newContainer } from './pod-state.ts';
import type {
  ContainerLifecycle,
  ContainerRun,
  PodLifecycle,
  RoledContainer,
} from './pod-state.ts';
import { beginProbe, type ProbeKind, type ProbeState } from './probe-state.ts';
import { isRestarted, KILLED } from './restart-rules.ts';

/** What the driver already has of a pod. */
export interface FoundPod {
  readonly sandbox: PodSandbox | undefined;
  readonly containers: readonly ContainerStatus[];
}

export function initialLifecycle(
  pod: Stored<'Pod'>,
  found: FoundPod,
  hasImages: boolean,
  nowMs: number,
): PodLifecycle {
  const { sandbox } = found;
  const containers = containersOf(pod).map((one) => {
    const instances = found.containers.filter(({ name }) => name === one.spec.name);
    return foundContainer(pod, one, instances, nowMs);
  });
  const base = { hasImages, ending: undefined, initialized: 0 };
  if (sandbox === undefined) return { ...base, sandbox: { type: 'none' }, containers };
  if (sandbox.state === 'stopped') return { ...base, sandbox: { type: 'stopped' }, containers };
  if (sandbox.state === 'lost' || (hasImages && isTooWeak(pod, sandbox))) {
    return { ...base, sandbox: { type: 'lost', sandbox }, containers };
  }
  const isOfBefore = ({ run }: ContainerLifecycle): boolean =>
    run.type === 'exited' && run.exit.finishedAtMs < sandbox.createdAtMs;
  const now = containers.map((one) => (isOfBefore(one) ? renewed(pod, one) : one));
  return {
    ...base,
    sandbox: { type: 'ready', sandbox },
    containers: now,
    initialized: initializedOf(now),
  };
}

/** Older versions created sandboxes that cannot run privileged containers. */
const isTooWeak = (pod: Stored<'Pod'>, { config }: PodSandbox): boolean =>
  podSecurityOf(pod)?.isPrivileged === true && config.security?.isPrivileged !== true;

/**
 * The state of a container after its pod got a new sandbox: init containers run again, and other containers do if their
 * restart policy allows it.
 */
export function renewed(pod: Stored<'Pod'>, container: ContainerLifecycle): ContainerLifecycle {
  const { run, role } = container;
  if (run.type !== 'exited') return container;
  const isAgain = role === 'init' || isRestarted(pod, container, run.exit.exitCode);
  return isAgain ? { ...container, run: { ...run, isPast: true } } : container;
}

/** A container that ended together with its sandbox has not finished its work, whatever its exit code was. */
export function interrupted(pod: Stored<'Pod'>, container: ContainerLifecycle): ContainerLifecycle {
  const { run } = container;
  if (run.type !== 'exited' || !isRestarted(pod, container, KILLED)) return container;
  return { ...container, run: { ...run, isPast: true } };
}

/**
 * Init containers run in order. So all init containers before one that has started are done, even if their exit records
 * have been deleted since.
 */
function initializedOf(containers: readonly ContainerLifecycle[]): number {
  const hasBegun = ({ run }: ContainerLifecycle): boolean =>
    run.type === 'running' || (run.type === 'exited' && run.isPast !== true);
  const setUp = containers.filter(isSetUp);
  if (containers.some((one) => one.role === 'main' && hasBegun(one))) return setUp.length;
  return Math.max(0, setUp.findLastIndex(hasBegun));
}

function foundContainer(
  pod: Stored<'Pod'>,
  one: RoledContainer,
  instances: readonly ContainerStatus[],
  nowMs: number,
): ContainerLifecycle {
  const shown = shownStatus(pod, one.spec.name);
  const begun = instances.filter(({ state }) => state !== 'created');
  const newest = begun.at(-1);
  if (newest === undefined) return newContainer(one, attemptsOf(shown));
  const before = begun.at(-2);
  const isSame = shown?.containerID?.endsWith(`://${newest.id}`) === true;
  // If the container has no stored image name, its status shows which image it had.
  const imageName = isSame && shown.imageID !== '' ? shown.image : undefined;
  const run = runOf(
    withShownMessage({ ...(imageName !== undefined && { imageName }), ...newest }, shown),
    Math.min(newest.exit?.finishedAtMs ?? nowMs, nowMs),
  );
  return {
    ...newContainer(one, newest.attempt),
    run,
    imageId: isSame ? (shown.imageID ?? '') : '',
    last: before === undefined ? undefined : lastOf(withShownMessage(before, shown)),
    probes:
      run.type === 'running'
        ? adoptedProbes(one.spec, newest, isSame ? shown : undefined, nowMs)
        : {},
  };
}

const lastOf = ({ id, exit }: ContainerStatus): ContainerLifecycle['last'] =>
  exit === undefined ? undefined : { id, exit };

/** A termination message is read only once, and then kept in the pod's status. */
function withShownMessage(
  status: ContainerStatus,
  shown: ShownStatus | undefined,
): ContainerStatus {
  const ends = [shown?.state?.terminated, shown?.lastState?.terminated];
  const same = ends.find((end) => end?.containerID?.endsWith(`://${status.id}`) === true);
  if (status.exit === undefined || same?.message === undefined) return status;
  return { ...status, exit: { ...status.exit, message: same.message } };
}

const shownStatus = ({ status }: Stored<'Pod'>, name: string): ShownStatus | undefined =>
  [
    ...(status?.initContainerStatuses ?? []),
    ...(status?.containerStatuses ?? []),
    ...(status?.ephemeralContainerStatuses ?? []),
  ].find((one) => one.name === name);

/**
 * For instances that no longer exist anywhere, for example after a disk was replaced: the count continues from the
 * status.
 */
function attemptsOf(shown: ShownStatus | undefined): number {
  const hasRun = shown?.containerID !== undefined || (shown?.restartCount ?? 0) > 0;
  return hasRun ? (shown?.restartCount ?? 0) : -1;
}

/** A container that was ready before the peer stopped stays ready after its restart, until a probe fails. */
function adoptedProbes(
  spec: Container,
  { startedAtMs }: ContainerStatus,
  shown: ShownStatus | undefined,
  nowMs: number,
): ContainerLifecycle['probes'] {
  const probes = beginProbes(spec, Math.min(startedAtMs, nowMs), nowMs);
  const pass = (state: ProbeState | undefined): ProbeState | undefined =>
    state === undefined ? undefined : { ...state, verdict: 'success' };
  return dropAbsent({
    liveness: probes.liveness,
    startup: shown?.started === true ? pass(probes.startup) : probes.startup,
    readiness: shown?.ready === true ? pass(probes.readiness) : probes.readiness,
  });
}

/** The probes that a container declares, counted from its start; none is due before `nowMs`. */
export function beginProbes(
  spec: Container,
  startedAtMs: number,
  nowMs: number,
): ContainerLifecycle['probes'] {
  const begin = (probe: Container['livenessProbe']): ProbeState | undefined => {
    if (probe === undefined) return undefined;
    const state = beginProbe(probe, startedAtMs);
    return { ...state, nextAtMs: Math.max(state.nextAtMs, nowMs) };
  };
  return dropAbsent({
    startup: begin(spec.startupProbe),
    readiness: begin(spec.readinessProbe),
    liveness: begin(spec.livenessProbe),
  });
}

function dropAbsent(
  probes: Readonly<Record<ProbeKind, ProbeState | undefined>>,
): ContainerLifecycle['probes'] {
  return Object.fromEntries(
    Object.entries(probes).filter(([, state]) => state !== undefined),
  ) as ContainerLifecycle['probes'];
}

/** The state of the current instance according to the driver; `endedAtMs` is when the instance exited, if it did. */
export function runOf(status: ContainerStatus, endedAtMs: number): ContainerRun {
  const { id, startedAtMs, imageName } = status;
  switch (status.state) {
    case 'created':
      return { type: 'starting' };
    case 'running':
      return { type: 'running', id, startedAtMs, image: imageName };
    case 'exited':
      return { type: 'exited', id, exit: status.exit!, endedAtMs };
    default:
      return unreachable(status.state);
  }
}
