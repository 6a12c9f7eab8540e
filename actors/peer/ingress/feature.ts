// The ingress feature: Ingresses and Gateways, their certificates, and the HTTP proxy of this machine.

import type { ActorRef } from '../../../runtime/index.ts';
import { ingressActor } from '../../node/ingress/ingress-actor.ts';
import type { IngressMessage, IngressOptions } from '../../node/ingress/ingress-state.ts';
import { policyProblems } from '../../node/ingress/policy-problems.ts';
import { remoteEnd } from '../../node/routing/federation/remote-policies.ts';
import { createRemoteZones } from '../../node/routing/federation/remote-zones.ts';
import { PROXY_USERS } from '../../node/routing/pod-network/pod-network-rules.ts';
import { CLUSTER_POLICY } from '../../node/routing/policies/policies-in-view.ts';
import { proxyListenerSources } from '../../node/routing/policies/proxy-identity.ts';
import { PROXY_SOURCES } from '../../node/routing/services/base-rules.ts';
import { familyOf } from '../../node/routing/services/frontends.ts';
import { spreadOf } from '../../objects/federation/charter.ts';
import { ingressConfigRule, readIngressConfig } from '../../objects/ingress/nginx/zone-config.ts';
import { networkOf } from '../../objects/routing/zone-network.ts';
import { bootstrapRule } from '../../zone/duties/bootstrap-controller.ts';
import { hostClaimsRule } from '../../zone/ingress/claim-recording.ts';
import { gatewayRule } from '../../zone/ingress/gateway/definitions-bootstrap.ts';
import { gatewayClassBootstrap } from '../../zone/ingress/gateway/gateway-controller.ts';
import { ingressClassBootstrap } from '../../zone/ingress/ingress-class-bootstrap.ts';
import { ingressDuties } from '../../zone/ingress/ingress-duties.ts';
import type { PolicyCheck } from '../../zone/ingress/ingress-events.ts';
import type { Feature, RunningNode } from '../feature.ts';
import type { OpenedParts } from '../../resources/peer-parts.ts';
import { supervision } from '../supervision.ts';
import { requestReports } from '../../resources/ingress/request-reports.ts';
import { ingressSettings } from '../../resources/ingress/settings-resource.ts';
import { createFailedRequestLog, createAccessLog } from './request-logs.ts';

/** Finds the network policies that keep the proxy from the pods of an Ingress. */
export const proxyPolicyProblems =
  ({ view: records }: Pick<OpenedParts['store'], 'view'>): PolicyCheck['problemsOf'] =>
  (view, ingress, service) =>
    policyProblems(
      view,
      ingress,
      readIngressConfig(records),
      service,
      (namespace) =>
        spreadOf(records, namespace) && { ...remoteEnd(networkOf(records)), isProxy: true },
    );

export const ingressFeature: Feature = {
  duties: ({ parts: { store, objects, federation }, ports }) =>
    ingressDuties({ store, objects, federation, clock: ports.clock }, ports.api.acme, {
      kinds: ['NetworkPolicy', CLUSTER_POLICY],
      problemsOf: proxyPolicyProblems(store),
    }),
  recordRules: () => [
    bootstrapRule(ingressClassBootstrap),
    bootstrapRule(gatewayClassBootstrap),
    gatewayRule,
    hostClaimsRule,
    ingressConfigRule,
  ],
  start: ({ options, ports, parts, node, holds }) => {
    const sendRequest = ports.api.requestProxy;
    const ingress = node && spawnIngress(options.name, parts, node, { holds, sendRequest });
    if (node?.logs?.isKept === true) {
      node.proxy?.onFailures?.(createFailedRequestLog(parts.objects.view, node.logs));
      node.proxy?.onRequests?.(createAccessLog(parts.objects.view, node.logs));
    }
    if (ingress !== undefined)
      holds.attach('ingress', (done) => ingress.tell({ type: 'flush', done }));
    return {
      resources: [ingressSettings(parts.store), ...requestReports(holds.send)],
      prepareStop: holds.close,
      ...(ingress !== undefined && {
        shutDown: () => new Promise((done) => ingress.tell({ type: 'close', done })),
        depart: () => new Promise((done) => ingress.tell({ type: 'depart', done })),
      }),
      stop: ({ endPods }) => (endPods ? node?.proxy?.end() : undefined),
    };
  },
};

function spawnIngress(
  nodeName: string,
  { system, mesh, objects, store, federation }: OpenedParts,
  { proxy, addresses, listeners, hasClusterAddresses, podNetwork, nftables, status }: RunningNode,
  requests: Pick<IngressOptions, 'holds' | 'sendRequest'>,
): ActorRef<IngressMessage> | undefined {
  if (proxy === undefined) return undefined;
  const identifyProxy = (): void => {
    const uid = proxy.workerUid?.();
    if (uid === undefined) return;
    for (const value of proxyListenerSources(networkOf(store.view))) {
      const source = { type: 'element', in: PROXY_SOURCES, key: String(uid), value } as const;
      nftables?.rules.change(familyOf(value), [source]);
    }
    if (podNetwork === undefined) return;
    for (const family of new Set(networkOf(store.view).pods.map(familyOf))) {
      nftables?.rules.change(family, [{ type: 'element', in: PROXY_USERS, key: String(uid) }]);
    }
  };
  identifyProxy();
  const listenerOf: IngressOptions['listenerOf'] = ({ namespace, service, port }, clusterIP) => {
    if (hasClusterAddresses) return { address: clusterIP, port };
    const listener = listeners.listeners.find(
      (one) => one.namespace === namespace && one.service === service && one.port === port,
    );
    const [, address, at] = /^(.*):(\d+)$/.exec(listener?.address ?? '') ?? [];
    return address === undefined ? undefined : { address, port: Number(at) };
  };
  const report: IngressOptions['report'] = (readiness) => {
    // The user appears with HAProxy's package, which may be installed while the peer runs.
    identifyProxy();
    status.tell({ type: 'ingress', ingress: readiness });
  };
  const options = {
    nodeName,
    view: objects.view,
    store,
    mesh,
    proxy,
    machine: addresses.machine,
    listenerOf,
    report,
    ...requests,
    remoteZones: createRemoteZones(store, federation),
    podPaths: podNetwork?.podPaths,
  };
  return system.spawn('ingress', ingressActor, options, supervision);
}
