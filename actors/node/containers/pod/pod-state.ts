// The state of a pod on this peer: its sandbox, its containers, and whether it is to end. Pure data.
//
//   sandbox    none -> creating -> ready -> stopping -> stopped -> creating, unless the pod ends
//                ^-- failed <--'     `-> lost --^
//   container  none -> (finding -> pulling -> found)*-> starting -> running -> exited -+-> none of the next attempt
//                         ^-------- refused <----------------'                        `-> stays (restart-rules.ts)
//   * for each of its image volumes, and then for its own image

import type { Container } from 'kubernetes-types/core/v1.d.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { ContainerExit, PodSandbox } from '../driver/container-driver.ts';
import type { HeldImage } from '../../../objects/images/image-store.ts';
import { nextImageOf, type VolumeImages, type WantedImage } from '../manifest/container-images.ts';
import type { ProbeKind, ProbeState } from './probe-state.ts';

/** When a refused request to the driver is repeated. */
export interface Retry {
  readonly retryAtMs: number;
  /** The length of the present wait, from which the next one is computed. */
  readonly waitMs: number;
  /** The request was repeated and is not answered yet. */
  readonly isRetrying: boolean;
}

/** A sandbox that ended without a request: the containers that still run in it are ended, and a new one replaces it. */
export interface LostSandbox {
  readonly type: 'lost';
  readonly sandbox: PodSandbox;
  /** When all containers in the lost sandbox must have ended; undefined until their stop was requested. */
  readonly deadlineMs?: number;
}

export type SandboxLifecycle =
  | { readonly type: 'none' }
  | { readonly type: 'creating' }
  | ({ readonly type: 'failed'; readonly message: string } & Retry)
  | { readonly type: 'ready'; readonly sandbox: PodSandbox }
  | LostSandbox
  | { readonly type: 'stopping'; readonly sandbox: PodSandbox }
  | { readonly type: 'stopped' };

/**
 * `init`: one after the other, each until it succeeds. `sidecar`: an init container that runs until the pod ends.
 * `ephemeral`: added to a running pod for debugging; it is neither restarted nor waited for.
 */
export type ContainerRole = 'init' | 'sidecar' | 'main' | 'ephemeral';

/** Why a container does not start, and how long until the next attempt. */
export interface Refusal {
  /** One of Kubernetes' reasons: ErrImagePull, ImagePullBackOff, CreateContainerConfigError, ... */
  readonly reason: string;
  readonly message: string;
  readonly waitMs: number;
  readonly atMs: number;
  /**
   * The container's image in the manifest at the time of the failure. If the image has changed since, the container is
   * retried at once.
   */
  readonly image: string;
  /** The image that was last checked or pulled: the container's own image, or the image of a volume. */
  readonly wanted: string;
}

export type HookKind = 'postStart' | 'preStop';

/** An order to stop a running container. */
export interface StopOrder {
  readonly graceMs: number;
  /** When the container's grace period ends, which includes the preStop hook. */
  readonly deadlineMs: number;
  /** The container is unhealthy while the pod continues, so it gets no more connections. */
  readonly isUnwell: boolean;
  /** Another instance with the new image replaces this one, regardless of the restart policy. */
  readonly isReplaced?: boolean;
  /** The container has failed its liveness or startup probe. */
  readonly hasFailedProbe?: boolean;
  /** Whether the driver has been asked to stop the container. */
  readonly isAsked: boolean;
}

export interface RunningContainer {
  readonly type: 'running';
  readonly id: string;
  readonly startedAtMs: number;
  /** The image name in the manifest at the time of creation. Undefined if it is not known or there is none. */
  readonly image?: string | undefined;
  /** A new instance must replace this one, because the container's spec has changed. */
  readonly isOutdated?: boolean;
  /** Since when the pod's spec has named a different image than the running one. */
  readonly oldSinceMs?: number | undefined;
  readonly hasFailedPostStart?: boolean;
  /** The hook that must run, or is running. */
  readonly hook?: { readonly kind: HookKind; readonly isUnderWay: boolean } | undefined;
  readonly stop?: StopOrder | undefined;
}

