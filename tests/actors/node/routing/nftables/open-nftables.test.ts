// How the peer looks after the rules of others on its machine.

import assert from 'node:assert/strict';
import { openNftables } from '../../../../../actors/node/routing/nftables/open-nftables.ts';
import { FIRST_NETWORK } from '../../../../../actors/objects/routing/zone-network.ts';
import { ok } from '../../../../../runtime/index.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';

describe('the firewall of a machine', () => {
  it('is not asked again while it has not answered', async () => {
    const simulation = createSimulation('firewall');
    const { clock } = simulation.peer('a');
    let asked = 0;
    const done = () => Promise.resolve(ok(undefined));
    const machine = {
      program: { write: done, close: () => undefined },
      shell: {
        run: () => undefined,
        // Another program holds the rules from the second time on.
        ask: (command: string) =>
          command.startsWith('nft ') || ++asked === 1
            ? Promise.resolve('')
            : new Promise<string>(() => undefined),
        close: () => undefined,
      },
      choosing: 'numbers',
      hasShortWays: false,
      release: () => undefined,
    } as const;
    const opened = await openNftables(
      () => Promise.resolve(ok(machine)),
      () => FIRST_NETWORK,
      clock,
      createRingLogger(clock),
    );
    opened!.rules.change('ip', [{ type: 'chain', name: 'a', rules: ['accept'] }]);
    await simulation.run({ untilMs: 60_000 });
    assert.equal(asked, 2);
  });
});
