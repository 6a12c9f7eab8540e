// The port to the engine that runs pods, shaped after CRI v1: pod sandboxes first, containers inside them.
//
//   runPod --> createContainer --> startContainer --> (exited) --> removeContainer --> removePod
//                                        \-- stopContainer --/         stopPod (ends all of it)

import type { Duplex } from 'node:stream';
import type { ExecOptions, ExecSession } from '../../../objects/containers/pod-streams.ts';
import type { Result } from '../../../../runtime/index.ts';
import type { ListeningPort } from '../../../kinds/pod/listening-ports.ts';
import type { ContainerConfig, ContainerResources } from './container-config.ts';
import type { ImageStore } from '../../../objects/images/image-store.ts';
import type { GracefulStop } from './graceful-stop.ts';
import type { PodConfig, PodPort } from './pod-config.ts';
import type { LimitUsage } from '../../../objects/containers/limit-counters.ts';

/**
 * A declared port, and the port at `PodSandbox.address` that serves it. Both are equal when each pod has its own
 * address.
 */
export interface ServedPort extends PodPort {
  readonly servedPort: number;
}

/** The state of a pod in the engine. */
export interface PodSandbox {
  readonly config: PodConfig;
  /**
   * `lost`: the sandbox ended unexpectedly, and its containers may keep running until `stopPod`. `stopped`: nothing in
   * the sandbox runs, and another pod may use its address.
   */
  readonly state: 'ready' | 'lost' | 'stopped';
  /** Empty when the sandbox is stopped. */
  readonly address: string;
  /** On a machine with IPv4 and IPv6, the address in the other family. */
  readonly otherAddress?: string;
  readonly ports: readonly ServedPort[];
  /** Milliseconds since the Unix epoch. */
  readonly createdAtMs: number;
  /** The user of its processes, if the engine chose it and not the manifest. */
  readonly user?: { readonly uid: number; readonly gid: number };
}

export type PodAddresses = Pick<PodSandbox, 'address' | 'otherAddress'>;

/** The pod's addresses; empty when its sandbox is stopped. */
export const addressesOf = ({ address, otherAddress }: PodAddresses): readonly string[] =>
  address === '' ? [] : [address, ...(otherAddress === undefined ? [] : [otherAddress])];

/** How an instance ended. */
export interface ContainerExit {
  /** 128 plus the signal's number, if a signal ended the container. */
  readonly exitCode: number;
  /** The number of the signal that ended the container; 0 for none. */
  readonly signal: number;
  /** One of Kubernetes' reasons: Completed, Error, StartError, OOMKilled, ContainerStatusUnknown, DeadlineExceeded. */
  readonly reason: string;
  readonly message: string;
  /** 0 if the container never ran. */
  readonly startedAtMs: number;
  /** 0 if the engine does not know. */
  readonly finishedAtMs: number;
}

/** The state of an instance in the engine. */
export interface ContainerStatus {
  /** An opaque id whose format only the driver knows. */
  readonly id: string;
  readonly podUid: string;
  readonly name: string;
  readonly attempt: number;
  readonly state: 'created' | 'running' | 'exited';
  /** 0 until the container has started. */
  readonly startedAtMs: number;
  /** Present exactly when `state` is exited. */
  readonly exit?: ContainerExit;
  /**
   * The container's current log file, in CRI format. Rotated files are in the same directory, with a numeric suffix.
   */
  readonly logPath: string;
  /** The image name in the manifest at the time of creation. Absent if it is not known or there is none. */
  readonly imageName?: string;
}

/** The result of a command in a container. */
export interface CommandEnd {
  readonly exitCode: number;
  /** The beginning of the command's output. */
  readonly output: string;
}

/** The resources that an instance uses. */
export interface ContainerUsage {
  readonly podUid: string;
  readonly name: string;
  /** CPU time since the container started; never decreases. */
  readonly cpuMs: number;
  /** Memory without page cache that can be freed. */
  readonly memoryBytes: number;
  /** The bytes that the container has written outside of volumes; absent when the driver does not measure them. */
  readonly diskBytes?: number;
  /** The number of processes; absent when the driver does not count them. */
  readonly pids?: number;
}

/** The bytes that have passed a pod's network interface since its sandbox started. */
export interface PodNetworkUsage {
  readonly podUid: string;
  readonly receivedBytes: number;
  readonly transmittedBytes: number;
}

/** A process that listens on all addresses of the machine, and not only on its pod's own. */
export interface WildcardListener {
  readonly podUid: string;
  readonly port: number;
  readonly pid: number;
}

/** What the driver supports on this machine. */
export interface DriverCapabilities {
  /**
   * `own`: each pod has an address. `mapped`: all pods share one address, and each declared port is mapped to a
   * different port.
   */
  readonly addresses: 'own' | 'mapped';
  /** Whether exec supports a terminal. */
  readonly tty: boolean;
  /** `linked`: containers see the machine's own files, and find their mounts below the directory in SKEIN_ROOT. */
  readonly mounts: 'mounted' | 'linked';
}

/**
 * The port to a driver. Every call is idempotent: a second runPod, start, stop or remove gives the same result and
 * starts nothing twice. Errors are `not-found`, `invalid`, `unavailable`. If a pod's sandbox is not ready, `runPod`
 * creates another one, once nothing runs in the earlier ones.
 */
