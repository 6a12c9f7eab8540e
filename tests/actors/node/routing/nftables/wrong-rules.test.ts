// Against the real kernel: rules that it rejects are found and left out, so that all other rules work.

import assert from 'node:assert/strict';
import { createNftProcess } from '../../../../../actors/node/routing/nftables/nft-process.ts';
import { ruleSections } from '../../../../../actors/node/routing/nftables/rule-sections.ts';
import type { NftProgram } from '../../../../../actors/node/routing/nftables/nft-port.ts';
import type { RulesetChange } from '../../../../../actors/node/routing/nftables/ruleset.ts';
import { createRulesetWriter } from '../../../../../actors/node/routing/nftables/ruleset-writer.ts';
import type { RulesetWriter } from '../../../../../actors/node/routing/nftables/ruleset-writer.ts';
import { createSystemClock } from '../../../../../runtime/index.ts';
import { ownNetworkOrSkip } from '../../../../own-network.ts';
import { createRingLogger, type RingLogger } from '../../../../runtime/simulator/ring-logger.ts';

/** The two elements for one Service port: its frontend, and its endpoint. */
const service = (place: number, port: number | string): readonly RulesetChange[] => {
  const [address, of] = [`10.96.1.${place}`, `default/web-${place}:80`];
  const key = `${address} . tcp . ${port}`;
  return [
    { type: 'element', in: 'services', key, value: 'goto one', of },
    { type: 'element', in: 'tcp-sources', key: `${address} . ${port} . 192.0.2.0/24`, of },
  ];
};

describe('a rule that the kernel rejects', function () {
  let program: NftProgram;
  let writer: RulesetWriter;
  let log: RingLogger;

  before(async function () {
    await ownNetworkOrSkip(this, [{ name: 'nftables', holds: '/usr/sbin/nft' }]);
  });
  beforeEach(() => {
    program = createNftProcess(['unshare', '-n', 'nft', '-i']);
    const clock = createSystemClock();
    log = createRingLogger(clock, 20);
    writer = createRulesetWriter({ program, sections: ruleSections, families: ['ip'], clock, log });
    writer.change('ip', [{ type: 'chain', name: 'one', rules: ['accept'] }]);
  });
  afterEach(() => writer.close());

  const settle = async (): Promise<void> => assert.ok((await writer.settled()).ok);
  /** By an attempt to create it: nothing is listed. */
  const isThere = async (place: number, port = 80): Promise<boolean> => {
    const element = `10.96.1.${place} . tcp . ${port} : goto one`;
    const created = await program.write(`create element ip skein services { ${element} }`);
    if (created.ok) await program.write(`delete element ip skein services { ${element} }`);
    return !created.ok;
  };
  const told = (): readonly string[] =>
    log
      .lines()
      .filter(({ message }) => message.startsWith('the kernel rejects'))
      .map((line) => String(line.fields['of']));

  it('is left out with all rules of its owner, logged once, and tried again when it changes', async () => {
    for (let place = 1; place <= 100; place++) writer.change('ip', service(place, 80));
    writer.change('ip', service(7, 'nonsense'));
    await settle();
    assert.deepEqual(told(), ['default/web-7:80']);
    assert.deepEqual([await isThere(6), await isThere(7), await isThere(8)], [true, false, true]);
    writer.change('ip', service(101, 80));
    await settle();
    assert.equal(await isThere(101), true);
    const gone = service(7, 'nonsense') as readonly { in: string; key: string }[];
    writer.change(
      'ip',
      gone.map(({ in: name, key }) => ({ type: 'no-element', in: name, key })),
    );
    await settle();
    assert.equal(await isThere(7), true);
    assert.equal(told().length, 1);
  });

  it('makes its chain drop everything, since that may be a policy', async () => {
    writer.change('ip', [
      { type: 'chain', name: 'bad', rules: ['ip saddr nonsense accept'] },
      { type: 'element', in: 'from-pod', key: '10.244.0.9', value: 'jump bad' },
      ...service(1, 80),
    ]);
    await settle();
    assert.deepEqual(told(), ['chain bad']);
    assert.equal(await isThere(1), true);
    assert.ok((await program.write('delete element ip skein from-pod { 10.244.0.9 }')).ok);
    writer.change('ip', [{ type: 'chain', name: 'bad', rules: ['accept'] }]);
    await settle();
    assert.equal(told().length, 1);
  });
});
