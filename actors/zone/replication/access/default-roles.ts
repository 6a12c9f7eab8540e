// The default ClusterRoles and ClusterRoleBindings that every user of Kubernetes expects.

import type {
  ClusterRole,
  ClusterRoleBinding,
  PolicyRule,
  Subject,
} from 'kubernetes-types/rbac/v1.d.ts';
import { RBAC_GROUP } from '../../../kinds/rbac/role.ts';
import { CLUSTER_VIEWER } from '../../../objects/users/grants.ts';

const READ = ['get', 'list', 'watch'];
const WRITE = ['create', 'delete', 'deletecollection', 'patch', 'update'];
const ALL = ['*'];

/** Default objects are restored unless this annotation is `false`. */
export const AUTO_UPDATE = 'rbac.authorization.kubernetes.io/autoupdate';
const BOOTSTRAPPING = 'kubernetes.io/bootstrapping';

const aggregateLabel = (name: string): string => `${RBAC_GROUP}/aggregate-to-${name}`;

const listed = (text: string): string[] => text.split(/\s+/);

/** `resources` is a list separated by spaces. */
const rule = (verbs: readonly string[], group: string, resources: string): PolicyRule => ({
  apiGroups: [group],
  resources: listed(resources),
  verbs: [...verbs],
});

const paths = (text: string): PolicyRule => ({ nonResourceURLs: listed(text), verbs: ['get'] });

const metadataOf = (name: string, aggregatesTo: readonly string[]) => ({
  name,
  annotations: { [AUTO_UPDATE]: 'true' },
  labels: {
    [BOOTSTRAPPING]: 'rbac-defaults',
    ...Object.fromEntries(aggregatesTo.map((target) => [aggregateLabel(target), 'true'])),
  },
});

const role = (
  name: string,
  rules: PolicyRule[],
  aggregatesTo: readonly string[] = [],
): ClusterRole => ({ metadata: metadataOf(name, aggregatesTo), rules });

/** A role that has the rules of all roles that aggregate to it. */
const aggregated = (name: string, aggregatesTo: readonly string[] = []): ClusterRole => ({
  metadata: metadataOf(name, aggregatesTo),
  aggregationRule: { clusterRoleSelectors: [{ matchLabels: { [aggregateLabel(name)]: 'true' } }] },
  rules: [],
});

const viewRules: PolicyRule[] = [
  rule(
    READ,
    '',
    `configmaps endpoints persistentvolumeclaims persistentvolumeclaims/status pods
    replicationcontrollers replicationcontrollers/scale serviceaccounts services
    services/status`,
  ),
  rule(
    READ,
    '',
    `bindings events limitranges namespaces/status pods/log pods/status
    replicationcontrollers/status resourcequotas resourcequotas/status`,
  ),
  rule(READ, '', 'namespaces'),
  rule(READ, 'discovery.k8s.io', 'endpointslices'),
  rule(
    READ,
    'apps',
    `controllerrevisions daemonsets daemonsets/status deployments deployments/scale
    deployments/status replicasets replicasets/scale replicasets/status statefulsets
    statefulsets/scale statefulsets/status`,
  ),
  rule(READ, 'autoscaling', 'horizontalpodautoscalers horizontalpodautoscalers/status'),
  rule(READ, 'batch', 'cronjobs cronjobs/status jobs jobs/status'),
  rule(READ, 'policy', 'poddisruptionbudgets poddisruptionbudgets/status'),
  rule(READ, 'networking.k8s.io', 'ingresses ingresses/status networkpolicies'),
  rule(READ, 'resource.k8s.io', 'resourceclaims resourceclaims/status resourceclaimtemplates'),
  rule(READ, 'skein.dev', 'alerts placements placements/status'),
];

const editRules: PolicyRule[] = [
  rule(READ, '', 'pods/attach pods/exec pods/portforward pods/proxy secrets services/proxy'),
  rule(['impersonate'], '', 'serviceaccounts'),
  rule(WRITE, '', 'pods pods/attach pods/exec pods/portforward pods/proxy'),
  rule(['create'], '', 'pods/eviction'),
  rule(
    WRITE,
    '',
    `configmaps events persistentvolumeclaims replicationcontrollers
    replicationcontrollers/scale secrets serviceaccounts services services/proxy`,
  ),
  rule(['create'], '', 'serviceaccounts/token'),
  rule(
    WRITE,
    'apps',
    `daemonsets deployments deployments/rollback deployments/scale replicasets
    replicasets/scale statefulsets statefulsets/scale`,
  ),
  rule(WRITE, 'autoscaling', 'horizontalpodautoscalers'),
  rule(WRITE, 'batch', 'cronjobs jobs'),
  rule(WRITE, 'policy', 'poddisruptionbudgets'),
  rule(WRITE, 'networking.k8s.io', 'ingresses networkpolicies'),
  rule(WRITE, 'resource.k8s.io', 'resourceclaims resourceclaimtemplates'),
  rule([...READ, ...WRITE], 'coordination.k8s.io', 'leases'),
];

