// The addresses of a Gateway: those of the machines, or a dedicated address provided by a Service. Pure.
//
//   no pool of addresses    all Gateways share the machines' ports with Ingresses
//   a pool                  each has a Service of type LoadBalancer, whose node ports the machines listen at

import type { ObjectView } from '../../objects.ts';
import type { Gateway } from './gateway-kinds.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/** The label on the objects that belong to a Gateway, as in other Gateway API implementations. */
export const GATEWAY_LABEL = 'gateway.networking.k8s.io/gateway-name';

const NAME_LIMIT = 63;

/** The name of the Gateway's Service; undefined if that would not be a valid Service name. */
export function serviceNameOf({ metadata, spec }: Gateway): string | undefined {
  const name = `${metadata?.name}-${spec.gatewayClassName}`;
  return name.length > NAME_LIMIT || !/^[a-z][a-z0-9-]*[a-z0-9]$/.test(name) ? undefined : name;
}

/** The Gateway's Service, if the Gateway has dedicated addresses. */
export function serviceOf(
  gateway: Gateway,
  view: Pick<ObjectView, 'get'>,
): Stored<'Service'> | undefined {
  const name = serviceNameOf(gateway);
  const found = name && view.get('Service', gateway.metadata?.namespace ?? '', name);
  const owners = (found && found.metadata.ownerReferences) || [];
  return owners.some(({ uid }) => uid === gateway.metadata?.uid) ? found || undefined : undefined;
}

/** The port on which machines listen for a Gateway's port; undefined while its Service lacks that port. */
export const listenPortOf = (
  service: Stored<'Service'> | undefined,
  port: number,
): number | undefined =>
  service === undefined ? port : service.spec?.ports?.find((one) => one.port === port)?.nodePort;

/**
 * Whether a machine with these addresses serves the Gateway. A Gateway that lists addresses is served only at those.
 */
export function isServedAt(
  gateway: Gateway,
  view: Pick<ObjectView, 'get'>,
  machine: readonly string[],
): boolean {
  const asked = (gateway.spec.addresses ?? []).flatMap(({ value }) => value ?? []);
  if (asked.length === 0 || serviceOf(gateway, view) !== undefined) return true;
  return asked.some((address) => machine.includes(address));
}
