// The objects of a small shop, for the dashboard's pages of Services, storage and Jobs.

import { MINUTE_MS, type ShownCluster } from './shown-cluster.ts';

const CORE = '/api/v1/namespaces/shop';
export const BATCH = '/apis/batch/v1/namespaces/shop';

async function addRoutes({ put }: ShownCluster): Promise<void> {
  for (const [name, ready] of [
    ['web', [true, true, false]],
    ['cart', []],
  ] as const) {
    const spec = { selector: { app: name }, ports: [{ port: 80, targetPort: 8080 }] };
    await put(`${CORE}/services`, { metadata: { name }, spec });
    await put('/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices', {
      metadata: { name, labels: { 'kubernetes.io/service-name': name } },
      addressType: 'IPv4',
      endpoints: ready.map((one, at) => ({
        addresses: [`10.1.0.${at + 1}`],
        conditions: { ready: one },
      })),
    });
  }
  const paths = [
    ['/', 'web'],
    ['/cart', 'cart'],
    ['/admin', 'admin-ui'],
  ].map(([path, name]) => ({
    path,
    pathType: 'Prefix',
    backend: { service: { name, port: { number: 80 } } },
  }));
  const host = 'shop.example.org';
  await put('/apis/networking.k8s.io/v1/namespaces/shop/ingresses', {
    metadata: { name: 'shop' },
    spec: { tls: [{ hosts: [host] }], rules: [{ host, http: { paths } }] },
  });
  await put('/api/v1/namespaces/default/services', {
    metadata: { name: 'payroll' },
    spec: { ports: [{ port: 443 }] },
  });
}

async function addStorage({ put }: ShownCluster): Promise<void> {
  const accessModes = ['ReadWriteOnce'];
  const capacity = { storage: '20Gi' };
  for (const [name, storageClassName, values] of [
    ['orders', 'mirrored', ['peer-1', 'peer-3']],
    ['uploads', 'single', ['peer-2']],
  ] as const) {
    const volumeName = `pvc-${name}`;
    const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values }];
    const shared = { accessModes, storageClassName };
    await put('/apis/storage.k8s.io/v1/storageclasses', {
      metadata: { name: storageClassName },
      provisioner: 'skein.dev/local',
    });
    const spec = {
      ...shared,
      capacity,
      local: { path: '/data' },
      claimRef: { namespace: 'shop', name },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
    };
    await put(
      '/api/v1/persistentvolumes',
      { metadata: { name: volumeName }, spec },
      { phase: 'Bound' },
    );
    const conditions = values.length > 1 ? [{ type: 'skein.dev/Replicated', status: 'True' }] : [];
    await put(
      `${CORE}/persistentvolumeclaims`,
      { metadata: { name }, spec: { ...shared, volumeName, resources: { requests: capacity } } },
      { phase: 'Bound', capacity, conditions },
    );
  }
}

async function addJobs({ put, ago, fixture }: ShownCluster): Promise<void> {
  const containers = [{ name: 'main', image: 'invoices:2' }];
  const spec = { template: { spec: { restartPolicy: 'Never', containers } } };
  await put(`${BATCH}/cronjobs`, {
    metadata: { name: 'invoices' },
    spec: { schedule: '30 2 * * *', jobTemplate: { spec } },
  });
  const { uid } = (await fixture.json('GET', `${BATCH}/cronjobs/invoices`))['metadata'] as {
    readonly uid: string;
  };
  const ownerReferences = [
    { apiVersion: 'batch/v1', kind: 'CronJob', name: 'invoices', uid, controller: true },
  ];
  const conditions = ['FailureTarget', 'Failed'].map((type) => ({
    type,
    status: 'True',
    lastTransitionTime: ago(MINUTE_MS),
  }));
  await put(
    `${BATCH}/jobs`,
    { metadata: { name: 'invoices-29971230', ownerReferences }, spec },
    { startTime: ago(4 * MINUTE_MS), failed: 1, conditions },
  );
}

export async function addShop(cluster: ShownCluster): Promise<void> {
  for (const name of ['peer-1', 'peer-2', 'peer-3']) await cluster.addNode(name);
  await cluster.addDeployment({ name: 'web', namespace: 'shop', replicas: 3 });
  await addRoutes(cluster);
  await addStorage(cluster);
  await addJobs(cluster);
}
