// A light peer finds a full peer although all of them are overloaded.

import assert from 'node:assert/strict';
import { Duplex } from 'node:stream';
import { followFullPeers } from '../../../actors/light-peers/full-peer-link.ts';
import { createPartialReplica } from '../../../consensus/index.ts';
import type { Member } from '../../../mesh/index.ts';
import { ok, wait } from '../../../runtime/index.ts';
import { createVirtualTime } from '../../consensus/log/virtual-time.ts';
import { createRingLogger } from '../../runtime/simulator/ring-logger.ts';

const memberOf = (peer: string, isLight: boolean): Member =>
  ({ peer, status: 'alive', facts: { zone: 'default', isLight } }) as Member;

describe("a light peer's link", () => {
  it('waits longer with each attempt if full peers take seconds to accept a stream', async () => {
    const { clock, run } = createVirtualTime();
    let [opened, greeted] = [0, 0];
    const stop = followFullPeers({
      mesh: {
        self: 'light',
        member: (peer) => memberOf(peer, peer === 'light'),
        members: () => ['a', 'b', 'c'].map((peer) => memberOf(peer, false)),
        onMember: () => () => undefined,
        openStream: async () => {
          opened++;
          await wait(clock, 4_000);
          return ok(new Duplex({ read: () => undefined, write: () => void greeted++ }));
        },
      },
      node: 'light',
      slice: createPartialReplica(),
      clock,
      log: createRingLogger(clock, 10),
      updated: () => undefined,
      connected: () => undefined,
    });
    await run(wait(clock, 10_000));
    stop();
    assert.deepEqual({ opened, greeted }, { opened: 3, greeted: 1 });
  });
});
