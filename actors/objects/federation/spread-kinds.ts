// The table that says what happens to each served kind in a spread namespace. The manual's table is generated from it.

import type { KindId } from '../../kinds/kinds.ts';

export type SpreadHandling =
  /** Written in the home zone. Every zone acts on its mirror and maintains its own status. */
  | 'everywhere'
  /** Like `everywhere`, between zones that both support it: see optional-kinds.ts. */
  | 'optional'
  /** Written in the home zone. One zone acts on the object, and the others show it. */
  | 'home'
  /** Not mirrored, although users write it: it stays in the zone that received it. */
  | 'local'
  /** Not mirrored: each zone's controllers write their own. */
  | 'derived'
  /** Not in a namespace, so each zone has its own. */
  | 'cluster';

export interface SpreadRow {
  readonly handling: SpreadHandling;
  readonly kinds: readonly KindId[];
  /** For the manual. */
  readonly effect: string;
  /** What follows if an object stays in one zone. It completes a warning. */
  readonly consequence?: string;
}

const GATEWAY_API = 'gateway.networking.k8s.io';
const SNAPSHOT_API = 'snapshot.storage.k8s.io';

/** Mirrored kinds are written in this order, so the dependencies of pods come first. */
export const SPREAD_TABLE: readonly SpreadRow[] = [
  {
    handling: 'everywhere',
    kinds: ['Namespace', 'LimitRange', 'ResourceQuota'],
    effect: 'Each zone enforces the limits on its own pods, so a quota applies per zone.',
  },
  {
    handling: 'everywhere',
    kinds: ['Role', 'RoleBinding', 'ServiceAccount'],
    effect: 'Each zone signs its own ServiceAccount tokens.',
  },
  {
    handling: 'everywhere',
    kinds: ['ConfigMap'],
    effect: 'Except `kube-root-ca.crt`, of which each zone has its own.',
  },
  {
    handling: 'everywhere',
    kinds: ['Secret'],
    effect: 'Except those with a ServiceAccount token, which stay in one zone.',
    consequence: 'other zones do not accept its token',
  },
  {
    handling: 'everywhere',
    kinds: ['PersistentVolumeClaim'],
    effect:
      'The volume is in one zone, and pods that mount it start only there. One of the class `geo-replicated` has a standby in another zone.',
  },
  {
    handling: 'everywhere',
    kinds: ['ResourceClaimTemplate', 'ResourceClaim'],
    effect: 'Each zone allocates its own devices.',
  },
  {
    handling: 'everywhere',
    kinds: ['NetworkPolicy', 'PodTemplate', 'PodDisruptionBudget'],
    effect: 'Selectors match the pods of all zones.',
  },
  {
    handling: 'everywhere',
    kinds: ['Service', 'Ingress'],
    effect: 'They answer in every zone, and forward to another zone if no local pod is ready.',
  },
  {
    handling: 'everywhere',
    kinds: ['Deployment'],
    effect: 'The home zone distributes the replicas, and they fail over.',
  },
  {
    handling: 'everywhere',
    kinds: ['DaemonSet'],
    effect: 'It runs on the nodes of all zones.',
  },
  {
    handling: 'optional',
    kinds: ['Endpoints', 'EndpointSlice'],
    effect:
      'Only those that users write, without pods as targets. Addresses in the pod or Service ranges of a zone are left out there.',
    consequence: 'the Service has no such endpoints in other zones',
  },
  {
    handling: 'optional',
    kinds: [
      `gateways.${GATEWAY_API}`,
      `httproutes.${GATEWAY_API}`,
      `grpcroutes.${GATEWAY_API}`,
      `tlsroutes.${GATEWAY_API}`,
      `tcproutes.${GATEWAY_API}`,
      `referencegrants.${GATEWAY_API}`,
    ],
    effect: 'Each zone serves them at its own addresses, which the status shows in that zone.',
    consequence: 'other zones do not serve it',
  },
  {
    handling: 'home',
    kinds: ['ReplicaSet', 'ReplicationController', 'StatefulSet'],
    effect:
      'It runs in the zone that was the home zone at its creation, and does not fail over. A StatefulSet with geo-replicated claims runs in their primary zone, and moves with them.',
    consequence: 'it does not fail over',
  },
  {
    handling: 'home',
    kinds: ['Job', 'CronJob'],
    effect:
      'The same, unless the Placement has [`jobs: anywhere`](zones-jobs.md): then a Job runs in the cheapest zone, and a CronJob follows the home zone.',
    consequence: 'it does not fail over',
  },
  {
    handling: 'home',
    kinds: ['HorizontalPodAutoscaler', 'Placement'],
    effect: 'The current home zone acts on it, for all zones.',
  },
  {
    handling: 'local',
    kinds: ['Pod'],
    effect: 'It runs in the zone that received it, and does not fail over.',
    consequence: 'it does not fail over',
  },
  {
    handling: 'local',
    kinds: ['Lease'],
    effect: 'Replicas that elect a leader with a Lease elect one in each zone.',
    consequence: 'each zone elects its own leader',
  },
  {
    handling: 'local',
    kinds: [`volumesnapshots.${SNAPSHOT_API}`],
    effect: 'Create it in the zone that has the volume.',
    consequence: 'it can be restored only there',
  },
  {
    handling: 'derived',
    kinds: ['Event', 'ControllerRevision', 'PodCertificateRequest', 'CSIStorageCapacity'],
    effect: 'They describe what happens in one zone.',
  },
  {
    handling: 'cluster',
    kinds: [
      'StorageClass',
      'PriorityClass',
      'RuntimeClass',
      'ClusterRole',
      'IngressClass',
      `gatewayclasses.${GATEWAY_API}`,
    ],
    effect: 'If the namespace needs one that a zone lacks, the Placement says so.',
  },
  {
    handling: 'cluster',
    kinds: [
      'AlertReceiver',
      'APIService',
      'CertificateSigningRequest',
      'clusternetworkpolicies.policy.networking.k8s.io',
      'ClusterRoleBinding',
      'ClusterTrustBundle',
      'CSIDriver',
      'CSINode',
      'CustomResourceDefinition',
      'DeviceClass',
      'DeviceTaintRule',
      'FlowSchema',
      'IPAddress',
      'MutatingAdmissionPolicy',
      'MutatingAdmissionPolicyBinding',
      'MutatingWebhookConfiguration',
      'Node',
      'PersistentVolume',
      'PriorityLevelConfiguration',
      'ResourceSlice',
      'ServiceCIDR',
      'StorageVersionMigration',
      'ValidatingAdmissionPolicy',
      'ValidatingAdmissionPolicyBinding',
      'ValidatingWebhookConfiguration',
      'VolumeAttachment',
      'VolumeAttributesClass',
      `volumesnapshotclasses.${SNAPSHOT_API}`,
      `volumesnapshotcontents.${SNAPSHOT_API}`,
    ],
    effect: 'Otherwise one compromised zone could control all zones.',
  },
];

const ROWS: ReadonlyMap<KindId, SpreadRow> = new Map(
  SPREAD_TABLE.flatMap((row) => row.kinds.map((kind) => [kind, row])),
);

/** Undefined for the kinds that users define. */
export const spreadRowOf = (kind: KindId): SpreadRow | undefined => ROWS.get(kind);

export const kindsHandled = (...handlings: readonly SpreadHandling[]): readonly KindId[] =>
  SPREAD_TABLE.filter(({ handling }) => handlings.includes(handling)).flatMap(({ kinds }) => kinds);