const adminRules: PolicyRule[] = [
  rule(['create'], 'authorization.k8s.io', 'localsubjectaccessreviews'),
  rule([...READ, ...WRITE], RBAC_GROUP, 'rolebindings roles'),
  // Choosing where a namespace runs also decides whose disks hold its Secrets, and what it costs.
  rule(WRITE, 'skein.dev', 'placements'),
];

/** What all nodes may do. Access to a node's own objects is decided by the node authorizer, which needs no binding. */
const nodeRules: PolicyRule[] = [
  rule(['create'], 'authentication.k8s.io', 'tokenreviews'),
  rule(['create'], 'authorization.k8s.io', 'localsubjectaccessreviews subjectaccessreviews'),
  rule(READ, '', 'services'),
  rule(['create', 'patch', 'update'], '', 'events'),
  rule(READ, 'node.k8s.io', 'runtimeclasses'),
];

/** What root on any machine of the cluster may read: what runs where, but no Secrets, settings or logs of others. */
const peerRules: PolicyRule[] = [
  rule(
    READ,
    '',
    `endpoints events limitranges namespaces nodes pods replicationcontrollers resourcequotas
    services`,
  ),
  rule(READ, 'apps', 'controllerrevisions daemonsets deployments replicasets statefulsets'),
  rule(READ, 'autoscaling', 'horizontalpodautoscalers'),
  rule(READ, 'batch', 'cronjobs jobs'),
  rule(READ, 'discovery.k8s.io', 'endpointslices'),
  rule(READ, 'metrics.k8s.io', 'nodes pods'),
  rule(READ, 'networking.k8s.io', 'ingresses ingressclasses networkpolicies'),
  rule(READ, 'policy', 'poddisruptionbudgets'),
  rule(READ, 'resource.k8s.io', 'deviceclasses resourceclaims resourceslices'),
  rule(READ, 'storage.k8s.io', 'storageclasses'),
  rule(
    READ,
    'skein.dev',
    'alerts allocations diagnoses explanations findings operations peers peerstatuses placements',
  ),
];

/** What a user who is invited to the whole zone sees beyond `view`: its machines and its state. */
const clusterViewerRules: PolicyRule[] = [
  rule(READ, '', 'nodes persistentvolumes'),
  rule(READ, 'apiextensions.k8s.io', 'customresourcedefinitions'),
  rule(READ, 'networking.k8s.io', 'ingressclasses'),
  rule(READ, 'storage.k8s.io', 'storageclasses'),
  rule(
    READ,
    'skein.dev',
    'allocations diagnoses images lossforecasts networks operations peers peerstatuses zones',
  ),
];

