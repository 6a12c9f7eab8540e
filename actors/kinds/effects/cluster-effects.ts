// Which component acts on each field of the kinds that are not about pods, volumes or Services.

import { PLACEMENT_FIELDS } from '../skein/placement-fields.ts';
import type { EffectTable } from './effects.ts';

export const CLUSTER_EFFECTS: EffectTable = {
  'meta.v1.LabelSelector': { kinds: 'matchExpressions matchLabels' },
  'meta.v1.LabelSelectorRequirement': { objects: 'key operator values' },
  'core.v1.ObjectReference': {
    clients: 'fieldPath kind name namespace resourceVersion uid apiVersion',
  },

  'core.v1.Namespace': { api: 'spec' },
  'core.v1.NamespaceSpec': { 'zone/replication': 'finalizers' },
  'core.v1.Node': { 'zone/scheduling': 'spec' },
  'core.v1.NodeSpec': {
    'zone/scheduling': 'taints unschedulable',
    clients: 'podCIDR podCIDRs providerID',
    nobody: {
      configSource: { instead: 'nodes have no such settings' },
      externalID: { instead: 'use `providerID`' },
      podPreemptionPolicy: { instead: 'no pod is preempted because another pod is resized' },
    },
  },
  'core.v1.Taint': { 'zone/scheduling': 'effect key value', 'zone/replication': 'timeAdded' },
  'core.v1.ConfigMap': { 'node/containers': 'binaryData data', api: 'immutable' },
  'core.v1.Secret': { 'node/containers': 'data', api: 'immutable type', kinds: 'stringData' },
  'core.v1.Event': {
    clients:
      'action count eventTime firstTimestamp involvedObject lastTimestamp message reason related reportingComponent ' +
      'reportingInstance series source type',
  },
  'core.v1.EventSeries': { clients: 'count lastObservedTime' },
  'core.v1.EventSource': { clients: 'component host' },
  'coordination.v1.Lease': { clients: 'spec' },
  'coordination.v1.LeaseSpec': {
    clients:
      'acquireTime holderIdentity leaseDurationSeconds leaseTransitions preferredHolder renewTime strategy',
  },

  'core.v1.LimitRange': { objects: 'spec' },
  'core.v1.LimitRangeSpec': { objects: 'limits' },
  'core.v1.LimitRangeItem': { objects: 'default defaultRequest max maxLimitRequestRatio min type' },
  'core.v1.ResourceQuota': { objects: 'spec' },
  'core.v1.ResourceQuotaSpec': { objects: 'hard scopeSelector scopes' },
  'core.v1.ScopeSelector': { objects: 'matchExpressions' },
  'core.v1.ScopedResourceSelectorRequirement': { objects: 'operator scopeName values' },
  'scheduling.v1.PriorityClass': {
    objects: 'globalDefault preemptionPolicy value',
    clients: 'description',
  },
  'node.v1.RuntimeClass': { objects: 'handler overhead scheduling' },
  'node.v1.Overhead': { objects: 'podFixed' },
  'node.v1.Scheduling': { objects: 'nodeSelector tolerations' },

  'core.v1.ServiceAccount': { objects: 'automountServiceAccountToken imagePullSecrets secrets' },
  'certificates.v1.CertificateSigningRequest': { 'zone/pki': 'spec' },
  'certificates.v1.CertificateSigningRequestSpec': {
    'zone/pki': 'expirationSeconds groups request signerName usages',
    clients: 'extra uid username',
  },
  'certificates.v1.ClusterTrustBundle': { 'node/containers': 'spec' },
  'certificates.v1.ClusterTrustBundleSpec': { 'node/containers': 'signerName trustBundle' },
  'certificates.v1.PodCertificateRequest': { clients: 'spec' },
  'certificates.v1.PodCertificateRequestSpec': {
    clients:
      'maxExpirationSeconds nodeName nodeUID podName podUID serviceAccountName serviceAccountUID signerName ' +
      'stubPKCS10Request unverifiedUserAnnotations',
  },
  'rbac.v1.Role': { api: 'rules' },
  'rbac.v1.ClusterRole': { api: 'rules', 'zone/replication': 'aggregationRule' },
  'rbac.v1.AggregationRule': { 'zone/replication': 'clusterRoleSelectors' },
  'rbac.v1.PolicyRule': { api: 'apiGroups nonResourceURLs resourceNames resources verbs' },
  'rbac.v1.RoleBinding': { api: 'roleRef subjects' },
  'rbac.v1.ClusterRoleBinding': { api: 'roleRef subjects' },
  'rbac.v1.RoleRef': { api: 'kind name', kinds: 'apiGroup' },
  'rbac.v1.Subject': { api: 'kind name namespace', kinds: 'apiGroup' },

  'flowcontrol.v1.FlowSchema': { api: 'spec' },
  'flowcontrol.v1.FlowSchemaSpec': {
    api: 'distinguisherMethod matchingPrecedence priorityLevelConfiguration rules',
  },
  'flowcontrol.v1.FlowDistinguisherMethod': { api: 'type' },
  'flowcontrol.v1.PriorityLevelConfigurationReference': { api: 'name' },
  'flowcontrol.v1.PolicyRulesWithSubjects': { api: 'nonResourceRules resourceRules subjects' },
  'flowcontrol.v1.NonResourcePolicyRule': { api: 'nonResourceURLs verbs' },
  'flowcontrol.v1.ResourcePolicyRule': {
    api: 'apiGroups clusterScope namespaces resources verbs',
  },
  'flowcontrol.v1.Subject': { api: 'group kind serviceAccount user' },
  'flowcontrol.v1.GroupSubject': { api: 'name' },
  'flowcontrol.v1.ServiceAccountSubject': { api: 'name namespace' },
  'flowcontrol.v1.UserSubject': { api: 'name' },
  'flowcontrol.v1.PriorityLevelConfiguration': { api: 'spec' },
  'flowcontrol.v1.PriorityLevelConfigurationSpec': { api: 'exempt limited', kinds: 'type' },
  'flowcontrol.v1.ExemptPriorityLevelConfiguration': {
    api: 'lendablePercent nominalConcurrencyShares',
  },
  'flowcontrol.v1.LimitedPriorityLevelConfiguration': {
    api: 'borrowingLimitPercent lendablePercent limitResponse nominalConcurrencyShares',
  },
  'flowcontrol.v1.LimitResponse': { api: 'queuing', kinds: 'type' },
  'flowcontrol.v1.QueuingConfiguration': { api: 'handSize queueLengthLimit queues' },

  'apiregistration.v1.APIService': { api: 'spec' },
  'apiregistration.v1.APIServiceSpec': {
    objects: 'caBundle insecureSkipTLSVerify service',
    api: 'group groupPriorityMinimum version versionPriority',
  },
  'apiregistration.v1.ServiceReference': { objects: 'name namespace port' },

  'skein.dev/v1.AlertReceiver': { 'zone/health': 'spec' },
  'skein.dev/v1.AlertReceiverSpec': { 'zone/health': 'from secret severity to type url withLogs' },
  'skein.dev/v1.Placement': { 'zone/federation': 'spec' },
  'skein.dev/v1.PlacementSpec': {
    'zone/federation': PLACEMENT_FIELDS.map(([name]) => name).join(' '),
  },
};
