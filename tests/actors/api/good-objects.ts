// One valid object of every built-in kind.

import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import type { ServedKind } from '../../../actors/kinds/served-kinds.ts';
import { AUTHORITY, requestSpec } from '../kinds/certificates/pod-signer.ts';
import { DER, manifest, triedKinds, type TriedKind } from '../kinds/manifests.ts';
import { deploymentManifest, podManifest, serviceManifest } from '../kinds/plain-manifests.ts';
import { GEESE } from '../kinds/custom/sample-definitions.ts';

const isTried = (kind: string): kind is TriedKind =>
  (triedKinds as readonly string[]).includes(kind);

const { apiVersion: _version, kind: _kind, ...workload } = deploymentManifest();
const { template } = workload.spec;
const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'view' };
const port = { port: 80, protocol: 'TCP' };
const regarding = { kind: 'Pod', namespace: 'default', name: 'web-1' };

/** Of the kinds that no other test has good ones of, by where they are served when that matters. */
const GOOD: Readonly<Record<string, object>> = {
  Pod: podManifest(),
  Deployment: workload,
  ReplicaSet: workload,
  Service: serviceManifest(),
  ReplicationController: { spec: { selector: { app: 'web' }, template } },
  PodTemplate: { template },
  PersistentVolume: {
    spec: {
      capacity: { storage: '1Gi' },
      accessModes: ['ReadWriteOnce'],
      hostPath: { path: '/a' },
    },
  },
  PersistentVolumeClaim: {
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  },
  EndpointSlice: {
    addressType: 'IPv4',
    ports: [port],
    endpoints: [{ addresses: ['10.0.0.1'], targetRef: regarding }],
  },
  Endpoints: { subsets: [{ addresses: [{ ip: '10.0.0.1' }], ports: [port] }] },
  RoleBinding: { roleRef },
  ClusterRoleBinding: { roleRef },
  CustomResourceDefinition: GEESE,
  StorageVersionMigration: { spec: { resource: { resource: 'pods' } } },
  ClusterTrustBundle: { spec: { trustBundle: AUTHORITY } },
  PodCertificateRequest: { spec: requestSpec(DER) },
  '/Event': { involvedObject: regarding, reason: 'Seen' },
  'events.k8s.io/Event': {
    eventTime: '2026-11-22T12:00:00.000000Z',
    reportingController: 'example.com/tester',
    reportingInstance: 'tester-1',
    action: 'Look',
    reason: 'Seen',
    type: 'Normal',
    regarding,
  },
  'autoscaling/v1 HorizontalPodAutoscaler': {
    spec: { maxReplicas: 3, scaleTargetRef: { kind: 'Deployment', name: 'web' } },
  },
};

export function goodObject({ kind, group, version }: ServedKind['names']): JsonObject {
  const metadata = { name: 'web', namespace: 'default' };
  const own = GOOD[`${group}/${version} ${kind}`] ?? GOOD[`${group}/${kind}`] ?? GOOD[kind];
  if (own !== undefined) return { metadata, ...own };
  return isTried(kind) ? manifest(kind) : { metadata };
}

/** Where objects of a kind are created. */
export function collectionPath(
  {
    group,
    version,
    plural,
    namespaced,
  }: Pick<ServedKind['names'], 'group' | 'version' | 'plural' | 'namespaced'>,
  namespace: string,
): string {
  const root = group === '' ? `/api/${version}` : `/apis/${group}/${version}`;
  return `${root}${namespaced ? `/namespaces/${namespace}` : ''}/${plural}`;
}
