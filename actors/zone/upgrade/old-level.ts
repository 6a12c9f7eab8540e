// Decides what a peer does in a zone whose format level is too old for this release to serve. Pure.

import { NEWEST_LEVEL, oldLevelError } from '../../../consensus/index.ts';
import type { Member } from '../../../mesh/index.ts';
import type { SkeinError } from '../../../runtime/index.ts';
import { supportedLevel } from '../../objects/supported-level.ts';

export interface OldLevelFacts {
  /** Whether this peer is the zone's only one, or was started with `--migrate`. */
  readonly mayMigrate: boolean;
  readonly isLeader: boolean;
  readonly members: readonly Pick<Member, 'status' | 'facts'>[];
}

export type OldLevelStep =
  | { readonly type: 'raise' | 'wait' }
  | { readonly type: 'refuse'; readonly error: SkeinError };

/** The level is raised only in a zone that was stopped: no peer of an earlier release may be running. */
export function nextOldLevelStep(facts: OldLevelFacts): OldLevelStep {
  const levels = facts.members
    .filter(({ status }) => status === 'alive' || status === 'suspect')
    .map((member) => supportedLevel(member.facts));
  const hasOlderPeer = levels.some((level) => level !== undefined && level < NEWEST_LEVEL);
  if (!facts.mayMigrate || hasOlderPeer) return { type: 'refuse', error: oldLevelError() };
  return { type: facts.isLeader && !levels.includes(undefined) ? 'raise' : 'wait' };
}
