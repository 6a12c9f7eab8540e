// Predicts which workloads would have no running pod while a machine reboots. Pure.

import type { Stored } from '../../kinds/kinds.ts';
import type { ClusterFacts, NamedObject } from './maintenance-facts.ts';
import type { StoppingSite } from './maintenance-record.ts';
import { findWorkload, isServing, readyCount } from './workloads.ts';
import { claimNamesOf } from '../storage/volume-claims.ts';

type Pod = Stored<'Pod'>;

/** The pods that fit on no other machine, of workloads that have no other ready pod. */
function stoppingPods(facts: ClusterFacts, node: string): readonly Pod[] {
  const own = facts.podsOn(node).filter((pod) => isServing(pod) && findWorkload(pod) !== undefined);
  const stuck = new Set(facts.unplaceable(own, node));
  const uids = new Set([...stuck].map(({ metadata }) => metadata.uid));
  return [...stuck].filter((pod) => {
    const workload = findWorkload(pod)!;
    const others = facts.podsOf(workload).filter(({ metadata }) => !uids.has(metadata.uid));
    return workload.kind !== 'Job' && readyCount(others, workload) === 0;
  });
}

export const stoppingSites = (
  facts: ClusterFacts,
  nodes: readonly string[],
): readonly StoppingSite[] =>
  nodes.flatMap((node) =>
    [...Map.groupBy(stoppingPods(facts, node), ({ metadata }) => metadata.namespace)].map(
      ([namespace, pods]) => ({
        namespace,
        node,
        hosts: facts.hostsOf(namespace),
        workloads: [...new Set(pods.map((pod) => findWorkload(pod)!.name))].toSorted(),
        hasClaims: pods.every((pod) => claimNamesOf(pod).length > 0),
      }),
    ),
  );

/** Whether a reboot must move this claim. Unused claims stay, as do those of workloads with ready pods elsewhere. */
export function keepsSiteOn(facts: ClusterFacts, node: string): (claim: NamedObject) => boolean {
  const pods = stoppingPods(facts, node);
  return ({ namespace, name }) =>
    pods.some((pod) => pod.metadata.namespace === namespace && claimNamesOf(pod).includes(name));
}

const HOSTS_LIMIT = 5;

export function stoppingText(sites: readonly StoppingSite[]): string {
  const lines = sites.map(({ namespace, node, hosts, workloads }) => {
    const shown = [...hosts.slice(0, HOSTS_LIMIT), ...(hosts.length > HOSTS_LIMIT ? ['…'] : [])];
    const site = shown.length === 0 ? namespace : `${namespace} (${shown.join(', ')})`;
    return `  ${site}: ${workloads.join(', ')} can run only on ${node}\n`;
  });
  return `These would be down while their machine reboots:\n${lines.join('')}`;
}
