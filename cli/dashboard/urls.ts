// The URLs of Ingresses, HTTPRoutes and load balancers, each with the Services behind it.

import type { Service } from 'kubernetes-types/core/v1.d.ts';
import type { Ingress } from 'kubernetes-types/networking/v1.d.ts';
import type { Subject } from '../../actors/objects/health/finding.ts';
import { subjectOf, type AnyObject } from './objects.ts';
import {
  ingressPathUrls,
  preferHttps,
  servicePortUrls,
  urlOf,
  type RouteUrl,
} from '../output/route-urls.ts';

interface Reference {
  readonly kind?: string;
  readonly namespace?: string;
  readonly name: string;
  readonly sectionName?: string;
  readonly port?: number;
}

export interface HttpRoute extends AnyObject {
  readonly spec?: {
    readonly parentRefs?: readonly Reference[];
    readonly hostnames?: readonly string[];
    readonly rules?: readonly {
      readonly matches?: readonly { readonly path?: { readonly value?: string } }[];
      readonly backendRefs?: readonly Reference[];
    }[];
  };
}

interface Listener {
  readonly name: string;
  readonly port: number;
  readonly protocol: string;
  readonly hostname?: string;
}

export interface Gateway extends AnyObject {
  readonly spec?: { readonly listeners?: readonly Listener[] };
  readonly status?: { readonly addresses?: readonly { readonly value: string }[] };
}

export interface Routing {
  readonly ingresses: readonly Ingress[];
  readonly routes: readonly HttpRoute[];
  readonly gateways: readonly Gateway[];
}

export interface ServedUrl extends RouteUrl {
  /** The Ingress, HTTPRoute or Service that has the URL. */
  readonly subject: Subject;
  readonly services: readonly Subject[];
}

/** Stands in for a Gateway that the user may not read. */
const PLAIN: Listener = { name: '', port: 80, protocol: 'HTTP' };

function ingressUrls(ingress: Ingress): readonly ServedUrl[] {
  const subject = subjectOf('Ingress', ingress);
  return ingressPathUrls(ingress).map(({ service, ...url }) => ({
    subject,
    ...url,
    services: service === undefined ? [] : [{ ...subject, kind: 'Service', name: service }],
  }));
}

/** The host that both a route and a listener accept. */
function commonHost(route: string, listener = route): readonly string[] {
  const covers = (wide: string, host: string): boolean =>
    wide === host || (wide.startsWith('*.') && host.endsWith(wide.slice(1)));
  if (covers(listener, route)) return [route];
  return covers(route, listener) ? [listener] : [];
}

/** The scheme, host and port of each listener that accepts the route. */
function originsOf(
  { metadata: own, spec }: HttpRoute,
  gateways: readonly Gateway[],
): readonly (readonly [string, string | undefined, number])[] {
  const { parentRefs = [], hostnames = [] } = spec ?? {};
  return parentRefs.flatMap(({ namespace = own?.namespace, ...parent }) => {
    const gateway = gateways.find(
      ({ metadata }) => metadata?.name === parent.name && metadata.namespace === namespace,
    );
    const listeners = gateway?.spec?.listeners?.filter(
      ({ name, port, protocol }) =>
        protocol.startsWith('HTTP') &&
        (parent.sectionName ?? name) === name &&
        (parent.port ?? port) === port,
    );
    return (listeners ?? [PLAIN]).flatMap(({ protocol, port, hostname }) => {
      const hosts =
        hostnames.length === 0
          ? [hostname ?? gateway?.status?.addresses?.[0]?.value]
          : hostnames.flatMap((host) => commonHost(host, hostname));
      return hosts.map((host) => [protocol.toLowerCase(), host, port] as const);
    });
  });
}

function httpRouteUrls(route: HttpRoute, gateways: readonly Gateway[]): readonly ServedUrl[] {
  const subject = subjectOf('HTTPRoute', route);
  return originsOf(route, gateways).flatMap((origin) =>
    (route.spec?.rules ?? []).flatMap(({ matches = [{}], backendRefs = [] }) =>
      [...new Set(matches.map(({ path }) => path?.value ?? '/'))].map((path) => ({
        subject,
        ...urlOf(...origin, path),
        services: backendRefs.map(({ kind = 'Service', namespace = subject.namespace, name }) => ({
          kind,
          namespace,
          name,
        })),
      })),
    ),
  );
}

export function loadBalancerUrls(service: Service): readonly ServedUrl[] {
  const subject = subjectOf('Service', service);
  return servicePortUrls(service).map((url) => ({ subject, ...url, services: [subject] }));
}

export const routedUrls = ({ ingresses, routes, gateways }: Routing): readonly ServedUrl[] =>
  preferHttps([
    ...ingresses.flatMap(ingressUrls),
    ...routes.flatMap((route) => httpRouteUrls(route, gateways)),
  ]);
