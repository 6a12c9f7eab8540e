// The formats of the kubelet's pages, as metrics-server, Prometheus and Go clients read them.

import assert from 'node:assert/strict';
import { createKubeletPages } from '../../../../actors/node/metrics/kubelet/kubelet-pages.ts';
import { createTestClock } from '../../api/api-fixture.ts';

const clock = createTestClock();
const NOW = clock.wallMs();
const time = '2026-11-22T12:00:00Z';

const pod = {
  metadata: { namespace: 'shop', name: 'web', uid: 'u' },
  spec: {
    containers: [{ name: 'main', image: 'web:1' }],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'db' } }, { name: 'other' }],
  },
};
const container = {
  podUid: 'u',
  name: 'main',
  cpuMs: 1_500,
  memoryBytes: 100,
  startedAtMs: NOW - 1_000,
};
const rate = { cpuNanoCores: 7.4, memoryBytes: 0 };
const rates = {
  takenAtMs: NOW,
  windowMs: 1,
  node: rate,
  pods: new Map([['u', [{ ...rate, name: 'main' }]]]),
};
const claimLabels = { namespace: 'shop', persistentvolumeclaim: 'db' };

const print = createKubeletPages({
  node: 'n1',
  cores: 2,
  view: { podsOnNode: () => [pod] },
  readMachine: () =>
    Promise.resolve({
      cpuMs: 9_000,
      memoryBytes: 1_000,
      memoryAvailableBytes: 400,
      memoryUsageBytes: 900,
      memoryRssBytes: 500,
      disk: { capacityBytes: 50, availableBytes: 20, inodes: 9, inodesFree: 4 },
      pidsMost: 99,
      pids: 3,
    }),
  readContainers: () => Promise.resolve([container, { ...container, name: 'side' }]),
  measureClaims: () =>
    Promise.resolve([
      {
        name: 'kubelet_volume_stats_used_bytes',
        help: '',
        type: 'gauge',
        samples: [{ labels: claimLabels, value: 5 }],
      },
    ]),
  usage: { of: () => Promise.resolve(new Map([['n1', rates]])) },
  sinceBootMs: () => 3_600_000,
  clock,
});

async function assertLines(
  path: Parameters<typeof print>[0],
  wanted: readonly string[],
): Promise<void> {
  const lines = (await print(path)).text.split('\n');
  for (const line of wanted) assert.ok(lines.includes(line), `${line} in\n${lines.join('\n')}`);
}

describe('the kubelet’s page', () => {
  it('/metrics/resource has the five series of metrics-server, with timestamps', () => {
    const labels = '{container="main",namespace="shop",pod="web"}';
    return assertLines('/metrics/resource', [
      `node_cpu_usage_seconds_total 9 ${NOW}`,
      `node_memory_working_set_bytes 600 ${NOW}`,
      `container_cpu_usage_seconds_total${labels} 1.5 ${NOW}`,
      `container_memory_working_set_bytes${labels} 100 ${NOW}`,
      `container_start_time_seconds${labels} ${NOW / 1_000 - 1}`,
      `pod_cpu_usage_seconds_total{namespace="shop",pod="web"} 3 ${NOW}`,
    ]);
  });

  it('/metrics/cadvisor has the image label, by which recording rules select containers', () =>
    assertLines('/metrics/cadvisor', [
      'container_memory_working_set_bytes{namespace="shop",pod="web",container="main",image="web:1"} 100',
      'machine_cpu_cores 2',
    ]));

  it('/metrics counts pods and measures claims', () =>
    assertLines('/metrics', [
      'kubelet_node_name{node="n1"} 1',
      'kubelet_running_pods 1',
      'kubelet_volume_stats_used_bytes{namespace="shop",persistentvolumeclaim="db"} 5',
    ]));

  it('/stats/summary has whole numbers for the node, its pods and their claims', async () => {
    type Stats = Readonly<Record<string, unknown>>;
    const { node, pods } = JSON.parse((await print('/stats/summary')).text) as {
      node: Stats;
      pods: Stats[];
    };
    assert.equal(node['startTime'], '2026-11-22T11:00:00Z');
    assert.deepEqual(node['cpu'], { time, usageNanoCores: 7, usageCoreNanoSeconds: 9e9 });
    assert.deepEqual(node['memory'], {
      time,
      availableBytes: 400,
      usageBytes: 900,
      workingSetBytes: 600,
      rssBytes: 500,
    });
    assert.deepEqual(pods[0]?.['podRef'], pod.metadata);
    assert.deepEqual(pods[0]['memory'], { time, workingSetBytes: 200 });
    assert.deepEqual(pods[0]['volume'], [
      { time, name: 'data', pvcRef: { name: 'db', namespace: 'shop' }, usedBytes: 5 },
    ]);
  });
});
