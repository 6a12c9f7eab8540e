// Hosts that an administrator has reserved for one namespace, by an annotation of an IngressClass or GatewayClass. Pure.

import { subdomainProblems } from '../../values/name-rules.ts';
import type { ObjectView } from '../objects.ts';
import { GATEWAY_CONTROLLER, listGateway } from './gateway/gateway-kinds.ts';
import { INGRESS_CONTROLLER } from './ingress-classes.ts';

export const RESERVED_HOSTS = 'ingress.skein.dev/reserved-hosts';
/**
 * The placeholder namespace for a reserved host whose entry names no namespace, or two. No namespace may use such a
 * host.
 */
export const NO_NAMESPACE = '(none)';

export interface Reservations {
  /** Namespaces by host or wildcard. */
  readonly hosts: ReadonlyMap<string, string>;
  /** The entries that are not understood. */
  readonly invalid: readonly string[];
}

export function readReservations(view: Pick<ObjectView, 'list'>): Reservations {
  const classes = [
    ...view.list('IngressClass').filter(({ spec }) => spec?.controller === INGRESS_CONTROLLER),
    ...listGateway(view, 'GatewayClass').filter(
      ({ spec }) => spec.controllerName === GATEWAY_CONTROLLER,
    ),
  ];
  const entries = classes.flatMap(({ metadata }) =>
    (metadata?.annotations?.[RESERVED_HOSTS] ?? '')
      .toLowerCase()
      .replace(/\s+/g, ' ')
      .replace(/ ?= ?/g, '=')
      .split(/[ ,]+/)
      .filter((entry) => entry !== ''),
  );
  const hosts = new Map<string, string>();
  const invalid: string[] = [];
  for (const entry of entries) {
    const [name = '', namespace = '', ...rest] = entry.split('=');
    const host = name.replace(/\.$/, '');
    const isHost = subdomainProblems(host.replace(/^\*\./, '')).length === 0;
    const isClear =
      rest.length === 0 &&
      /^[a-z0-9-]{1,63}$/.test(namespace) &&
      (hosts.get(host) ?? namespace) === namespace;
    if (isHost) hosts.set(host, isClear ? namespace : NO_NAMESPACE);
    if (!isHost || !isClear) invalid.push(entry);
  }
  return { hosts, invalid };
}

/** The namespace of the narrowest reservation that covers a host. A reserved wildcard stands for one label or more. */
export function reservedFor({ hosts }: Reservations, host: string): string | undefined {
  if (hosts.size === 0) return undefined;
  let found = hosts.get(host);
  for (let dot = host.indexOf('.'); found === undefined && dot >= 0;) {
    found = hosts.get(`*${host.slice(dot)}`);
    dot = host.indexOf('.', dot + 1);
  }
  return found;
}
