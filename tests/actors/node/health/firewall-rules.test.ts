// What a firewall's rules say about ports, at a glance.

import assert from 'node:assert/strict';
import {
  baseChains,
  blockingChain,
  closedPorts,
  refusesForwarding,
} from '../../../../actors/node/health/firewall-rules.ts';

const nftables = (hook: string, policy: string, ...rules: readonly string[]) =>
  baseChains(
    `table inet filter {
  chain ${hook} {
    type filter hook ${hook} priority filter; policy ${policy};
    ${rules.join('\n    ')}
  }
}`,
    '',
  );

const iptables = (...lines: readonly string[]) =>
  baseChains('', ['*filter', ...lines, 'COMMIT'].join('\n'));

const OURS = '-A FORWARD -d 10.244.0.0/16 -m comment --comment skein -j ACCEPT';
const REJECT = '-j REJECT --reject-with icmp-host-prohibited';

describe('the rules of a firewall', () => {
  it('close nothing where input is accepted', () => {
    const chains = nftables('input', 'accept', 'ip saddr 192.0.2.1 drop');
    assert.deepEqual(closedPorts(chains, [7460, 6443]), []);
  });

  it('close the ports that no rule names, alone, in a set or in a range', () => {
    const rules = (rule: string): readonly number[] =>
      closedPorts(nftables('input', 'drop', rule), [7460, 6443]);
    assert.deepEqual(rules('tcp dport 22 accept'), [7460, 6443]);
    assert.deepEqual(rules('tcp dport 7460 accept'), [6443]);
    assert.deepEqual(rules('tcp dport { 22, 6443, 7460 } accept'), []);
    assert.deepEqual(rules('tcp dport 6000-8000 accept'), []);
  });

  it('close ports by a policy or by a last rule, also as iptables prints them', () => {
    const open = '-A INPUT -p tcp -m multiport --dports 22,443 -j ACCEPT';
    assert.deepEqual(closedPorts(iptables(':INPUT DROP [0:0]', open), [80, 443]), [80]);
    const last = iptables(':INPUT ACCEPT [0:0]', open, `-A INPUT ${REJECT}`);
    assert.deepEqual(closedPorts(last, [80, 443]), [80]);
    const firewalld = nftables(
      'input',
      'accept',
      'jump zones',
      'reject with icmpx admin-prohibited',
    );
    assert.deepEqual(closedPorts(firewalld, [80]), [80]);
  });

  it('refuse packets to pods as Docker does, unless the peer has added its own', () => {
    const docker = [':FORWARD DROP [0:0]', '-A FORWARD -j DOCKER-USER'];
    assert.equal(refusesForwarding(iptables(...docker)), true);
    assert.equal(blockingChain(iptables(...docker)), undefined);
    assert.equal(refusesForwarding(iptables(...docker, OURS)), false);
    assert.equal(refusesForwarding(iptables(':FORWARD ACCEPT [0:0]')), false);
  });

  it('certainly block pods if a forward chain of any name accepts no new connection', () => {
    const established = nftables('forward', 'drop', 'ct state established,related accept');
    assert.equal(blockingChain(established), 'inet filter forward');
    assert.equal(
      blockingChain(nftables('forward', 'drop', 'ip saddr 10.0.0.0/8 accept')),
      undefined,
    );
    const [policy, reject] = [':FORWARD ACCEPT [0:0]', `-A FORWARD ${REJECT}`];
    assert.equal(blockingChain(iptables(policy, reject, OURS)), 'FORWARD of iptables');
    assert.equal(blockingChain(iptables(policy, OURS, reject)), undefined);
  });
});
