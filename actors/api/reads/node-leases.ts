// The Leases in `kube-node-lease`. Peers detect failures by gossip, so these are computed from the Nodes when they are
// read: storing their renewals would make an idle cluster write to its log.

import { LEASES_NAMESPACE } from '../../kinds/coordination/lease.ts';
import { findCondition } from '../../kinds/meta/conditions.ts';
import type { Stored } from '../../kinds/kinds.ts';
import type { Exchange } from '../exchange.ts';

/** The kubelet's values. */
export const LEASE_RENEW_INTERVAL_MS = 10_000;
const LEASE_SECONDS = 40;

export const asksForNodeLeases = ({ definition, route }: Exchange): boolean =>
  definition.id === 'Lease' && route.namespace === LEASES_NAMESPACE;

/** The lease of a lost node was last renewed when the node was lost. */
function leaseOf({ metadata, status }: Stored<'Node'>, knownAtMs: number): Stored<'Lease'> {
  const { name, uid, creationTimestamp = '', resourceVersion = '' } = metadata;
  const ready = findCondition(status?.conditions, 'Ready');
  const renewedMs =
    ready === undefined || ready.status === 'Unknown'
      ? Date.parse(ready?.lastTransitionTime ?? creationTimestamp) || 0
      : knownAtMs - (knownAtMs % LEASE_RENEW_INTERVAL_MS);
  return {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: {
      name,
      namespace: LEASES_NAMESPACE,
      uid: `${uid.slice(0, -4)}0000`,
      resourceVersion,
      creationTimestamp,
      ownerReferences: [{ apiVersion: 'v1', kind: 'Node', name, uid }],
    },
    spec: {
      holderIdentity: name,
      leaseDurationSeconds: LEASE_SECONDS,
      renewTime: new Date(renewedMs).toISOString().replace('Z', '000Z'),
    },
  };
}

/** The computed Leases that a request covers; none for other kinds and namespaces. A stored Lease hides one. */
export function nodeLeases(exchange: Exchange): readonly Stored<'Lease'>[] {
  if (!asksForNodeLeases(exchange)) return [];
  const { gateway, route } = exchange;
  const { view } = gateway.objects;
  // A peer without a leader does not know whether the nodes are still there.
  const knownAtMs = Math.max(0, gateway.clock.wallMs() - gateway.store.status().staleMs);
  const nodes = route.name === '' ? view.list('Node') : [view.get('Node', '', route.name)];
  return nodes.flatMap((node) =>
    node === undefined || view.get('Lease', LEASES_NAMESPACE, node.metadata.name)
      ? []
      : [leaseOf(node, knownAtMs)],
  );
}
