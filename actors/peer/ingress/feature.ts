// The ingress feature: Ingresses and Gateways, their certificates, and the HTTP proxy of this machine.

import { ingressActor } from '../../node/ingress/ingress-actor.ts';
import type { IngressOptions } from '../../node/ingress/ingress-actor.ts';
import { bootstrapRule } from '../../zone/duties/bootstrap-controller.ts';
import { hostClaimsRule } from '../../zone/ingress/claim-recording.ts';
import { gatewayRule } from '../../zone/ingress/gateway/definitions-bootstrap.ts';
import { gatewayClassBootstrap } from '../../zone/ingress/gateway/gateway-controller.ts';
import { ingressClassBootstrap } from '../../zone/ingress/ingress-class-bootstrap.ts';
import { ingressDuties } from '../../zone/ingress/ingress-duties.ts';
import type { Feature, RunningNode } from '../feature.ts';
import type { OpenedParts } from '../peer-parts.ts';
import { supervision } from '../supervision.ts';

export const ingressFeature: Feature = {
  duties: ({ parts, ports }) => ingressDuties(parts.store, parts.objects, ports.api.acme),
  recordRules: () => [
    bootstrapRule(ingressClassBootstrap),
    bootstrapRule(gatewayClassBootstrap),
    gatewayRule,
    hostClaimsRule,
  ],
  start: ({ options, parts, node }) => {
    if (node !== undefined) spawnIngress(options.name, parts, node);
    return { stop: ({ endPods }) => (endPods ? node?.proxy?.end() : undefined) };
  },
};

function spawnIngress(
  nodeName: string,
  { system, mesh, objects, store }: OpenedParts,
  { proxy, listeners, hasClusterAddresses, podNetwork, status }: RunningNode,
): void {
  if (proxy === undefined) return;
  const listenerOf: IngressOptions['listenerOf'] = ({ namespace, service, port }, clusterIP) => {
    if (hasClusterAddresses) return { address: clusterIP, port };
    const listener = listeners.listeners.find(
      (one) => one.namespace === namespace && one.service === service && one.port === port,
    );
    const [, address, at] = /^(.*):(\d+)$/.exec(listener?.address ?? '') ?? [];
    return address === undefined ? undefined : { address, port: Number(at) };
  };
  const report: IngressOptions['report'] = (readiness) =>
    status.tell({ type: 'ingress', ingress: readiness });
  const options = {
    nodeName,
    view: objects.view,
    store,
    mesh,
    proxy,
    listenerOf,
    report,
    podPaths: podNetwork?.podPaths,
  };
  system.spawn('ingress', ingressActor, options, supervision);
}
