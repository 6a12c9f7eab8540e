// Who may set `externalIPs`. A Service with such an address gets the traffic that any pod sends there. Pure.

import type { Service } from 'kubernetes-types/core/v1.d.ts';
import type { Migration } from '../upgrade/migration.ts';
import { convertObjects } from '../upgrade/stored-objects.ts';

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
  plan: (view) =>
    convertObjects(view, 'Service', (service, isMirror) => {
      // The home zone marks the Services of a spread namespace.
      if (isMirror || !hasExternalIps(service)) return service;
      const annotations = { ...service.metadata.annotations, [UNCONFIRMED_IPS]: 'true' };
      return { ...service, metadata: { ...service.metadata, annotations } };
    }),
};
