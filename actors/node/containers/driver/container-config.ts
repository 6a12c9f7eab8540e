// The configuration of one container instance. Pure data; a restart is a new instance with the next attempt.

import type { ProcessSettings } from '../../../kinds/pod/process-settings.ts';

/** A file or directory of the machine that is mounted in a container. */
export interface Mount {
  readonly hostPath: string;
  readonly containerPath: string;
  readonly isReadOnly: boolean;
  /** Whether only pods use the host path, so that it may be relabelled with the pod's SELinux label. Default false. */
  readonly isOwned?: boolean;
  /**
   * Whether the host path is a block device, which is passed to the container as a device. Only container engines
   * support this.
   */
  readonly isDevice?: boolean;
  /** A device's cgroup permissions, such as `rw`. Default: as `isReadOnly` says. */
  readonly permissions?: string;
  /**
   * Whether the files keep their owners in a pod with a user namespace, because the mount cannot be id-mapped. Default
   * false.
   */
  readonly keepsOwners?: boolean;
  /** Mount propagation between the machine and the container. Default `none`. */
  readonly propagation?: 'none' | 'to-container' | 'both';
}

/** The files of an image, or a part of them, that a container can read. */
export interface ImageMount {
  /** The image's id in the driver's image store. */
  readonly image: string;
  /** The image name in the manifest. */
  readonly imageName: string;
  /** Relative, and without `..`; empty for the whole image. */
  readonly subPath: string;
  readonly containerPath: string;
}

/** Limits and weights in cgroup units. */
export interface ContainerResources {
  /** CPU shares: 1,024 for each core; at least 2. */
  readonly cpuShares?: number;
  /** The CPU time per period; without it there is no limit. */
  readonly cpuQuotaUs?: number;
  readonly cpuPeriodUs?: number;
  readonly memoryLimitBytes?: number;
  /** From -1000 to 1000; the higher the value, the sooner the container is OOM-killed. */
  readonly oomScoreAdjust?: number;
}

/** Only matters on machines with SELinux. The engine chooses the missing parts. */
export interface SelinuxLabel {
  readonly user?: string;
  readonly role?: string;
  readonly type?: string;
  readonly level?: string;
}

/** The user and the rights of the processes. For missing values, the image or the engine decides. */
export interface ContainerSecurity {
  readonly user?: number;
  /** Used instead of `user` when the user name must be resolved to a uid inside the image. */
  readonly userName?: string;
  readonly group?: number;
  readonly supplementalGroups?: readonly number[];
  readonly isPrivileged?: boolean;
  readonly hasReadOnlyRoot?: boolean;
  readonly hasNoNewPrivileges?: boolean;
  /** Without the prefix CAP_; `ALL` for all capabilities. */
  readonly addedCapabilities?: readonly string[];
  readonly droppedCapabilities?: readonly string[];
  /** A path names a profile on the machine. */
  readonly seccomp?: 'runtime-default' | 'unconfined' | { readonly path: string };
  /** A name refers to a profile that is loaded on the machine. */
  readonly apparmor?: 'runtime-default' | 'unconfined' | { readonly name: string };
  readonly selinux?: SelinuxLabel;
  /** Whether the container sees all of /proc, which it needs to create containers itself. */
  readonly seesWholeProc?: boolean;
}

export interface ContainerConfig extends ProcessSettings {
  readonly podUid: string;
  readonly name: string;
  /** 0 for the first instance of a container. */
  readonly attempt: number;
  /** The image's id in the driver's image store; drivers without images ignore it. */
  readonly image: string;
  /** The name in the manifest, which engines use to decide whether a signature is needed. */
  readonly imageName?: string;
  /** The program, with variables expanded; empty to use the image's entrypoint. */
  readonly command: readonly string[];
  /**
   * The program's arguments. If they are absent, the image's default arguments apply, but only if `command` is empty
   * too.
   */
  readonly args?: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** Empty for the engine's default. */
  readonly workingDirectory: string;
  /** Whether standard input stays open for clients that attach. Default false. */
  readonly stdin?: boolean;
  /** Whether standard input closes after the first client has detached. Default false. */
  readonly stdinOnce?: boolean;
  /** Whether the container has a terminal. Default false. */
  readonly tty?: boolean;
  readonly mounts?: readonly Mount[];
  /** Only for drivers that have images. */
  readonly imageMounts?: readonly ImageMount[];
  /** Devices by their CDI names, such as `example.com/gpu=gpu-0`. Only container engines support them. */
  readonly devices?: readonly string[];
  /** CDI names of devices that are also given in another way, so that an engine may ignore them. */
  readonly optionalDevices?: readonly string[];
  /** From device plugins, for the engine's runtime. */
  readonly annotations?: Readonly<Record<string, string>>;
  readonly resources?: ContainerResources;
  readonly security?: ContainerSecurity;
  /** For an ephemeral container: the id of the running instance whose pid namespace it joins. */
  readonly target?: string;
  /**
   * Only for a single writer, which starts only once the end of its predecessor is certain. Each successor gets a
   * higher token.
   */
  readonly fencingToken?: string | undefined;
}

/** The whole command line of a container that runs a program of the machine. */
export const programOf = ({ command, args = [] }: ContainerConfig): readonly string[] => [
  ...command,
  ...args,
];
