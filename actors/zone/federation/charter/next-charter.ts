// Computes the successor of a decided charter. Pure.
//
// Voters change in two steps (joint consensus): first majorities of both the old and the new voters must agree, then
// the old voters are dropped.

import { ok, type Result } from '../../../../runtime/index.ts';
import type {
  Charter,
  SpreadNamespace,
  PrimaryRecord,
} from '../../../objects/federation/charter.ts';
import { automaticFailoverOf } from '../../../objects/federation/primary-record.ts';
import { validateCharter } from './charter-validation.ts';
import { votingZones } from './voting-zones.ts';

/** A requested change: derives the next charter from the newest one, or returns an error. */
export type CharterEdit = (charter: Charter) => Result<Charter>;

export interface NextCharter {
  readonly charter: Charter;
  /** False for a preparatory step that must be decided before the requested change. */
  readonly isRequested: boolean;
}

/** Errors: those of the requested change, invalid, too-large. */
export function nextCharter(base: Charter, edit: CharterEdit): Result<NextCharter> {
  const { votersBefore, ...settled } = base;
  if (votersBefore !== undefined) {
    return ok({ charter: { ...settled, version: base.version + 1 }, isRequested: false });
  }
  const wanted = edit(base);
  if (!wanted.ok) return wanted;
  const next = validateCharter(successorOf(base, wanted.value));
  return next.ok ? ok({ charter: next.value, isRequested: true }) : next;
}

const isSameList = (one: readonly string[], other: readonly string[]): boolean =>
  one.length === other.length && one.every((name, at) => name === other[at]);

/**
 * A standby relies on the writers' deadlines only after they have confirmed them under the fence's version. Deadlines
 * from leases at other voters, or in another primary zone, therefore prove nothing.
 */
function withFenceVersion(
  primary: PrimaryRecord,
  before: PrimaryRecord | undefined,
  version: number,
): PrimaryRecord {
  const since = before?.zone === primary.zone ? automaticFailoverOf(before)?.version : undefined;
  const automatic = automaticFailoverOf(primary) && {
    ...automaticFailoverOf(primary),
    version: since ?? version,
  };
  // Zones compare charters, so a field that JSON omits must not be present.
  return JSON.parse(JSON.stringify({ ...primary, fence: automatic })) as PrimaryRecord;
}

/** The requested charter, with the version, terms and old voters that it must have. */
function successorOf(base: Charter, wanted: Charter): Charter {
  const version = base.version + 1;
  const { epoch, recoveries } = base;
  const { zones } = wanted;
  // A zone that has left the federation has no vote.
  const isGone = wanted.voters.some((zone) => !Object.hasOwn(zones, zone));
  const reachable = new Set(Object.keys(zones));
  const voters = isGone ? votingZones(wanted, { reachable, lost: new Set() }) : wanted.voters;
  const hasNewVoters = !isSameList(base.voters, voters);
  const known = new Map(Object.entries(base.namespaces));
  const termed = Object.entries(wanted.namespaces).map(
    ([namespace, { writers: primary, ...shared }]): [string, SpreadNamespace] => {
      const before = known.get(namespace);
      const term = before?.home === shared.home ? before.term : version;
      const last = hasNewVoters ? undefined : before?.writers;
      const fenced = primary && { writers: withFenceVersion(primary, last, version) };
      return [namespace, { ...shared, term, ...fenced }];
    },
  );
  return {
    ...wanted,
    voters,
    epoch,
    version,
    ...(recoveries !== undefined && { recoveries }),
    ...(hasNewVoters && { votersBefore: base.voters }),
    namespaces: Object.fromEntries(termed),
  };
}
