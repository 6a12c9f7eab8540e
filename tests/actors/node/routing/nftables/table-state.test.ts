// What is written of a table: only what changed, together, and in an order that nft takes.

import assert from 'node:assert/strict';
import type { RuleSection } from '../../../../../actors/node/routing/nftables/ruleset.ts';
import { createTableState } from '../../../../../actors/node/routing/nftables/table-state.ts';

const part: RuleSection = {
  sets: () => ({
    'map services': 'type ipv4_addr . inet_proto . inet_service : verdict;',
    'set members': 'type ipv4_addr;',
  }),
  chains: () => ({ lead: ['ip daddr . meta l4proto . th dport vmap @services'] }),
  hooks: () => ({ arrive: ['jump lead'] }),
};

const service = (key: string, value: string) =>
  ({ type: 'element', in: 'services', key, value }) as const;
const pick = (name: string, ...rules: string[]) => ({ type: 'chain', name, rules }) as const;

describe('an nftables table', () => {
  it('writes only what differs from what the kernel has', () => {
    const table = createTableState('ip', [part]);
    const web = '10.96.0.9 . tcp . 80';
    table.change([pick('pick-1', 'accept'), service(web, 'goto pick-1')]);
    assert.deepEqual(table.changes(), [
      'add chain ip skein pick-1',
      'flush chain ip skein pick-1',
      'add rule ip skein pick-1 accept',
      `add element ip skein services { ${web} : goto pick-1 }`,
    ]);
    table.change([pick('pick-1', 'accept'), service(web, 'drop'), service(web, 'goto pick-1')]);
    assert.deepEqual(table.changes(), []);
    table.change([service(web, 'drop'), { type: 'element', in: 'members', key: '10.0.0.1' }]);
    assert.deepEqual(table.changes(), [
      `delete element ip skein services { ${web} }`,
      `add element ip skein services { ${web} : drop }`,
      'add element ip skein members { 10.0.0.1 }',
    ]);
  });

  it('leaves out what was refused, but not what has changed since it was tried', () => {
    const table = createTableState('ip', [part]);
    const web = { ...service('10.96.0.9 . tcp . 80', 'nonsense'), of: 'default/web' };
    const refused = ['chain a', 'chain b', 'default/web'];
    table.change([pick('a', 'nonsense'), pick('b', 'nonsense'), web]);
    table.trial();
    table.change([pick('a', 'accept'), { ...web, value: 'drop' }]);
    table.leaveOut(refused);
    assert.match(table.whole(), /10\.96\.0\.9[^]*chain a \{\n +accept\n[^]*chain b \{\n +drop\n/);
    table.trial();
    table.leaveOut(refused);
    assert.doesNotMatch(table.whole(), /10\.96\.0\.9|accept/);
  });

  it('still removes a set that goes while others are being removed', () => {
    const table = createTableState('ip', [part]);
    const names = ['one', 'other'];
    const holds = 'type ipv4_addr;';
    table.change(names.map((name) => ({ type: 'set', name, holds }) as const));
    table.changes();
    table.change([{ type: 'no-set', name: 'one' }]);
    table.changes();
    assert.deepEqual(table.leftovers(), ['delete set ip skein one']);
    table.change([{ type: 'no-set', name: 'other' }]);
    table.swept();
    table.changes();
    assert.deepEqual(table.leftovers(), ['delete set ip skein other']);
  });

  it('removes chains and sets later, and keeps those that are wanted again', () => {
    const table = createTableState('ip', [part]);
    const set = { type: 'set', name: 'pods-1', holds: 'type ipv4_addr;' } as const;
    table.change([set, pick('a', 'ip saddr @pods-1 accept'), pick('b', 'drop')]);
    table.changes();
    const ends = [
      { type: 'no-chain', name: 'a' },
      { type: 'no-chain', name: 'b' },
    ] as const;
    table.change([...ends, { type: 'no-set', name: 'pods-1' }]);
    assert.deepEqual(table.changes(), []);
    table.change([pick('b', 'drop')]);
    assert.equal(table.changes()[0], 'add chain ip skein b');
    const leftovers = [
      'flush chain ip skein a',
      'delete chain ip skein a',
      'delete set ip skein pods-1',
    ];
    assert.deepEqual(table.leftovers(), leftovers);
    table.swept();
    assert.deepEqual(table.leftovers(), []);
  });

  it('can be printed whole, after which nothing is left to write', () => {
    const table = createTableState('ip6', [part]);
    table.change([pick('pick-1', 'accept'), service('fd00::1 . tcp . 80', 'goto pick-1')]);
    const whole = table.whole();
    assert.match(whole, /^add table ip6 skein\ndelete table ip6 skein\ntable ip6 skein \{\n/);
    assert.match(whole, /elements = \{ fd00::1 \. tcp \. 80 : goto pick-1 \};/);
    assert.match(
      whole,
      /chain arrive \{\n {4}type nat hook prerouting priority -110;\n {4}jump lead/,
    );
    assert.deepEqual(table.changes(), []);
  });
});
