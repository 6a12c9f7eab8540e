import assert from 'node:assert/strict';
import { membershipEnding } from '../../../actors/zone/pki/membership-ending.ts';
import { peerKey } from '../../../actors/zone/pki/records.ts';
import { leaveZone } from '../../../actors/peer/leaving.ts';
import type { Store } from '../../../consensus/index.ts';
import { failed, ok, SkeinError, spawnLoop } from '../../../runtime/index.ts';
import { spawnOn } from '../../runtime/simulated-system.ts';
import { peerText } from '../objects/stored-values.ts';
import { createSimulation } from '../../runtime/simulator/simulation.ts';

describe('a peer that leaves', () => {
  it('is refused while it is the last that can run pods, and says what to do', async () => {
    const { clock } = createSimulation(1).peer('a');
    const leave = (learners: readonly string[], alive: readonly string[]) =>
      leaveZone(
        'a',
        {
          objects: {},
          store: { status: () => ({ voters: ['a'], learners, witnesses: ['w'] }) },
          zoneLog: {},
          mesh: {
            self: 'a',
            members: () => [],
            member: (peer: string) => ({
              status: alive.includes(peer) ? 'alive' : 'dead',
              facts: { name: `peer-${peer}` },
            }),
          },
        } as unknown as Parameters<typeof leaveZone>[1],
        { handle: () => assert.fail('no pod is evicted') },
        clock,
      );
    const alone = await leave([], []);
    assert.ok(!alone.ok && alone.error.code === 'forbidden');
    const witnessed = await leave(['w'], ['w']);
    assert.ok(!witnessed.ok && witnessed.error.code === 'forbidden');
    assert.match(witnessed.error.message, /witnesses, which run no pods: join another peer first/);
    const bereft = await leave(['w', 'b'], ['w']);
    assert.ok(!bereft.ok && bereft.error.code === 'unavailable');
    assert.match(bereft.error.message, /\(peer-b\): bring one back/);
  });

  it('is eventually recorded as gone, whatever happens to the first attempt', async () => {
    const simulation = createSimulation(1);
    const { clock } = simulation.peer('a');
    const key = peerKey('b');
    const kv = {
      key,
      value: peerText({ peer: 'b', name: 'b', admittedAtMs: 0 }),
      modRevision: 3,
    };
    let tries = 0;
    let ended = '';
    const store = {
      view: { get: () => kv, range: () => ({ kvs: [] }) },
      status: () => ({ role: 'leader' }),
      onStatus: (inspect: () => void) => {
        clock.setTimer(1, inspect);
        return () => undefined;
      },
      transact: ({ success }: Parameters<Store['transact']>[0]) => {
        if (++tries === 1) return Promise.resolve(failed(new SkeinError('timeout', 'no leader')));
        const [put] = success;
        if (put?.type === 'put') ended = put.value;
        return Promise.resolve(ok({ succeeded: true, revision: 4, responses: [] }));
      },
    } as unknown as Store;
    const mesh = {
      members: () => [{ peer: 'b', status: 'left', incarnation: 1 }],
      onMember: () => () => undefined,
    };
    const { stop } = spawnLoop(
      spawnOn(simulation.peer('leader')),
      'ending',
      membershipEnding(store, mesh as never),
    );
    assert.ok(await simulation.run({ until: () => ended !== '', limitMs: 10_000 }));
    assert.match(ended, /endedAtMs/);
    stop();
  });
});
