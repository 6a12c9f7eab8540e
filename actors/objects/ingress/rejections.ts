// Objects that a machine's HAProxy rejects, as they are listed in the condition `IngressReady` of its Node. Pure.

import type { Stored } from '../../kinds/kinds.ts';
import { findCondition } from '../../kinds/meta/conditions.ts';
import type { ObjectView } from '../objects.ts';
import { ownerKey, type RouteOwner, type RouteProblem } from './http-routes.ts';
import { servingAddressesOf, INGRESS_CONDITION } from './ingress-readiness.ts';

const MESSAGES = {
  pattern: 'HAProxy rejects one of its regular expressions, so that match gets no requests',
  settings: 'HAProxy rejects the settings of one of its rules, which answers 503',
  certificate:
    'HAProxy rejects one of its certificates, usually for a weak key or signature, so it is not served',
  address:
    'on at least one machine, the name of an external backend does not resolve, or only to addresses that the proxy refuses: those of the cluster and its machines, loopback and link-local ones, and those that network policies deny to the namespace',
} as const;

export interface Rejection {
  readonly owner: RouteOwner;
  readonly part: keyof typeof MESSAGES;
}

const HEADING = 'the proxy rejects parts of';
const LIST_BYTES_LIMIT = 65_536;
/** The number of Nodes that list rejected objects. All proxies reject the same objects, so a few Nodes suffice. */
const LISTING_NODES = 3;

/** The text for a Node's condition. If the list has to be cut, each namespace has the same chance to be named. */
export function formatRejections(
  rejections: readonly Rejection[],
  view: Pick<ObjectView, 'list'>,
  node: string,
): string {
  const turns = new Map<string, number>();
  const items = [...new Map(rejections.map((one) => [`${ownerKey(one.owner)}:${one.part}`, one]))]
    .map(([text, { owner }]) => {
      turns.set(owner.namespace, (turns.get(owner.namespace) ?? 0) + 1);
      return { text, turn: turns.get(owner.namespace)! };
    })
    .sort((a, b) => a.turn - b.turn);
  const before = view
    .list('Node')
    .filter((one) => one.metadata.name < node && servingAddressesOf(one).length > 0);
  if (before.length >= LISTING_NODES) return `${HEADING} some objects`;
  let bytes = 0;
  const listed = items.filter(({ text }) => (bytes += text.length + 1) <= LIST_BYTES_LIMIT);
  return [HEADING, ...listed.map(({ text }) => text)].join(' ');
}

export const rejectionText = (node: Stored<'Node'> | undefined): string =>
  findCondition(node?.status?.conditions, INGRESS_CONDITION)?.message?.split(HEADING)[1] ?? '';

/** The rejections that the serving Nodes have listed, without duplicates. */
export function readRejections(view: Pick<ObjectView, 'list'>): readonly RouteProblem[] {
  const nodes = view.list('Node').filter((node) => servingAddressesOf(node).length > 0);
  return [...new Set(nodes.flatMap((node) => rejectionText(node).split(' ')))].flatMap((item) => {
    const [, kind, namespace = '', name = '', part = ''] =
      /^(\w+)\/([^/]+)\/([^/]+):(\w+)$/.exec(item) ?? [];
    if (!Object.hasOwn(MESSAGES, part)) return [];
    const owner = { kind: kind as RouteOwner['kind'], namespace, name };
    return { owner, reason: 'ProxyRejected', message: MESSAGES[part as Rejection['part']] };
  });
}
