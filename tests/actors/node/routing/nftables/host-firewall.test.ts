// Which rules of a host firewall Skein repeats for Services, and where it puts its own.

import assert from 'node:assert/strict';
import {
  deniedPorts,
  denialsOf,
  nftRules,
} from '../../../../../actors/objects/routing/firewall-denials.ts';
import {
  firewallContent,
  openingCommands,
} from '../../../../../actors/node/routing/nftables/firewall-openings.ts';
import { startFirewallSync } from '../../../../../actors/node/routing/nftables/firewall-sync.ts';
import {
  firewallChains,
  type FirewallChain,
} from '../../../../../actors/objects/routing/host-firewall.ts';
import { ok } from '../../../../../runtime/index.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';

const settings = { pods: ['10.244.0.0/16'], podPort: 7480, trustsLan: false };
const OURS = '-m comment --comment skein -j ACCEPT';
const MARKED = `FORWARD -m mark --mark 0x1000/0x1000 ${OURS}`;
const DENY = '-A INPUT -p tcp -m tcp --dport 5432 -j DROP';
const DENIAL = 'meta l4proto tcp ct original proto-dst 5432 drop';

const chainOf = (...lines: readonly string[]): FirewallChain =>
  firewallChains({ iptables: lines.join('\n') })[0]!;
const repeated = (...lines: readonly string[]): readonly string[] =>
  denialsOf(chainOf(...lines)).flatMap((rule) => nftRules('ip', rule));
const input = (...lines: readonly string[]): readonly string[] =>
  repeated('-P INPUT DROP', ...lines);

describe('the denials of a host firewall', () => {
  it('do not include its defaults', () => {
    const defaults = input(
      '-N ufw-skip-to-policy-input',
      '-A ufw-skip-to-policy-input -j DROP',
      '-A INPUT -p tcp -m tcp --dport 445 -j ufw-skip-to-policy-input',
      '-A INPUT -m conntrack --ctstate INVALID -j DROP',
      '-A INPUT -i eth0 -j DROP',
      '-A INPUT -p tcp -j REJECT --reject-with tcp-reset',
      '-A INPUT -j REJECT',
    );
    assert.deepEqual(defaults, []);
  });

  it('keep the exceptions before them, and nothing after them', () => {
    const allow = '-A INPUT -s 192.0.2.0/24 -m comment --comment "not -j DROP" -j ACCEPT';
    assert.deepEqual(input('-A INPUT -i lo -j ACCEPT', allow, DENY, allow), [
      'ip saddr 192.0.2.0/24 return',
      DENIAL,
    ]);
    assert.deepEqual(input('-A INPUT -j ACCEPT', DENY), []);
  });

  it("apply at floating addresses too if they name the machine's own", () => {
    const rulesFor = (destination: string): readonly string[] => {
      const chain = chainOf('-P INPUT ACCEPT', DENY.replace('-p', `${destination} -p`));
      const [first] = firewallContent('ip', [chain], {
        ...settings,
        primaryAddresses: ['192.0.2.1'],
      });
      return first?.type === 'chain' ? first.rules.slice(1) : ['none'];
    };
    const copy =
      'meta l4proto tcp ct original proto-dst 5432 ct original ip daddr @further-addresses drop';
    assert.deepEqual(
      ['-d 192.0.2.1/32', '-d 192.0.2.0/24', '-d 192.0.2.2/32', '! -d 192.0.2.100/32'].map(
        rulesFor,
      ),
      [[copy], [copy], [], []],
    );
  });

  it('are found through jumps, and behind a chain that returns', () => {
    const jump = '-A INPUT -p tcp -m tcp --dport 5432 -j log';
    assert.deepEqual(input('-N log', '-A log -j LOG', '-A log -j DROP', jump), [DENIAL]);
    const local = ['-N l', '-A l -m addrtype --dst-type LOCAL -j RETURN', '-A l -j DROP'];
    assert.deepEqual(input(...local, '-A INPUT -j l', DENY), [DENIAL]);
  });

  it('skip a rule with a condition that is not understood', () => {
    const limit = '-A INPUT -p tcp -m tcp --dport 22 -m recent --update --seconds 30 -j DROP';
    assert.deepEqual(input(limit, '-A INPUT -m set --match-set a src -j ACCEPT', DENY), [DENIAL]);
  });

  it('need a port at the forward hook, where an address is that of a pod', () => {
    assert.deepEqual(repeated('-P FORWARD DROP', '-A FORWARD -d 192.0.2.0/24 -j DROP'), []);
  });

  it('close a port for all clients only without an exception', () => {
    const isForAll = (port: number): boolean | undefined =>
      deniedPorts(
        chainOf('-P INPUT DROP', `-A INPUT -s 192.0.2.1/32 -p tcp --dport ${port} -j ACCEPT`, DENY),
      )[0]?.isForAll;
    assert.deepEqual([isForAll(22), isForAll(5432)], [true, false]);
    const ofOne = '-A INPUT -s 192.0.2.1/32 -p tcp --dport 5432 -j DROP';
    assert.deepEqual(deniedPorts(chainOf('-P INPUT DROP', ofOne)), []);
  });

  it('outlast a listing that fails, and a single one without them', async () => {
    const listed = (rule: string): string => `@iptables\n-P INPUT ACCEPT\n${rule}\n@ok\n`;
    let printed = listed(DENY);
    let changes = 0;
    const log = createRingLogger(createSimulation('firewall').peer('a').clock);
    const sync = await startFirewallSync(
      () => Promise.resolve(printed),
      ['ip'],
      () => settings,
      log,
    );
    const rules = { change: () => void changes++, settled: () => Promise.resolve(ok(undefined)) };
    for (printed of ['@iptables\n', '', listed(''), listed(DENY), listed('')])
      await sync.check(rules);
    assert.equal(changes, 0);
    await sync.check(rules);
    assert.equal(changes, 1);
  });
});

describe('the openings in a host firewall', () => {
  const commands = (keepsOld: boolean, ...lines: readonly string[]): readonly string[] =>
    openingCommands(chainOf(...lines), settings, keepsOld).map((one) =>
      one.replace(/^iptables -w 5 (-\w FORWARD( \d+| -\w)).*/, '$1'),
    );

  it('are not made where nothing is denied', () => {
    assert.deepEqual(commands(false, '-P FORWARD ACCEPT'), []);
    assert.deepEqual(firewallContent('ip', [chainOf('-P FORWARD ACCEPT')], settings), []);
  });

  it('go before a chain that rejects everything', () => {
    const rules = ['-N r', '-A r -j REJECT', '-A FORWARD -j DOCKER', '-A FORWARD -j r'];
    assert.deepEqual(commands(false, '-P FORWARD DROP', ...rules), ['-I FORWARD 2']);
  });

  it('move behind rules that were added later', () => {
    const rules = ['-P FORWARD DROP', `-A ${MARKED}`];
    assert.deepEqual(commands(false, ...rules), []);
    assert.deepEqual(commands(false, ...rules, '-A FORWARD -j ufw'), [
      '-D FORWARD -m',
      '-I FORWARD 2',
    ]);
  });

  it('replace those of 0.3.0 only when packets are marked', () => {
    const rules = ['-P FORWARD DROP', `-A FORWARD -d 10.244.0.0/16 ${OURS}`];
    assert.deepEqual(commands(true, ...rules), ['-I FORWARD 2']);
    assert.deepEqual(commands(false, ...rules, `-A ${MARKED}`), ['-D FORWARD -d']);
  });
});
