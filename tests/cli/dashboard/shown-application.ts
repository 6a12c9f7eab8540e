// A shop for the application page to show: routes, revisions, configuration, Events, two hours of metrics and a shell.

import { PassThrough, Readable } from 'node:stream';
import type { ExecOptions, PodStreams } from '../../../actors/objects/containers/pod-streams.ts';
import { labelsOf, NAMESPACE_UID } from '../../../actors/promql/labels.ts';
import type { StoredSeries } from '../../../actors/promql/leaf.ts';
import { failed, ok, SkeinError, type Result } from '../../../runtime/index.ts';
import { MemorySource, series } from '../../actors/promql/memory-source.ts';
import { MINUTE_MS, startShownCluster, type ShownCluster } from './shown-cluster.ts';

export const WEB = '/apis/apps/v1/namespaces/shop/deployments/web';
export const MARKUP = '<img src=x onerror=alert(1)>';
const CORE = '/api/v1/namespaces/shop';
const RBAC = '/apis/rbac.authorization.k8s.io/v1';
const PODS = ['web-6c9f7d5b84-0x7k', 'web-6c9f7d5b84-1x7k'] as const;
const MIB = 2 ** 20;

export interface ShownShell {
  readonly options: ExecOptions;
  readonly sizes: (readonly [columns: number, rows: number])[];
  input: string;
  isKilled: boolean;
}

export interface ShownApplication extends ShownCluster {
  readonly shells: readonly ShownShell[];
}

/** A shell that echoes its input in colour, and exits at `exit`. The second pod has no shell. */
const execInto =
  (shells: ShownShell[]): PodStreams['exec'] =>
  async ({ node }, options) => {
    if (node === 'peer-2')
      return failed(new SkeinError('invalid', 'sh: executable file not found'));
    const shell: ShownShell = { options, sizes: [], input: '', isKilled: false };
    shells.push(shell);
    const [stdin, stdout] = [new PassThrough(), new PassThrough()];
    stdout.write(`\u001B[38;2;255;160;0m${MARKUP}\u001B[0m\r\n\u001B[32mweb\u001B[0m:/app$ `);
    const exited = new Promise<Result<number>>((resolve) => {
      stdin.on('data', (keys: Buffer) => {
        shell.input += keys.toString();
        stdout.write(keys.toString().replaceAll('\r', '\r\n$ ').replaceAll('\u001B', '^['));
        if (shell.input.endsWith('exit\r')) stdout.end(() => resolve(ok(0)));
      });
    });
    return ok({
      stdin,
      stdout,
      stderr: Readable.from([]),
      exited,
      resize: (...size) => void shell.sizes.push(size),
      kill: () => void (shell.isKilled = true),
    });
  };

