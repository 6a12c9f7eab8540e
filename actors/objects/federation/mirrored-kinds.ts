// Which objects of a shared namespace are written at its home and followed by the other zones.

import type { PersistentVolumeClaim, Secret } from 'kubernetes-types/core/v1.d.ts';
import { isCustom } from '../../kinds/kinds.ts';
import type { KindId, KindName, KubernetesObject, ObjectKey } from '../../kinds/kinds.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import { API_SERVICE } from '../routing/cluster-addresses.ts';
import { isEnding } from '../finalizers.ts';

export type Part =
  /** Written at the home. Every zone acts on it, and its status there is the zone's own. */
  | 'everywhere'
  /** Written at the home, and only the home acts on it. The others show it with the home's status. */
  | 'home'
  /** Each zone has its own. */
  | 'own';

export const PARTS: Readonly<Record<KindName, Part>> = {
  Namespace: 'everywhere',
  LimitRange: 'everywhere',
  ResourceQuota: 'everywhere',
  Role: 'everywhere',
  RoleBinding: 'everywhere',
  ServiceAccount: 'everywhere',
  ConfigMap: 'everywhere',
  Secret: 'everywhere',
  PersistentVolumeClaim: 'everywhere',
  ResourceClaimTemplate: 'everywhere',
  ResourceClaim: 'everywhere',
  NetworkPolicy: 'everywhere',
  PodTemplate: 'everywhere',
  PodDisruptionBudget: 'everywhere',
  Service: 'everywhere',
  Ingress: 'everywhere',
  Deployment: 'everywhere',
  DaemonSet: 'everywhere',

  ReplicaSet: 'home',
  ReplicationController: 'home',
  StatefulSet: 'home',
  Job: 'home',
  CronJob: 'home',
  HorizontalPodAutoscaler: 'home',
  Placement: 'home',

  // What runs, and what reports on it.
  Pod: 'own',
  Endpoints: 'own',
  EndpointSlice: 'own',
  Event: 'own',
  Lease: 'own',
  ControllerRevision: 'own',
  // Machines, and what all namespaces of a zone use.
  CustomResourceDefinition: 'own',
  StorageVersionMigration: 'own',
  Node: 'own',
  PersistentVolume: 'own',
  StorageClass: 'own',
  CSIDriver: 'own',
  CSINode: 'own',
  CSIStorageCapacity: 'own',
  VolumeAttachment: 'own',
  VolumeAttributesClass: 'own',
  DeviceClass: 'own',
  ResourceSlice: 'own',
  DeviceTaintRule: 'own',
  IngressClass: 'own',
  AlertReceiver: 'own',
  IPAddress: 'own',
  ServiceCIDR: 'own',
  PriorityClass: 'own',
  RuntimeClass: 'own',
  CertificateSigningRequest: 'own',
  ClusterTrustBundle: 'own',
  PodCertificateRequest: 'own',
  ClusterRole: 'own',
  ClusterRoleBinding: 'own',
  FlowSchema: 'own',
  PriorityLevelConfiguration: 'own',
  APIService: 'own',
  MutatingWebhookConfiguration: 'own',
  ValidatingWebhookConfiguration: 'own',
  MutatingAdmissionPolicy: 'own',
  MutatingAdmissionPolicyBinding: 'own',
  ValidatingAdmissionPolicy: 'own',
  ValidatingAdmissionPolicyBinding: 'own',
};

/** Definitions belong to each zone, and so do the objects of their kinds. */
export const partOf = (kind: KindId): Part => (isCustom(kind) ? 'own' : PARTS[kind]);

/** What a home has started goes on there when another zone becomes the home. */
export const RUNS_ONCE: ReadonlySet<KindId> = new Set([
  'ReplicaSet',
  'ReplicationController',
  'StatefulSet',
  'Job',
  'CronJob',
]);

/** In the order of the table: what pods need is written before them. */
export const followedKinds: readonly KindName[] = (Object.keys(PARTS) as KindName[]).filter(
  (kind) => PARTS[kind] !== 'own',
);

/** The namespace that an object belongs to, or is. */
export const namespaceOf = ({ kind, namespace, name }: ObjectKey): string =>
  kind === 'Namespace' ? name : namespace;

/** Each zone makes it for itself in every namespace. Copies take its place. */
export const isMadeEverywhere = ({ kind, name }: ObjectKey): boolean =>
  kind === 'Namespace' || (kind === 'ServiceAccount' && name === 'default');

/** Whether other zones follow this object. One that is being deleted counts as gone. */
export function isAuthored(kind: KindId, object: KubernetesObject): boolean {
  if (partOf(kind) === 'own' || controllerOf(object) !== undefined || isEnding(object))
    return false;
  switch (kind) {
    case 'ConfigMap':
      return object.metadata?.name !== 'kube-root-ca.crt';
    case 'Secret':
      // Only the zone that signed it accepts it.
      return (object as Secret).type !== 'kubernetes.io/service-account-token';
    case 'Service':
      return !isOfApi(object);
    case 'PersistentVolumeClaim':
      return isSaidBySomebody(object as PersistentVolumeClaim);
    default:
      return true;
  }
}

/** Each zone has an API of its own. */
const isOfApi = ({ metadata }: KubernetesObject): boolean =>
  metadata?.name === API_SERVICE.name && metadata.namespace === API_SERVICE.namespace;

/** Controllers make claims for the pods of StatefulSets, and leave no trace of who manages the fields. */
const isSaidBySomebody = ({ metadata }: PersistentVolumeClaim): boolean =>
  (metadata?.managedFields ?? []).some(
    ({ fieldsV1 }) => fieldsV1 !== undefined && 'f:spec' in fieldsV1,
  );