export interface ContainerDriver {
  /** The name as in skein.dev/drivers: `process`, `cri`, `simulated`; several are separated by commas. */
  readonly name: string;
  readonly capabilities: DriverCapabilities;
  /** Absent when containers are programs of the machine: images are then ignored, and a command is required. */
  readonly images?: ImageStore;
  /** For a combination of several drivers: returns the driver for pods with this runtime handler. */
  readonly forHandler?: (runtimeHandler: string | undefined) => ContainerDriver;
  /** The engine's name and version, such as `containerd://1.7.2`; absent when this program runs the pods itself. */
  readonly engine?: () => Promise<Result<string>>;
  /** Takes over the pods that earlier runs of this peer left. Call it once, before anything else. */
  readonly open: () => Promise<Result<void>>;
  readonly runPod: (config: PodConfig) => Promise<Result<PodSandbox>>;
  /** Resolves with the id of the instance. */
  readonly createContainer: (config: ContainerConfig) => Promise<Result<string>>;
  /**
   * Resolves once the container runs or has failed to start; after a failure its status is `exited` with StartError. An
   * instance is started at most once, no matter how often this is called.
   */
  readonly startContainer: (id: string) => Promise<Result<void>>;
  /**
   * Sends SIGTERM to all processes of the container, and SIGKILL after the grace period. Resolves once the container
   * has exited.
   */
  readonly stopContainer: (id: string, graceMs: number) => Promise<Result<void>>;
  /** Changes a running instance's resources, and its pod's CPU weight. Does nothing if limits are not enforced. */
  readonly resizeContainer: (
    id: string,
    resources: ContainerResources,
    podCpuShares: number,
  ) => Promise<Result<void>>;
  /** Removes an instance that is not running, with its log. */
  readonly removeContainer: (id: string) => Promise<Result<void>>;
  /** Kills the remaining processes and releases the address; exit codes and logs stay. */
  readonly stopPod: (uid: string) => Promise<Result<void>>;
  /** Stops the pod if necessary, and removes its sandboxes, containers and files. */
  readonly removePod: (uid: string) => Promise<Result<void>>;
  readonly pods: () => Promise<Result<readonly PodSandbox[]>>;
  /** Sorted by attempt for each container. */
  readonly containers: (podUid?: string) => Promise<Result<readonly ContainerStatus[]>>;
  /** Reports every container start and exit from now on. Returns a function that stops watching. */
  readonly watch: (changed: (status: ContainerStatus) => void) => () => void;
  /** From now on, reports each sandbox that ends unexpectedly, once. Returns a function that stops watching. */
  readonly watchSandboxes: (lost: (sandbox: PodSandbox) => void) => () => void;
  /** Runs a command with the container's user, environment and directory. */
  readonly exec: (id: string, options: ExecOptions) => Promise<Result<ExecSession>>;
  /**
   * Runs a command to completion, but not longer than `limitMs`. Absent if the driver's `exec` sessions can kill their
   * command.
   */
  readonly run?: (
    id: string,
    command: readonly string[],
    limitMs: number,
  ) => Promise<Result<CommandEnd>>;
  /**
   * Connects the streams of a running container from now on, and its input if that is open and `stdin` is set.
   * `exited` is 0 once the container has ended, and `kill` only detaches. May also fail with `unsupported`.
   */
  readonly attach: (id: string, stdin: boolean) => Promise<Result<ExecSession>>;
  /**
   * Connects to a TCP port as from inside the pod, so that servers on its loopback address can be reached. Absent when
   * pods have no network of their own.
   */
  readonly connect?: (podUid: string, port: number) => Promise<Result<Duplex>>;
  /**
   * Suspends all processes of these containers until `thaw`, which throws if they were thawed earlier because the
   * timeout had passed. Absent where that is not possible.
   */
  readonly freeze?: (
    ids: readonly string[],
    timeoutMs: number,
  ) => Promise<{ readonly thaw: () => Promise<void> }>;
  /** Returns a function that ends the watch, and says whether the container was frozen at any time during it. */
  readonly watchFreezes?: (id: string) => () => boolean;
  /** The resource usage of all running containers. */
  readonly usage: () => Promise<readonly ContainerUsage[]>;
  /** Of the running containers. Absent if the driver does not measure it. */
  readonly limitUsage?: () => Promise<readonly LimitUsage[]>;
  /** The traffic of the pods that have a network of their own. Absent if no pod has one. */
  readonly networkUsage?: () => Promise<readonly PodNetworkUsage[]>;
  /** The ports at which other pods can connect to this one now. Absent if no pod has a network of its own. */
  readonly listeningPorts?: (podUid: string) => Promise<readonly ListeningPort[]>;
  /** Whether a client has not learned yet that the pod has closed a connection. Absent like `listeningPorts`. */
  readonly isClosingConnections?: (podUid: string) => Promise<boolean>;
  /**
   * The bytes that the pod has written outside of its volumes and that `usage` does not include: logs, and a directory
   * that its containers share. May take long.
   */
  readonly diskUsage?: (podUid: string) => Promise<number>;
  readonly wildcardListeners: () => Promise<readonly WildcardListener[]>;
  /**
   * Kills the pod at this time of the `sinceBootMs` clock, even if this peer is down. Once the `graceful` stop has
   * begun, `startContainer` fails until another deadline is set. Undefined removes the deadline. Must fail with
   * `unsupported` unless the kill is guaranteed.
   */
  readonly setDeadline: (
    uid: string,
    killAtMs: number | undefined,
    graceful?: GracefulStop,
  ) => Promise<Result<void>>;
  /** Disconnects from all pods without ending them. */
  readonly close: () => Promise<void>;
}
