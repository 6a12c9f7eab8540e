// The DNS address has one holder per machine. Another peer takes it when it is free, and logs once that it is waiting.

import assert from 'node:assert/strict';
import { encode } from 'dns-packet';
import { dnsActor } from '../../../../../actors/node/routing/dns/dns-actor.ts';
import { createActorSystem, failed, ok, SkeinError } from '../../../../../runtime/index.ts';
import { FIRST_NETWORK } from '../../../../../actors/objects/routing/zone-network.ts';
import { view } from './cluster-zone.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';

describe('the cluster DNS address', () => {
  it('is bound as soon as it is free, and released at the end', async () => {
    const simulation = createSimulation(1);
    const { clock, random, dispatcher } = simulation.peer('a');
    const log = createRingLogger(clock, 10);
    const system = createActorSystem({
      peer: 'a',
      clock,
      random,
      dispatcher,
      log,
      onFailure: () => undefined,
    });
    const seen: string[] = [];
    const asked: string[] = [];
    system.spawn('dns', dnsActor, {
      view,
      network: FIRST_NETWORK,
      // The machine uses the cluster's own server, too.
      resolvers: () => ({ used: ['10.96.0.10', '192.0.2.53'], behind: [] }),
      sockets: {
        exchange: (server) => {
          asked.push(server);
          return Promise.resolve(undefined);
        },
        listen: (address, answer) => {
          void answer(
            encode({ questions: [{ name: 'example.com', type: 'A' }] }),
            true,
            '10.244.1.2',
          );
          seen.push(address);
          const isTaken = seen.length < 4;
          const close = (): void => void seen.push('closed');
          return Promise.resolve(
            isTaken ? failed(new SkeinError('conflict', 'taken')) : ok({ close }),
          );
        },
      },
    });
    await simulation.run({ untilMs: simulation.nowMs() + 60_000 });
    assert.deepEqual(
      seen,
      Array.from({ length: 4 }, () => '10.96.0.10'),
    );
    assert.deepEqual(new Set(asked), new Set(['192.0.2.53']));
    assert.equal(log.lines().filter(({ level }) => level === 'warn').length, 1);
    let isStopped = false;
    void system.stop().then(() => (isStopped = true));
    await simulation.run({ until: () => isStopped, limitMs: 1_000 });
    assert.equal(seen.at(-1), 'closed');
  });
});
