// The CASPaxos acceptor: turns a request and this zone's records into one transaction or a refusal. Pure.
//
//   prepare   promises to accept no lower ballot       and returns what it accepted last
//   accept    accepts the charter that follows `base`  unless a higher ballot was promised
//   learn     records that a charter is decided        and acts on it from then on
//
// The vote is one key. Each change compares that key, so any peer of the zone may answer, even several at once.

import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import type {
  Operation,
  RecordValue,
  StoreView,
  Transaction,
} from '../../../../consensus/index.ts';
import {
  defineRecord,
  epochOf,
  noWritesAfter,
  prefixEnd,
  unchangedKey,
} from '../../../../consensus/index.ts';
import {
  charterKey,
  charterOf,
  charterRecord,
  charterSchema,
  ownZone,
  type Charter,
} from '../../../objects/federation/charter.ts';
import {
  handoverKey,
  unreachableKey,
  unreachablePrefix,
} from '../../../objects/federation/home-zone.ts';
import { zonesPrefix } from '../../../objects/federation/record-prefixes.ts';
import { compareCharters, type CharterStamp } from './lineage.ts';
import { NOT_FENCED, takeoverConditions } from './takeover-rule.ts';

export const voteKey = `${zonesPrefix}vote`;

/** Identifies one attempt to change the charter. The higher ballot wins. */
const ballotSchema = z.object({
  counter: z.number(),
  /** Unique to each attempt. */
  id: z.string(),
});
export type Ballot = RecordValue<typeof ballotSchema>;

export const isAfter = (one: Ballot, other: Ballot): boolean =>
  one.counter === other.counter ? one.id > other.id : one.counter > other.counter;

export interface Proposal {
  /**
   * The proposing zone. A namespace whose home zone moves away from the proposer is handed over; all other moves are
   * failovers.
   */
  readonly by: string;
  readonly charter: Charter;
}

export interface Accepted extends Proposal {
  readonly ballot: Ballot;
}

const voteSchema = z.object({
  /** The epoch of the zone's Raft log. A different epoch means that the log was recovered and may lack later votes. */
  log: z.number(),
  promised: ballotSchema,
  accepted: z
    .object({ ballot: ballotSchema, by: z.string(), charter: charterSchema })
    .exactOptional(),
});

const voteRecord = defineRecord(voteKey, voteSchema);
export const voteOf = voteRecord.read;

export type VoteRequest =
  | { readonly type: 'prepare'; readonly ballot: Ballot; readonly base: CharterStamp }
  | ({ readonly type: 'accept'; readonly ballot: Ballot; readonly base: Charter } & Proposal)
  | { readonly type: 'learn'; readonly charter: Charter };

export type VoteAnswer =
  | { readonly type: 'promised'; readonly accepted?: Accepted | undefined }
  | { readonly type: 'accepted' }
  | { readonly type: 'learnt' }
  /** A higher ballot has been promised. */
  | { readonly type: 'outbid'; readonly promised: Ballot }
  /** A newer charter was decided. */
  | { readonly type: 'behind'; readonly known: Charter }
  /** The proposal would replace a home zone whose lease in this zone has not expired. */
  | { readonly type: 'heard'; readonly zones: readonly string[] }
  | { readonly type: 'unable'; readonly why: string; readonly reason?: string | undefined };

/** The response is valid once the transaction commits. If the transaction fails, the request is evaluated again. */
export interface VoteDecision {
  readonly answer: VoteAnswer;
  readonly transaction?: Transaction;
}

type Records = Pick<StoreView, 'get' | 'range' | 'revision'>;

/** The decided charter, followed by a newer one that this zone has accepted. Undefined in a zone without a charter. */
export function newestCharters(view: Pick<StoreView, 'get'>): readonly (Charter | undefined)[] {
  const known = charterOf(view);
  const accepted = voteOf(view)?.accepted?.charter;
  return known && accepted && compareCharters(known, accepted) === 'newer'
    ? [known, accepted]
    : [known];
}

/** The initial vote of a zone that has none yet, or that may start afresh because it is not currently a voter. */
export const blankVote = (view: Pick<StoreView, 'get'>): Operation =>
  voteRecord.put({
    log: epochOf(view),
    promised: voteOf(view)?.promised ?? { counter: 0, id: '' },
  });

/**
 * Whether this zone may have lost its stored CASPaxos promises. If so, neither its vote nor its lease responses count.
 */
export function mayHaveLostVotes(view: Pick<StoreView, 'get'>): boolean {
  const vote = voteOf(view);
  return vote !== undefined && vote.log !== epochOf(view);
}

