// What the peer adds to a machine's own rules, in a network of its own.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import {
  REMOVE_FIREWALL_RULES,
  openFirewall,
} from '../../../../../actors/node/routing/nftables/firewall-openings.ts';
import { ownNetworkOrSkip } from '../../../../own-network.ts';

const run = promisify(execFile);

const network = {
  services: ['10.96.0.0/12', 'fd00:96::/112'],
  pods: ['10.244.0.0/16', 'fd00:244::/56'],
  podPort: 7480,
};

/** Runs a script on a new machine, where `rules` prints those of its firewall. Gives what it prints, by its headings. */
async function onMachine(script: string): Promise<readonly string[]> {
  const rules = 'rules() { iptables -S; ip6tables -S; }';
  const { stdout } = await run('unshare', ['-n', 'sh', '-ec', `${rules}\n${script}`]);
  return stdout.split(/^# .*\n/m).slice(1);
}

describe('a firewall that refuses by default', function () {
  before(async function () {
    await ownNetworkOrSkip(this, [{ name: 'iptables', holds: '/usr/sbin/iptables' }]);
  });

  it('lets packets of pods and Services through, after the user’s rules, until the peer leaves', async () => {
    const [before = '', first = '', open = '', second = '', after = ''] = await onMachine(`
      for program in iptables ip6tables; do
        $program -P FORWARD DROP; $program -P INPUT DROP
      done
      iptables -A FORWARD -s 192.0.2.1 -j DROP
      echo '# before'; rules
      echo '# first'; ${openFirewall(network)}
      echo '# open'; rules
      echo '# second'; ${openFirewall(network)}
      ${REMOVE_FIREWALL_RULES}
      echo '# after'; rules`);
    assert.match(first, /FORWARD[^]*INPUT/);
    assert.equal(second, '');
    assert.equal(after, before);
    const added = open.split('\n').filter((rule) => !before.includes(rule));
    assert.ok(added.every((rule) => rule.endsWith('-m comment --comment skein -j ACCEPT')));
    assert.equal(added.length, 2 * (3 + 6));
    const forward = open.split('\n').filter((rule) => rule.startsWith('-A FORWARD'));
    assert.match(forward[0]!, /192\.0\.2\.1/);
  });

  it('lets them through before a last rule that rejects everything', async () => {
    const [open = ''] = await onMachine(`
      iptables -A FORWARD -s 192.0.2.1 -j DROP; iptables -A FORWARD -j REJECT
      ${openFirewall(network)}; ${openFirewall(network)}
      echo '# open'; rules`);
    const targets = open.match(/(?<=^-A FORWARD.* -j )\w+/gm);
    assert.deepEqual(targets, ['DROP', 'ACCEPT', 'ACCEPT', 'ACCEPT', 'REJECT']);
  });

  it('is noticed when it closes later, and left alone while it is open', async () => {
    const [open = '', said = '', closed = ''] = await onMachine(`
      ${openFirewall(network)}
      echo '# open'; rules
      iptables -P FORWARD DROP
      echo '# said'; ${openFirewall(network)}
      echo '# closed'; rules`);
    assert.doesNotMatch(open, /skein/);
    assert.match(said, /^(?:FORWARD\n){3}$/);
    assert.equal(closed.match(/skein/g)?.length, 3);
  });
});
