// Schedule votes: a home zone triggers the CronJobs of a scheduled time only after a majority of voting zones agreed.
//
// A zone votes only for the home zone of its own charter, and never for a time up to which it has voted for an earlier
// home zone. Any two majorities share a zone, so no scheduled time is granted to two home zones, whatever their clocks.

import { z } from 'zod';
import { unchangedKey, type Store, type StoreView } from '../../../../consensus/index.ts';
import { charterKey, charterOf, ownZone } from '../../../objects/federation/charter.ts';
import {
  queryZones,
  type ZoneQueryDependencies,
} from '../../../objects/federation/zone-queries.ts';
import { readReport, updateRecord } from '../../../objects/federation/zone-records.ts';
import type { RecordRule } from '../../../objects/store/proposed-writes.ts';
import { isQuorum } from '../../../objects/federation/quorum.ts';
import { zonesPrefix } from '../../../objects/federation/record-prefixes.ts';

/** How long the outcome of a ballot is reused, before the zones are asked again. */
const BALLOT_RETRY_MS = 5_000;
/** A home zone whose clock is further ahead gets no vote, because its successor could not trigger until then. */
const CLOCK_SKEW_LIMIT_MS = 60_000;

const votesPrefix = `${zonesPrefix}schedule-votes/`;

export const scheduleVotesRule: RecordRule = {
  prefix: votesPrefix,
  refuse: (_record, { behalf }) =>
    behalf === undefined ? undefined : 'only peers may write it, to vote for their zone',
};

/** The latest scheduled times that this zone has voted for: in the home zone's `term`, and in all earlier terms. */
const votedTimes = z.object({ term: z.int(), latestMs: z.number(), earlierMs: z.number() });
type VotedTimes = z.infer<typeof votedTimes>;

/** `taken`: an earlier home zone may have triggered this time. `later`: ask again. */
const scheduleVote = z.enum(['granted', 'taken', 'later']);
export type ScheduleVote = z.infer<typeof scheduleVote>;

export interface ScheduleRequest {
  readonly namespace: string;
  /** The term of the home zone that asks. */
  readonly term: number;
  readonly dueMs: number;
}

/** The record after a vote for the request; undefined if the time is taken. Pure. */
export function voteFor(
  voted: VotedTimes | undefined,
  { term, dueMs }: ScheduleRequest,
): VotedTimes | undefined {
  const { latestMs = 0, earlierMs: known = 0 } = voted ?? {};
  const earlierMs = voted?.term === term ? known : latestMs;
  return dueMs > earlierMs ? { term, latestMs: Math.max(latestMs, dueMs), earlierMs } : undefined;
}

/** Answers for this zone, at any of its peers. */
export async function castScheduleVote(
  store: Pick<Store, 'view' | 'transact'>,
  from: string,
  request: ScheduleRequest,
  nowMs: number,
): Promise<ScheduleVote> {
  const { view } = store;
  const { home, term } = charterOf(view)?.namespaces[request.namespace] ?? {};
  if (home !== from || term !== request.term || request.dueMs > nowMs + CLOCK_SKEW_LIMIT_MS)
    return 'later';
  const key = votesPrefix + request.namespace;
  const next = voteFor(readReport(view, key, votedTimes), request);
  if (next === undefined) return 'taken';
  const compare = [key, charterKey].map((one) => unchangedKey(view, one));
  const success = updateRecord(view, key, next);
  // A vote that is stored already holds, whatever this peer has missed since.
  if (success.length === 0) return 'granted';
  const written = await store.transact({ compare, success });
  return written.ok && written.value.succeeded ? 'granted' : 'later';
}

export interface Ballot {
  readonly outcome: ScheduleVote;
  /** The voting zones that did not agree. */
  readonly missing: readonly string[];
}

/** Pure. Zones without a vote are asked too, so that they know the times when they become voters. */
export function countVotes(
  records: Pick<StoreView, 'get'>,
  votes: ReadonlyMap<string, ScheduleVote>,
): Ballot {
  const charter = charterOf(records) ?? { voters: [] };
  const agreeing = new Set([...votes.keys()].filter((zone) => votes.get(zone) === 'granted'));
  const missing = charter.voters.filter((zone) => !agreeing.has(zone));
  if ([...votes.values()].includes('taken')) return { outcome: 'taken', missing };
  return { outcome: isQuorum(charter, agreeing) ? 'granted' : 'later', missing };
}

export interface Ballots {
  /** Undefined while the zones are being asked. */
  readonly read: (request: ScheduleRequest) => Ballot | undefined;
  /** Calls the listener with the namespace when a ballot has ended, or may be repeated. Returns a function that stops. */
  readonly watch: (listener: (namespace: string) => void) => () => void;
}

export function createBallots(
  deps: ZoneQueryDependencies & { readonly store: Pick<Store, 'view' | 'transact'> },
): Ballots {
  const { store, clock } = deps;
  const ballots = new Map<string, Ballot | undefined>();
  const listeners = new Set<(namespace: string) => void>();
  const hold = async (request: ScheduleRequest): Promise<Ballot> => {
    const self = ownZone(store.view) ?? '';
    const others = Object.keys(charterOf(store.view)?.zones ?? {}).filter((zone) => zone !== self);
    const [own, { responses }] = await Promise.all([
      castScheduleVote(store, self, request, clock.wallMs()),
      queryZones(deps, others, { query: 'schedule', ...request }, z.object({ vote: scheduleVote })),
    ]);
    const votes = new Map([...responses].map(([zone, { vote }]) => [zone, vote]));
    return countVotes(store.view, votes.set(self, own));
  };
  return {
    read: (request) => {
      const title = JSON.stringify(request);
      if (ballots.has(title)) return ballots.get(title);
      ballots.set(title, undefined);
      const notify = (): void => listeners.forEach((listener) => listener(request.namespace));
      void hold(request).then((ballot) => {
        ballots.set(title, ballot);
        clock.setTimer(BALLOT_RETRY_MS, () => {
          ballots.delete(title);
          if (ballot.outcome === 'later') notify();
        });
        notify();
      });
      return undefined;
    },
    watch: (listener) => {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
  };
}