export type ContainerRun =
  | { readonly type: 'none' }
  /**
   * The driver is looking up the next image that the container needs. `image` is the container's image in the spec when
   * the lookup began.
   */
  | { readonly type: 'finding'; readonly image: string }
  /** The image must be pulled; `isAsked` is whether the pull was requested from the driver. */
  | {
      readonly type: 'pulling';
      readonly image: string;
      readonly isAsked: boolean;
      readonly progress?: string;
    }
  /** The image is on this machine. Once the container's own image (`image`) is found, the container can be created. */
  | { readonly type: 'found'; readonly image?: HeldImage }
  /** The driver was asked to create and start the container. */
  | { readonly type: 'starting' }
  /** The container could not be created, and is retried after the wait in its `refusal`. */
  | { readonly type: 'refused' }
  | RunningContainer
  | {
      readonly type: 'exited';
      readonly id: string;
      readonly exit: ContainerExit;
      /** When this peer noticed the exit, by the actor's own clock, since the engine's clock may have jumped. */
      readonly endedAtMs: number;
      /** The container must run again at once, because its sandbox no longer exists or its image has changed. */
      readonly isPast?: boolean;
      /** The container was stopped because it failed a probe, so even exit code 0 does not mean that its work is done. */
      readonly hasFailedProbe?: boolean;
      /** Likewise, for its postStart hook. */
      readonly hasFailedPostStart?: boolean;
    };

export interface ContainerLifecycle {
  readonly name: string;
  readonly role: ContainerRole;
  /** The number of the newest instance; -1 before the first. Above 0 it is also the number of restarts. */
  readonly attempt: number;
  readonly run: ContainerRun;
  /** The image of the newest instance, as shown in its status; '' when the driver uses no images. */
  readonly imageId: string;
  /** The images found for the container's image volumes since its last start began. */
  readonly volumeImages?: VolumeImages | undefined;
  /** Why the last attempt to start failed; present until an instance runs. */
  readonly refusal?: Refusal | undefined;
  /** The exit of the instance before the present one. */
  readonly last?: { readonly id: string; readonly exit: ContainerExit } | undefined;
  /** The back-off for the next restart: see restart-backoff.ts. */
  readonly backoffMs: number;
  /** The state of the container's probes, while it runs. */
  readonly probes: Readonly<Partial<Record<ProbeKind, ProbeState>>>;
}

interface PodFailure {
  readonly reason: string;
  readonly message: string;
  /** For an eviction: the pod has exceeded a limit of its own. */
  readonly isOwnFault?: boolean;
}

/** Records that the whole pod must terminate, or has finished. */
export interface Ending {
  readonly graceMs: number;
  readonly deadlineMs: number;
  /**
   * True when the pod's deletion was requested, so that nothing of the pod is kept on this node. Otherwise its logs and
   * exit statuses are kept.
   */
  readonly isAsked: boolean;
  /** When Services will have stopped routing connections to the pod; undefined if no Service routed to it. */
  readonly leftAtMs?: number | undefined;
  /** Why the pod failed, if it was not because of its containers: DeadlineExceeded, Evicted. */
  readonly failure?: PodFailure | undefined;
}

/** The pod's machine shuts down. Unlike an `Ending`, this stops the containers only until the next boot. */
export interface Shutdown extends Pick<Ending, 'graceMs' | 'deadlineMs' | 'leftAtMs'> {
  readonly sinceMs: number;
}

export interface PodLifecycle {
  readonly sandbox: SandboxLifecycle;
  /** Init containers and sidecars first, ephemeral containers last, each group in the order of the spec. */
  readonly containers: readonly ContainerLifecycle[];
  /** How many init containers and sidecars have finished or started in this sandbox. */
  readonly initialized: number;
  /** Whether the driver uses images, which must be found or pulled before a container is created. */
  readonly hasImages: boolean;
  readonly ending: Ending | undefined;
  readonly shutdown?: Shutdown;
}

const DEFAULT_GRACE_MS = 30_000;

/** The terminationGracePeriodSeconds, or the period that the deletion asked for. */
export function graceMsOf(pod: Stored<'Pod'>): number {
  const asked = pod.metadata.deletionGracePeriodSeconds ?? pod.spec?.terminationGracePeriodSeconds;
  return asked === undefined ? DEFAULT_GRACE_MS : asked * 1_000;
}

