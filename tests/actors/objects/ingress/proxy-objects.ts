// Ingresses, Gateways and routes of several namespaces, for tests of what they may do to each other.

import type { IngressSpec } from 'kubernetes-types/networking/v1.d.ts';
import { GATEWAY_KINDS } from '../../../../actors/objects/ingress/gateway/gateway-kinds.ts';
import { RESERVED_HOSTS } from '../../../../actors/objects/ingress/reservations.ts';
import type { Issued } from '../../api/certificates.ts';
import type { TestObject } from '../../../stored-objects.ts';

/** `NAMESPACE/NAME`, or `NAMESPACE/NAME@SECOND` for the time of its creation. */
function metadataOf(id: string): object {
  const [namespace, name, second = '0'] = id.split(/[/@]/);
  const creationTimestamp = new Date(Number(second) * 1_000).toISOString();
  return { namespace, name, uid: `${namespace}-${name}`, creationTimestamp };
}

export const classes = (reserved = ''): readonly TestObject[] => [
  {
    kind: 'IngressClass',
    object: {
      metadata: { name: 'skein', annotations: { [RESERVED_HOSTS]: reserved } },
      spec: { controller: 'skein.dev/ingress' },
    },
  },
  {
    kind: GATEWAY_KINDS.GatewayClass,
    object: { metadata: { name: 'skein' }, spec: { controllerName: 'skein.dev/gateway' } },
  } as TestObject,
];

export const WEB = { service: { name: 'web', port: { number: 80 } } };

/** Each rule is `HOST/PATH`, with `=` before it for an exact path. Annotations are those of ingress-nginx. */
export function ingressOf(
  id: string,
  rules: readonly string[],
  settings: Readonly<Record<string, string>> = {},
  more: IngressSpec = {},
): TestObject {
  const annotations = Object.fromEntries(
    Object.entries(settings).map(([name, value]) => [`nginx.ingress.kubernetes.io/${name}`, value]),
  );
  const spec: IngressSpec = {
    rules: rules.map((rule) => {
      const [, exact, host = '', path = ''] = /^(=?)([^/]*)(.*)$/s.exec(rule)!;
      const paths = [{ path, pathType: exact ? 'Exact' : 'ImplementationSpecific', backend: WEB }];
      return { ...(host !== '' && { host }), http: { paths } };
    }),
    ...more,
  };
  return { kind: 'Ingress', object: { metadata: { ...metadataOf(id), annotations }, spec } };
}

export const tlsFor = (secretName: string, ...hosts: string[]): IngressSpec => ({
  tls: [{ secretName, ...(hosts.length > 0 && { hosts }) }],
});

export function secretOf(id: string, { certificate, key }: Issued): TestObject {
  const encoded = (text: string): string => Buffer.from(text).toString('base64');
  const data = { 'tls.crt': encoded(certificate), 'tls.key': encoded(key) };
  return { kind: 'Secret', object: { metadata: metadataOf(id), data } };
}

/** Its listeners are for HTTP at port 80 and for routes of all namespaces, unless they say otherwise. */
export const gatewayOf = (id: string, listeners: readonly object[] = [{}]): TestObject =>
  ({
    kind: GATEWAY_KINDS.Gateway,
    object: {
      metadata: metadataOf(id),
      spec: {
        gatewayClassName: 'skein',
        listeners: listeners.map((listener, i) => ({
          name: `l${i}`,
          port: 80,
          protocol: 'HTTP',
          allowedRoutes: { namespaces: { from: 'All' } },
          ...listener,
        })),
      },
    },
  }) as TestObject;

export function httpRouteOf(
  id: string,
  gateway: string,
  hostnames: readonly string[],
  rules: readonly object[] = [{}],
): TestObject {
  const [namespace, name] = gateway.split('/');
  const spec = { parentRefs: [{ namespace, name }], hostnames, rules };
  const object = { metadata: metadataOf(id), spec };
  return { kind: GATEWAY_KINDS.HTTPRoute, object };
}

export const times = <T>(count: number, make: (i: number) => T): T[] =>
  Array.from({ length: count }, (_, i) => make(i));
