// Which kinds of a shared namespace are written in its home zone and mirrored by the other zones.

import type { PersistentVolumeClaim, Secret } from 'kubernetes-types/core/v1.d.ts';
import { isCustom } from '../../kinds/kinds.ts';
import type { KindId, KindName, KubernetesObject, ObjectKey } from '../../kinds/kinds.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import { API_SERVICE } from '../routing/cluster-addresses.ts';
import { isEnding } from '../finalizers.ts';

export type MirrorMode =
  /** Written in the home zone. Every zone acts on the object and maintains its own status. */
  | 'everywhere'
  /** Written in the home zone, which alone acts on the object. Other zones show it with the home zone's status. */
  | 'home'
  /** Not mirrored: each zone has its own objects. */
  | 'own';

export const MIRROR_MODES: Readonly<Record<KindName, MirrorMode>> = {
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

  // Pods, and the objects that describe their state.
  Pod: 'own',
  Endpoints: 'own',
  EndpointSlice: 'own',
  Event: 'own',
  Lease: 'own',
  ControllerRevision: 'own',
  // Nodes and other cluster-scoped objects.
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

/** CustomResourceDefinitions are local to each zone, and so are custom resources. */
export const mirrorModeOf = (kind: KindId): MirrorMode =>
  isCustom(kind) ? 'own' : MIRROR_MODES[kind];

/** Run-once kinds: a workload that a home zone has started stays there when another zone becomes the home zone. */
export const RUNS_ONCE: ReadonlySet<KindId> = new Set([
  'ReplicaSet',
  'ReplicationController',
  'StatefulSet',
  'Job',
  'CronJob',
]);

/** The mirrored kinds in the order of `MIRROR_MODES`, so that the dependencies of pods are written first. */
export const mirroredKinds: readonly KindName[] = (Object.keys(MIRROR_MODES) as KindName[]).filter(
  (kind) => MIRROR_MODES[kind] !== 'own',
);

/** The object's namespace, or its name if it is a Namespace. */
export const namespaceOf = ({ kind, namespace, name }: ObjectKey): string =>
  kind === 'Namespace' ? name : namespace;

/** Whether each zone creates this object itself in every namespace. A mirrored object replaces it. */
export const isMadeEverywhere = ({ kind, name }: ObjectKey): boolean =>
  kind === 'Namespace' || (kind === 'ServiceAccount' && name === 'default');

/** Whether other zones mirror this object. An object that is being deleted counts as gone. */
export function isMirrorable(kind: KindId, object: KubernetesObject): boolean {
  if (mirrorModeOf(kind) === 'own' || controllerOf(object) !== undefined || isEnding(object))
    return false;
  switch (kind) {
    case 'ConfigMap':
      return object.metadata?.name !== 'kube-root-ca.crt';
    case 'Secret':
      // A ServiceAccount token is accepted only by the zone that signed it.
      return (object as Secret).type !== 'kubernetes.io/service-account-token';
    case 'Service':
      return !isOfApi(object);
    case 'PersistentVolumeClaim':
      return isWrittenByClient(object as PersistentVolumeClaim);
    default:
      return true;
  }
}

/** Whether this is the Service `kubernetes`. It is not mirrored, because each zone has its own API. */
const isOfApi = ({ metadata }: KubernetesObject): boolean =>
  metadata?.name === API_SERVICE.name && metadata.namespace === API_SERVICE.namespace;

/** Whether a client wrote the claim. The claims that controllers create for StatefulSet pods have no managed fields. */
const isWrittenByClient = ({ metadata }: PersistentVolumeClaim): boolean =>
  (metadata?.managedFields ?? []).some(
    ({ fieldsV1 }) => fieldsV1 !== undefined && 'f:spec' in fieldsV1,
  );
