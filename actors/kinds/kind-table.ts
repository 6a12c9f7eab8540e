// The table of all kinds that are served. To add a kind, write its file in kinds/ and name it here.

import type { KindDefinition } from './kind-definition.ts';
import type { KindName, KindNames } from './kinds.ts';
import {
  mutatingAdmissionPolicyKind,
  validatingAdmissionPolicyKind,
} from './admissionregistration/policies.ts';
import {
  mutatingAdmissionPolicyBindingKind,
  validatingAdmissionPolicyBindingKind,
} from './admissionregistration/policy-bindings.ts';
import {
  mutatingWebhookConfigurationKind,
  validatingWebhookConfigurationKind,
} from './admissionregistration/webhook-configurations.ts';
import { customResourceDefinitionKind } from './apiextensions/custom-resource-definition.ts';
import { configMapKind } from './core/config-map.ts';
import { endpointsKind } from './core/endpoints.ts';
import { limitRangeKind } from './core/limit-range.ts';
import { persistentVolumeClaimKind } from './core/persistent-volume-claim.ts';
import { persistentVolumeKind } from './core/persistent-volume.ts';
import { podTemplateKind } from './core/pod-template.ts';
import { replicationControllerKind } from './core/replication-controller.ts';
import { resourceQuotaKind } from './core/resource-quota.ts';
import { secretKind } from './core/secret.ts';
import { controllerRevisionKind } from './apps/controller-revision.ts';
import { daemonSetKind } from './apps/daemon-set.ts';
import { statefulSetKind } from './apps/stateful-set.ts';
import { horizontalPodAutoscalerKind } from './autoscaling/horizontal-pod-autoscaler.ts';
import { cronJobKind } from './batch/cron-job.ts';
import { jobKind } from './batch/job.ts';
import { certificateSigningRequestKind } from './certificates/certificate-signing-request.ts';
import { clusterTrustBundleKind } from './certificates/cluster-trust-bundle.ts';
import { podCertificateRequestKind } from './certificates/pod-certificate-request.ts';
import { leaseKind } from './coordination/lease.ts';
import { apiServiceKind } from './apiregistration/api-service.ts';
import { flowSchemaKind } from './flowcontrol/flow-schema.ts';
import { priorityLevelKind } from './flowcontrol/priority-level.ts';
import { ingressKind } from './networking/ingress.ts';
import { ingressClassKind } from './networking/ingress-class.ts';
import { ipAddressKind } from './networking/ip-address.ts';
import { networkPolicyKind } from './networking/network-policy.ts';
import { serviceCidrKind } from './networking/service-cidr.ts';
import { runtimeClassKind } from './node/runtime-class.ts';
import { podDisruptionBudgetKind } from './policy/pod-disruption-budget.ts';
import { deviceClassKind } from './resource/device-class.ts';
import { deviceTaintRuleKind } from './resource/device-taint-rule.ts';
import { resourceClaimTemplateKind } from './resource/resource-claim-template.ts';
import { resourceClaimKind } from './resource/resource-claim.ts';
import { resourceSliceKind } from './resource/resource-slice.ts';
import { priorityClassKind } from './scheduling/priority-class.ts';
import { csiDriverKind } from './storage/csi-driver.ts';
import { csiNodeKind } from './storage/csi-node.ts';
import { csiStorageCapacityKind } from './storage/csi-storage-capacity.ts';
import { storageClassKind } from './storage/storage-class.ts';
import { volumeAttachmentKind } from './storage/volume-attachment.ts';
import { volumeAttributesClassKind } from './storage/volume-attributes-class.ts';
import { serviceAccountKind } from './core/service-account.ts';
import { deploymentKind } from './apps/deployment.ts';
import { endpointSliceKind } from './discovery/endpoint-slice.ts';
import { eventKind } from './core/event.ts';
import { namespaceKind } from './core/namespace.ts';
import { nodeKind } from './core/node.ts';
import { podKind } from './pod/pod.ts';
import { clusterRoleBindingKind, roleBindingKind } from './rbac/role-binding.ts';
import { clusterRoleKind, roleKind } from './rbac/role.ts';
import { replicaSetKind } from './apps/replica-set.ts';
import { serviceKind } from './core/service.ts';
import { storageVersionMigrationKind } from './storagemigration/storage-version-migration.ts';
import { alertReceiverKind } from './skein/alert-receiver.ts';
import { placementKind } from './skein/placement.ts';

