// The single writers of this node: which of them need a deadline, and how a deadline is set or lifted.

import type { Container } from 'kubernetes-types/core/v1.d.ts';
import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { withCondition } from '../../../kinds/meta/conditions.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { lastingContainers } from '../../../kinds/pod/lasting-containers.ts';
import {
  FENCED,
  isExemptFromLease,
  isMarkedSingleWriter,
  LOCAL_VOLUME,
  RUNS_ON_PEER,
  runsOnFormerPeer,
} from '../../../kinds/pod/single-writer.ts';
import type { Objects } from '../../../objects/objects.ts';
import { writesToMovableVolume } from '../../../objects/pod-admission/volume-writer.ts';
import { localVolumesOf } from '../../../objects/storage/local-claims.ts';
import { isProvisionedHere } from '../../../objects/storage/volume-claims.ts';
import type { ContainerDriver } from '../driver/container-driver.ts';
import type { StopHook } from '../driver/graceful-stop.ts';
import { graceMsOf } from '../pod/pod-state.ts';
import { handlerTarget } from '../pod/prober.ts';
import type { HeldLease, LeaseSource } from './writer-lease.ts';

/** Sets the deadlines of pods with geo-replicated volumes, which need no lease of their node. */
export interface ZoneDeadlines {
  readonly governs: (pod: Stored<'Pod'>) => boolean;
  /** Resolves once a container of the pod may start. */
  readonly guard: (pod: Stored<'Pod'>) => Promise<Result<void>>;
  /** How long the pod may run without another lease. */
  readonly leftMs: (pod: Stored<'Pod'>) => number;
}

export interface FenceArgs extends LeaseSource {
  readonly zoneDeadlines?: ZoneDeadlines;
  readonly objects: Objects;
  readonly driver: Pick<ContainerDriver, 'setDeadline' | 'containers'>;
  /** Milliseconds on a clock that continues during suspension; only differences have a meaning. */
  readonly sinceBootMs: () => number;
  /** The extended lease for a restart, which this run of the peer obtained because earlier runs crashed. */
  readonly extension?: HeldLease | undefined;
}

export const uidOf = ({ metadata }: Stored<'Pod'>): string => metadata.uid;

export const writersHere = ({ objects, node, peer }: FenceArgs): readonly Stored<'Pod'>[] =>
  objects.view
    .podsOnNode(node)
    .filter((pod) => isMarkedSingleWriter(pod) && !runsOnFormerPeer(pod, peer));

/** The writers that run under the lease, as far as the zone knows. */
export const leasedWriters = (args: FenceArgs): readonly Stored<'Pod'>[] =>
  writersHere(args).filter((pod) => !isExemptFromLease(pod));

/**
 * Whether the pod runs without a lease, or may do so once the zone has recorded it as unfenced. A pod that also writes
 * to a movable volume always needs the lease, because such a volume moves when the lease ends.
 */
export const needsNoLease = ({ objects }: FenceArgs, pod: Stored<'Pod'>): boolean =>
  isExemptFromLease(pod) ||
  (localVolumesOf(objects.view, pod).some(isProvisionedHere) &&
    !writesToMovableVolume(objects.view, pod));

/**
 * Commits that the pod is unfenced (nothing kills it if its node is lost), so that the zone never replaces the pod
 * automatically.
 */
export async function commitUnfenced(
  { objects, node, peer }: FenceArgs,
  pod: Stored<'Pod'>,
  { reason, cause }: { readonly reason: string; readonly cause: string },
  nowMs: number,
): Promise<Result<void>> {
  const message = `${cause}: if node ${node} is lost, the pod is not replaced until it is force-deleted`;
  const unfenced = { type: FENCED, status: 'False', reason, message };
  const holder = { type: RUNS_ON_PEER, status: 'True', message: peer };
  const marked = withCondition(pod.status?.conditions, unfenced, timestamp(nowMs));
  const conditions = [...withCondition(marked, holder, timestamp(nowMs))];
  const object = { ...pod, status: { ...pod.status, conditions } };
  const written = await objects.write([{ type: 'update', kind: 'Pod', object }]);
  return written.ok ? ok(undefined) : written;
}

/**
 * Lifts the pod's deadline, but only after the pod is committed as unfenced: until then the zone takes a missing lease
 * as proof that the pod ended.
 */
export async function liftDeadline(
  args: FenceArgs,
  pod: Stored<'Pod'>,
  nowMs: number,
): Promise<Result<void>> {
  const isGoverned = args.zoneDeadlines?.governs(pod) === true;
  if (!isExemptFromLease(pod)) {
    const cause = isGoverned
      ? 'no other node of this zone has its volume'
      : 'its volume is local, so it runs without a lease';
    const committed = await commitUnfenced(args, pod, { reason: LOCAL_VOLUME, cause }, nowMs);
    if (!committed.ok) return committed;
  }
  return isGoverned ? ok(undefined) : args.driver.setDeadline(uidOf(pod), undefined);
}

/** Passes the end of the lease to the engine, even if it has passed. It is absolute, so no delay extends it. */
export async function setDeadline(
  args: Pick<FenceArgs, 'driver' | 'sinceBootMs'>,
  { killAtMs, stopWithinMs }: Pick<HeldLease, 'killAtMs' | 'stopWithinMs'>,
  pod: Stored<'Pod'>,
): Promise<Result<void>> {
  const graceful = { withinMs: Math.min(stopWithinMs, graceMsOf(pod)), hooks: stopHooksOf(pod) };
  const set = await args.driver.setDeadline(uidOf(pod), killAtMs, graceful);
  if (args.sinceBootMs() < killAtMs) return set;
  return failed(new SkeinError('unavailable', 'the lease was renewed too late'));
}

const stopHooksOf = (pod: Stored<'Pod'>): Readonly<Record<string, StopHook>> =>
  Object.fromEntries(
    lastingContainers(pod.spec).flatMap((container) => {
      const hook = stopHookOf(container, pod.status?.podIP ?? '');
      return hook === undefined ? [] : [[container.name, hook]];
    }),
  );

function stopHookOf(container: Container, address: string): StopHook | undefined {
  const { exec, httpGet, sleep } = container.lifecycle?.preStop ?? {};
  if (exec !== undefined) return { type: 'exec', command: exec.command ?? [] };
  if (sleep !== undefined) return { type: 'sleep', ms: sleep.seconds * 1_000 };
  if (httpGet === undefined) return undefined;
  const target = handlerTarget({ httpGet }, 0, container, '', { address, ports: [] });
  return target.ok && target.value.type === 'http' ? target.value : undefined;
}
