// Meshes of peers in this process: they all live, have an engine each, and open streams to each other.

import type { Duplex } from 'node:stream';
import type { Member, Mesh } from '../../../../mesh/index.ts';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import { connectedPair } from '../../../mesh/federation/connected-pair.ts';

type ImageMesh = Pick<
  Mesh,
  'self' | 'members' | 'member' | 'memberNamed' | 'openStream' | 'handleStream'
>;
type Handler = (from: string, header: unknown, stream: Duplex) => void;

export function createMemoryMeshes(peers: readonly string[]): ReadonlyMap<string, ImageMesh> {
  const handlers = new Map<string, Handler>();
  const members = peers.map((peer): Member => ({
    peer,
    status: 'alive',
    incarnation: 1,
    addresses: [],
    facts: { name: peer, drivers: ['cri'] },
  }));
  const meshOf = (self: string): ImageMesh => ({
    self,
    members: () => members,
    member: (asked) => members.find(({ peer }) => peer === asked),
    memberNamed: (name) => members.find(({ peer }) => peer === name),
    openStream: async (to, protocol, header) => {
      const handler = handlers.get(`${to}${protocol}`);
      if (handler === undefined) return failed(new SkeinError('unavailable', `no way to ${to}`));
      const [near, far] = connectedPair();
      handler(self, header, far);
      return ok(near);
    },
    handleStream: (protocol, handler) => {
      handlers.set(`${self}${protocol}`, handler);
      return () => void handlers.delete(`${self}${protocol}`);
    },
  });
  return new Map(peers.map((peer) => [peer, meshOf(peer)]));
}
