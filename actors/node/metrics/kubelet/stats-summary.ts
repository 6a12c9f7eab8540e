// The kubelet's page /stats/summary, in the format of k8s.io/kubelet/pkg/apis/stats/v1alpha1. Unmeasured fields are
// left out. Pure.

import { timestamp } from '../../../kinds/meta/meta.ts';
import type { DiskState } from '../../../objects/containers/machine-state.ts';
import type { NodeUsage } from '../../../objects/metrics/node-usage.ts';
import type { MetricFamily } from '../telemetry/peer/metric-family.ts';
import { runningPods, workingSetOf, type NodeSample, type RunningPod } from './node-sample.ts';

/** The field of a volume's stats for each metric `kubelet_volume_stats_…`. */
const VOLUME_FIELDS: Readonly<Record<string, string>> = {
  available_bytes: 'availableBytes',
  capacity_bytes: 'capacityBytes',
  used_bytes: 'usedBytes',
  inodes: 'inodes',
  inodes_free: 'inodesFree',
  inodes_used: 'inodesUsed',
};

/** Go decodes these fields as unsigned integers. */
const whole = (value: number | undefined): number | undefined =>
  value === undefined ? undefined : Math.max(0, Math.round(value));

const cpuStats = (time: string, cpuMs: number, nanoCores: number | undefined): object => ({
  time,
  usageNanoCores: whole(nanoCores),
  usageCoreNanoSeconds: whole(cpuMs * 1e6),
});

const diskStats = (time: string, disk: DiskState): object => ({
  time,
  availableBytes: disk.availableBytes,
  capacityBytes: disk.capacityBytes,
  usedBytes: whole(disk.capacityBytes - disk.availableBytes),
  inodes: disk.inodes,
  inodesFree: disk.inodesFree,
  inodesUsed: whole(disk.inodes - disk.inodesFree),
});

const volumeStats = (
  time: string,
  { pod }: RunningPod,
  claims: readonly MetricFamily[],
): readonly object[] =>
  (pod.spec?.volumes ?? []).flatMap(({ name, persistentVolumeClaim, ephemeral }) => {
    const { namespace, name: podName } = pod.metadata;
    const claim = ephemeral === undefined ? persistentVolumeClaim?.claimName : `${podName}-${name}`;
    const fields = claims.flatMap((family) => {
      const field = VOLUME_FIELDS[family.name.replace('kubelet_volume_stats_', '')];
      const found = family.samples.find(
        ({ labels = {} }) =>
          labels['namespace'] === namespace && labels['persistentvolumeclaim'] === claim,
      );
      return field === undefined || found === undefined
        ? []
        : [[field, whole(found.value)] as const];
    });
    const pvcRef = { name: claim, namespace };
    return fields.length === 0 ? [] : [{ time, name, pvcRef, ...Object.fromEntries(fields) }];
  });

/** `rates` is undefined until the node has been sampled twice. */
export function statsSummary(
  sample: NodeSample,
  rates: NodeUsage | undefined,
  claims: readonly MetricFamily[],
): object {
  const { machine } = sample;
  const time = timestamp(sample.atMs);
  const podStats = (running: RunningPod): object => {
    const { name, namespace, uid } = running.pod.metadata;
    const podRates = rates?.pods.get(uid);
    const nanoCores = podRates?.reduce((sum, { cpuNanoCores }) => sum + cpuNanoCores, 0);
    const firstStartMs = Math.min(...running.containers.map(({ startedAtMs }) => startedAtMs));
    return {
      podRef: { name, namespace, uid },
      startTime: running.pod.status?.startTime ?? timestamp(firstStartMs),
      containers: running.containers.map((one) => ({
        name: one.name,
        startTime: timestamp(one.startedAtMs),
        cpu: cpuStats(
          time,
          one.cpuMs,
          podRates?.find((rate) => rate.name === one.name)?.cpuNanoCores,
        ),
        memory: { time, workingSetBytes: whole(one.memoryBytes) },
        ...(one.diskBytes !== undefined && { rootfs: { time, usedBytes: one.diskBytes } }),
      })),
      cpu: cpuStats(time, running.cpuMs, nanoCores),
      memory: { time, workingSetBytes: whole(running.memoryBytes) },
      volume: volumeStats(time, running, claims),
    };
  };
  return {
    node: {
      nodeName: sample.node,
      startTime: timestamp(sample.bootedAtMs),
      cpu: cpuStats(time, machine.cpuMs, rates?.node.cpuNanoCores),
      memory: {
        time,
        availableBytes: whole(machine.memoryAvailableBytes),
        usageBytes: whole(machine.memoryUsageBytes),
        workingSetBytes: whole(workingSetOf(machine)),
        rssBytes: whole(machine.memoryRssBytes),
      },
      fs: diskStats(time, machine.disk),
      ...(machine.imageDisk && { runtime: { imageFs: diskStats(time, machine.imageDisk) } }),
      rlimit: { time, maxpid: machine.pidsMost, curproc: machine.pids },
    },
    pods: runningPods(sample).map(podStats),
  };
}
