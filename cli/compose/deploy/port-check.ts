// Checks, before a deployment changes anything, that the ports which it publishes on the machines are free.

import type { Service } from 'kubernetes-types/core/v1.d.ts';
import type { Ingress } from 'kubernetes-types/networking/v1.d.ts';
import { refused } from '../../shell/failure.ts';
import type { Application, KubeObject } from '../translate/context.ts';
import { objectName, PROJECT_LABEL } from '../translate/names.ts';
import { idOf } from '../translate/translate.ts';
import type { Plan } from './plan.ts';
import type { ClusterRoutes } from './cluster-routes.ts';

const PROXY_PORTS = ['80/TCP', '443/TCP'];

/** A Service or an Ingress. */
type Route = Pick<KubeObject, 'kind' | 'metadata' | 'spec'>;

/** The ports that a route takes on all machines, such as `80/TCP`. */
function portsOf(route: Route): readonly string[] {
  if (route.kind === 'Ingress')
    return ((route as Ingress).spec?.ingressClassName ?? 'skein') === 'skein' ? PROXY_PORTS : [];
  const { type, loadBalancerClass, ports = [] } = (route as Service).spec!;
  return type === 'LoadBalancer' && loadBalancerClass === undefined
    ? ports.map(({ port, protocol = 'TCP' }) => `${port}/${protocol}`)
    : [];
}

/** A service that publishes port 443 has certificates of its own. */
const hostLine = (service: Route): string =>
  `\`x-skein: { host: NAME${portsOf(service).includes('443/TCP') ? ', tls: passthrough' : ''} }\``;

/** The first conflict of a port that the project does not have yet. `others` are the routes of the whole cluster. */
export function portConflict(
  app: Application,
  { live }: Pick<Plan, 'live'>,
  others: readonly Route[],
): string | undefined {
  const isOwn = ({ metadata }: Route): boolean =>
    metadata.namespace === app.namespace &&
    metadata.labels?.[PROJECT_LABEL] === objectName(app.project);
  // A route without an address is waiting for its port itself.
  const hasAddress = (route: Route): boolean =>
    ((route as Service).status?.loadBalancer?.ingress ?? []).length > 0;
  const owners = [
    ...others.filter((one) => !isOwn(one) && hasAddress(one)),
    ...app.services.flatMap(({ routes }) => routes),
  ];
  for (const { key, routes } of app.services) {
    for (const route of routes) {
      const before = live.get(idOf(route));
      const held = before !== undefined && hasAddress(before) ? portsOf(before) : [];
      for (const port of portsOf(route).filter((one) => !held.includes(one))) {
        const isRival = (one: Route): boolean =>
          one !== route && (one.kind === 'Service' || route.kind === 'Service');
        const owner = owners.find((one) => isRival(one) && portsOf(one).includes(port));
        // An Ingress works with one of its two ports.
        if (
          owner === undefined ||
          (route.kind === 'Ingress' && port !== PROXY_PORTS[(route as Ingress).spec?.tls ? 1 : 0])
        )
          continue;
        const name = `${owner.kind} ${owner.metadata.namespace}/${owner.metadata.name}`;
        if (route.kind === 'Ingress')
          return `${key} needs port ${port} for its host, but ${name} has it. Nothing was changed. Give that service ${hostLine(owner)}, or another port.`;
        const remedy = PROXY_PORTS.includes(port)
          ? `To share it, give ${key} ${hostLine(route)}, or publish another port`
          : 'Publish another port';
        return `${key} cannot publish port ${port}: ${name} has it. Nothing was changed. ${remedy}.`;
      }
    }
  }
  return undefined;
}

export function checkPorts(
  { services, ingresses }: ClusterRoutes,
  app: Application,
  plan: Plan,
): void {
  if (services === undefined || ingresses === undefined) return;
  const conflict = portConflict(app, plan, [
    ...services.map((service) => ({ ...service, kind: 'Service' }) as Route),
    ...ingresses.map((ingress) => ({ ...ingress, kind: 'Ingress' }) as Route),
  ]);
  if (conflict !== undefined) throw refused(conflict);
}
