// The state and messages of the containers actor.

import type { Store, StoreView } from '../../../consensus/index.ts';
import type { ActorRef, Context, Result } from '../../../runtime/index.ts';
import type { ObjectChange, Objects } from '../../objects/objects.ts';
import { runsOnFormerPeer } from '../../kinds/pod/single-writer.ts';
import type { Stored } from '../../kinds/kinds.ts';
import type {
  ContainerDriver,
  ContainerStatus,
  PodSandbox,
  WildcardListener,
} from './driver/container-driver.ts';
import type { PodMessage } from './pod/pod-actor.ts';
import type { PodReport } from './pod/pod-args.ts';
import type { DriverChange } from './found-pods.ts';
import type { FoundPod } from './pod/pod-adoption.ts';
import type { DnsConfig } from './driver/pod-config.ts';
import type { ClusterDns } from './manifest/pod-dns.ts';
import type { PodFiles } from './manifest/pod-files.ts';
import type { PodLifecycle } from './pod/pod-state.ts';
import type { PodEventMessage } from './pod/event-messages.ts';
import type { PodDevices } from './devices/pod-devices.ts';
import type { PodVolumes } from './volumes/pod-volumes.ts';
import type { ActualResources } from './resizing/given-resources.ts';
import type { Resize } from './resizing/resize-decision.ts';
import type { Victim } from './pressure/reclaim.ts';
import type { Prober } from './pod/prober.ts';
import type { StartQueue } from './pod/start-queue.ts';
import type { StaticPodSource } from './static/static-pod-source.ts';
import type { StaticFile, UnreadFile } from './static/static-pod.ts';
import type { DeletePod } from './pod-deletions.ts';

export interface StatusesWritten {
  readonly type: 'written';
  /** The Events that the transaction carried beside the statuses. */
  readonly events: readonly PendingEvent[];
  readonly uids: readonly string[];
  readonly outcome: Result<unknown>;
}

export type ContainersMessage =
  | PodReport
  /** The node is under resource pressure, or the pod exceeds its limits. */
  | { readonly type: 'evict'; readonly victim: Victim }
  /** The machine shuts down. `settle` is called once the pods have stopped, or their time is over. */
  | { readonly type: 'shutdown'; readonly settle: () => void }
  | { readonly type: 'check-shutdown' }
  | { readonly type: 'shutdown-ended' }
  | { readonly type: 'opened'; readonly outcome: Result<ReadonlyMap<string, FoundPod>> }
  | { readonly type: 'open' }
  | { readonly type: 'pod-changed'; readonly change: ObjectChange }
  /** An object that pods may need to start was created or changed. */
  | { readonly type: 'awaited-changed'; readonly change: ObjectChange }
  /** The wait for resources or claims is over: the pod that used them may have ended. */
  | { readonly type: 'room-awaited'; readonly uid: string }
  | { readonly type: 'container-changed'; readonly status: ContainerStatus }
  | { readonly type: 'sandbox-lost'; readonly sandbox: PodSandbox }
  | { readonly type: 'flush' }
  | { readonly type: 'flush-events' }
  /** A new pod still has no sandbox. */
  | { readonly type: 'first-status-due'; readonly uid: string }
  | StatusesWritten
  | { readonly type: 'events-written'; readonly outcome: Result<unknown> }
  | { readonly type: 'drained'; readonly uid: string; readonly outcome: Result<boolean> }
  | { readonly type: 'leave'; readonly uid: string }
  | { readonly type: 'left'; readonly uid: string; readonly outcome: Result<unknown> }
  | { readonly type: 'free-room' }
  | { readonly type: 'room-freed'; readonly outcome: Result<unknown> }
  | { readonly type: 'seek-orphans' }
  | { readonly type: 'caught-up'; readonly outcome: Result<unknown> }
  | { readonly type: 'orphan-ended'; readonly uid: string; readonly outcome: Result<unknown> }
  | { readonly type: 'strays-released'; readonly outcome: Result<unknown> }
  | { readonly type: 'read-statics' }
  | {
      readonly type: 'statics-read';
      readonly outcome: Result<readonly (StaticFile | UnreadFile)[]>;
    }
  | { readonly type: 'mirrored'; readonly outcome: Result<unknown> }
  /** Retries a pod's pending resize. */
  | { readonly type: 'resize'; readonly uid: string }
  | { readonly type: 'resize-promised'; readonly uid: string; readonly outcome: Result<unknown> }
  | {
      readonly type: 'resized';
      readonly uid: string;
      /** The containers that must restart. */
      readonly names: readonly string[];
      readonly outcome: Result<ActualResources>;
    }
  | { readonly type: 'node-changed' }
  | { readonly type: 'inspect' }
  | { readonly type: 'inspected'; readonly outcome: Result<readonly WildcardListener[]> };

