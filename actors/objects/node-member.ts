// Finds the mesh member behind a Node: the member that the store names, not any member that claims the name.

import type { StoreView } from '../../consensus/index.ts';
import type { Member, MemberEvent, Mesh } from '../../mesh/index.ts';
import type { KubernetesObject } from '../kinds/kinds.ts';
import type { ObjectView } from './objects.ts';

/** The peer that a Node belongs to, by its annotation. */
export const peerOfNode = (node: KubernetesObject | undefined): string | undefined =>
  node?.metadata?.annotations?.['skein.dev/peer-id'];

/** Whether a node's member may have another status now. A member's name is a fact, which arrives after its status. */
export const changesNodeStatus = (event: MemberEvent): boolean =>
  event.type === 'status' || event.keys.includes('name');

/** The key that contains the id of the peer with this name. */
export const nameKey = (name: string): string => `/skein/peer-names/${name}`;

/** Whether a node's peer has left the zone or was removed. A missing Node is no proof: its peer may create it again. */
export const hasLeftZone = (
  view: Pick<ObjectView, 'get'>,
  records: Pick<StoreView, 'get'>,
  node: string,
): boolean => view.get('Node', '', node) === undefined && records.get(nameKey(node)) === undefined;

/** Undefined while this peer knows no such member. If the Node names no peer, the member is found by name. */
export function memberOfNode(
  view: Pick<ObjectView, 'get'>,
  mesh: Pick<Mesh, 'member' | 'memberNamed'>,
  node: string,
): Member | undefined {
  const peer = peerOfNode(view.get('Node', '', node));
  return peer === undefined ? mesh.memberNamed(node) : mesh.member(peer);
}
