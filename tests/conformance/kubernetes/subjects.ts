// Valid objects of the kinds that both servers serve, with more fields than a test of one rule needs.

import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { apiVersionOf, kindDefinition } from '../../../actors/kinds/kind-table.ts';
import type { KindName } from '../../../actors/kinds/kinds.ts';
import { manifest as coreManifest } from '../../actors/kinds/core/core-manifests.ts';
import { manifest as otherManifest } from '../../actors/kinds/manifests.ts';

const labels = { app: 'web' };
const selector = { matchLabels: labels };

const podSpec = {
  containers: [
    {
      name: 'c',
      image: 'example.com/x:1',
      command: ['serve'],
      ports: [{ name: 'http', containerPort: 80 }],
      env: [
        { name: 'A', value: '1' },
        { name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } },
      ],
      resources: { requests: { cpu: '100m', memory: '64Mi' }, limits: { memory: '128Mi' } },
      readinessProbe: { httpGet: { port: 'http' } },
      volumeMounts: [{ name: 'data', mountPath: '/data' }],
    },
    { name: 'side', image: 'side', lifecycle: { preStop: { exec: { command: ['stop'] } } } },
  ],
  initContainers: [{ name: 'first', image: 'x@sha256:0' }],
  volumes: [
    { name: 'data', emptyDir: {} },
    { name: 'conf', configMap: { name: 'conf' } },
  ],
  tolerations: [{ key: 'a', operator: 'Exists', effect: 'NoSchedule' }],
};

const template = { metadata: { labels }, spec: podSpec };
const jobTemplate = { metadata: { labels }, spec: { ...podSpec, restartPolicy: 'Never' } };

const service = (spec: JsonObject): JsonObject => ({
  spec: { selector: labels, ports: [{ port: 80 }], ...spec },
});
const metric = {
  type: 'Resource',
  resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 50 } },
};
const rules = [{ apiGroups: [''], resources: ['pods'], verbs: ['get'] }];
const subjects = [{ kind: 'User', name: 'bob', apiGroup: 'rbac.authorization.k8s.io' }];
const roleRef = (kind: string) => ({ kind, name: 'view', apiGroup: 'rbac.authorization.k8s.io' });

/** Without metadata. */
const rich = {
  Pod: [{ spec: podSpec }, { spec: { containers: [{ name: 'c', image: 'x' }] } }],
  Deployment: [{ spec: { replicas: 2, selector, template } }],
  ReplicaSet: [{ spec: { selector, template } }],
  Service: [
    service({}),
    service({
      type: 'NodePort',
      ports: [
        { name: 'a', port: 80 },
        { name: 'b', port: 81, targetPort: 'b' },
      ],
    }),
    service({ clusterIP: 'None' }),
    { spec: { type: 'ExternalName', externalName: 'example.com' } },
    service({ type: 'LoadBalancer', externalTrafficPolicy: 'Local' }),
  ],
  Namespace: [{}],
  Node: [{ spec: { podCIDR: '10.1.0.0/24', taints: [{ key: 'a', effect: 'NoSchedule' }] } }],
  ServiceAccount: [{ secrets: [{ name: 'a' }], imagePullSecrets: [{ name: 'b' }] }],
  Role: [{ rules }],
  ClusterRole: [{ rules }, { rules: [{ nonResourceURLs: ['/healthz'], verbs: ['get'] }] }],
  RoleBinding: [{ subjects, roleRef: roleRef('ClusterRole') }],
  ClusterRoleBinding: [{ subjects, roleRef: roleRef('ClusterRole') }],
  DaemonSet: [{ spec: { selector, template } }],
  Job: [{ spec: { template: jobTemplate, completions: 2, parallelism: 1 } }],
  HorizontalPodAutoscaler: [
    {
      spec: {
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
        minReplicas: 1,
        maxReplicas: 3,
        metrics: [metric],
      },
    },
  ],
  ReplicationController: [{ spec: { replicas: 1, selector: labels, template } }],
  PodTemplate: [{ template }],
} as const satisfies Partial<Record<KindName, readonly object[]>>;

const plainCore = [
  ...(['ConfigMap', 'Secret', 'Endpoints', 'PersistentVolume', 'PersistentVolumeClaim'] as const),
  ...(['LimitRange', 'ResourceQuota'] as const),
];
const plainOthers = [
  ...(['StatefulSet', 'ControllerRevision', 'CronJob', 'PodDisruptionBudget', 'Ingress'] as const),
  ...(['IngressClass', 'NetworkPolicy', 'StorageClass', 'CSIDriver', 'CSINode'] as const),
  ...(['VolumeAttachment', 'PriorityClass', 'Lease', 'RuntimeClass'] as const),
  ...(['CertificateSigningRequest', 'CSIStorageCapacity', 'VolumeAttributesClass'] as const),
  ...(['DeviceClass', 'ResourceSlice', 'ResourceClaim', 'ResourceClaimTemplate'] as const),
  ...(['FlowSchema', 'PriorityLevelConfiguration'] as const),
];

/** A kind as a test asks for it. */
export interface Subject {
  readonly kind: KindName;
  readonly schema: string;
  readonly namespaced: boolean;
  /** Without metadata. */
  readonly bodies: readonly JsonObject[];
  /** Where its objects are, of this namespace. */
  readonly collection: (namespace: string) => string;
}

const withoutMetadata = ({ metadata: _metadata, ...body }: JsonObject): JsonObject => body;

const bodies: readonly (readonly [KindName, readonly JsonObject[]])[] = [
  ...(Object.entries(rich) as unknown as [KindName, readonly JsonObject[]][]),
  ...plainCore.map((kind) => [kind, [withoutMetadata(coreManifest(kind))]] as const),
  ...plainOthers.map((kind) => [kind, [withoutMetadata(otherManifest(kind))]] as const),
];

export const subjectsOfTests: readonly Subject[] = bodies.map(([kind, some]) => {
  const { names, schema } = kindDefinition(kind);
  const apiVersion = apiVersionOf(names);
  const root = names.group === '' ? `/api/${apiVersion}` : `/apis/${apiVersion}`;
  return {
    kind,
    schema,
    namespaced: names.namespaced,
    bodies: some.map((body) => ({ apiVersion, kind, ...body })),
    collection: (namespace) =>
      `${root}${names.namespaced ? `/namespaces/${namespace}` : ''}/${names.plural}`,
  };
});

export const subjectOf = (kind: KindName): Subject =>
  subjectsOfTests.find((subject) => subject.kind === kind)!;

/** The body with a name, labels to be found by, and where it is. */
export const named = (
  subject: Subject,
  body: JsonObject,
  name: string,
  namespace: string,
): JsonObject => ({
  ...body,
  metadata: { name, labels: { scenario: namespace }, ...(subject.namespaced ? { namespace } : {}) },
});
