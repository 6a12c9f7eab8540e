// The TypeScript types of the served kinds, from the published Kubernetes declarations.

import type { CustomResourceDefinition } from 'kubernetes-types/apiextensions/v1.d.ts';
import type {
  ControllerRevision,
  DaemonSet,
  Deployment,
  ReplicaSet,
  StatefulSet,
} from 'kubernetes-types/apps/v1.d.ts';
import type { HorizontalPodAutoscaler } from 'kubernetes-types/autoscaling/v2.d.ts';
import type { CronJob, Job } from 'kubernetes-types/batch/v1.d.ts';
import type { CertificateSigningRequest } from 'kubernetes-types/certificates/v1.d.ts';
import type { Lease } from 'kubernetes-types/coordination/v1.d.ts';
import type {
  ConfigMap,
  Endpoints,
  Event,
  LimitRange,
  Namespace,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  PodTemplate,
  ReplicationController,
  ResourceQuota,
  Secret,
  Service,
  ServiceAccount,
} from 'kubernetes-types/core/v1.d.ts';
import type { EndpointSlice } from 'kubernetes-types/discovery/v1.d.ts';
import type { FlowSchema, PriorityLevelConfiguration } from 'kubernetes-types/flowcontrol/v1.d.ts';
import type { ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';
import type { Ingress, IngressClass, NetworkPolicy } from 'kubernetes-types/networking/v1.d.ts';
import type { RuntimeClass } from 'kubernetes-types/node/v1.d.ts';
import type { PodDisruptionBudget } from 'kubernetes-types/policy/v1.d.ts';
import type {
  ClusterRole,
  ClusterRoleBinding,
  Role,
  RoleBinding,
} from 'kubernetes-types/rbac/v1.d.ts';
import type { PriorityClass } from 'kubernetes-types/scheduling/v1.d.ts';
import type {
  CSIDriver,
  CSINode,
  CSIStorageCapacity,
  StorageClass,
  VolumeAttachment,
} from 'kubernetes-types/storage/v1.d.ts';
import type {
  MutatingAdmissionPolicy,
  MutatingAdmissionPolicyBinding,
  MutatingWebhookConfiguration,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
  ValidatingWebhookConfiguration,
} from './admissionregistration/admission-kinds.ts';
import type { APIService } from './apiregistration/api-service-fields.ts';
import type { IPAddress, ServiceCIDR } from './networking/address-kinds.ts';
import type {
  DeviceClass,
  DeviceTaintRule,
  ResourceClaim,
  ResourceClaimTemplate,
  ResourceSlice,
} from './resource/device-kinds.ts';
import type {
  ClusterTrustBundle,
  PodCertificateRequest,
} from './certificates/certificate-kinds.ts';
import type { StorageVersionMigration } from './storagemigration/migration-fields.ts';
import type { AlertReceiver } from './skein/alert-receiver-fields.ts';
import type { Placement } from './skein/placement-fields.ts';

/** Declared here because the published Kubernetes type declarations lack this kind. */
export interface VolumeAttributesClass {
  readonly apiVersion?: 'storage.k8s.io/v1';
  readonly kind?: 'VolumeAttributesClass';
  metadata?: ObjectMeta;
  driverName: string;
  parameters?: Record<string, string>;
}

/** The built-in kinds. */
export interface BuiltInTypes {
  Namespace: Namespace;
  Node: Node;
  Pod: Pod;
  ReplicaSet: ReplicaSet;
  Deployment: Deployment;
  Service: Service;
  EndpointSlice: EndpointSlice;
  Event: Event;
  ConfigMap: ConfigMap;
  Secret: Secret;
  Endpoints: Endpoints;
  PersistentVolume: PersistentVolume;
  PersistentVolumeClaim: PersistentVolumeClaim;
  LimitRange: LimitRange;
  ResourceQuota: ResourceQuota;
  PodTemplate: PodTemplate;
  ReplicationController: ReplicationController;
  StatefulSet: StatefulSet;
  DaemonSet: DaemonSet;
  ControllerRevision: ControllerRevision;
  Job: Job;
  CronJob: CronJob;
  HorizontalPodAutoscaler: HorizontalPodAutoscaler;
  PodDisruptionBudget: PodDisruptionBudget;
  Ingress: Ingress;
  IngressClass: IngressClass;
  NetworkPolicy: NetworkPolicy;
  IPAddress: IPAddress;
  ServiceCIDR: ServiceCIDR;
  StorageClass: StorageClass;
  CSIDriver: CSIDriver;
  CSINode: CSINode;
  CSIStorageCapacity: CSIStorageCapacity;
  VolumeAttachment: VolumeAttachment;
  VolumeAttributesClass: VolumeAttributesClass;
  DeviceClass: DeviceClass;
  ResourceSlice: ResourceSlice;
  DeviceTaintRule: DeviceTaintRule;
  ResourceClaim: ResourceClaim;
  ResourceClaimTemplate: ResourceClaimTemplate;
  PriorityClass: PriorityClass;
  Lease: Lease;
  RuntimeClass: RuntimeClass;
  CertificateSigningRequest: CertificateSigningRequest;
  ClusterTrustBundle: ClusterTrustBundle;
  PodCertificateRequest: PodCertificateRequest;
  ServiceAccount: ServiceAccount;
  Role: Role;
  RoleBinding: RoleBinding;
  ClusterRole: ClusterRole;
  ClusterRoleBinding: ClusterRoleBinding;
  Placement: Placement;
  AlertReceiver: AlertReceiver;
  FlowSchema: FlowSchema;
  PriorityLevelConfiguration: PriorityLevelConfiguration;
  APIService: APIService;
  CustomResourceDefinition: CustomResourceDefinition;
  StorageVersionMigration: StorageVersionMigration;
  MutatingWebhookConfiguration: MutatingWebhookConfiguration;
  ValidatingWebhookConfiguration: ValidatingWebhookConfiguration;
  MutatingAdmissionPolicy: MutatingAdmissionPolicy;
  MutatingAdmissionPolicyBinding: MutatingAdmissionPolicyBinding;
  ValidatingAdmissionPolicy: ValidatingAdmissionPolicy;
  ValidatingAdmissionPolicyBinding: ValidatingAdmissionPolicyBinding;
}

export type KindName = keyof BuiltInTypes;

/** A custom kind, by the name of its definition, `PLURAL.GROUP`. No name of a built-in kind has a dot. */
export type CustomKind = `${string}.${string}`;

/** Identifies a kind uniquely. Several groups may have a kind `Cluster`. */
export type KindId = KindName | CustomKind;

export interface ObjectTypes extends BuiltInTypes {
  readonly [custom: CustomKind]: KubernetesObject;
}

export const isCustom = (kind: KindId): kind is CustomKind => kind.includes('.');

/** An object of any kind, with the fields that all kinds share. */
export interface KubernetesObject {
  apiVersion?: string;
  kind?: string;
  metadata?: ObjectMeta;
}

/** The names of a kind in the API and in the store. */
export interface KindNames {
  /** As in the `kind` field of objects. */
  readonly kind: string;
  /** Empty for the core group. */
  readonly group: string;
  readonly version: string;
  readonly plural: string;
  readonly singular: string;
  readonly shortNames: readonly string[];
  readonly categories: readonly string[];
  readonly namespaced: boolean;
}

/** The built-in kinds whose objects are in no namespace. */
export type ClusterKind =
  | 'Namespace'
  | 'Node'
  | 'PersistentVolume'
  | 'IngressClass'
  | 'IPAddress'
  | 'ServiceCIDR'
  | 'StorageClass'
  | 'CSIDriver'
  | 'CSINode'
  | 'VolumeAttachment'
  | 'VolumeAttributesClass'
  | 'DeviceClass'
  | 'ResourceSlice'
  | 'DeviceTaintRule'
  | 'PriorityClass'
  | 'RuntimeClass'
  | 'CertificateSigningRequest'
  | 'ClusterTrustBundle'
  | 'ClusterRole'
  | 'ClusterRoleBinding'
  | 'AlertReceiver'
  | 'FlowSchema'
  | 'PriorityLevelConfiguration'
  | 'APIService'
  | 'CustomResourceDefinition'
  | 'StorageVersionMigration'
  | 'MutatingWebhookConfiguration'
  | 'ValidatingWebhookConfiguration'
  | 'MutatingAdmissionPolicy'
  | 'MutatingAdmissionPolicyBinding'
  | 'ValidatingAdmissionPolicy'
  | 'ValidatingAdmissionPolicyBinding';

export interface StoredMetadata extends ObjectMeta {
  name: string;
  uid: string;
}

/** An object from the store. It is frozen, so copy it before a change. metadata.resourceVersion is its modRevision. */
export type Stored<K extends KindId> = Readonly<ObjectTypes[K]> & {
  readonly metadata: StoredMetadata &
    (K extends ClusterKind | CustomKind ? unknown : { namespace: string });
};

export interface ObjectKey {
  readonly kind: KindId;
  /** Empty for kinds without a namespace. */
  readonly namespace: string;
  readonly name: string;
}
