// Who may set `externalIPs`. A Service with such an address gets the traffic that any pod sends there. Pure.

import type { Service } from 'kubernetes-types/core/v1.d.ts';
import { prefixEnd } from '../../../consensus/index.ts';
import { readOrigin } from '../federation/mirror-origins.ts';
import { encodeObject, parseObject } from '../store/object-codec.ts';
import { storePrefix } from '../store/object-keys.ts';
import type { Migration } from '../upgrade/migration.ts';

/** On a Service whose addresses any editor may have set. An administrator removes it to confirm them. */
export const UNCONFIRMED_IPS = 'skein.dev/unconfirmed-external-ips';

const hasExternalIps = ({ spec }: Readonly<Service>): boolean =>
  (spec?.externalIPs ?? []).length > 0;

export const hasUnconfirmedIps = (service: Readonly<Service>): boolean =>
  hasExternalIps(service) && service.metadata?.annotations?.[UNCONFIRMED_IPS] !== undefined;

function capturedTargets({ spec = {} }: Readonly<Service>): ReadonlySet<string> {
  const { externalIPs = [], ports = [] } = spec;
  const portNames = ports.map(({ port, protocol = 'TCP' }) => `${port}/${protocol}`);
  return new Set(
    externalIPs.flatMap((address) => ['', ...portNames].map((port) => `${address} ${port}`)),
  );
}

/** Why only a cluster administrator may write `next` over `old`; undefined if anybody may. */
export function whyOnlyAdministrators(
  next: Readonly<Service>,
  old: Readonly<Service> = {},
): string | undefined {
  if (!capturedTargets(next).isSubsetOf(capturedTargets(old)))
    return `only a cluster administrator may add an address to spec.externalIPs, or a port to a Service that has one, because the Service would get the traffic of all pods to ${next.spec!.externalIPs!.join(', ')}. To publish a port, use the type LoadBalancer`;
  const confirms = hasUnconfirmedIps(old) && hasExternalIps(next) && !hasUnconfirmedIps(next);
  return confirms
    ? `only a cluster administrator may remove the annotation ${UNCONFIRMED_IPS}`
    : undefined;
}

export const externalIpsMigration: Migration = {
  name: 'external-ips',
  description:
    'Only cluster administrators may set externalIPs, and `skein doctor` lists the Services that have some.',
  offUntilThen:
    "any editor may still capture other projects' traffic with the externalIPs of a Service",
  plan: (view) => {
    const prefix = storePrefix('Service');
    return view.range(prefix, prefixEnd(prefix)).kvs.flatMap((kv) => {
      const service = parseObject(kv) as Service;
      // The home zone marks the Services of a spread namespace.
      const isMirrored = readOrigin(view, kv.key) !== undefined;
      if (isMirrored || !hasExternalIps(service) || hasUnconfirmedIps(service)) return [];
      const annotations = { ...service.metadata?.annotations, [UNCONFIRMED_IPS]: 'true' };
      const marked = { ...service, metadata: { ...service.metadata, annotations } };
      return { type: 'put', key: kv.key, value: encodeObject('Service', marked) } as const;
    });
  },
};
