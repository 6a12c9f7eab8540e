// Gossip keeps the field names of released peers on the wire.

import assert from 'node:assert/strict';
import { decodeGossip, encodeGossip, type GossipMessage } from '../../mesh/gossip-message.ts';
import { ok, unpack } from '../../runtime/index.ts';

const PAIRS: readonly (readonly [GossipMessage, wire: object])[] = [
  [
    { type: 'ping', seq: 1, updates: [] },
    { type: 'ping', seq: 1, news: [] },
  ],
  [
    { type: 'updates', updates: [] },
    { type: 'news', news: [] },
  ],
  [
    { type: 'facts-hash', hash: 2, updates: [] },
    { type: 'facts-hash', hash: 2, news: [] },
  ],
  [
    { type: 'facts-delta', deltas: [], isChanged: true },
    { type: 'facts-delta', deltas: [], isNews: true },
  ],
];

describe('a gossip message', () => {
  it('has the released names on the wire, and its own after decoding', () => {
    for (const [message, wire] of PAIRS) {
      const frame = encodeGossip(message);
      assert.deepEqual(unpack(frame.subarray(1)), wire);
      assert.deepEqual(decodeGossip(frame), ok(message));
    }
  });
});
