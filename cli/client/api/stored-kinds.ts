// The stored kinds that commands use by name. A namespaced kind takes the namespace, or '' for all namespaces.

import type { SelfSubjectReview } from 'kubernetes-types/authentication/v1.d.ts';
import type { SelfSubjectAccessReview } from 'kubernetes-types/authorization/v1.d.ts';
import type { KindName, ObjectTypes, Stored } from '../../../actors/index.ts';
import { createCollection, type Collection, type Fields, type SendJson } from './collection.ts';

export type StoredCollection<Kind extends KindName> = Collection<
  Stored<Kind>,
  Fields<ObjectTypes[Kind]>
>;

export function storedKinds(send: SendJson) {
  const kindAt =
    <Kind extends KindName>(apiVersion: string, kind: Kind, plural: string) =>
    (namespace: string): StoredCollection<Kind> =>
      createCollection(send, { apiVersion, kind, plural }, namespace);
  return {
    namespaces: kindAt('v1', 'Namespace', 'namespaces')(''),
    nodes: kindAt('v1', 'Node', 'nodes')(''),
    persistentVolumes: kindAt('v1', 'PersistentVolume', 'persistentvolumes')(''),
    pods: kindAt('v1', 'Pod', 'pods'),
    services: kindAt('v1', 'Service', 'services'),
    configMaps: kindAt('v1', 'ConfigMap', 'configmaps'),
    secrets: kindAt('v1', 'Secret', 'secrets'),
    events: kindAt('v1', 'Event', 'events'),
    persistentVolumeClaims: kindAt('v1', 'PersistentVolumeClaim', 'persistentvolumeclaims'),
    deployments: kindAt('apps/v1', 'Deployment', 'deployments'),
    statefulSets: kindAt('apps/v1', 'StatefulSet', 'statefulsets'),
    daemonSets: kindAt('apps/v1', 'DaemonSet', 'daemonsets'),
    jobs: kindAt('batch/v1', 'Job', 'jobs'),
    cronJobs: kindAt('batch/v1', 'CronJob', 'cronjobs'),
    leases: kindAt('coordination.k8s.io/v1', 'Lease', 'leases'),
    networkPolicies: kindAt('networking.k8s.io/v1', 'NetworkPolicy', 'networkpolicies'),
    runtimeClasses: kindAt('node.k8s.io/v1', 'RuntimeClass', 'runtimeclasses')(''),
    ingresses: kindAt('networking.k8s.io/v1', 'Ingress', 'ingresses'),
    ingressClasses: kindAt('networking.k8s.io/v1', 'IngressClass', 'ingressclasses')(''),
    endpointSlices: kindAt('discovery.k8s.io/v1', 'EndpointSlice', 'endpointslices'),
    roleBindings: kindAt('rbac.authorization.k8s.io/v1', 'RoleBinding', 'rolebindings'),
    clusterRoles: kindAt('rbac.authorization.k8s.io/v1', 'ClusterRole', 'clusterroles')(''),
    clusterRoleBindings: kindAt(
      'rbac.authorization.k8s.io/v1',
      'ClusterRoleBinding',
      'clusterrolebindings',
    )(''),
    placements: kindAt('skein.dev/v1', 'Placement', 'placements'),
    alertReceivers: kindAt('skein.dev/v1', 'AlertReceiver', 'alertreceivers')(''),
    selfSubjectReviews: createCollection<SelfSubjectReview>(send, {
      apiVersion: 'authentication.k8s.io/v1',
      kind: 'SelfSubjectReview',
      plural: 'selfsubjectreviews',
    }),
    selfSubjectAccessReviews: createCollection<SelfSubjectAccessReview>(send, {
      apiVersion: 'authorization.k8s.io/v1',
      kind: 'SelfSubjectAccessReview',
      plural: 'selfsubjectaccessreviews',
    }),
  };
}
