// Ingress readiness: the Node condition that says whether a machine serves Ingresses. Users and a duty read it.

import { clientAddressesOf } from '../routing/machine-ports.ts';
import type { NodeCondition } from 'kubernetes-types/core/v1.d.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { isNodeShuttingDown } from '../../kinds/core/node-status.ts';
import { findCondition, isConditionTrue } from '../../kinds/meta/conditions.ts';
import { PROXY } from '../routing/port-claims.ts';
import type { PortTable } from '../routing/port-table.ts';
import type { ObjectView } from '../objects.ts';

export const INGRESS_CONDITION = 'IngressReady';

/** The condition is absent when there is nothing to serve. */
export interface IngressReadiness {
  readonly isReady: boolean;
  /** One CamelCase word. */
  readonly reason:
    | 'Answers'
    /**
     * The machine serves only part of the configuration: some Gateway ports are taken, or the newest rules are
     * rejected.
     */
    | 'AnswersInPart'
    /** The proxy serves, but cannot change to the program that has replaced its own. */
    | 'ProxyOutdated'
    | 'ProxyMissing'
    | 'PortTaken'
    | 'PortForbidden'
    | 'ProxyFails';
  readonly message: string;
}

export const readinessCondition = ({
  isReady,
  reason,
  message,
}: IngressReadiness): Omit<NodeCondition, 'lastTransitionTime'> => ({
  type: INGRESS_CONDITION,
  status: isReady ? 'True' : 'False',
  reason,
  message,
});

/** The addresses at which a machine serves Ingresses; empty if it does not, is not ready or shuts down. */
export function servingAddressesOf(node: Stored<'Node'> | undefined): readonly string[] {
  const { conditions } = node?.status ?? {};
  const isAnswering = [INGRESS_CONDITION, 'Ready'].every((type) =>
    isConditionTrue(conditions, type),
  );
  return isAnswering && !isNodeShuttingDown(node) ? clientAddressesOf(node) : [];
}

/** The addresses at which Ingresses are served, sorted. */
export const servingAddresses = (view: Pick<ObjectView, 'list'>): readonly string[] =>
  [...new Set(view.list('Node').flatMap(servingAddressesOf))].sort();

/** A machine that should serve Ingresses but does not. */
export interface ClosedNode {
  readonly node: string;
  readonly reason: string;
  readonly message: string;
  /** Set if only this port is affected. */
  readonly port?: number;
}

export const closedNodes = (nodes: readonly Stored<'Node'>[]): readonly ClosedNode[] =>
  nodes.flatMap(({ metadata, status }) => {
    const condition = findCondition(status?.conditions, INGRESS_CONDITION);
    if (condition?.status !== 'False') return [];
    const { reason = '', message = '' } = condition;
    return [{ node: metadata.name, reason, message }];
  });

export const outdatedProxies = (
  nodes: readonly Stored<'Node'>[],
): readonly Pick<ClosedNode, 'node' | 'message'>[] =>
  nodes.flatMap(({ metadata, status }) => {
    const { reason, message = '' } = findCondition(status?.conditions, INGRESS_CONDITION) ?? {};
    return reason === 'ProxyOutdated' ? [{ node: metadata.name, message }] : [];
  });

/** The status of a machine that serves all ports except these, with the reason for each. */
export const readinessWithout = (ports: ReadonlyMap<number, string>): IngressReadiness => ({
  isReady: true,
  reason: 'AnswersInPart',
  message: [...ports].map(([port, why]) => `port ${port}: ${why}`).join('; '),
});

/** The Gateway ports that serving machines could not open. */
export const closedPorts = (nodes: readonly Stored<'Node'>[]): readonly ClosedNode[] =>
  nodes.flatMap(({ metadata, status }) => {
    const condition = findCondition(status?.conditions, INGRESS_CONDITION);
    if (condition?.reason !== 'AnswersInPart') return [];
    return [...(condition.message ?? '').matchAll(/port (\d+): ([^;]+)/g)].map(
      ([, port, message]) => ({
        node: metadata.name,
        reason: 'PortTaken',
        message: message!,
        port: Number(port),
      }),
    );
  });

/** The maximum number of machines to name in a message. */
const NAMED_LIMIT = 3;

export const describeNodes = (closed: readonly ClosedNode[]): string =>
  closed
    .slice(0, NAMED_LIMIT)
    .map(({ node, message }) => `${node}: ${message}`)
    .join('; ');

/** The machines on which another object owns a port that the proxy listens on. */
export function portsOfOthers(
  nodes: readonly Stored<'Node'>[],
  table: PortTable,
): readonly ClosedNode[] {
  const wanted = [...table.contested.values()].flatMap(
    (queue) => queue.find(({ claimant }) => claimant === PROXY) ?? [],
  );
  return wanted.flatMap(({ protocol, port }) =>
    nodes.flatMap((node) => {
      const rivals = servingAddressesOf(node).flatMap(
        (address) => table.rivalOf(PROXY, { address, protocol, port }) ?? [],
      );
      const message = `port ${port} belongs to ${rivals[0]}`;
      return rivals.length === 0
        ? []
        : { node: node.metadata.name, reason: 'PortTaken', message, port };
    }),
  );
}

/** The addresses of the machines that serve at least one of these ports, sorted. */
export function addressesFor(
  nodes: readonly Stored<'Node'>[],
  ports: readonly number[],
  closed: readonly ClosedNode[],
): readonly string[] {
  const taken = new Set(closed.map(({ node, port }) => `${node} ${port}`));
  const open = nodes.filter(({ metadata }) =>
    ports.some((port) => !taken.has(`${metadata.name} ${port}`)),
  );
  return [...new Set(open.flatMap(servingAddressesOf))].sort();
}
