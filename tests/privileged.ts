// Lets the pods of a test use their machines, as an administrator would.

const LABEL = 'pod-security.kubernetes.io/enforce';

export const PRIVILEGED_LABELS = { [LABEL]: 'privileged' } as const;

/** The arguments of `skein`, for the namespace `default`. */
export const ALLOW_MACHINES = [
  'label',
  'namespace',
  'default',
  '--overwrite',
  `${LABEL}=privileged`,
];

/** The same as a request to a simulated peer. */
export const ALLOW_MACHINES_CALL = {
  method: 'PATCH',
  path: '/api/v1/namespaces/default',
  body: { metadata: { labels: PRIVILEGED_LABELS } },
} as const;
