// Leader election (paper section 5.2, thesis section 9.6).
//
//                 no leader heard for            a quorum            a quorum
//                 an election timeout            would vote          voted
//   [ follower ] -----------------> [ pre-candidate ] --> [ candidate ] --> [ leader ]
//       ^   |                              |                   |              |
//       |   +-- timeout-now: skips pre-vote ------------------>+              |
//       +---- a leader of this term, a quorum of noes, a higher term, ... ----+
//              ... no quorum heard for an election timeout, removed from the voters
//
// A pre-vote asks first and changes no term, so a replica that was cut off disturbs nobody when it returns.

import { isVoter, membersOf } from './conf-change/draft.ts';
import {
  currentElectionTicks,
  drawElectionTimeout,
  envelope,
  isPromotable,
  knownCommit,
  learnCommit,
  send,
  type RaftCore,
} from './core.ts';
import { becomeFollower, resetRole } from './roles.ts';
import { becomeLeader } from './leader.ts';
import { hasUnappliedConf } from './membership.ts';
import type { PreVote, PreVoteReply, Vote, VoteReply } from './messages.ts';
import { voteResult } from './quorum/joint.ts';
import { logEnd } from './raft-log.ts';
import { abandonReads } from './read-queue.ts';

/** pre-vote: ask first. vote: an election at once, in the next term. transfer: the same, at the leader's request. */
type Campaign = 'pre-vote' | 'vote' | 'transfer';

/**
 * Counts down to a campaign. A replica with `isReluctant` set gives all other voters time to campaign first, so it
 * leads only if no other voter can.
 */
export function tickElection(core: RaftCore): void {
  core.electionElapsed++;
  const extraTicks = core.isReluctant ? 2 * core.config.electionTicks : 0;
  // An early campaign follows a verdict of the failure detector, which has already allowed for lag.
  const factor = core.hurriedCampaigns > 0 ? 1 : core.timeoutFactor;
  const timeout = (core.electionTimeout + extraTicks) * factor;
  if (core.electionElapsed < timeout || !isPromotable(core)) return;
  core.electionElapsed = 0;
  campaign(core, 'pre-vote');
}

/**
 * How many campaigns start early after the leader is suspected. One campaign may lose to another voter's, and the limit
 * stops a replica with a slow disk from campaigning forever.
 */
const HURRIED_CAMPAIGNS = 3;

/**
 * Called when the failure detector suspects the leader. If a heartbeat is missing too, campaigns soon and supports
 * other candidates. One mistaken voter changes nothing, because a pre-vote needs a majority that has also lost contact
 * with the leader or suspects it (thesis section 9.6).
 */
export function suspectLeader(core: RaftCore): void {
  const { role, leader, leaderContact, now, config } = core;
  const isLeaderQuiet = now - leaderContact > config.heartbeatTicks;
  if (role !== 'follower' || leader === 0 || core.hurriedCampaigns > 0 || !isLeaderQuiet) return;
  core.hurriedCampaigns = HURRIED_CAMPAIGNS;
  core.suspectedLeader = leader;
  drawElectionTimeout(core);
}

/** Campaigns, unless this replica leads, has no vote, or must first apply a change of the configuration. */
export function campaign(core: RaftCore, kind: Campaign): void {
  if (core.role === 'leader' || !isPromotable(core) || hasUnappliedConf(core)) return;
  if (kind === 'pre-vote') askForPreVotes(core);
  else askForVotes(core, kind === 'transfer');
}

function askForPreVotes(core: RaftCore): void {
  abandonReads(core);
  core.role = 'pre-candidate';
  core.leader = 0;
  core.votes = new Map([[core.config.id, true]]);
  core.hurriedCampaigns = Math.max(0, core.hurriedCampaigns - 1);
  drawElectionTimeout(core);
  const { index, term } = logEnd(core.log);
  for (const to of votersBesides(core)) {
    const header = { ...envelope(core, to), term: core.term + 1 };
    const log = { lastIndex: index, lastTerm: term, ...knownCommit(core) };
    send(core, { ...header, type: 'pre-vote', ...log });
  }
  tallyVotes(core);
}

