// One CASPaxos round on the charter, as a state machine: takes the zones' responses and returns the next step. Pure.
//
//   prepare --quorum promised--> accept --quorum accepted--> decided
//      |                            |
//      '----------------------------+--> outbid, behind: retry      refused: the change is impossible for now
//
// Another zone's incomplete proposal is completed first if it may have been decided, because changes are made only to
// decided charters.

import { isDeepStrictEqual } from 'node:util';
import { ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { Charter } from '../../../objects/federation/charter.ts';
import { handedOverNamespaces } from './home-handover.ts';
import { compareCharters, stampOf } from './lineage.ts';
import type { NextCharter } from './next-charter.ts';
import { electorateAfter, isQuorum, type Electorate } from '../../../objects/federation/quorum.ts';
import { isNotFenced, NOT_FENCED } from './takeover-rule.ts';
import { isAfter, zonesLosingHomes } from './vote.ts';
import type { Accepted, Ballot, Proposal, VoteAnswer, VoteRequest } from './vote.ts';

export interface CharterRound {
  /** The proposing zone. */
  readonly self: string;
  readonly ballot: Ballot;
  /** The newest decided charter that the proposer knows. */
  readonly base: Charter;
  readonly next: (base: Charter) => Result<NextCharter>;
  /** Set once a quorum has promised. */
  readonly proposal?: Proposal & { readonly isRequested: boolean };
  /** The responses to the current request, by zone. */
  readonly answers: ReadonlyMap<string, VoteAnswer>;
}

export type RoundStep =
  | { readonly type: 'wait' }
  /**
   * Send the request to all zones. First this zone stops acting as the home zone of the namespaces in `gives`, whatever
   * the outcome of the change.
   */
  | { readonly type: 'ask'; readonly request: VoteRequest; readonly gives: readonly string[] }
  | { readonly type: 'decided'; readonly charter: Charter; readonly isRequested: boolean }
  /** Another proposer was faster. `known` is a newer charter, and the retry needs a ballot higher than `above`. */
  | { readonly type: 'again'; readonly known?: Charter; readonly above: number }
  | { readonly type: 'refused'; readonly error: SkeinError };

type RoundTransition = readonly [CharterRound, RoundStep];

const WAIT: RoundStep = { type: 'wait' };

export function beginRound(fields: Omit<CharterRound, 'answers' | 'proposal'>): RoundTransition {
  const { ballot, base } = fields;
  const request = { type: 'prepare', ballot, base: stampOf(base) } as const;
  return [
    { ...fields, answers: new Map() },
    { type: 'ask', request, gives: [] },
  ];
}

/** Handles a response to the current phase's request. The caller must drop late responses to an earlier phase. */
export function handleVoteAnswer(
  round: CharterRound,
  zone: string,
  response: VoteAnswer,
): RoundTransition {
  const above = round.ballot.counter;
  if (response.type === 'outbid') {
    return [round, { type: 'again', above: Math.max(above, response.promised.counter) }];
  }
  if (response.type === 'behind') return [round, handleNewerCharter(round, response.known)];
  const updated = { ...round, answers: new Map(round.answers).set(zone, response) };
  return round.proposal === undefined
    ? handlePromises(updated)
    : handleAcceptances(updated, round.proposal);
}

/** Whether the proposer would make this proposal again. That of another zone must be completed in any case. */
export function isStillWanted({ base, next, proposal }: CharterRound): boolean {
  if (proposal?.isRequested !== true) return true;
  const wanted = next(base);
  return wanted.ok && isDeepStrictEqual(wanted.value.charter, proposal.charter);
}

/** Handles a newer decided charter, which may be this very proposal, completed by another zone. */
function handleNewerCharter({ proposal, ballot }: CharterRound, known: Charter): RoundStep {
  return proposal !== undefined && isDeepStrictEqual(proposal.charter, known)
    ? { type: 'decided', charter: known, isRequested: proposal.isRequested }
    : { type: 'again', known, above: ballot.counter };
}

const zonesAnswering = ({ answers }: CharterRound, ...types: readonly VoteAnswer['type'][]) =>
  new Set([...answers].filter(([, { type }]) => types.includes(type)).map(([zone]) => zone));

function handlePromises(round: CharterRound): RoundTransition {
  const { base, self, answers } = round;
  const promised = zonesAnswering(round, 'promised');
  const found = undecidedProposal(base, [...answers.values()]);
  // A proposal that a minority accepted may be refused forever, such as a failover from a zone that is reachable again.
  // This can be established only once all voters have responded.
  if (found !== undefined && !votersOf(found.charter).every((zone) => answers.has(zone))) {
    return [round, WAIT];
  }
  const left = found !== undefined && mayBeDecided(found.charter, answers) ? found : undefined;
  const electorate = electorateAfter(base);
  if (
    !isQuorum(electorate, promised) ||
    (left !== undefined && !isQuorum(left.charter, promised))
  ) {
    return [round, waitOrRefuse(round, left?.charter ?? electorate)];
  }
  const next =
    left === undefined ? round.next(base) : ok({ charter: left.charter, isRequested: false });
  if (!next.ok) return [round, { type: 'refused', error: next.error }];
  // If only a minority accepted the proposal, it would block every later change until its voters respond.
  if (!isQuorum(next.value.charter, promised))
    return [round, waitOrRefuse(round, next.value.charter)];
  const proposal = { by: left === undefined ? self : completerOf(base, left, self), ...next.value };
  const { by, charter } = proposal;
  const request = { type: 'accept', ballot: round.ballot, base, by, charter } as const;
  const gives = by === self ? handedOverNamespaces(base, charter, self) : [];
  return [
    { ...round, proposal, answers: new Map() },
    { type: 'ask', request, gives },
  ];
}

/**
 * The zone in whose name an incomplete proposal is completed. A home zone that finds its own failover makes that a
 * handover, which also the voters that have heard from it accept.
 */
function completerOf(base: Charter, left: Proposal, self: string): string {
  const isOwnFailover = zonesLosingHomes(base, left).includes(self);
  const losingOthers = zonesLosingHomes(base, { ...left, by: self });
  return isOwnFailover && !losingOthers.includes(left.by) ? self : left.by;
}

/** The latest charter that some zone has accepted and that is not known to be decided. */
function undecidedProposal(base: Charter, responses: readonly VoteAnswer[]): Accepted | undefined {
  let newest: Accepted | undefined;
  for (const response of responses) {
    const one = response.type === 'promised' ? response.accepted : undefined;
    if (one === undefined || compareCharters(base, one.charter) !== 'newer') continue;
    if (newest === undefined || isAfter(one.ballot, newest.ballot)) newest = one;
  }
  return newest;
}

const votersOf = ({ voters, votersBefore = [] }: Electorate): readonly string[] => [
  ...new Set([...voters, ...votersBefore]),
];

/** A zone that has promised a higher ballot without accepting this charter will never accept it. */
function mayBeDecided(charter: Charter, responses: CharterRound['answers']): boolean {
  const possible = votersOf(charter).filter((zone) => {
    const response = responses.get(zone);
    return response?.type !== 'promised' || isDeepStrictEqual(response.accepted?.charter, charter);
  });
  return isQuorum(charter, new Set(possible));
}

function handleAcceptances(
  round: CharterRound,
  { charter, isRequested }: NextCharter,
): RoundTransition {
  const isDecided = isQuorum(charter, zonesAnswering(round, 'accepted'));
  return [
    round,
    isDecided ? { type: 'decided', charter, isRequested } : waitOrRefuse(round, charter),
  ];
}

/** Keeps waiting while a quorum is still possible. */
function waitOrRefuse(round: CharterRound, electorate: Electorate): RoundStep {
  const no = zonesAnswering(round, 'unable', 'heard');
  const voters = votersOf(electorate);
  if (isQuorum(electorate, new Set(voters.filter((zone) => !no.has(zone))))) return WAIT;
  return { type: 'refused', error: refusalOf(round, voters) };
}

function refusalOf({ answers }: CharterRound, voters: readonly string[]): SkeinError {
  const reachable = new Set(
    [...answers.values()].flatMap((one) => (one.type === 'heard' ? one.zones : [])),
  );
  if (reachable.size > 0) {
    const zones = [...reachable].join(' and ');
    const sentence = `zone ${zones} is the home zone of these namespaces and was reachable recently: only that zone can hand them over`;
    return new SkeinError('conflict', sentence);
  }
  const causes = voters.flatMap((zone) => {
    const response = answers.get(zone);
    return response?.type === 'unable' ? [`${zone} (${response.why})`] : [];
  });
  const sentence = `no quorum of voting zones; missing ${causes.join(' and ')}: try again when they are available. If most of them are permanently lost, run: skein zones recover`;
  const needsEvidence = [...answers.values()].some(
    (one) => one.type === 'unable' && isNotFenced(one),
  );
  return new SkeinError('unavailable', sentence, needsEvidence ? { reason: NOT_FENCED } : {});
}
