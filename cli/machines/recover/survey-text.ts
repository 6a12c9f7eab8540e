// Prints the contents of a stopped replica's Raft log, and the writes that a recovery may lose.

import type { Member, Survey } from '../../../consensus/index.ts';
import type { StoppedPeer } from './stopped-peer.ts';

const named = (names: ReadonlyMap<string, string>, { replica, peer, isSelf }: Member): string => {
  const name = peer === undefined ? `replica ${replica}` : (names.get(peer) ?? peer);
  return isSelf ? `${name} (this one)` : name;
};

/** Formats the survey for people. */
export function surveyText({ survey, state, changedAt, epoch }: StoppedPeer): string {
  const list = (members: readonly Member[]): string =>
    members
      .map((member) => named(state.names, member))
      .sort()
      .join(', ') || 'none';
  const { replica, term, lastEntry, commit, revision, voters, votersOutgoing, learners } = survey;
  const lines: readonly (readonly [string, string])[] = [
    ['Replica', String(replica)],
    ['Epoch', epoch],
    ['Term', String(term)],
    ['Last entry', `term ${lastEntry.term}, index ${lastEntry.index}`],
    ['Committed', `up to index ${commit}, as far as this replica knows`],
    ['Revision', String(revision)],
    ['Objects', `${state.objects} (${state.keys} keys)`],
    ['Voters', list(voters)],
    ...(votersOutgoing.length === 0 ? [] : [['Voters before', list(votersOutgoing)] as const]),
    ['Learners', list(learners)],
    ['Authority', authorityText(survey, state)],
    ['Secrets', secretsText(survey, state)],
    [
      'Last write',
      changedAt === undefined ? 'unknown' : `${changedAt.toISOString()}, from file timestamps`,
    ],
  ];
  const facts = lines.map(([label, value]) => `${`${label}:`.padEnd(15)}${value}\n`).join('');
  return `${facts}\n${[keptText(survey), lostText(survey, list), adviceText].join('\n\n')}\n`;
}

/**
 * Whether this peer holds the certificate authority. Without it, a recovered zone runs but cannot admit new members.
 */
function authorityText(survey: Survey, state: StoppedPeer['state']): string {
  const self = selfIn(survey);
  return self?.peer !== undefined && state.holdsAuthority(self.peer)
    ? 'here'
    : 'not here: a zone recovered from this peer cannot admit members or renew certificates; recover on a peer that has the certificate authority, if one is left';
}

const selfIn = ({ voters, votersOutgoing, learners }: Survey): Member | undefined =>
  [...voters, ...votersOutgoing, ...learners].find(({ isSelf }) => isSelf);

function secretsText(survey: Survey, state: StoppedPeer['state']): string {
  const self = selfIn(survey);
  return self?.peer !== undefined && state.opensSecrets(self.peer)
    ? 'can be decrypted here'
    : 'cannot be decrypted here until a former voter or an administrator’s machine is back; recover on one of those, if one is left';
}

function keptText({ lastEntry, commit }: Survey): string {
  const unsure = lastEntry.index - commit;
  if (unsure === 0) return 'Kept: all entries of this replica; all are known to be committed.';
  const entries = unsure === 1 ? '1 entry' : `${unsure} entries`;
  return (
    `Kept: all entries of this replica, including ${entries} not known to be committed, which may\n` +
    'have been acknowledged.'
  );
}

/** Names the other voters that could have acknowledged a write without this replica. */
function lostText(survey: Survey, list: (members: readonly Member[]) => string): string {
  const { voters, votersOutgoing } = survey;
  const quorum = Math.floor(voters.length / 2) + 1;
  const others = voters.filter(({ isSelf }) => !isSelf);
  const isOutgoing = votersOutgoing.some(({ isSelf }) => isSelf);
  const isNeeded =
    (others.length < quorum && others.length < voters.length) ||
    (isOutgoing && votersOutgoing.length === 1);
  if (isNeeded) return 'Lost: nothing. No write was acknowledged without this replica.';
  const quorumText = quorum === others.length ? list(others) : `any ${quorum} of ${list(others)}`;
  return (
    `Lost: any writes that the others acknowledged after their last contact with this replica. ${quorumText}\n` +
    'formed a quorum without it.'
  );
}

const adviceText =
  'Run this on every surviving peer, and recover on only one: the peer whose last entry has the highest\n' +
  'term and, among equal terms, the highest index.';
