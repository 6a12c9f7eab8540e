// Until its upgrade is finished, a zone has all its peers as learners. The leader's work must grow no faster than they.

import assert from 'node:assert/strict';
import { defaultRaftConfig } from '../../../consensus/raft/config.ts';
import { emptyConf } from '../../../consensus/raft/conf-change/changer.ts';
import type { Message } from '../../../consensus/raft/messages.ts';
import { createRaft, type Raft } from '../../../consensus/raft/raft.ts';
import { recordReplica } from '../../../consensus/replica/replica-records.ts';
import type { Replica, ReplicaContext } from '../../../consensus/replica/replica.ts';
import { createVoterWatch } from '../../../consensus/replica/voter-watch.ts';
import { considerVoters } from '../../../consensus/replica/voters.ts';
import { encodeCommand } from '../../../consensus/store/command.ts';
import { createStateMachine } from '../../../consensus/store/state-machine.ts';
import { createSeededRandom } from '../../../runtime/index.ts';
import { countCalls } from '../../call-count.ts';

function answerTo(message: Message): readonly Message[] {
  const header = { from: message.to, to: message.from, term: message.term };
  if (message.type === 'append') {
    return [
      { ...header, type: 'append-accepted', index: message.prevIndex + message.entries.length },
    ];
  }
  const isVote = message.type === 'vote' || message.type === 'pre-vote';
  return isVote
    ? [{ ...header, type: `${message.type}-reply`, granted: true, commit: 1, commitTerm: 1 }]
    : [];
}

/** Every other replica answers at once, and the leader handles the answers one by one. */
function settle(raft: Raft): void {
  const answers: Message[] = [];
  for (let at = 0; ; raft.step(answers[at++]!)) {
    while (raft.hasReady()) {
      const { messages, persist, committed } = raft.ready();
      answers.push(...messages.flatMap(answerTo));
      if (persist) raft.persisted(persist.token);
      if (committed.length > 0) raft.applied(committed.at(-1)!.index);
    }
    if (at === answers.length) return;
  }
}

function leaderOf(size: number): Replica {
  const ids = Array.from({ length: size }, (_, i) => i + 1);
  const conf = { ...emptyConf, voters: ids.slice(0, 5), learners: ids.slice(5) };
  const initial = {
    hardState: { term: 1, vote: 0, commit: 1 },
    snapshot: { index: 1, term: 1, conf },
    entries: [],
  };
  const raft = createRaft({ ...defaultRaftConfig, id: 1 }, createSeededRandom(1), initial);
  raft.campaign();
  settle(raft);
  const machine = createStateMachine();
  const senderOf = (id: number): Replica['self'] => ({
    replica: id,
    peer: `p${id}`,
    epoch: 1,
    life: 1,
  });
  for (const id of ids) {
    machine.apply(
      id,
      encodeCommand({
        type: 'transaction',
        transaction: recordReplica(senderOf(id), { domain: '' }),
      }),
    );
  }
  const parts: Partial<Replica> = {
    raft,
    machine,
    self: senderOf(1),
    lives: new Map(),
    votersDueMs: 0,
    voterWatch: createVoterWatch(),
    diskSpace: { isShort: false, short: new Set() } as unknown as Replica['diskSpace'],
    isWithdrawn: () => false,
    health: { isAlive: () => true, deadForMs: () => 0 },
  };
  return parts as Replica;
}

const context = { clock: { monotonicMs: () => 1 } } as ReplicaContext;

describe('the work of a leader with five times the learners', () => {
  const works: Readonly<Record<string, (leader: Replica) => void>> = {
    'a write': ({ raft }) => {
      raft.propose([new Uint8Array(10)]);
      settle(raft);
    },
    'the check of the voters': (leader) => considerVoters(leader, context),
  };
  for (const [name, work] of Object.entries(works)) {
    it(`grows at most sevenfold for ${name}`, async () => {
      const [small, large] = [leaderOf(100), leaderOf(500)];
      const [few, many] = [
        await countCalls(() => work(small)),
        await countCalls(() => work(large)),
      ];
      assert.ok(few > 100 && many < 7 * few, `${few} calls, then ${many}`);
    });
  }
});
