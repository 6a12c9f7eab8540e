// Decides whether the zone's format level may rise: all of its peers must support the new level. Pure.
//
//   peers replaced one by one     the zone stays at its level: each peer may go back to its old program
//   `skein upgrade finish`        one key in the log: from then on what is new is used, and older programs are refused

import { levelKey, NEWEST_LEVEL, noWritesAfter, raiseLevel } from '../../../consensus/index.ts';
import type { StoreView, Transaction } from '../../../consensus/index.ts';
import type { RecordRule } from '../../objects/store/proposed-writes.ts';
import { peersPrefix } from '../../zone/pki/records.ts';

export interface UpgradingPeer {
  readonly name: string;
  readonly version: string | undefined;
  /** The highest level that the peer supports; undefined if that is not known yet. */
  readonly level: number | undefined;
  readonly isAlive: boolean;
}

/** Returns what to do before the level can rise to `level`; undefined when nothing is missing. */
export function missingFor(level: number, peers: readonly UpgradingPeer[]): string | undefined {
  const names = (chosen: readonly UpgradingPeer[]): string =>
    chosen.map(({ name }) => name).join(', ');
  const older = peers.filter((peer) => peer.level !== undefined && peer.level < level);
  const unknown = peers.filter((peer) => peer.level === undefined);
  const steps = [
    ...(older.length === 0 ? [] : [`install the new version on ${names(older)}`]),
    ...(unknown.length === 0
      ? []
      : [
          `start ${names(unknown)}, whose version is unknown, or remove it: skein peers remove NAME`,
        ]),
  ];
  return steps.length === 0 ? undefined : steps.join('; ');
}

/** Raises the zone's level, unless a peer was admitted since this view. */
export function finishing(view: StoreView, level: number): Transaction {
  const { compare, success } = raiseLevel(view, level);
  const noneCame = noWritesAfter(peersPrefix, view.revision());
  return { compare: [...compare, noneCame], success };
}

/** Only a user who may finish upgrades can raise the format level, and only to a level that the leader supports. */
export const levelRule: RecordRule = {
  prefix: levelKey,
  refuse: ({ before, value, isPinned }, { behalf }) => {
    const mayFinish =
      behalf?.type === 'user' &&
      behalf.action.resource === 'upgrades' &&
      behalf.action.verb === 'create';
    if (!mayFinish) return 'the format level is raised only by finishing an upgrade';
    const old = Number(before?.value ?? 0);
    const next = Number(value);
    const isRise = isPinned && Number.isSafeInteger(next) && next > old;
    if (!isRise) return 'the format level can only increase';
    return next <= NEWEST_LEVEL ? undefined : 'the leader does not support that format level';
  },
};