/** The load varies, and is exactly 1 in the last five minutes. */
function metricsOf(nowMs: number, uid: string): readonly StoredSeries[] {
  const loads = Array.from({ length: 241 }, (_, row) =>
    row > 230 ? 1 : 1 + 0.3 * Math.sin(row / 9) + 0.15 * Math.sin(row * 0.7),
  );
  const of = (name: string, labels: object, valueAt: (load: number, row: number) => number) => {
    let total = 0;
    const samples = loads.map((load, row) => {
      total += valueAt(load, row) * 30;
      const value = /_(total|bucket)$/.test(name) ? total : valueAt(load, row);
      return [nowMs / 1_000 - (240 - row) * 30, value] as const;
    });
    const all = { __name__: name, namespace: 'shop', [NAMESPACE_UID]: uid, ...labels };
    return { ...series({}, samples), labels: labelsOf(Object.entries(all)) };
  };
  const ofPod = (pod: string, owner: string, share: number): readonly StoredSeries[] => [
    of('kube_pod_owner', { pod, owner_kind: 'ReplicaSet', owner_name: owner }, () => 1),
    of('container_cpu_usage_seconds_total', { pod }, (load) => 0.2 * share * load),
    of('container_memory_working_set_bytes', { pod }, (load) => (140 + 20 * load) * share * MIB),
    of('container_network_transmit_bytes_total', { pod }, (load) => 200 * 1_024 * share * load),
    of('container_network_receive_bytes_total', { pod }, (load) => 40 * 1_024 * share * load),
  ];
  const requests = (service: string, code: string, rate: (load: number, row: number) => number) =>
    of('skein_ingress_requests_total', { service, code }, rate);
  const buckets = { '0.01': 0.3, '0.025': 0.5, '0.05': 0.8, '0.1': 0.95, '0.25': 1, '+Inf': 1 };
  return [
    ...ofPod(PODS[0], 'web-6c9f7d5b84', 1),
    ...ofPod(PODS[1], 'web-6c9f7d5b84', 0.5),
    // Another Deployment whose name starts the same.
    ...ofPod('web-admin-7f4d9-abcde', 'web-admin-7f4d9', 9),
    requests('web', '2xx', (load) => 38 * load),
    requests('canary,web', '2xx', (load) => 10 * load),
    requests('web-admin', '2xx', () => 1_000),
    requests('web', '4xx', () => 1.5),
    requests('web', '5xx', (_, row) => (row > 170 && row < 180 ? 6 : 0.5)),
    ...Object.entries(buckets).map(([le, share]) =>
      of(
        'skein_ingress_response_duration_seconds_bucket',
        { service: 'web', le },
        (load) => 50 * share ** load,
      ),
    ),
    of('kubelet_volume_stats_used_bytes', { persistentvolumeclaim: 'uploads' }, () => 1_536 * MIB),
  ];
}

const templateOf = (image: string, level: string) => ({
  metadata: { labels: { app: 'web' } },
  spec: {
    containers: [
      {
        name: 'main',
        image,
        ports: [{ name: 'http', containerPort: 8080 }],
        resources: { requests: { cpu: '100m', memory: '128Mi' }, limits: { memory: '256Mi' } },
        readinessProbe: { httpGet: { path: '/healthz', port: 'http' } },
        envFrom: [{ configMapRef: { name: 'settings' } }],
        env: [
          { name: 'LOG_LEVEL', value: level },
          { name: 'BANNER', value: MARKUP },
          { name: 'DB_PASSWORD', valueFrom: { secretKeyRef: { name: 'db', key: 'password' } } },
        ],
        volumeMounts: [
          { name: 'uploads', mountPath: '/srv/uploads' },
          { name: 'tls', mountPath: '/etc/tls', readOnly: true },
        ],
      },
    ],
    volumes: [
      { name: 'uploads', persistentVolumeClaim: { claimName: 'uploads' } },
      { name: 'tls', secret: { secretName: 'shop-tls' } },
    ],
  },
});