export interface ContainersArgs {
  readonly nodeName: string;
  /** The id of this peer. */
  readonly peer?: string;
  readonly hostIP: () => string;
  /** HOST:PORT of this peer's API server, as passed to its pods; absent if pods are not given the address. */
  readonly api?: string;
  /** The memory of the whole machine. */
  readonly memoryBytes: number;
  /** The number of the machine's CPUs. */
  readonly cpus: number;
  readonly driver: ContainerDriver;
  readonly prober: Prober;
  /** Absent when pods have no volumes. */
  readonly volumes?: PodVolumes;
  /** Absent if this machine cannot have device (DRA) drivers. */
  readonly devices?: PodDevices;
  /** Absent when containers get no files besides their volumes. */
  readonly files?: PodFiles;
  /** The DNS servers of the machine; absent when they are unknown. */
  readonly dns?: () => DnsConfig;
  /** The DNS server for cluster names; absent when there is none. */
  readonly clusterDns?: ClusterDns;
  readonly objects: Objects;
  /**
   * Used to read the node's allocation record, and to know when the view of the store is complete. Until then, no pod
   * counts as deleted.
   */
  readonly store: Pick<Store, 'barrier'> & { readonly view: Pick<StoreView, 'get'> };
  /** The static pods of this peer; absent when there are none. */
  readonly staticPods?: StaticPodSource;
  /**
   * Lets the requests to a deleted pod end, within its grace period. Resolves with whether new connections need no more
   * time to go elsewhere. Undefined if there is nothing to wait for.
   */
  readonly drain?: (pod: Stored<'Pod'>) => Promise<boolean> | undefined;
  /** Called for every pod on this node as soon as its readiness is known; often called again without a change. */
  readonly reportServing: (uid: string, isServing: boolean) => void;
}

export interface PodEntry {
  readonly ref: ActorRef<PodMessage>;
  readonly namespace: string;
  readonly name: string;
  lifecycle: PodLifecycle;
  /** The pod was deleted from the store, or is bound elsewhere. */
  isGone: boolean;
  /** Set once the pod is deleted. `draining` has the grace period within which its requests may end. */
  deletion?: { readonly draining: number } | 'stopping';
  /** Whether the pod is being removed from this peer. */
  isLeaving: boolean;
  given: ActualResources;
  /** The pod as it was adopted, for when the store does not have it: it is static, or was deleted. */
  readonly adopted: Stored<'Pod'>;
  resize?: Resize;
  /** Whether a resize is in progress, in the node's allocation record or in the pod's containers. */
  isResizing?: boolean;
}

