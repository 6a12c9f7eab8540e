// SWIM dissemination: each membership update is piggybacked on a few messages and then dropped. Pure.

import { sizeOfClaim, type MemberUpdate } from './member-claim.ts';
import type { PeerId } from '../transport.ts';

/** Each membership update is sent this many times the logarithm of the cluster's size. */
const REPEATS = 4;

/** How many membership updates fit into a message. */
export interface UpdateBudget {
  readonly count: number;
  readonly bytes: number;
}

export interface Dissemination {
  /**
   * An update about a peer replaces older updates about that peer, unless both come from observers of the same
   * suspicion.
   */
  readonly add: (update: MemberUpdate) => void;
  /** Takes the least-sent updates first, and counts each as sent once more. */
  readonly take: (clusterSize: number, budget: UpdateBudget) => readonly MemberUpdate[];
  readonly isEmpty: () => boolean;
}

interface Piece {
  readonly update: MemberUpdate;
  readonly bytes: number;
  told: number;
}

export function createDissemination(): Dissemination {
  /** The pending updates, by subject and then by observer. Bounded by the number of peers times (confirmations + 1). */
  const bySubject = new Map<PeerId, Map<PeerId | undefined, Piece>>();
  /** The updates grouped by send count, so that the least-sent updates are found without a search. */
  const bySendCount: Set<Piece>[] = [];

  const file = (rumor: Piece): void => {
    (bySendCount[rumor.told] ??= new Set()).add(rumor);
  };

  const drop = (rumor: Piece): void => {
    const { peer, by } = rumor.update;
    bySendCount[rumor.told]?.delete(rumor);
    const rumors = bySubject.get(peer);
    if (rumors?.get(by) !== rumor) return;
    rumors.delete(by);
    if (rumors.size === 0) bySubject.delete(peer);
  };

  const areVoices = (one: MemberUpdate, other: MemberUpdate): boolean =>
    one.status === 'suspect' &&
    other.status === 'suspect' &&
    one.incarnation === other.incarnation &&
    one.by !== other.by;

  const choose = (budget: UpdateBudget): readonly Piece[] => {
    const chosen: Piece[] = [];
    let left = budget.bytes;
    for (const level of bySendCount) {
      for (const rumor of level ?? []) {
        if (chosen.length === budget.count || rumor.bytes > left) return chosen;
        left -= rumor.bytes;
        chosen.push(rumor);
      }
    }
    return chosen;
  };

  return {
    add: (update) => {
      for (const rumor of bySubject.get(update.peer)?.values() ?? []) {
        if (!areVoices(rumor.update, update)) drop(rumor);
      }
      const rumor = { update, bytes: sizeOfClaim(update), told: 0 };
      bySubject.getOrInsertComputed(update.peer, () => new Map()).set(update.by, rumor);
      file(rumor);
    },
    take: (clusterSize, budget) => {
      const repeats = REPEATS * Math.ceil(Math.log10(clusterSize + 1));
      const chosen = choose(budget);
      for (const rumor of chosen) {
        drop(rumor);
        rumor.told += 1;
        if (rumor.told >= repeats) continue;
        const { peer, by } = rumor.update;
        bySubject.getOrInsertComputed(peer, () => new Map()).set(by, rumor);
        file(rumor);
      }
      return chosen.map(({ update }) => update);
    },
    isEmpty: () => bySubject.size === 0,
  };
}