const KINDS: { readonly [K in KindName]: KindDefinition<K> } = {
  Namespace: namespaceKind,
  Node: nodeKind,
  Pod: podKind,
  ReplicaSet: replicaSetKind,
  Deployment: deploymentKind,
  Service: serviceKind,
  EndpointSlice: endpointSliceKind,
  Event: eventKind,
  ConfigMap: configMapKind,
  Secret: secretKind,
  Endpoints: endpointsKind,
  PersistentVolume: persistentVolumeKind,
  PersistentVolumeClaim: persistentVolumeClaimKind,
  LimitRange: limitRangeKind,
  ResourceQuota: resourceQuotaKind,
  PodTemplate: podTemplateKind,
  ReplicationController: replicationControllerKind,
  StatefulSet: statefulSetKind,
  DaemonSet: daemonSetKind,
  ControllerRevision: controllerRevisionKind,
  Job: jobKind,
  CronJob: cronJobKind,
  HorizontalPodAutoscaler: horizontalPodAutoscalerKind,
  PodDisruptionBudget: podDisruptionBudgetKind,
  Ingress: ingressKind,
  IngressClass: ingressClassKind,
  NetworkPolicy: networkPolicyKind,
  IPAddress: ipAddressKind,
  ServiceCIDR: serviceCidrKind,
  StorageClass: storageClassKind,
  CSIDriver: csiDriverKind,
  CSINode: csiNodeKind,
  CSIStorageCapacity: csiStorageCapacityKind,
  VolumeAttachment: volumeAttachmentKind,
  VolumeAttributesClass: volumeAttributesClassKind,
  DeviceClass: deviceClassKind,
  ResourceSlice: resourceSliceKind,
  DeviceTaintRule: deviceTaintRuleKind,
  ResourceClaim: resourceClaimKind,
  ResourceClaimTemplate: resourceClaimTemplateKind,
  PriorityClass: priorityClassKind,
  Lease: leaseKind,
  RuntimeClass: runtimeClassKind,
  CertificateSigningRequest: certificateSigningRequestKind,
  ClusterTrustBundle: clusterTrustBundleKind,
  PodCertificateRequest: podCertificateRequestKind,
  ServiceAccount: serviceAccountKind,
  Role: roleKind,
  RoleBinding: roleBindingKind,
  ClusterRole: clusterRoleKind,
  ClusterRoleBinding: clusterRoleBindingKind,
  Placement: placementKind,
  AlertReceiver: alertReceiverKind,
  FlowSchema: flowSchemaKind,
  PriorityLevelConfiguration: priorityLevelKind,
  APIService: apiServiceKind,
  CustomResourceDefinition: customResourceDefinitionKind,
  StorageVersionMigration: storageVersionMigrationKind,
  MutatingWebhookConfiguration: mutatingWebhookConfigurationKind,
  ValidatingWebhookConfiguration: validatingWebhookConfigurationKind,
  MutatingAdmissionPolicy: mutatingAdmissionPolicyKind,
  MutatingAdmissionPolicyBinding: mutatingAdmissionPolicyBindingKind,
  ValidatingAdmissionPolicy: validatingAdmissionPolicyKind,
  ValidatingAdmissionPolicyBinding: validatingAdmissionPolicyBindingKind,
};

/** The names of all kinds, in the order of the table. */
export const kindNames: readonly KindName[] = Object.keys(KINDS) as KindName[];

const byPlural = new Map(kindNames.map((kind) => [KINDS[kind].names.plural, kind] as const));

export const kindDefinition = <K extends KindName>(kind: K): KindDefinition<K> => KINDS[kind];

/** The kind stored under this plural; undefined if the kind is not served. */
export const kindOfPlural = (plural: string): KindName | undefined => byPlural.get(plural);

/** The API version as text: `apps/v1`, or `v1` for the core group. */
export const apiVersionOf = ({ group, version }: Pick<KindNames, 'group' | 'version'>): string =>
  group === '' ? version : `${group}/${version}`;
