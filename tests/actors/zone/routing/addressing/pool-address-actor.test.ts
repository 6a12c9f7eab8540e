// A machine that cannot take an address of the pool leaves it to another, at once or when it does not keep it.

import assert from 'node:assert/strict';
import { poolAddressActor } from '../../../../../actors/zone/routing/addressing/pool-address-actor.ts';
import { createActorSystem, failed, ok, SkeinError } from '../../../../../runtime/index.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';

describe('a machine that cannot take an address', () => {
  /** How often it tried until it gave up, when so many attempts succeed at first. */
  async function attemptsAfter(successes: number): Promise<number> {
    const simulation = createSimulation('address');
    const { clock, random, dispatcher } = simulation.peer('a');
    const log = createRingLogger(clock);
    const onFailure = (path: string, why: Error): void => assert.fail(`${path}: ${why.message}`);
    const system = createActorSystem({ peer: 'a', clock, random, log, dispatcher, onFailure });
    let attempts = 0;
    const given: string[] = [];
    system.spawn('address', poolAddressActor, {
      address: '192.0.2.50',
      announcer: {
        canHold: () => true,
        hold: (_address, seconds) => {
          // The last words of a machine that had it.
          if (seconds < 20) return Promise.resolve(ok(undefined));
          attempts++;
          const why = new SkeinError('unavailable', 'there is no program ip');
          return Promise.resolve(attempts <= successes ? ok(undefined) : failed(why));
        },
        announce: () => undefined,
      },
      giveUp: (why) => void given.push(why),
      mayServe: () => true,
      onChange: () => () => undefined,
    });
    await simulation.run({ untilMs: 60_000 });
    assert.deepEqual(given, ['there is no program ip']);
    return attempts;
  }

  it('gives it up at once', async () => assert.equal(await attemptsAfter(0), 1));

  it('gives up an address that it held before the kernel expires it', async () =>
    assert.equal(await attemptsAfter(2), 5));
});

describe('a machine that was paused', () => {
  it('does not take its address back from another machine', async () => {
    const simulation = createSimulation('address');
    const peer = simulation.peer('a');
    const { clock, random, dispatcher } = peer;
    const log = createRingLogger(clock);
    const onFailure = (path: string, why: Error): void => assert.fail(`${path}: ${why.message}`);
    const system = createActorSystem({ peer: 'a', clock, random, log, dispatcher, onFailure });
    const done: string[] = [];
    system.spawn('address', poolAddressActor, {
      address: 'fd00::50',
      announcer: {
        canHold: () => true,
        hold: () => {
          done.push('held');
          return Promise.resolve(ok(undefined));
        },
        announce: () => void done.push('announced'),
      },
      giveUp: (why) => assert.fail(why),
      mayServe: () => true,
      onChange: () => () => undefined,
    });
    await simulation.run({ untilMs: 5_000 });
    assert.ok(done.includes('held') && done.includes('announced'));
    peer.freeze();
    await simulation.run({ untilMs: 70_000 });
    done.length = 0;
    peer.resume();
    await simulation.run({ untilMs: 140_000 });
    assert.deepEqual(done, []);
  });
});
