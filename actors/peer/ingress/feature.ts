// Starts what answers for Ingresses on this machine, where there is a proxy to do it.

import { ingressActor } from '../../node/ingress/ingress-actor.ts';
import type { IngressOptions } from '../../node/ingress/ingress-actor.ts';
import type { OpenedParts, Work } from '../peer-parts.ts';
import { supervision } from '../supervision.ts';

export function spawnIngress(
  nodeName: string,
  { system, mesh, objects, store }: OpenedParts,
  { proxy, fronts, hasClusterAddresses, podNetwork }: Work,
  report: IngressOptions['report'],
): void {
  if (proxy === undefined) return;
  const frontOf: IngressOptions['frontOf'] = ({ namespace, service, port }, clusterIP) => {
    if (hasClusterAddresses) return { address: clusterIP, port };
    const front = fronts.fronts.find(
      (one) => one.namespace === namespace && one.service === service && one.port === port,
    );
    const [, address, at] = /^(.*):(\d+)$/.exec(front?.address ?? '') ?? [];
    return address === undefined ? undefined : { address, port: Number(at) };
  };
  const options = {
    nodeName,
    view: objects.view,
    store,
    mesh,
    proxy,
    frontOf,
    report,
    ways: podNetwork?.ways,
  };
  system.spawn('ingress', ingressActor, options, supervision);
}
