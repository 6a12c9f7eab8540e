// What a peer measures has the names and labels that known dashboards ask for.

import assert from 'node:assert/strict';
import type { Stored } from '../../../../../actors/kinds/kinds.ts';
import type { MachineState } from '../../../../../actors/objects/containers/machine-state.ts';
import { printMetrics } from '../../../../../actors/node/metrics/telemetry/peer/metric-family.ts';
import {
  machineSeries,
  mountedDisks,
  claimsOnLocalDisks,
} from '../../../../../actors/node/metrics/telemetry/exporters/machine-text.ts';
import { createOwnExports } from '../../../../../actors/node/metrics/telemetry/exporters/own-exports.ts';
import type { OwnExportsDependencies } from '../../../../../actors/node/metrics/telemetry/exporters/own-exports.ts';
import type { UsageSample } from '../../../../../actors/node/metrics/telemetry/usage-report.ts';
import { createSystemClock } from '../../../../../runtime/index.ts';

const POD = {
  metadata: {
    name: 'web-0',
    namespace: 'shop',
    uid: 'u1',
    ownerReferences: [{ kind: 'StatefulSet', name: 'web', controller: true }],
  },
  spec: {
    nodeName: 'one',
    containers: [
      { name: 'main', image: 'web:1', resources: { requests: { cpu: '250m', memory: '1Mi' } } },
    ],
  },
  status: {
    phase: 'Running',
    containerStatuses: [
      {
        name: 'main',
        restartCount: 3,
        ready: true,
        lastState: { terminated: { reason: 'OOMKilled' } },
      },
    ],
  },
} as unknown as Stored<'Pod'>;

const DEPLOYMENT = {
  metadata: { name: 'web', namespace: 'shop' },
  spec: { replicas: 3 },
  status: { availableReplicas: 2 },
};

const includes = (text: string, lines: readonly string[]): void => {
  const all = text.split('\n');
  for (const line of lines) assert.ok(all.includes(line), `${line}\nis not in\n${text}`);
};

describe('what a peer measures itself', () => {
  it('has the names and labels of well-known exporters', async () => {
    const told: UsageSample[] = [];
    const readOwn = createOwnExports({
      node: 'one',
      view: {
        get: () => undefined,
        texts: (kind: string) => (kind === 'Deployment' ? [DEPLOYMENT] : []),
        parsed: (text: unknown) => text,
        podsOnNode: () => [POD],
      } as unknown as OwnExportsDependencies['view'],
      readMachine: async () =>
        ({ cpuMs: 5, memoryBytes: 10, memoryAvailableBytes: 4 }) as MachineState,
      readContainers: async () => [
        { podUid: 'u1', name: 'main', cpuMs: 1_500, memoryBytes: 7 },
        { podUid: 'gone', name: 'main', cpuMs: 1, memoryBytes: 1 },
      ],
      readPodNetworks: async () => [{ podUid: 'u1', receivedBytes: 3, transmittedBytes: 9 }],
      measureMachine: async () => [],
      measureClaims: async (claims) => {
        assert.deepEqual(claims, []);
        return [];
      },
      claimsInUse: () => [],
      exportsZoneSeries: () => true,
      printPeer: () => 'skein_members 1\n',
      reportUsage: (sample) => void told.push(sample),
      clock: createSystemClock(),
    });
    const texts = new Map((await readOwn()).map(({ key, text }) => [key, text]));
    const pod = 'namespace="shop",pod="web-0",uid="u1"';
    includes(texts.get('kube-state-metrics/metrics')!, [
      `kube_pod_status_phase{${pod},phase="Running"} 1`,
      `kube_pod_status_phase{${pod},phase="Pending"} 0`,
      `kube_pod_container_status_restarts_total{${pod},container="main"} 3`,
      `kube_pod_container_status_last_terminated_reason{${pod},container="main",reason="OOMKilled"} 1`,
      `kube_pod_container_resource_requests{${pod},container="main",resource="cpu",unit="core"} 0.25`,
      `kube_pod_container_resource_requests{${pod},container="main",resource="memory",unit="byte"} 1048576`,
      'kube_deployment_spec_replicas{namespace="shop",deployment="web"} 3',
      'kube_deployment_status_replicas_available{namespace="shop",deployment="web"} 2',
    ]);
    const container = 'namespace="shop",pod="web-0",container="main",image="web:1"';
    includes(texts.get('kubelet/metrics/cadvisor')!, [
      `container_cpu_usage_seconds_total{${container},cpu="total"} 1.5`,
      `container_memory_working_set_bytes{${container}} 7`,
      'container_network_transmit_bytes_total{namespace="shop",pod="web-0",interface="eth0"} 9',
    ]);
    assert.equal(told[0]?.machine.memoryBytes, 6);
  });

  it('has the machine metrics that the kernel reports', () => {
    const text = printMetrics(
      machineSeries({
        stat: 'cpu  9 9 9 9\ncpu0 100 0 250 4000 0 0 0 7\nbtime 1767225600\n',
        meminfo: 'MemTotal:       2048 kB\nMemAvailable:       1024 kB\n',
        loadavg: '0.50 0.25 0.10 1/80 11206\n',
        diskstats: ' 8 0 sda 5 0 8 0 7 0 16 0 0 1500 0\n 8 1 sda1 5 0 8 0 7 0 16 0 0 1500 0\n',
        netDev:
          'Inter-| Receive\n face |bytes\n  eth0: 100 2 0 0 0 0 0 0 300 4 0 0 0 0 0 0\nveth1: 1 1\n',
        vmstat: 'pgfault 7\noom_kill 2\n',
      }),
    );
    includes(text, [
      'node_cpu_seconds_total{cpu="0",mode="system"} 2.5',
      'node_memory_MemAvailable_bytes 1048576',
      'node_load1 0.5',
      'node_disk_written_bytes_total{device="sda"} 8192',
      'node_disk_io_time_seconds_total{device="sda"} 1.5',
      'node_network_transmit_bytes_total{device="eth0"} 300',
      'node_vmstat_oom_kill 2',
      'node_boot_time_seconds 1767225600',
    ]);
    assert.doesNotMatch(text, /veth1|sda1/);
  });

  it('queries no file system that may hang', () => {
    const mounts = [
      '/dev/sda1 / ext4 rw 0 0',
      '/dev/sda1 /var/lib ext4 rw 0 0',
      'tmpfs /run tmpfs rw 0 0',
      'server:/all /srv/all nfs4 rw 0 0',
    ].join('\n');
    assert.deepEqual(
      mountedDisks(mounts).map(({ mountpoint }) => mountpoint),
      ['/'],
    );
    const claims = ['/srv/all/one', '/srv/local'].map((path) => ({
      namespace: 'shop',
      claim: path,
      path,
    }));
    assert.deepEqual(claimsOnLocalDisks(mounts, claims), [{ ...claims[1], mountpoint: '/' }]);
  });
});