export const DEFAULT_ROLES: readonly ClusterRole[] = [
  role('cluster-admin', [rule(ALL, '*', '*'), { nonResourceURLs: ['*'], verbs: ['*'] }]),
  aggregated('admin'),
  aggregated('edit', ['admin']),
  aggregated('view', ['edit']),
  role('system:aggregate-to-admin', adminRules, ['admin']),
  role('system:aggregate-to-edit', editRules, ['edit']),
  role('system:aggregate-to-view', viewRules, ['view']),
  role(
    'system:aggregated-metrics-reader',
    [rule(READ, 'metrics.k8s.io', 'nodes pods')],
    ['admin', 'edit', 'view'],
  ),
  role(
    'skein:explanation-reader',
    [rule(['get'], 'skein.dev', 'explanations'), rule(['list'], 'skein.dev', 'findings')],
    ['admin', 'edit', 'view'],
  ),
  role(
    'skein:alert-viewer',
    [rule(['get', 'list'], 'skein.dev', 'alertrules namespacesilences')],
    ['view'],
  ),
  role(
    'skein:alert-editor',
    [
      rule(['get', 'list', 'create', 'delete'], 'skein.dev', 'namespacereceivers'),
      rule(['create', 'delete'], 'skein.dev', 'namespacesilences'),
      rule(['create'], 'skein.dev', 'namespacealerttests'),
    ],
    ['edit'],
  ),
  role('skein:pod-image-reader', [rule(['get'], 'skein.dev', 'podimages')], ['admin', 'edit']),
  role(
    'skein:volume-viewer',
    [rule(['get', 'list'], 'skein.dev', 'survivalreports volumemoves volumereports')],
    ['view'],
  ),
  role('skein:volume-mover', [rule(['create', 'delete'], 'skein.dev', 'volumemoves')], ['edit']),
  role('skein:hold-viewer', [rule(['list'], 'skein.dev', 'holdreports')], ['view']),
  role('skein:release-checker', [rule(['get'], 'skein.dev', 'responsereports')], ['edit']),
  role('skein:history-viewer', [rule(['list'], 'skein.dev', 'changes')], ['view']),
  role('skein:image-viewer', [rule(['list'], 'skein.dev', 'namespaceimages')], ['view']),
  role(
    'skein:image-loader',
    [rule(['create', 'delete'], 'skein.dev', 'namespaceimages')],
    ['edit'],
  ),
  role('system:discovery', [
    paths(`/api /api/* /apis /apis/* /healthz /livez /openapi /openapi/* /readyz /version
    /version/`),
  ]),
  role('system:public-info-viewer', [paths('/healthz /livez /readyz /version /version/')]),
  role('system:basic-user', [
    rule(['create'], 'authorization.k8s.io', 'selfsubjectaccessreviews selfsubjectrulesreviews'),
    rule(['create'], 'authentication.k8s.io', 'selfsubjectreviews'),
  ]),
  role('system:monitoring', [
    paths('/healthz /healthz/* /livez /livez/* /metrics /metrics/slis /readyz /readyz/*'),
  ]),
  role('system:auth-delegator', [
    rule(['create'], 'authentication.k8s.io', 'tokenreviews'),
    rule(['create'], 'authorization.k8s.io', 'subjectaccessreviews'),
  ]),
  role('system:service-account-issuer-discovery', [
    paths('/.well-known/openid-configuration /openid/v1/jwks'),
  ]),
  role('system:cluster-trust-bundle-discovery', [
    rule(READ, 'certificates.k8s.io', 'clustertrustbundles'),
  ]),
  role('system:node', nodeRules),
  role('skein:peer', peerRules),
  role(CLUSTER_VIEWER, clusterViewerRules),
  // These resources show and change only the users whose role bindings the requester could manage.
  role('skein:user-management', [
    rule(['create'], 'skein.dev', 'invitations'),
    rule(['create', 'get', 'delete'], 'skein.dev', 'logins'),
    rule(['list', 'delete'], 'skein.dev', 'users'),
  ]),
  // Each maintenance needs the rights for its steps.
  role('skein:maintenance', [
    rule(['get', 'list', 'create', 'delete'], 'skein.dev', 'maintenances'),
  ]),
  // A deployment needs the pod ranges to isolate its project.
  role('skein:network-viewer', [rule(['get'], 'skein.dev', 'networks')]),
  // Search results contain only logs that other rules let the user read.
  role('skein:log-search', [rule(['list'], 'skein.dev', 'logs')]),
  role('skein:metrics-questions', [{ ...paths('/prometheus/*'), verbs: ['get', 'post'] }]),
];

const group = (name: string): Subject => ({ kind: 'Group', name, apiGroup: RBAC_GROUP });

const binding = (name: string, ...groups: string[]): ClusterRoleBinding => ({
  metadata: metadataOf(name, []),
  roleRef: { apiGroup: RBAC_GROUP, kind: 'ClusterRole', name },
  subjects: groups.map(group),
});

export const DEFAULT_BINDINGS: readonly ClusterRoleBinding[] = [
  binding('cluster-admin', 'system:masters'),
  binding('system:discovery', 'system:authenticated'),
  binding('system:public-info-viewer', 'system:authenticated', 'system:unauthenticated'),
  binding('system:basic-user', 'system:authenticated'),
  binding('system:monitoring', 'system:monitoring'),
  binding('system:service-account-issuer-discovery', 'system:serviceaccounts'),
  binding('system:cluster-trust-bundle-discovery', 'system:serviceaccounts'),
  binding('system:node', 'system:nodes'),
  binding('skein:peer', 'skein:peers'),
  binding('skein:user-management', 'system:authenticated'),
  binding('skein:maintenance', 'system:authenticated'),
  binding('skein:network-viewer', 'system:authenticated'),
  binding('skein:log-search', 'system:authenticated'),
  binding('skein:metrics-questions', 'system:authenticated'),
];