export interface RoledContainer {
  readonly role: ContainerRole;
  readonly spec: Container;
}

/** All containers of the manifest, in the order in which they may start. */
export function containersOf({ spec }: Stored<'Pod'>): readonly RoledContainer[] {
  const as = (role: ContainerRole) => (container: Container) => ({ role, spec: container });
  return [
    ...(spec?.initContainers ?? []).map((container) =>
      as(container.restartPolicy === 'Always' ? 'sidecar' : 'init')(container),
    ),
    ...(spec?.containers ?? []).map(as('main')),
    ...(spec?.ephemeralContainers ?? []).map(as('ephemeral')),
  ];
}

const specsByName = new WeakMap<Stored<'Pod'>, ReadonlyMap<string, Container>>();

/** A container's spec by name. Uses an index, because every decision looks up every container. */
export function specOf(pod: Stored<'Pod'>, name: string): Container | undefined {
  const specs = specsByName.getOrInsertComputed(
    pod,
    () => new Map(containersOf(pod).map(({ spec }) => [spec.name, spec])),
  );
  return specs.get(name);
}

/** The image that a container waits for, or will look for next. */
export const awaitedImage = (
  pod: Stored<'Pod'>,
  { name, volumeImages = new Map() }: Pick<ContainerLifecycle, 'name' | 'volumeImages'>,
): WantedImage => nextImageOf(pod, specOf(pod, name), volumeImages);

export const newContainer = ({ role, spec }: RoledContainer, attempt = -1): ContainerLifecycle => ({
  name: spec.name,
  role,
  attempt,
  run: { type: 'none' },
  imageId: '',
  backoffMs: 0,
  probes: {},
});

export const isSetUp = ({ role }: ContainerLifecycle): boolean =>
  role === 'init' || role === 'sidecar';

/** Whether the pod's start is waiting to retry a sandbox or container that could not be created. */
export const isRefused = ({ sandbox, containers }: PodLifecycle): boolean =>
  sandbox.type === 'failed' || containers.some(({ run }) => run.type === 'refused');

/** Whether the container neither runs nor has a start in progress. */
export const isAtRest = ({ run }: ContainerLifecycle): boolean =>
  run.type !== 'running' && run.type !== 'starting';

/** Whether the container runs, and its postStart hook and its startup probe have succeeded. */
export function isStarted({ run, probes }: ContainerLifecycle): boolean {
  if (run.type !== 'running' || run.hook?.kind === 'postStart' || run.hasFailedPostStart === true)
    return false;
  return (probes.startup?.verdict ?? 'success') === 'success';
}

export function isReady(container: ContainerLifecycle): boolean {
  const { run } = container;
  if (!isStarted(container) || (run.type === 'running' && run.stop?.isUnwell === true))
    return false;
  return (container.probes.readiness?.verdict ?? 'success') === 'success';
}

/** Whether all init containers have succeeded and all sidecars have started. */
export const isInitialized = ({ containers, initialized }: PodLifecycle): boolean =>
  initialized >= containers.filter(isSetUp).length;

/** The containers that must be ready for the pod to be ready. */
export const servingContainers = ({ containers }: PodLifecycle): readonly ContainerLifecycle[] =>
  containers.filter(({ role }) => role === 'main' || role === 'sidecar');

/** Whether the pod's containers are ready and its termination was not requested. */
export function isServing(life: PodLifecycle): boolean {
  const serving = servingContainers(life);
  return (
    (life.ending ?? life.shutdown) === undefined && serving.length > 0 && serving.every(isReady)
  );
}

/** Whether the containers are stopped for a cause outside the pod, so that no exit means that their work is done. */
export const isInterrupted = ({ sandbox, shutdown }: PodLifecycle): boolean =>
  sandbox.type === 'lost' || shutdown !== undefined;

/** The kubelet's reason and message for a pod that a shutdown has stopped, and that may not restart. */
export const TERMINATED = {
  reason: 'Terminated',
  message: 'Pod was terminated in response to imminent node shutdown.',
} as const;
