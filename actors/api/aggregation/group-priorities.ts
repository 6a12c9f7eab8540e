// Group priorities: the order in which clients search the API groups, as in Kubernetes, the highest first.

/** The priority of custom groups, unless an APIService sets another priority. */
const USERS_PRIORITY = 1_000;
/** The priority of Skein's own group: below all groups that Kubernetes clients know, and above custom groups. */
const OWN_PRIORITY = 2_000;

const PRIORITIES: Readonly<Record<string, number>> = {
  '': 18_000,
  apps: 17_800,
  'events.k8s.io': 17_750,
  'authentication.k8s.io': 17_700,
  'authorization.k8s.io': 17_600,
  autoscaling: 17_500,
  batch: 17_400,
  'certificates.k8s.io': 17_300,
  'networking.k8s.io': 17_200,
  policy: 17_100,
  'rbac.authorization.k8s.io': 17_000,
  'storage.k8s.io': 16_800,
  'apiextensions.k8s.io': 16_700,
  'admissionregistration.k8s.io': 16_700,
  'scheduling.k8s.io': 16_600,
  'coordination.k8s.io': 16_500,
  'node.k8s.io': 16_300,
  'discovery.k8s.io': 16_200,
  'flowcontrol.apiserver.k8s.io': 16_100,
  'resource.k8s.io': 15_900,
  'storagemigration.k8s.io': 15_800,
  'apiregistration.k8s.io': 15_700,
  'skein.dev': OWN_PRIORITY,
};

/** The priority of a group that is served locally. */
export const priorityOf = (group: string): number =>
  Object.hasOwn(PRIORITIES, group) ? PRIORITIES[group]! : USERS_PRIORITY;
