// Which keys a light peer can hold, by their kind. Pure.

import { isCustom, type KindName, type ObjectKey } from '../kinds/kinds.ts';
import { CLUSTER_POLICY } from '../node/routing/policies/policies-in-view.ts';
import { CHALLENGES_SECRET } from '../objects/ingress/acme-challenges.ts';
import { GATEWAY_KINDS } from '../objects/ingress/gateway/gateway-kinds.ts';
import { POD_MONITOR, SERVICE_MONITOR } from '../objects/metrics/monitor-scope.ts';
import { allocationKey } from '../objects/scheduling/allocation.ts';
import { parseStoreKey, storePrefix } from '../objects/store/object-keys.ts';
import { historyRecords } from '../objects/history/change-history.ts';
import { maintenanceRecords } from '../objects/maintenance/maintenance-record.ts';

/**
 * `common`: every light peer holds all of them. `naming`: a light peer holds those that contain its node's name.
 * `needed`: it holds those that `zone-needs.ts` finds.
 */
export type Holding = 'common' | 'naming' | 'needed';

/** Code that runs on every machine may read an object only if this table and `zone-needs.ts` give it to light peers. */
const HOLDINGS: Readonly<Record<KindName, Holding>> = {
  Namespace: 'common',
  Node: 'common',
  Service: 'common',
  EndpointSlice: 'common',
  PersistentVolume: 'common',
  PersistentVolumeClaim: 'common',
  LimitRange: 'common',
  ResourceQuota: 'common',
  Ingress: 'common',
  IngressClass: 'common',
  NetworkPolicy: 'common',
  ServiceCIDR: 'common',
  StorageClass: 'common',
  CSIDriver: 'common',
  VolumeAttributesClass: 'common',
  PriorityClass: 'common',
  RuntimeClass: 'common',
  ClusterTrustBundle: 'common',
  Role: 'common',
  RoleBinding: 'common',
  ClusterRole: 'common',
  ClusterRoleBinding: 'common',
  Placement: 'common',
  FlowSchema: 'common',
  PriorityLevelConfiguration: 'common',
  APIService: 'common',
  MutatingWebhookConfiguration: 'common',
  ValidatingWebhookConfiguration: 'common',
  MutatingAdmissionPolicy: 'common',
  MutatingAdmissionPolicyBinding: 'common',
  ValidatingAdmissionPolicy: 'common',
  ValidatingAdmissionPolicyBinding: 'common',
  Event: 'naming',
  CSINode: 'naming',
  VolumeAttachment: 'naming',
  PodCertificateRequest: 'naming',
  Pod: 'needed',
  ConfigMap: 'needed',
  Secret: 'needed',
  ServiceAccount: 'needed',
  ResourceClaim: 'needed',
  ReplicaSet: 'needed',
  Job: 'needed',
  CustomResourceDefinition: 'needed',
  Deployment: 'needed',
  Endpoints: 'needed',
  PodTemplate: 'needed',
  ReplicationController: 'needed',
  StatefulSet: 'needed',
  DaemonSet: 'needed',
  ControllerRevision: 'needed',
  CronJob: 'needed',
  HorizontalPodAutoscaler: 'needed',
  PodDisruptionBudget: 'needed',
  IPAddress: 'needed',
  CSIStorageCapacity: 'needed',
  DeviceClass: 'needed',
  ResourceSlice: 'needed',
  DeviceTaintRule: 'needed',
  ResourceClaimTemplate: 'needed',
  Lease: 'naming',
  CertificateSigningRequest: 'needed',
  AlertReceiver: 'needed',
  StorageVersionMigration: 'needed',
};

/** The custom kinds that machines read. A kind's id is also the name of its definition. */
const CUSTOM_KINDS = [
  ...Object.values(GATEWAY_KINDS),
  CLUSTER_POLICY,
  POD_MONITOR,
  SERVICE_MONITOR,
];
const isReadOnMachines = (id: string): boolean => CUSTOM_KINDS.some((kind) => kind === id);

export function holdingOf(
  key: string,
  object: ObjectKey | undefined = parseStoreKey(key),
): Holding {
  // Keys that are not objects are the zone's own records, which any feature may read. Allocations are the exception:
  // each changes with the pods of one node, and would otherwise be sent to all nodes. Only full peers read the others.
  if (object === undefined)
    return [allocationKey(''), historyRecords.prefix, maintenanceRecords.prefix].some((prefix) =>
      key.startsWith(prefix),
    )
      ? 'needed'
      : 'common';
  const { kind, name } = object;
  if (isCustom(kind)) return isReadOnMachines(kind) ? 'common' : 'needed';
  // Objects of a custom kind cannot be read without their definition.
  if (kind === 'CustomResourceDefinition' && isReadOnMachines(name)) return 'common';
  // A certificate authority may send its HTTP-01 request to any machine.
  return kind === 'Secret' && name === CHALLENGES_SECRET ? 'common' : HOLDINGS[kind];
}

/** The key prefixes under which a key can be in a partial replica although `zone-needs.ts` does not name it. */
export const SCANNED_PREFIXES: readonly string[] = [
  '/skein/',
  ...[
    ...(Object.keys(HOLDINGS) as KindName[]).filter((kind) => HOLDINGS[kind] !== 'needed'),
    ...CUSTOM_KINDS,
    ...(['CustomResourceDefinition', 'Secret'] as const),
  ].map((kind) => storePrefix(kind)),
];
