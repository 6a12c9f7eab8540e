// What the copy of a namespace keeps, and what it loses.

import assert from 'node:assert/strict';
import { isolatedCopy } from '../../../cli/backups/isolated-copy.ts';
import type { ApiObject } from '../../../cli/client/watch.ts';

const object = (apiVersion: string, kind: string, rest: object = {}): ApiObject => ({
  apiVersion,
  kind,
  metadata: { name: 'a', namespace: 'shop' },
  ...rest,
});

const POD = {
  hostNetwork: true,
  priorityClassName: 'high',
  containers: [
    {
      name: 'main',
      image: 'built',
      ports: [{ containerPort: 80, hostPort: 80 }],
      securityContext: { privileged: true, capabilities: { add: ['CHOWN', 'SYS_ADMIN'] } },
    },
  ],
  volumes: [
    { name: 'host', hostPath: { path: '/' } },
    { name: 'nfs', nfs: { server: 'a', path: '/' } },
    { name: 'data', persistentVolumeClaim: { claimName: 'a' } },
  ],
};

const copyOf = (
  objects: readonly ApiObject[],
  skipped: readonly string[] = [],
): ReturnType<typeof isolatedCopy> =>
  isolatedCopy(objects, {
    into: 'copy',
    origin: 'shop backup',
    skipped,
    labels: {},
    classOf: () => 'skein-local',
    imageOf: (image) => `copy/${image}`,
  });

describe('an isolated copy', () => {
  it('has nothing that reaches out, or runs a task again', () => {
    const objects = [
      object('networking.k8s.io/v1', 'Ingress'),
      object('networking.k8s.io/v1', 'NetworkPolicy'),
      object('batch/v1', 'Job'),
      object('batch/v1', 'CronJob'),
      object('apps/v1', 'DaemonSet'),
      object('rbac.authorization.k8s.io/v1', 'RoleBinding'),
      object('skein.dev/v1', 'Placement'),
      object('example.org/v1', 'Service'),
      object('v1', 'Secret', { type: 'kubernetes.io/service-account-token' }),
      object('v1', 'Pod', { spec: { ...POD, restartPolicy: 'Never' } }),
    ];
    assert.deepEqual(copyOf(objects).objects, []);
    assert.equal(copyOf(objects).leftOut.length, objects.length);
    assert.deepEqual(copyOf([object('v1', 'Pod', { spec: POD })], ['a']).leftOut, ['Pod/a']);
  });

  it('shares no port, path, privilege or volume with its machine or the original', () => {
    const storage = { resources: { requests: { storage: '2Gi' } } };
    const { objects } = copyOf([
      object('apps/v1', 'Deployment', { spec: { template: { spec: POD } } }),
      object('v1', 'Service', {
        spec: {
          type: 'LoadBalancer',
          externalIPs: ['192.0.2.1'],
          ports: [{ port: 80, nodePort: 30_080 }],
        },
      }),
      object('v1', 'PersistentVolumeClaim', {
        spec: {
          ...storage,
          storageClassName: '',
          volumeName: 'nfs',
          accessModes: ['ReadWriteMany'],
        },
      }),
    ]);
    const container = {
      name: 'main',
      image: 'copy/built',
      resources: {},
      ports: [{ containerPort: 80 }],
      securityContext: { capabilities: { add: ['CHOWN'] } },
    };
    const volumes = [{ name: 'host', emptyDir: {} }, { name: 'nfs', emptyDir: {} }, POD.volumes[2]];
    assert.deepEqual(
      objects.map(({ spec }) => spec),
      [
        { template: { spec: { containers: [container], volumes } } },
        { ports: [{ port: 80 }] },
        { ...storage, storageClassName: 'skein-local', accessModes: ['ReadWriteOnce'] },
      ],
    );
    assert.ok(objects.every(({ metadata }) => metadata?.namespace === 'copy'));
  });
});
