// The facts about its machine that a peer reports to `skein doctor`, and the port that collects them.

import { z } from 'zod';
import { probeResultSchema } from './probe-result.ts';
import { lostModuleSchema } from '../../objects/storage/next-kernel.ts';
import { REPLICATED_VOLUMES_LIMIT } from '../../objects/storage/volume-replicas.ts';

const count = z.number().int().nonnegative();
const path = z.string().max(256);

export const DENIED_PORTS_LIMIT = 128;

export const HOST_SYSCTLS = [
  'vm.panic_on_oom',
  'vm.overcommit_memory',
  'kernel.keys.root_maxkeys',
] as const;

/** Values that are unknown or irrelevant on this kind of machine are omitted. */
export const machineSchema = z.object({
  /** The drivers for its pods, as in skein.dev/drivers; none at a witness. */
  engines: z.array(z.string().max(64)).max(8),
  /** The container engine sockets that exist, and whether a process listens on each. */
  sockets: z.array(z.object({ path, answers: z.boolean() })).max(8),
  /** Whether the peer's own requests to its engine fail. A hung engine still accepts connections. */
  isEngineAway: z.boolean().optional(),
  /** Whether the kernel has an AppArmor profile for runc, as on Ubuntu since 23.10. */
  confinesRunc: z.boolean().optional(),
  /** Whether containerd's AppArmor profile is enforced by a kernel that stacks the labels of `exec` processes. */
  stacksExecLabels: z.boolean().optional(),
  /** The ids of the peers whose pods run in this peer's engine. */
  podOwners: z.array(z.string().max(128)).max(8).optional(),
  /** Why the peer is in safe mode; absent when it is not. */
  safeMode: z.string().max(1_024).optional(),
  /** Why pods run as processes although that was not configured, and whether the peer runs as a system service. */
  noEngine: z.object({ why: z.string().max(1_024), isService: z.boolean() }).optional(),
  /** The configurations of pod networks (CNI), and whether their directory contains any programs. */
  networks: z
    .object({ directory: path, configurations: count, programs: path.optional() })
    .optional(),
  /** The available cgroup controllers. */
  controllers: z.array(z.string().max(32)).max(32).optional(),
  /** The internal address, while the machine lacks it; empty if it never had one. */
  missingAddress: z.string().max(64).optional(),
  /** `IPv4` or `IPv6` if the machine has addresses of only that family. */
  onlyFamily: z.string().max(8).optional(),
  /** Whether the machine reaches the outside only by IPv6, which its pods lack. */
  lacksPodIpv6: z.boolean().optional(),
  /** Whether the kernel forwards packets between interfaces. */
  forwards: z.boolean().optional(),
  /** Why pods here cannot reach Services by their cluster addresses; absent when they can. */
  serviceRange: z.string().max(512).optional(),
  /** Which of the machine's networks conflicts with the pod ranges of other machines; absent when none does. */
  podRange: z.string().max(512).optional(),
  /** Why pods here have no network yet; absent when they have one. */
  podNetwork: z.string().max(512).optional(),
  /** The results of MTU-sized probes to machines whose path is not the best possible. */
  podWays: z
    .array(
      z.object({
        node: z.string().max(253),
        link: z.string().max(16),
        mtu: count,
        isOpen: z.boolean(),
        hasWire: z.boolean(),
        port: count.optional(),
      }),
    )
    .max(64)
    .optional(),
  /** The nodes to which this machine sends the data of its replicated volumes through WireGuard. */
  wiredReplicas: z.array(z.string().max(253)).max(REPLICATED_VOLUMES_LIMIT).optional(),
  /** The kernel's port range for outgoing connections. */
  outgoingPorts: z.tuple([count, count]).optional(),
  /** The time for a small write and fsync on the Raft log's disk: the median of a few, in ms. */
  syncMs: z.number().nonnegative().optional(),
  /** The memory of this machine or of the peer's cgroup, and the free disk space. */
  memoryBytes: count.optional(),
  swapBytes: count.optional(),
  freeBytes: count.optional(),
  /** Whether a time service has set the clock. */
  isTimeSet: z.boolean().optional(),
  /** Whether the kernel has overlayfs, which engines use for image layers. */
  hasOverlay: z.boolean().optional(),
  /** The volume types whose helper program is missing, such as `nfs`; absent if none is missing. */
  unmountable: z.array(z.string().max(32)).max(8).optional(),
  /** The volume types whose kernel module is neither loaded nor loadable; absent if there are none. */
  withoutModule: z.array(z.string().max(32)).max(8).optional(),
  /** The modules that the machine's volumes need, and that its next kernel lacks. */
  lostModules: z.array(lostModuleSchema).max(8).optional(),
  firewall: z
    .object({
      /** `ufw`, `firewalld`, `nftables` or `iptables`; absent if none was found. */
      kind: z.string().max(32).optional(),
      meshPort: count.optional(),
      /** The peer's ports that the firewall does not close. */
      openPorts: z.array(count).max(8),
      /** The ports that explicit rules deny. */
      denied: z
        .array(
          z.object({
            family: z.string().max(8),
            protocol: z.string().max(8),
            first: count,
            last: count,
            isForAll: z.boolean(),
          }),
        )
        .max(DENIED_PORTS_LIMIT),
    })
    .optional(),
  /** What the machine lacks for kernel WireGuard: `tools` or `module`; absent if it has both. */
  wireGuardLack: z.string().max(32).optional(),
  /** The peer's ports that a default-deny firewall has no rule for. */
  closedPorts: z.array(count).max(8).optional(),
  /** Whether a firewall denies forwarded packets, such as those to pods. */
  refusesForwarding: z.boolean().optional(),
  /** The chain of a firewall that refuses all new connections to pods. */
  blockingChain: path.optional(),
  /** The local PersistentVolumes of this node whose directory is not on this machine. */
  missingVolumes: z.array(path).max(64).optional(),
  lastProbe: probeResultSchema.optional(),
  /** Pod logs that were lost; absent if none were. */
  logLosses: z
    .object({
      /** How many containers lost lines within the last hour. */
      logs: count,
      /** The age of the newest lines that were evicted for space within the last day. */
      deletedAgeMs: z.number().nonnegative().optional(),
      /** The namespaces that used most of the log archive when lines were evicted. */
      largest: z
        .array(z.object({ namespace: z.string().max(253), bytes: z.number() }))
        .max(8)
        .optional(),
    })
    .optional(),
  /** Why pod logs do not reach Loki; absent when they do. */
  logExport: z.string().max(512).optional(),
  /** Why the zone's images or mirrors cannot be used here; absent when they can. */
  imageSharing: z.string().max(512).optional(),
  /** What is missing in the metrics of this machine and its pods. */
  metrics: z.array(z.string().max(512)).max(16).optional(),
  /** The connections that the kernel tracks, and the size of its table. */
  conntrack: z.object({ used: count, most: count }).optional(),
  /** The values of the host-wide kernel parameters that matter to containers, by their sysctl names. */
  sysctls: z.record(z.string().max(64), z.number()).optional(),
  /** This peer's open files, and their limit. */
  openFiles: z.object({ used: count, most: count }).optional(),
});

export type MachineSurvey = z.infer<typeof machineSchema>;

/** Takes at most a second. Never rejects: unreadable values are omitted. */
export type SurveyMachine = () => Promise<MachineSurvey>;