export interface ContainersState extends ContainersArgs {
  readonly starts: StartQueue;
  isOpen: boolean;
  found: Map<string, FoundPod>;
  /** While the driver's pods are being listed: the changes that the list may miss. */
  missed: DriverChange[] | undefined;
  readonly pods: Map<string, PodEntry>;
  /** Pods whose status may differ from the one in the store. */
  readonly dirty: Set<string>;
  /** When the first change that waits for a flush happened, on the monotonic clock. */
  unflushedSinceMs: number | undefined;
  /** Whether a change waits that must not be paced, such as lost readiness. */
  isUrgent: boolean;
  /** The earliest time for a write of routine changes, on the monotonic clock. */
  nextWriteMs: number;
  isWriting: boolean;
  readonly deletePod: DeletePod;
  /** Whether deleted pods are being removed from the node's allocation record. */
  isFreeing: boolean;
  batchLimit: number;
  failures: number;
  readonly pendingEvents: PendingEvent[];
  isWritingEvents: boolean;
  wildcards: ReadonlyMap<string, readonly number[]>;
  readonly statics: Statics;
  shutdown?: ShutdownProgress;
  readonly stopWatching: readonly (() => void)[];
}

export interface PendingEvent {
  /** The pod may be deleted before its Event is written. */
  readonly regarding: Stored<'Pod'>;
  readonly event: PodEventMessage;
  /** By the monotonic clock. */
  readonly queuedMs: number;
}

export interface ShutdownProgress {
  /** The pods of this stage and the earlier ones are stopping, or have stopped. */
  readonly stage: 'ordinary' | 'last';
  /** When the stage began, by the monotonic clock. */
  readonly sinceMs: number;
  /** When the last container of the stage had stopped. */
  stoppedAtMs: number | undefined;
  readonly settle: () => void;
}

/** The static pods of this peer. */
export interface Statics {
  /** By file name: the file's last content, and the pods in its last valid version. */
  readonly files: Map<
    string,
    Pick<StaticFile, 'text'> & { readonly pods: readonly Stored<'Pod'>[] }
  >;
  /** The static pods, by uid. */
  pods: ReadonlyMap<string, Stored<'Pod'>>;
  /** Whether the files have been read. Until then no pod counts as removed. */
  isRead: boolean;
  isMirroring: boolean;
}

export type ActorContext = Context<ContainersMessage>;

const RETRY_FIRST_MS = 100;
export const RETRY_LIMIT_MS = 5_000;

/** Changes within this time are written together. */
const FLUSH_MS = 20;
/** Further changes postpone a flush for at most this long. On a busy node they may never pause. */
const FLUSH_DELAY_LIMIT_MS = 100;

/** Whether the pod in the store has this uid and is bound to this node. */
export function isHere(
  { nodeName, peer }: ContainersState,
  pod: Stored<'Pod'> | undefined,
  uid: string,
): boolean {
  return (
    pod?.metadata.uid === uid && pod.spec?.nodeName === nodeName && !runsOnFormerPeer(pod, peer)
  );
}

/** Whether the pod was asked to terminate, and none of its containers runs any more. */
export const hasEnded = ({ lifecycle }: PodEntry): boolean =>
  lifecycle.ending?.isAsked === true && lifecycle.sandbox.type === 'stopped';

export function flushSoon(state: ContainersState, ctx: ActorContext): void {
  state.isUrgent = true;
  scheduleFlush(state, ctx);
}

/** Unless a change is urgent, a busy node waits for further ones. */
export function scheduleFlush(state: ContainersState, ctx: ActorContext): void {
  const nowMs = ctx.clock.monotonicMs();
  const pauseMs = state.isUrgent ? 0 : state.nextWriteMs - nowMs;
  if (pauseMs > FLUSH_MS) return ctx.after('flush', pauseMs, { type: 'flush' });
  state.unflushedSinceMs ??= nowMs;
  if (nowMs - state.unflushedSinceMs < FLUSH_DELAY_LIMIT_MS)
    ctx.after('flush', FLUSH_MS, { type: 'flush' });
}

/** The back-off after consecutive failed writes to the store. */
export function retryMs(state: ContainersState): number {
  state.failures++;
  return Math.min(RETRY_FIRST_MS * 2 ** Math.min(state.failures - 1, 10), RETRY_LIMIT_MS);
}