async function addRevisions(cluster: ShownCluster): Promise<void> {
  const templates = [
    templateOf('web:1.2', 'info'),
    templateOf('web:1.3', 'info'),
    templateOf('web:1.4', 'debug'),
  ];
  const annotationsOf = (number: number) => ({ 'deployment.kubernetes.io/revision': `${number}` });
  await cluster.patch(WEB, {
    metadata: { annotations: annotationsOf(3) },
    spec: { template: templates[2] },
  });
  await cluster.patch(`${WEB}/status`, { status: { observedGeneration: 2 } });
  const { uid } = (await cluster.fixture.json('GET', WEB))['metadata'] as { readonly uid: string };
  const ownerReferences = [
    { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web', uid, controller: true },
  ];
  for (const [at, template] of templates.entries()) {
    await cluster.put('/apis/apps/v1/namespaces/shop/replicasets', {
      metadata: { name: `web-${at}`, annotations: annotationsOf(at + 1), ownerReferences },
      spec: { replicas: 0, selector: { matchLabels: { app: 'web' } }, template },
    });
  }
}

async function addEvents(cluster: ShownCluster): Promise<void> {
  const events = PODS.flatMap((pod, at) => [
    [pod, 40, 'Scheduled', `Successfully assigned shop/${pod} to peer-${at + 1}`] as const,
    [
      pod,
      39,
      'Pulled',
      `Successfully pulled image "web:1.4" in ${at + 1}.2s. Image size: 9 bytes.`,
    ] as const,
    [pod, 38, 'Created', 'Created container: main'] as const,
    [pod, 38, 'Started', 'Started container main'] as const,
  ]);
  const warning = [PODS[0], 32, 'Unhealthy', 'Readiness probe failed: status 503'] as const;
  for (const [at, [name, minutes, reason, message]] of [...events, warning].entries()) {
    await cluster.put(`${CORE}/events`, {
      metadata: { name: `event-${at}` },
      involvedObject: { kind: 'Pod', namespace: 'shop', name },
      type: reason === 'Unhealthy' ? 'Warning' : 'Normal',
      lastTimestamp: cluster.ago(minutes * MINUTE_MS),
      reason,
      message,
    });
  }
}

/** The user `bob` may read, and nothing else. */
async function addViewer(cluster: ShownCluster): Promise<void> {
  const resources = [
    'pods',
    'pods/log',
    'deployments',
    'replicasets',
    'statefulsets',
    'daemonsets',
    'jobs',
  ];
  const rules = [
    {
      apiGroups: ['*'],
      resources: [...resources, 'services', 'ingresses', 'configmaps'],
      verbs: ['get', 'list', 'watch'],
    },
    {
      apiGroups: ['authorization.k8s.io', 'authentication.k8s.io'],
      resources: ['*'],
      verbs: ['create'],
    },
  ];
  const apiGroup = 'rbac.authorization.k8s.io';
  await cluster.put(`${RBAC}/clusterroles`, { metadata: { name: 'viewer' }, rules });
  await cluster.put(`${RBAC}/clusterrolebindings`, {
    metadata: { name: 'viewer' },
    roleRef: { apiGroup, kind: 'ClusterRole', name: 'viewer' },
    subjects: [{ apiGroup, kind: 'User', name: 'bob' }],
  });
}

export async function startShownApplication(): Promise<ShownApplication> {
  const shells: ShownShell[] = [];
  const stored: StoredSeries[] = [];
  const logs: PodStreams['logs'] = async ({ node }) =>
    ok(Readable.from([`listening on :8080 at ${node}\n`, `GET /?q=${MARKUP} 200 12ms\n`]));
  const cluster = await startShownCluster(
    { logs, exec: execInto(shells) },
    new MemorySource(stored),
  );
  const { uid } = (await cluster.fixture.json('GET', CORE))['metadata'] as { readonly uid: string };
  stored.push(...metricsOf(cluster.nowMs, uid));
  for (const name of ['peer-1', 'peer-2']) await cluster.addNode(name);
  await cluster.addDeployment({ name: 'web', namespace: 'shop', replicas: 2 });
  await cluster.put(`${CORE}/services`, {
    metadata: { name: 'web' },
    spec: { selector: { app: 'web' }, ports: [{ port: 80, targetPort: 8080 }] },
  });
  const backend = { service: { name: 'web', port: { number: 80 } } };
  const host = 'shop.example.org';
  await cluster.put('/apis/networking.k8s.io/v1/namespaces/shop/ingresses', {
    metadata: { name: 'shop' },
    spec: {
      tls: [{ hosts: [host] }],
      rules: [{ host, http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }],
    },
  });
  await cluster.put(`${CORE}/secrets`, { metadata: { name: 'db' }, stringData: { password: 'x' } });
  await cluster.put(`${CORE}/configmaps`, {
    metadata: { name: 'settings' },
    data: { CURRENCY: 'EUR' },
  });
  const size = { storage: '10Gi' };
  await cluster.put(
    `${CORE}/persistentvolumeclaims`,
    {
      metadata: { name: 'uploads' },
      spec: { accessModes: ['ReadWriteMany'], resources: { requests: size } },
    },
    { phase: 'Bound', capacity: size },
  );
  await addRevisions(cluster);
  await addEvents(cluster);
  await addViewer(cluster);
  return { ...cluster, shells };
}
