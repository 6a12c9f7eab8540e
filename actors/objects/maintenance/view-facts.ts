// The facts of a maintenance from a peer's own view of the objects. Pure.

import type { Stored } from '../../kinds/kinds.ts';
import type { ObjectView } from '../objects.ts';
import type { ClusterFacts } from './maintenance-facts.ts';
import { belongsTo, type Workload } from './workloads.ts';

function podsOf(view: ObjectView, workload: Workload): readonly Stored<'Pod'>[] {
  const { namespace, kind, name } = workload;
  const deployment = kind === 'Deployment' ? view.get(kind, namespace, name) : undefined;
  const pods =
    deployment === undefined
      ? view.list('Pod', namespace)
      : view
          .listOwnedBy('ReplicaSet', deployment.metadata.uid)
          .flatMap(({ metadata }) => view.listOwnedBy('Pod', metadata.uid));
  return pods.filter((pod) => belongsTo(pod, workload));
}

export const viewFacts = (view: ObjectView): Omit<ClusterFacts, 'mayMark' | 'unplaceable'> => ({
  nodes: view.list('Node'),
  podsOn: (node) => view.podsOnNode(node),
  podsOf: (workload) => podsOf(view, workload),
  deployment: ({ namespace, name }) => view.get('Deployment', namespace, name),
  hostsOf: (namespace) => [
    ...new Set(
      view
        .list('Ingress', namespace)
        .flatMap(({ spec }) => (spec?.rules ?? []).flatMap(({ host }) => host ?? [])),
    ),
  ],
  claim: ({ namespace, name }) => view.get('PersistentVolumeClaim', namespace, name),
});
