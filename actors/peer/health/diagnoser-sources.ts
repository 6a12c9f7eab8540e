// Connects the diagnoser to what other features know: routes, network policies, zones, the scheduler, and pod logs.

import { partyOfPod } from '../../node/routing/policies/policies-in-view.ts';
import { refusalIn } from '../../node/routing/policies/policy-evaluator.ts';
import { runtimeHandlerOf } from '../../objects/containers/runtime-handler.ts';
import { createRouteWatch } from '../../objects/ingress/route-watch.ts';
import { uidOfNamespace } from '../../objects/namespace-uid.ts';
import { zoneOutages } from '../../zone/federation/distribution/zone-outages.ts';
import type { DiagnoserDependencies } from '../../zone/health/diagnoser.ts';
import { createPortChecks } from '../../zone/health/port-checks.ts';
import { createTrafficReadings } from '../../zone/health/traffic-readings.ts';
import { pendingPod } from '../../zone/scheduling/demand.ts';
import { explainPod } from '../../zone/scheduling/explanation.ts';
import type { OpenedPeer } from '../feature.ts';
import { proxyPolicyProblems } from '../ingress/feature.ts';
import type { OpenedParts } from '../../resources/peer-parts.ts';
import { clusterSnapshot } from '../../zone/scheduling/cluster-snapshot.ts';
import type { PeerPorts } from '../peer-ports.ts';
import {
  createComparisonReadings,
  type SearchLogs,
} from '../../zone/health/comparison/comparison-readings.ts';
import type { ObjectView } from '../../objects/objects.ts';

const VERDICTS_LIMIT = 5;
const SEARCHED_NODES_LIMIT = 32;

/** In a large zone, only the nodes on which the namespace has pods now. */
function nodesToSearch(view: ObjectView, namespace: string): readonly string[] {
  const nodes =
    view.count('Node') <= SEARCHED_NODES_LIMIT
      ? view.list('Node').map(({ metadata }) => metadata.name)
      : view.list('Pod', namespace).flatMap(({ spec }) => spec?.nodeName ?? []);
  return [...new Set(nodes)].slice(0, 4 * SEARCHED_NODES_LIMIT);
}

export function diagnoserSources(
  parts: OpenedParts,
  { streams, logSearch, series }: Pick<OpenedPeer, 'streams' | 'logSearch' | 'series'>,
  { clock, api }: PeerPorts,
): DiagnoserDependencies {
  const { store, federation } = parts;
  const { view } = parts.objects;
  const searchLogs: SearchLogs = async (query) => {
    const scope = [{ uid: uidOfNamespace(view, query.namespace) ?? '' }];
    const everything = { selector: [], contains: [], not: [], regexp: [], context: 0 };
    const nodes = nodesToSearch(view, query.namespace);
    const { lines } = await logSearch().search({ ...everything, ...query, scope }, nodes);
    return lines.filter(({ isGap }) => isGap !== true);
  };
  return {
    view,
    records: store.view,
    clock,
    ports: createPortChecks(streams.connect, clock),
    routes: createRouteWatch(store, view, clock),
    traffic: createTrafficReadings(series, view, clock),
    requestProxy: api.requestProxy,
    refusingPolicies: (from, to, port) =>
      refusalIn(view, {
        from: partyOfPod(view, from),
        to: partyOfPod(view, to),
        port,
        protocol: 'TCP',
      })?.policies ?? [],
    policyProblems: (ingress, service) => proxyPolicyProblems(store)(view, ingress, service),
    outages: () => zoneOutages(view, store.view, federation.zones()),
    verdictsOn: (pod) =>
      explainPod(clusterSnapshot({ ...parts, clock }), pendingPod(pod, runtimeHandlerOf(pod, view)))
        .nodes.slice(0, VERDICTS_LIMIT)
        .map(
          ({ node, reason = 'it fits', remedy }) =>
            `${node}: ${reason}${remedy === undefined ? '' : `; ${remedy}`}`,
        ),
    readLog: streams.logs,
    searchLogs,
    comparisons: createComparisonReadings(searchLogs, series, clock),
  };
}