export function decideVote(view: Records, request: VoteRequest): VoteDecision {
  const known = charterOf(view);
  if (known === undefined) return unable('it is not federated with any zone');
  if (request.type === 'learn') return learn(view, known, request.charter);
  const { base, ballot } = request;
  const relation = compareCharters(known, base);
  if (relation === 'parted') return unable(DIVERGED);
  if (relation === 'older') return { answer: { type: 'behind', known } };
  if (mayHaveLostVotes(view)) return unable(VOTES_LOST);
  const vote = voteOf(view);
  if (request.type === 'accept') {
    const { by, charter } = request;
    if (vote !== undefined && isAfter(vote.promised, ballot)) return outbid(vote);
    return accept(view, known, base as Charter, { ballot, by, charter });
  }
  if (vote !== undefined && !isAfter(ballot, vote.promised)) return outbid(vote);
  return {
    answer: { type: 'promised', accepted: vote?.accepted },
    transaction: {
      compare: [unchangedKey(view, voteKey)],
      success: [voteRecord.put({ ...vote, log: epochOf(view), promised: ballot })],
    },
  };
}

const VOTES_LOST = 'its Raft log was recovered, and may lack its latest votes';
const DIVERGED =
  'the zones were recovered separately and have diverged: join one side to the other';
const unable = (why: string): VoteDecision => ({ answer: { type: 'unable', why } });
const outbid = ({ promised }: { readonly promised: Ballot }): VoteDecision => ({
  answer: { type: 'outbid', promised },
});

/** Whether the voters have changed, which invalidates what this zone observed of other zones under the old voters. */
export const haveVotersChanged = (known: Charter, next: Charter): boolean =>
  next.version > known.version + 1 || String(next.voters) !== String(known.voters);

function learn(view: Records, known: Charter, charter: Charter): VoteDecision {
  const relation = compareCharters(known, charter);
  if (relation === 'parted') return unable(DIVERGED);
  if (relation === 'older') return { answer: { type: 'behind', known } };
  if (relation === 'same') return { answer: { type: 'learnt' } };
  return { answer: { type: 'learnt' }, transaction: learnTransaction(view, known, charter) };
}

/** Records a decided charter. When the voters change, this zone forgets which zones it considered unreachable. */
function learnTransaction(view: Records, known: Charter, charter: Charter): Transaction {
  const end = prefixEnd(unreachablePrefix);
  const unreachable = haveVotersChanged(known, charter)
    ? view.range(unreachablePrefix, end).kvs
    : [];

  const doomed = [...unreachable.map(({ key }) => key), handoverKey].filter(
    (key) => view.get(key) !== undefined,
  );
  const voting = [...charter.voters, ...(charter.votersBefore ?? [])];
  const startsAfresh = mayHaveLostVotes(view) && !voting.includes(ownZone(view) ?? '');
  return {
    compare: [
      unchangedKey(view, charterKey),
      noWritesAfter(unreachablePrefix, view.revision()),
      ...(startsAfresh ? [unchangedKey(view, voteKey)] : []),
    ],
    success: [
      charterRecord.put(charter),
      ...(startsAfresh ? [blankVote(view)] : []),
      ...doomed.map((key): Operation => ({ type: 'delete', key })),
    ],
  };
}

/** The zones that would stop being a namespace's home zone without having handed the namespace over. */
export function zonesLosingHomes(base: Charter, { by, charter }: Proposal): readonly string[] {
  const lost = Object.entries(base.namespaces).filter(([namespace, { home }]) => {
    const next = Object.hasOwn(charter.namespaces, namespace)
      ? charter.namespaces[namespace]
      : undefined;
    return home !== next?.home && home !== by;
  });
  return [...new Set(lost.map(([, { home }]) => home))];
}

function accept(view: Records, known: Charter, base: Charter, accepted: Accepted): VoteDecision {
  const { charter } = accepted;
  const follows = compareCharters(base, charter) === 'newer';
  if (!follows || charter.version !== base.version + 1 || charter.epoch !== base.epoch) {
    return unable('the proposed charter is not the successor of the previous charter');
  }
  const isBehind = base.version !== known.version || base.epoch !== known.epoch;
  // A charter that may have been decided must be completed, also if its former home zone has returned. The leases that
  // this zone has granted since it first accepted the charter are void.
  const isRepeated = isDeepStrictEqual(voteOf(view)?.accepted?.charter, charter);
  const taken = isRepeated ? [] : zonesLosingHomes(base, accepted);
  const reachable = taken.filter(
    (zone) =>
      (isBehind && haveVotersChanged(known, base)) || view.get(unreachableKey(zone)) === undefined,
  );
  if (reachable.length > 0) return { answer: { type: 'heard', zones: reachable } };
  const fenced = takeoverConditions(view, base, charter);
  if (typeof fenced === 'string')
    return { answer: { type: 'unable', why: fenced, reason: NOT_FENCED } };
  const also = isBehind ? learnTransaction(view, known, base) : undefined;
  return {
    answer: { type: 'accepted' },
    transaction: {
      compare: [
        unchangedKey(view, voteKey),
        ...(also?.compare ?? [unchangedKey(view, charterKey)]),
        ...taken.map((zone) => unchangedKey(view, unreachableKey(zone))),
        ...fenced,
      ],
      success: [
        ...(also?.success ?? []),
        voteRecord.put({ log: epochOf(view), promised: accepted.ballot, accepted }),
      ],
    },
  };
}
