// When nftables rules are written: in batches, only the changes, and everything again after a failure.

import assert from 'node:assert/strict';
import { ruleSections } from '../../../../../actors/node/routing/nftables/rule-sections.ts';
import type { NftProgram } from '../../../../../actors/node/routing/nftables/nft-port.ts';
import { createRulesetWriter } from '../../../../../actors/node/routing/nftables/ruleset-writer.ts';
import { failed, ok, SkeinError } from '../../../../../runtime/index.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';

function start() {
  const simulation = createSimulation(1);
  const { clock } = simulation.peer('a');
  const written: string[] = [];
  let refusals = 0;
  const program: NftProgram = {
    write: (commands) => {
      written.push(commands);
      const isRefused = refusals > 0;
      if (isRefused) refusals--;
      return Promise.resolve(
        isRefused ? failed(new SkeinError('unavailable', 'no')) : ok(undefined),
      );
    },
    close: () => undefined,
  };
  const log = createRingLogger(clock, 10);
  const families = ['ip', 'ip6'] as const;
  const writer = createRulesetWriter({ program, sections: ruleSections, families, clock, log });
  const pass = (ms: number) => simulation.run({ untilMs: simulation.nowMs() + ms });
  const refuse = (times: number): void => void (refusals = times);
  return { pass, writer, written, refuse, log };
}

const chain = (name: string) => ({ type: 'chain', name, rules: ['accept'] }) as const;

describe('the nftables ruleset writer', () => {
  it('writes the whole table once all parts have synced, then only changes', async () => {
    const { pass, writer, written } = start();
    writer.change('ip', [chain('a')]);
    writer.change('ip6', [chain('b')]);
    const loaded = writer.settled();
    assert.deepEqual(written, []);
    await pass(1_000);
    assert.ok((await loaded).ok);
    assert.equal(written.length, 1);
    assert.match(written[0]!, /chain a \{[\s\S]*table ip6 skein[\s\S]*chain b \{/);
    writer.change('ip', [chain('c')]);
    writer.change('ip', [chain('d')]);
    assert.ok((await writer.settled()).ok);
    assert.equal(written.length, 2);
    assert.match(written[1]!, /add rule ip skein c accept; add rule ip skein d accept$/);
  });

  it('leaves the rules of an earlier run until all parts have synced', async () => {
    const { pass, writer, written, log } = start();
    const [tellPods, tellServices] = [writer.expect('pods'), writer.expect('Services')];
    writer.change('ip', [chain('a')]);
    await pass(5_000);
    tellPods();
    await pass(2_000);
    assert.deepEqual(written, [
      'add element ip skein here { tcp }; add element ip6 skein here { tcp }',
    ]);
    tellServices();
    writer.change('ip', [chain('b')]);
    await pass(1_000);
    assert.equal(written.length, 2);
    assert.match(written[1]!, /chain a \{[\s\S]*chain b \{/);
    assert.equal(log.lines().length, 0);
  });

  it('does not wait if there are no earlier rules, and never waits indefinitely', async () => {
    const first = start();
    first.refuse(1);
    first.writer.expect('pods');
    first.writer.change('ip', [chain('a')]);
    await first.pass(1_000);
    assert.match(first.written[1]!, /^add table ip skein/);
    const second = start();
    second.writer.expect('pods');
    second.writer.change('ip', [chain('a')]);
    await second.pass(20_000);
    assert.match(second.written[1]!, /^add table ip skein/);
    assert.match(JSON.stringify(second.log.lines()), /before routing has synced.*ms for pods/);
  });

  it('waits for a large part as long as it makes progress', async () => {
    const { pass, writer, written } = start();
    let loaded = 0;
    writer.expect('Services', () => loaded);
    writer.change('ip', [chain('a')]);
    for (; loaded < 10; loaded++) await pass(6_000);
    assert.equal(written.length, 1);
    await pass(21_000);
    assert.match(written[1]!, /^add table ip skein/);
  });

  it('rewrites everything when a change fails or the table is gone, and logs that', async () => {
    const { pass, writer, written, refuse, log } = start();
    writer.change('ip', [chain('a')]);
    await pass(1_000);
    refuse(1);
    writer.change('ip', [chain('b')]);
    assert.ok((await writer.settled()).ok);
    assert.match(written[2]!, /^add table ip skein\n/);
    refuse(1);
    await pass(6_000);
    assert.match(written[3]!, /^add element ip skein here \{ tcp \}; add element ip6 skein here/);
    assert.match(written[4]!, /^add table ip skein\n/);
    refuse(2);
    writer.change('ip', [chain('c')]);
    const settled = await writer.settled();
    assert.equal(settled.ok ? '' : settled.error.message, 'no');
    await pass(6_000);
    assert.ok((await writer.settled()).ok);
    assert.equal(log.lines().length, 5);
  });
});
