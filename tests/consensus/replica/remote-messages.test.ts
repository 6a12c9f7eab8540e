// What an admitted peer may send to a replica: no messages under another identity, and no malformed ones that would
// stop it.

import type { Sender } from '../../../consensus/replica/protocol.ts';
import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { replicaProtocol } from '../../../consensus/replica/replica-protocol.ts';
import { formatAddress, receiverChecksOf } from '../../../runtime/index.ts';
import { pass, settled, until } from './zone-steps.ts';
import { createZone, type Member, type SimulatedZone } from './zone.ts';

const { schema: faultOf } = receiverChecksOf(replicaProtocol);

const liar = { replica: 77, peer: 'liar', epoch: 1, life: 1 };

const junk = fc.constantFrom<unknown>(
  undefined,
  null,
  -1,
  0.5,
  NaN,
  2 ** 53,
  'text',
  true,
  {},
  [null],
  ['a'],
  [{}],
  new Uint8Array([255, 255]),
);

const envelope = { from: liar.replica, term: 1 };
const conf = { voters: [1], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
const raftMessages: readonly Record<string, unknown>[] = [
  { ...envelope, type: 'append', prevIndex: 0, prevTerm: 0, entries: new Uint8Array(), commit: 0 },
  { ...envelope, type: 'commit', prevIndex: 0, prevTerm: 0, commit: 0 },
  { ...envelope, type: 'append-accepted', index: 1 },
  { ...envelope, type: 'append-rejected', prevIndex: 1, hintIndex: 1, hintTerm: 1 },
  { ...envelope, type: 'heartbeat', commit: 0, readRound: 0 },
  { ...envelope, type: 'heartbeat-reply', readRound: 0 },
  { ...envelope, type: 'install-snapshot', meta: { index: 1, term: 1, conf } },
  { ...envelope, type: 'read-index', contexts: [1] },
  { ...envelope, type: 'read-index-reply', contexts: [1], index: 1 },
  { ...envelope, type: 'read-index-refused', contexts: [1] },
];

/** A Raft message of which one field is nonsense. */
const broken = fc
  .tuple(fc.constantFrom(...raftMessages), junk, fc.nat())
  .map(([message, value, at]) => {
    const fields = Object.keys(message).filter((field) => field !== 'type' && field !== 'from');
    return { ...message, [fields[at % fields.length]!]: value };
  });

describe('a replica and a peer that lies', () => {
  let zone: SimulatedZone;
  let victim: Member;
  /** How each peer was heard to name itself. */
  const senders = new Map<string, Sender>();

  const deliver = (from: string, message: unknown): string | undefined =>
    victim.system.deliver(from, formatAddress({ peer: 'a', path: replicaProtocol.path }), message);

  beforeEach(async () => {
    senders.clear();
    zone = createZone(7);
    zone.setTap((_to, message) => {
      const { from } = message as { readonly from: Sender };
      senders.set(from.peer, from);
    });
    victim = await settled(zone, zone.start('a', true));
    await settled(zone, zone.start('b'));
    await until(zone, () => victim.zone.store.status().learners.length === 1);
    assert.deepEqual([...senders.keys()].sort(), ['a', 'b']);
  });

  it('rejects messages that claim to be from another peer or another replica', () => {
    const leave = { type: 'leave', from: { ...liar, peer: 'b' } };
    assert.match(deliver('liar', leave)!, /liar claims to be b/);
    const vote = { type: 'timeout-now', from: 5, to: 1, term: 9 };
    const raft = { type: 'raft', from: liar, messages: [vote] };
    assert.match(deliver('liar', raft)!, /not from their sender/);
    assert.equal(victim.system.counters().refusedMessages, 2);
  });

  it('is not removed when another peer claims that it is leaving', async () => {
    const spoken = senders.get('b')!;
    const before = victim.zone.store.status().revision;
    // The sender uses its own peer name with another peer's replica id.
    assert.equal(deliver('liar', { type: 'leave', from: { ...spoken, peer: 'liar' } }), undefined);
    await pass(zone, 2_000);
    assert.equal(victim.zone.store.status().revision, before);
    // What b says itself counts.
    assert.equal(deliver('b', { type: 'leave', from: spoken }), undefined);
    await until(zone, () => victim.zone.store.status().revision > before, 5_000);
  });

  it('survives any malformed Raft message', async () => {
    await fc.assert(
      fc.property(fc.array(broken, { maxLength: 4 }), async (messages) => {
        const to = senders.get('a')!.replica;
        const addressed = messages.map((message) => ({ to, ...message }));
        deliver('liar', { type: 'raft', from: liar, messages: addressed });
        await pass(zone, 1);
        assert.deepEqual(zone.failures, []);
      }),
      { numRuns: 300 },
    );
    assert.ok(victim.system.counters().living > 0);
  });

  it('has a schema that rejects all malformed messages and never throws', async () => {
    const types = ['raft', 'hand-over', 'refused', 'join', 'renew', 'snapshot-chunk', 'toString'];
    await fc.assert(
      fc.property(
        fc.constantFrom(...types),
        junk,
        fc.dictionary(fc.string(), junk),
        (type, value, rest) => {
          assert.notEqual(faultOf(value), undefined);
          const message = {
            ...rest,
            type,
            from: liar,
            messages: value,
            writes: value,
            domain: value,
          };
          const fault = faultOf(message);
          if (fault === undefined) assert.ok(type === 'join' && value === 'text', type);
        },
      ),
    );
  });
});
