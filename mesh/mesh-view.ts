// The read-only view of the mesh for the rest of the peer, written by the mesh actor alone.

import type { Member, MemberEvent, Outlook } from './mesh.ts';
import type { PeerId } from './transport.ts';

export interface MeshView {
  readonly members: () => readonly Member[];
  readonly member: (peer: PeerId) => Member | undefined;
  readonly memberNamed: (name: string) => Member | undefined;
  readonly onMember: (changed: (event: MemberEvent) => void) => () => void;
  /** Stores the member and calls all listeners. If one throws, the others are still called. */
  readonly put: (event: MemberEvent) => void;
  /** Removes a member that has long been gone, without notifying listeners. */
  readonly drop: (peer: PeerId) => void;
  readonly outlook: () => Outlook;
  readonly onOutlook: (changed: (outlook: Outlook) => void) => () => void;
  /** Stores the partition assessment, and notifies listeners when its state has changed. */
  readonly putOutlook: (outlook: Outlook) => void;
}

/** `failed` receives the errors that listeners throw. */
export function createMeshView(failed: (error: unknown) => void): MeshView {
  const byPeer = new Map<PeerId, Member>();
  const byName = new Map<string, Set<PeerId>>();
  /** Kept sorted, so that one changed member does not need a new sort. */
  const sorted: Member[] = [];
  const members = createListeners<MemberEvent>(failed);
  const outlooks = createListeners<Outlook>(failed);
  let ordered: readonly Member[] | undefined;
  let outlook: Outlook = { state: 'whole', alive: 1, silent: 0, sinceMs: 0 };

  const nameNow = (peer: PeerId, name: string | undefined): void => {
    const before = byPeer.get(peer)?.facts.name;
    if (before === name) return;
    if (before !== undefined) {
      const peers = byName.get(before);
      peers?.delete(peer);
      if (peers?.size === 0) byName.delete(before);
    }
    if (name !== undefined) byName.set(name, (byName.get(name) ?? new Set()).add(peer));
  };

  return {
    members: () => {
      ordered ??= sorted.slice();
      return ordered;
    },
    member: (peer) => byPeer.get(peer),
    // If a name has moved to another peer, the living peer is returned.
    memberNamed: (name) => {
      const named = [...(byName.get(name) ?? [])].sort().map((peer) => byPeer.get(peer)!);
      return named.find((member) => member.status === 'alive') ?? named[0];
    },
    onMember: members.add,
    put: (event) => {
      const { member } = event;
      nameNow(member.peer, member.facts.name);
      sorted.splice(placeIn(sorted, member.peer), byPeer.has(member.peer) ? 1 : 0, member);
      byPeer.set(member.peer, member);
      ordered = undefined;
      members.tell(event);
    },
    drop: (peer) => {
      nameNow(peer, undefined);
      if (!byPeer.delete(peer)) return;
      sorted.splice(placeIn(sorted, peer), 1);
      ordered = undefined;
    },
    outlook: () => outlook,
    onOutlook: outlooks.add,
    putOutlook: (next) => {
      const isChanged = next.state !== outlook.state;
      outlook = next;
      if (isChanged) outlooks.tell(next);
    },
  };
}

/** The index of a peer in the sorted list, or where it would be inserted. */
function placeIn(members: readonly Member[], peer: PeerId): number {
  let low = 0;
  let high = members.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (members[middle]!.peer < peer) low = middle + 1;
    else high = middle;
  }
  return low;
}

function createListeners<T>(failed: (error: unknown) => void): {
  readonly add: (changed: (event: T) => void) => () => void;
  readonly tell: (event: T) => void;
} {
  const listeners = new Set<(event: T) => void>();
  return {
    add: (changed) => {
      // Wrapped, so that the same function may be added twice.
      const listener = (event: T): void => changed(event);
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    tell: (event) => {
      for (const listener of listeners) {
        try {
          listener(event);
        } catch (error) {
          failed(error);
        }
      }
    },
  };
}
