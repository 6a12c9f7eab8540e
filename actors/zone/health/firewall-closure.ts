// Explains a URL whose port the firewalls of its machines close by default. Pure.

import { grantedTo } from '../../objects/access/namespace-grants.ts';
import type { ObjectView } from '../../objects/objects.ts';
import {
  defaultAccess,
  exceptionFor,
  nodeNames,
  nodesWithoutRule,
  openingOn,
} from '../../objects/routing/firewall-defaults.ts';
import { addressesOfNode } from '../../objects/routing/machine-ports.ts';
import type { Symptom } from './symptoms/symptom.ts';

/** `namespace` has the Service that is published at the port. The proxy's ports have no exceptions. */
export function firewallClosure(
  view: Pick<ObjectView, 'get' | 'list'>,
  host: string,
  port: number,
  namespace?: string,
): Pick<Symptom, 'rule' | 'impact' | 'title' | 'why' | 'remedies'> | undefined {
  const outside = { protocol: 'TCP', port, families: [host.includes(':') ? 'ip6' : 'ip'] };
  const exceptions = grantedTo(view.get('Namespace', '', namespace ?? ''), 'firewall-exceptions');
  if (exceptions.includes(exceptionFor(outside))) return undefined;
  const all = view.list('Node');
  const named = all.filter((node) => addressesOfNode(node).includes(host));
  const nodes = named.length > 0 ? named : all;
  const closed = nodesWithoutRule(nodes, outside);
  if (closed.length === 0 || closed.length < nodes.length) return undefined;
  const isForAll = closed.every((node) => defaultAccess(node, outside) === 'closed');
  return {
    rule: 'not-published',
    impact: isForAll ? 'outage' : 'degraded',
    title: `Port ${port} is closed at ${host}${isForAll ? '' : ', except to the clients that may use any port'}`,
    why: `the firewall of ${nodeNames(closed)} denies by default, and has no rule for that port`,
    remedies: [...Map.groupBy(closed, (node) => openingOn(node, outside))].map(([rule, some]) => ({
      text: `Open it on ${nodeNames(some)}: ${rule}`,
    })),
  };
}
