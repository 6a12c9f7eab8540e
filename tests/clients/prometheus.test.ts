// Prometheus discovers its targets through one peer's API, and scrapes pods and the peers themselves.

import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { CoreV1Api } from '@kubernetes/client-node';
import { temporaryDirectory } from '../e2e/cluster.ts';
import { somePorts } from '../some-ports.ts';
import { prometheusOrSkip } from './clients.ts';
import { configAt, useSharedCluster } from './shared-cluster.ts';
import { eventually } from '../until.ts';

const EXAMPLE = resolve('examples/prometheus');

/** A pod that measures something, behind a Service. */
const MANIFEST = `
apiVersion: v1
kind: Pod
metadata:
  name: measured
  labels: { app: measured }
  annotations: { prometheus.io/scrape: 'true' }
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - name: main
      image: none
      command: [node, -e]
      args:
        - |
          const { SKEIN_POD_IP, SKEIN_PORT_METRICS } = process.env;
          const type = { 'content-type': 'text/plain; version=0.0.4' };
          require('node:http')
            .createServer((_, answer) => answer.writeHead(200, type).end('answers 42\\n'))
            .listen(Number(SKEIN_PORT_METRICS), SKEIN_POD_IP);
      ports: [{ name: metrics, containerPort: 9100 }]
      readinessProbe: { tcpSocket: { port: metrics }, periodSeconds: 1 }
---
apiVersion: v1
kind: Service
metadata: { name: measured, annotations: { prometheus.io/scrape: 'true' } }
spec: { selector: { app: measured }, ports: [{ name: metrics, port: 80, targetPort: metrics }] }
`;

/**
 * The example configuration, for this peer and with short intervals, plus jobs for the roles that find the same pods
 * through their endpoints.
 */
function configuration(server: string): string {
  const example = readFileSync(join(EXAMPLE, 'prometheus.yaml'), 'utf8')
    .replaceAll('127.0.0.1:6443', new URL(server).host)
    .replace('scrape_interval: 15s', 'scrape_interval: 1s');
  const access = {
    authorization: { credentials_file: 'token' },
    tls_config: { ca_file: 'authority.pem' },
  };
  const namespaces = { names: ['default'] };
  const jobs = ['endpoints', 'endpointslice'].map((role) => ({
    job_name: role,
    kubernetes_sd_configs: [{ role, api_server: server, namespaces, ...access }],
    relabel_configs: [
      { source_labels: ['__meta_kubernetes_service_name'], regex: 'measured', action: 'keep' },
    ],
  }));
  const federation = {
    job_name: 'federation',
    scheme: 'https',
    metrics_path: '/prometheus/federate',
    params: { 'match[]': ['process_open_fds'] },
    honor_labels: true,
    static_configs: [{ targets: [new URL(server).host] }],
    ...access,
  };
  return `${example}${[...jobs, federation].map((job) => `  - ${JSON.stringify(job)}\n`).join('')}`;
}

interface Found {
  readonly data: {
    readonly result: readonly {
      readonly metric: Readonly<Record<string, string>>;
      readonly value: readonly [number, string];
    }[];
  };
}

describe('Prometheus', function () {
  const shared = useSharedCluster();
  const scratch = temporaryDirectory();
  let program: string;
  let child: ChildProcess | undefined;

  before(async function () {
    program = await prometheusOrSkip(this);
  });
  after(async () => {
    if (child?.exitCode === null) {
      child.kill();
      await once(child, 'exit');
    }
    scratch.remove();
  });

  it('discovers nodes, pods, services and endpoints, scrapes them, and takes what peers keep', async () => {
    const { cluster, follower } = shared();
    const apply = async (...words: string[]): Promise<void> => {
      const applied = await cluster.skein(follower, ['apply', '-f', ...words], MANIFEST);
      assert.equal(applied.code, 0, applied.err);
    };
    await apply('-');
    await apply(join(EXAMPLE, 'access.yaml'));
    const config = configAt(cluster, follower);
    const { server, caData = '' } = config.getCurrentCluster()!;
    const { status } = await config.makeApiClient(CoreV1Api).createNamespacedServiceAccountToken({
      name: 'prometheus',
      namespace: 'default',
      body: { spec: { audiences: [] } },
    });
    const file = join(scratch.path, 'prometheus.yaml');
    writeFileSync(file, configuration(server));
    writeFileSync(join(scratch.path, 'token'), status!.token!);
    writeFileSync(join(scratch.path, 'authority.pem'), Buffer.from(caData, 'base64'));

    const [port = 0] = await somePorts(1);
    const words = [
      `--config.file=${file}`,
      `--storage.tsdb.path=${join(scratch.path, 'data')}`,
      `--web.listen-address=127.0.0.1:${port}`,
    ];
    child = spawn(program, words, { stdio: ['ignore', 'ignore', 'pipe'] });
    let said = '';
    child.stderr!.on('data', (chunk: Buffer) => (said = (said + String(chunk)).slice(-4_000)));

    const ask = async (query: string): Promise<readonly string[]> => {
      const address = `http://127.0.0.1:${port}/api/v1/query?query=${encodeURIComponent(query)}`;
      const answer = await fetch(address).catch(() => undefined);
      if (answer?.ok !== true) return [];
      const { data } = (await answer.json()) as Found;
      return data.result.map(({ metric, value }) => `${metric['job']} ${value[1]}`).sort();
    };
    const until = (query: string, expected: readonly string[]): Promise<unknown> =>
      eventually(
        () => ask(query),
        (seen) => seen.join() === expected.join(),
      ).catch((error: Error) => assert.fail(`${query}: ${error.message}\n${said}`));

    await until('answers', ['endpoints 42', 'endpointslice 42', 'pods 42', 'services 42']);
    await until('answers{namespace="default",service="measured"}', ['services 42']);
    await until('up{job="peers"}', ['peers 1', 'peers 1', 'peers 1']);
    await until('sum by (job) (skein_raft_is_leader)', ['peers 1']);
    await until('sum by (job) (skein_members{status="alive"})', ['peers 9']);
    await until('count by (job) (process_open_fds{job="apiserver"})', ['apiserver 3']);
    const watches = 'apiserver_request_total{resource="pods",verb="WATCH"}';
    await until(`sum by (job) (${watches}) > bool 0`, ['peers 1']);
  });
});
