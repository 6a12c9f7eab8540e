// The user names under which webhooks and policies see controllers and peers. They are the same as in Kubernetes.

import type { Requester } from '../kinds/kind-definition.ts';
import type { Behalf } from '../objects/store/write-origin.ts';

/** Duties whose controller has a different name in Kubernetes. */
const CONTROLLERS: Readonly<Record<string, string>> = {
  'cron-job': 'cronjob-controller',
  'owner-collector': 'generic-garbage-collector',
  'namespace-collector': 'namespace-controller',
  'replica-set': 'replicaset-controller',
  'stateful-set': 'statefulset-controller',
};

const everybody = 'system:authenticated';

export function userOfWriter(behalf: Behalf | undefined, node: string): Requester {
  if (behalf?.type !== 'duty') {
    return { name: `system:node:${node}`, groups: ['system:nodes', everybody] };
  }
  const { duty } = behalf;
  if (duty.startsWith('scheduler')) return { name: 'system:kube-scheduler', groups: [everybody] };
  const accounts = 'system:serviceaccounts';
  return {
    name: `system:serviceaccount:kube-system:${CONTROLLERS[duty] ?? `${duty}-controller`}`,
    groups: [accounts, `${accounts}:kube-system`, everybody],
  };
}
