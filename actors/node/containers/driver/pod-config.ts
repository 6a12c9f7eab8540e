// The configuration of a pod's sandbox: all that a driver needs before the first container. Pure data.

import type { ContainerResources, SelinuxLabel } from './container-config.ts';

export type PodLimits = Pick<ContainerResources, 'cpuQuotaUs' | 'cpuPeriodUs' | 'memoryLimitBytes'>;

/** A port that a container declares. */
export interface PodPort {
  /** Empty when the manifest gives the port no name. */
  readonly name: string;
  readonly containerPort: number;
}

/** A port of the machine that is forwarded to the pod. */
export interface HostPort {
  readonly protocol: 'TCP' | 'UDP' | 'SCTP';
  readonly containerPort: number;
  readonly hostPort: number;
  /** Empty for all addresses of the machine. */
  readonly hostIP: string;
}

/** The contents of the pod's resolv.conf. */
export interface DnsConfig {
  readonly servers: readonly string[];
  readonly searches: readonly string[];
  readonly options: readonly string[];
}

/** The namespaces that the pod shares with the machine, and its containers with each other. */
export interface PodNamespaces {
  readonly network: 'pod' | 'node';
  readonly processes: 'container' | 'pod' | 'node';
  readonly ipc: 'pod' | 'node';
  /** With `pod`, the pod has a user namespace, and its root has no rights on the machine. Default: `node`. */
  readonly users?: 'pod' | 'node';
}

/** What an engine must know about the rights of a pod's containers before it creates the sandbox. */
export interface PodSecurity {
  /** Whether one of the containers is privileged. */
  readonly isPrivileged?: boolean;
  readonly selinux?: SelinuxLabel;
  /** Whether processes only get the groups in the manifest, and none from the image. */
  readonly hasOnlyNamedGroups?: boolean;
}

/**
 * The configuration of a pod's sandbox. The driver stores it, so that a restarted peer knows which pod a sandbox
 * belongs to. Drivers ignore unsupported fields; for missing values the engine's defaults apply.
 */
export interface PodConfig {
  readonly uid: string;
  readonly name: string;
  readonly namespace: string;
  readonly hostname: string;
  readonly ports: readonly PodPort[];
  /** The pod's grace period, stored for the case that a restarted peer finds the pod deleted from the zone. */
  readonly graceMs: number;
  /** The handler of the pod's RuntimeClass. */
  readonly runtimeHandler?: string;
  /** By default the pod has a network and an IPC namespace, and each container a pid namespace. */
  readonly namespaces?: PodNamespaces;
  readonly dns?: DnsConfig;
  /** The DNS server that also answers at 127.0.0.11, the address of Docker's. */
  readonly embeddedDns?: string;
  readonly hostPorts?: readonly HostPort[];
  readonly sysctls?: Readonly<Record<string, string>>;
  /** The cgroup that contains the whole pod. */
  readonly cgroupParent?: string;
  /** The CPU weight of the pod's cgroup: 1,024 for each core that the pod requests; at least 2. */
  readonly cpuShares?: number;
  /** The limits of the pod's cgroup. */
  readonly limits?: PodLimits;
  /** Whether the pod's cgroup gets no swap. Absent in the sandboxes of earlier releases, which may have pages there. */
  readonly forbidsSwap?: boolean;
  readonly security?: PodSecurity;
  /** The range of host user ids for a pod with a user namespace. The driver chooses the range. */
  readonly userIds?: { readonly first: number; readonly count: number };
}
