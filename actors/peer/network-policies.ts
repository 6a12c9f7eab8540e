// Enforces network policies in this machine's kernel, if the peer has nftables rules.

import { failed, ok, SkeinError, untraced } from '../../runtime/index.ts';
import type { ActorRef, Result } from '../../runtime/index.ts';
import { createAnnouncingDriver } from '../node/containers/driver/announcing-driver.ts';
import type { ContainerDriver } from '../node/containers/driver/container-driver.ts';
import { createPolicyMemory, policiesActor } from '../node/routing/policies/policies-actor.ts';
import { policyBudget } from '../node/routing/policies/policy-budget.ts';
import { PROXY_LISTENERS, DNS_ADDRESSES } from '../node/routing/policies/base-rules.ts';
import { familyOf } from '../node/routing/services/frontends.ts';
import { createPodPathTable } from '../node/routing/pod-network/pod-paths.ts';
import { dnsAddressOf, networkOf } from '../objects/routing/zone-network.ts';
import type { TrafficPolicy } from '../node/routing/policies/traffic-policy.ts';
import { writeEvent } from '../objects/event-recording.ts';
import type { Objects } from '../objects/objects.ts';
import type { OpenedParts, NodeParts } from '../resources/peer-parts.ts';
import type { PeerPorts } from './peer-ports.ts';
import { supervision } from './supervision.ts';

/** If a pod's rules are not in place after this time, its start fails with that reason and is retried. */
const RULES_TIMEOUT_MS = 20_000;
/** The maximum number of over-budget policies that get an Event at a time. */
const REPORTED_LIMIT = 20;

/**
 * Wraps the driver so that a pod's rules are in place before its containers start. `node` is the name of this peer's
 * Node. `listed` is called once the container engine has listed its pods.
 */
export function enforcePolicies(
  node: string,
  ports: PeerPorts,
  { system, store, objects, mesh }: OpenedParts,
  { driver, nftables, podNetwork, runningPods }: NodeParts,
  listed: () => void,
): ContainerDriver {
  const { view } = objects;
  if (nftables === undefined) {
    const started = (uid: string, addresses: readonly string[]): Promise<Result<void>> => {
      runningPods.started(uid, addresses);
      return Promise.resolve(ok(undefined));
    };
    return createAnnouncingDriver(driver, started, runningPods.ended, listed);
  }
  if (driver.capabilities.addresses === 'own') mesh.setFacts({ enforcesPolicies: true });
  const network = networkOf(store.view);
  const put = (set: string, key: string): void =>
    nftables.rules.change(familyOf(key), [{ type: 'element', in: set, key }]);
  // Connections that reach a cluster IP undiverted go to the userspace proxy, which evaluates policies itself.
  for (const key of network.services) put(PROXY_LISTENERS, key);
  put(DNS_ADDRESSES, dnsAddressOf(network));
  const paths = podNetwork?.podPaths ?? createPodPathTable();
  const budget = policyBudget(ports.zoneLog.memory?.bytes ?? Infinity);
  const limits = { budget, processing: ports.processing ?? untraced };
  const policies = system.spawn(
    'policies',
    policiesActor,
    {
      view,
      rules: nftables.rules,
      memory: createPolicyMemory(view, node, runningPods, paths.isDirect, limits),
      podPaths: paths,
      report: (overBudget) => reportOverBudget(overBudget, { node, budget, objects }, ports),
    },
    supervision,
  );
  const started = async (uid: string, addresses: readonly string[]): Promise<Result<void>> => {
    if (addresses.length === 0) return ok(undefined);
    const response = await system.ask(
      policies,
      (replyTo: ActorRef<Result<void>>) => ({ type: 'starts', uid, addresses, replyTo }),
      RULES_TIMEOUT_MS,
    );
    if (response.ok) return response.value;
    const why = `the kernel has no rules for the pod yet: ${response.error.message}`;
    return failed(new SkeinError(response.error.code, why));
  };
  // The engine may still run pods that the zone has deleted, and only the engine knows them.
  const markPodsSynced = nftables.rules.expect('the pods of this machine');
  return createAnnouncingDriver(
    driver,
    started,
    (uid) => policies.tell({ type: 'ended', uid }),
    () => {
      markPodsSynced();
      listed();
    },
  );
}

function reportOverBudget(
  policies: readonly TrafficPolicy[],
  { node, budget, objects }: { node: string; budget: number; objects: Objects },
  ports: PeerPorts,
): void {
  const message = `the policy isolates its pods on node ${node} and allows nothing, because it does not fit that node's budget of ${budget} nftables entries; use fewer rules or narrower selectors in this namespace`;
  for (const { name, covers } of policies.slice(0, REPORTED_LIMIT)) {
    ports.log.warn('a network policy does not fit the budget of this node', {
      policy: name,
      budget,
    });
    const ownName = name.slice(name.indexOf('/') + 1);
    const regarding = objects.view.get('NetworkPolicy', covers.namespace ?? '', ownName);
    if (regarding === undefined) continue;
    const about = { kind: 'NetworkPolicy', regarding, component: 'policies', host: node } as const;
    void writeEvent(objects, { ...about, type: 'Warning', reason: 'OverBudget', message }, ports);
  }
}
