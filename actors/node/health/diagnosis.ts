// Runs all checks on one examination. To add a check, write a file in checks/ and name it here.

import type { CheckResult } from '../../objects/health/finding.ts';
import { addressCheck } from './checks/address-check.ts';
import { apiServiceCheck } from './checks/api-service-check.ts';
import { backupCheck } from './checks/backup-check.ts';
import { certificateCheck } from './checks/certificate-check.ts';
import { clockCheck, timeServiceCheck } from './checks/clock-check.ts';
import { datagramCheck } from './checks/datagram-check.ts';
import { volumeReplicaCheck } from './checks/volume-replica-check.ts';
import { cgroupCheck } from './checks/cgroup-check.ts';
import { diskCheck, slowWriteCheck } from './checks/disk-check.ts';
import { duplicateAddressCheck } from './checks/duplicate-address-check.ts';
import { engineCheck, orphanedPodsCheck } from './checks/engine-check.ts';
import {
  databaseCheck,
  exposedPorts,
  type ExposedPort,
  openAccessCheck,
} from './checks/exposure-check.ts';
import { firewallCheck, forwardingCheck } from './checks/firewall-check.ts';
import { ingressCheck } from './checks/ingress-check.ts';
import { kernelCheck, nextKernelCheck } from './checks/kernel-check.ts';
import { linkCheck } from './checks/link-check.ts';
import { imageSharingCheck } from './checks/image-sharing-check.ts';
import { logCheck } from './checks/log-check.ts';
import { migrationCheck } from './checks/migration-check.ts';
import { federationCheck, zoneLossCheck, rollbackCheck } from './checks/zone-loss-check.ts';
import { metricsCheck } from './checks/metrics-check.ts';
import { openFilesCheck } from './checks/open-files-check.ts';
import { conntrackCheck, sysctlCheck } from './checks/sysctl-check.ts';
import { podNetworkCheck } from './checks/pod-network-check.ts';
import { podPathCheck } from './checks/pod-path-check.ts';
import { portCheck } from './checks/port-check.ts';
import { probeCheck, sandboxCheck } from './checks/probe-check.ts';
import { receiverCheck } from './checks/receiver-check.ts';
import { brokenVersionCheck, execSignalCheck } from './checks/broken-version-check.ts';
import { capacityCheck } from './checks/capacity-check.ts';
import { safeModeCheck } from './checks/safe-mode-check.ts';
import { reachabilityCheck } from './checks/reachability-check.ts';
import { singleWriterCheck } from './checks/single-writer-check.ts';
import { versionCheck } from './checks/version-check.ts';
import { heldVolumeCheck, lostClaimCheck, volumeCheck } from './checks/volume-check.ts';
import { watchCheck } from './checks/watch-check.ts';
import { webhookCheck } from './checks/webhook-check.ts';
import { zoneCheck } from './checks/zone-check.ts';
import type { Check, Examination } from './examination.ts';
import type { MachineSurvey } from './machine-survey.ts';
import { hasPassed } from './probe-result.ts';

/** Checks of a single machine, which can run before it has a peer. */
const machineChecks: readonly Check[] = [
  timeServiceCheck,
  firewallCheck,
  forwardingCheck,
  kernelCheck,
  engineCheck,
  brokenVersionCheck,
  execSignalCheck,
  orphanedPodsCheck,
  addressCheck,
  duplicateAddressCheck,
  podNetworkCheck,
  cgroupCheck,
  portCheck,
  diskCheck,
  slowWriteCheck,
  capacityCheck,
  openFilesCheck,
  conntrackCheck,
  sysctlCheck,

  imageSharingCheck,
  logCheck,
];

const checks: readonly Check[] = [
  safeModeCheck,
  zoneCheck,
  federationCheck,
  reachabilityCheck,
  probeCheck,
  sandboxCheck,
  singleWriterCheck,
  volumeReplicaCheck,
  webhookCheck,
  watchCheck,
  apiServiceCheck,
  certificateCheck,
  backupCheck,
  receiverCheck,
  ingressCheck,
  zoneLossCheck,
  rollbackCheck,
  migrationCheck,
  openAccessCheck,
  linkCheck,
  clockCheck,
  versionCheck,
  datagramCheck,
  podPathCheck,
  volumeCheck,
  nextKernelCheck,
  heldVolumeCheck,
  lostClaimCheck,
  metricsCheck,
  databaseCheck,
  ...machineChecks,
];

/** The maximum number of findings; faults are listed first. */
const FINDINGS_LIMIT = 500;

interface LastProbe {
  readonly node: string;
  readonly passed: boolean;
  readonly ageSeconds: number;
}

export interface Diagnosis {
  /** How many members answered, and how many were asked. */
  readonly answered: number;
  readonly asked: number;
  /** The pairs of peers with a direct and with a relayed link, as both ends count them. */
  readonly direct: number;
  readonly relayed: number;
  readonly slowestMs?: number;
  readonly findings: readonly CheckResult[];
  /** The number of findings beyond the limit. */
  readonly omitted: number;
  /** The last probe of each node that was probed, the newest first. Absent if none was. */
  readonly probes?: readonly LastProbe[];
  /** The ports that are reachable from outside the cluster, as far as the machines' own firewalls decide. Absent if none is. */
  readonly exposed?: readonly ExposedPort[];
}

export function diagnose(examination: Examination): Diagnosis {
  const { peers, silent } = examination;
  const found = checks.flatMap((check) => check(examination));
  const ordered = [
    ...found.filter(({ severity }) => severity === 'fault'),
    ...found.filter(({ severity }) => severity === 'note'),
  ];
  const ends = (count: 'direct' | 'relayed'): number =>
    peers.reduce((sum, peer) => sum + peer[count], 0);
  const slowestMs = Math.max(0, ...peers.map((peer) => peer.slowestMs ?? 0));
  const probes = peers
    .flatMap(({ name: node, wallMs, machine }): readonly LastProbe[] => {
      const result = machine?.lastProbe;
      if (result === undefined) return [];
      const ageSeconds = Math.max(0, Math.round((wallMs - result.atMs) / 1_000));
      return [{ node, passed: hasPassed(result), ageSeconds }];
    })
    .sort((a, b) => a.ageSeconds - b.ageSeconds);
  const exposed = exposedPorts(examination);
  return {
    answered: peers.length,
    asked: peers.length + silent.length,
    // Each link is reported by both ends. A link still counts if only one end answered.
    direct: Math.ceil(ends('direct') / 2),
    relayed: Math.ceil(ends('relayed') / 2),
    ...(slowestMs > 0 && { slowestMs: Math.round(slowestMs * 10) / 10 }),
    findings: ordered.slice(0, FINDINGS_LIMIT),
    omitted: Math.max(0, ordered.length - FINDINGS_LIMIT),
    ...(probes.length > 0 && { probes }),
    ...(exposed.length > 0 && { exposed }),
  };
}

/** Preflight: finds what would stop a peer from working on this machine. */
export function diagnoseMachine(name: string, machine: MachineSurvey): readonly CheckResult[] {
  const links = { direct: 0, relayed: 0, crooked: [], omitted: 0, datagrams: 0, noDatagrams: [] };
  const clock = { wallMs: 0, aheadMs: 0, inexactMs: 0 };
  const peer = { peer: name, name, version: '', addresses: [], ...clock, ...links, machine };
  const examination = { peers: [peer], silent: [], dead: [], nameOf: () => name, waiting: [] };
  return machineChecks.flatMap((check) => check(examination));
}
