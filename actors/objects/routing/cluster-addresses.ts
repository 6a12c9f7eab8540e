// Well-known names of a cluster, the same in every zone, by the conventions of Kubernetes.

/** The API's Service, for containers. */
export const API_SERVICE = { namespace: 'default', name: 'kubernetes', port: 443 } as const;

/** The Service that gives the cluster's DNS address a name. */
export const DNS_SERVICE = { namespace: 'kube-system', name: 'kube-dns', port: 53 } as const;

/** The domain of all Services, and of pods with a subdomain. */
export const CLUSTER_DOMAIN = 'cluster.local';
