// A pod's metrics are scraped by the peer that runs it, and can be queried at any other peer.

import assert from 'node:assert/strict';
import { createSmallZone, insist } from './small-zone.ts';
import { eventually } from '../until.ts';

const POD = JSON.stringify({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    name: 'shop',
    annotations: { 'prometheus.io/scrape': 'true', 'prometheus.io/path': '/numbers' },
  },
  spec: {
    nodeName: 'two',
    // The pod stays if its busy peer is declared dead, because no controller would recreate it.
    tolerations: [{ operator: 'Exists', effect: 'NoExecute' }],
    containers: [
      {
        name: 'main',
        image: 'none',
        command: [
          process.execPath,
          '-e',
          `require('node:http').createServer((asked, answer) => answer.end(asked.url === '/numbers'
            ? 'orders_total{namespace="bank"} 17\\n' : 'not here')).listen(process.env.SKEIN_PORT_METRICS ?? 9090, process.env.SKEIN_POD_IP)`,
        ],
        ports: [{ name: 'metrics', containerPort: 9090 }],
      },
    ],
  },
});

interface Answer {
  readonly data: {
    readonly result: readonly {
      readonly metric: Readonly<Record<string, string>>;
      readonly value: readonly [number, string];
    }[];
  };
  readonly warnings?: readonly string[];
}

describe('metrics of pods', () => {
  const zone = createSmallZone();
  before(async () => {
    for (const name of ['one', 'two']) await zone.start(name, ['--network=wan']);
  });
  after(() => zone.end());

  const ask = (peer: string, query: string): Promise<Answer> =>
    zone.at(peer).json<Answer>({
      path: `/prometheus/api/v1/query?query=${encodeURIComponent(query)}`,
    });

  it('are asked at any peer, with what machines and containers use', async () => {
    await insist(() => zone.skein('one', ['apply', '-f', '-'], POD));
    const { data } = await eventually(
      () => ask('one', 'orders_total'),
      (answer) => answer.data.result.length > 0,
    );
    const [{ metric, value }] = data.result as [Answer['data']['result'][number]];
    assert.equal(value[1], '17');
    const { instance: _, ...labels } = metric;
    assert.deepEqual(labels, {
      __name__: 'orders_total',
      container: 'main',
      exported_namespace: 'bank',
      job: 'main',
      namespace: 'default',
      node: 'two',
      pod: 'shop',
    });
    const phase = 'kube_pod_status_phase{phase="Running"} == 1';
    const all = `count(node_boot_time_seconds) + count(${phase}) + count(container_cpu_usage_seconds_total)`;
    await eventually(
      () => ask('two', all),
      (answer) => answer.data.result[0]?.value[1] === '4',
    );
  });

  it('are kept when their peer dies, and it is named while it is away', async () => {
    await zone.kill('two');
    const away = await eventually(
      () => ask('one', 'orders_total'),
      ({ warnings = [] }) => warnings.some((warning) => warning.startsWith('two did not answer')),
    );
    assert.deepEqual(away.data.result, []);
    await zone.start('two', ['--network=wan']);
    await eventually(
      () => ask('one', 'max_over_time(orders_total[1h])'),
      (answer) => answer.data.result[0]?.value[1] === '17',
    );
  });
});