/**
 * Enters the next term and votes for itself. Term and vote must be on disk before votes are requested and before its
 * own vote counts. So its vote is sent as a reply to itself, which waits for the disk like all vote replies.
 */
function askForVotes(core: RaftCore, isTransfer: boolean): void {
  resetRole(core, core.term + 1);
  core.role = 'candidate';
  core.vote = core.config.id;
  const { index, term } = logEnd(core.log);
  const own = { ...envelope(core, core.config.id), ...knownCommit(core) };
  send(core, { ...own, type: 'vote-reply', granted: true });
  for (const to of votersBesides(core)) {
    const log = { lastIndex: index, lastTerm: term, ...knownCommit(core) };
    send(core, { ...envelope(core, to), type: 'vote', ...log, isTransfer });
  }
}

function votersBesides(core: RaftCore): number[] {
  const { conf, config } = core;
  return membersOf(conf).filter((id) => id !== config.id && isVoter(conf, id));
}

/**
 * Answers a request for a vote or a pre-vote. Learners answer too: a learner may have been promoted without knowing it
 * yet, and without its vote no leader might be elected to inform it.
 */
export function stepVoteRequest(core: RaftCore, message: Vote | PreVote): void {
  const { rules } = core;
  learnCommit(core, message.commit, message.commitTerm);
  const header = { ...envelope(core, message.from), ...knownCommit(core) };
  const isAhead = message.type === 'pre-vote' && message.term > core.term;
  const mayVote = isAhead || rules.mayVoteFor(core.vote, core.leader, message.from);
  const theirs = { index: message.lastIndex, term: message.lastTerm };
  const granted = mayVote && rules.isUpToDate(theirs, logEnd(core.log));
  if (message.type === 'pre-vote') {
    const term = granted ? message.term : core.term;
    send(core, { ...header, term, type: 'pre-vote-reply', granted });
    return;
  }
  if (granted) {
    core.vote = message.from;
    core.electionElapsed = 0;
  }
  send(core, { ...header, type: 'vote-reply', granted });
}

/**
 * Whether a vote request arrives too soon after the leader's last message. It is then ignored, whatever its term, so
 * that removed or partly connected replicas cannot depose a leader that serves its quorum (thesis section 4.2.3).
 */
export function isTooSoon(core: RaftCore, message: Vote | PreVote): boolean {
  if (message.type === 'vote' && message.isTransfer) return false;
  if (core.role === 'leader') return true;
  if (core.hurriedCampaigns > 0) return false;
  return core.leader !== 0 && core.now - core.leaderContact < currentElectionTicks(core);
}

/** Counts an answer to the current campaign; answers to earlier ones are dropped. */
export function stepVoteReply(core: RaftCore, message: VoteReply | PreVoteReply): void {
  learnCommit(core, message.commit, message.commitTerm);
  if (core.role !== 'leader' && core.role !== 'follower' && hasUnappliedConf(core)) {
    // The configuration has changed during the campaign.
    return becomeFollower(core, core.term, 0);
  }
  const role = message.type === 'vote-reply' ? 'candidate' : 'pre-candidate';
  if (core.role !== role) return;
  if (message.type === 'pre-vote-reply' && message.granted && message.term !== core.term + 1) {
    return;
  }
  if (!core.votes.has(message.from)) core.votes.set(message.from, message.granted);
  tallyVotes(core);
}

function tallyVotes(core: RaftCore): void {
  const result = voteResult(core.conf, (id) => core.votes.get(id));
  if (result === 'lost') becomeFollower(core, core.term, 0);
  else if (result === 'won') {
    if (core.role === 'pre-candidate') askForVotes(core, false);
    else becomeLeader(core);
  }
}
