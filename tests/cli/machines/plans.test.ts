// The decisions of `skein machines add` and `skein machines reboot`.

import assert from 'node:assert/strict';
import {
  checkVersion,
  isTranslated,
  joinCandidates,
  loginNameOf,
} from '../../../cli/machines/add-plan.ts';
import { parseInspection } from '../../../cli/machines/inspection.ts';
import { mergeNotes, parseReport } from '../../../cli/machines/installation-report.ts';
import { restartObstacle } from '../../../cli/machines/restart-turn.ts';
import {
  insertions,
  openingRules,
  withRules,
} from '../../../cli/machines/service/iptables-rules.ts';
import { flagChanges, parsePassedFlags } from '../../../cli/machines/service/service-flags.ts';
import { checkDestinations, loginFailure } from '../../../cli/machines/ssh.ts';
import type { PeerObject } from '../../../actors/index.ts';

describe('adding machines', () => {
  it('tries private addresses first, and never local ones', () => {
    const addresses = ['203.0.113.1:7460', '127.0.0.1:7460', '[fd00::1]:7460', '10.0.0.1:7460'];
    assert.deepEqual(
      joinCandidates(addresses).map(({ host }) => host),
      ['fd00::1', '10.0.0.1', '203.0.113.1'],
    );
  });

  it('recognises a public address that is translated', () => {
    assert.equal(isTranslated('203.0.113.1', '10.0.0.1'), true);
    assert.equal(isTranslated('203.0.113.1', '203.0.113.1'), false);
    assert.equal(isTranslated('192.168.1.2', '10.0.0.1'), false);
  });

  it('installs no version that the zone does not run, unless it is named', () => {
    checkVersion('0.4.0', []);
    checkVersion('0.4.0', ['0.5.0', '0.4.0']);
    assert.throws(() => checkVersion('0.4.0', ['0.5.0']), /--archive/);
  });

  it('makes a valid user name of any account', () => {
    assert.equal(loginNameOf('_Anna Müller', 'Annas-MacBook.local'), 'anna-m-ller@annas-macbook');
  });

  it('never lets a destination become an option of ssh', () => {
    assert.throws(() => checkDestinations(['-oProxyCommand=x']), /is not \[USER@\]HOST/);
  });

  it('says why a machine cannot be used', () => {
    const facts = 'system=Linux\nprocessor=aarch64\nsystemd=yes\nglibc=yes\nfree=9999999\n';
    assert.equal(parseInspection(`Welcome!\n${facts}`).architecture, 'arm64');
    assert.throws(() => parseInspection(facts.replace('aarch64', 'armv7l')), /Linux on armv7l/);
    assert.throws(() => parseInspection(facts.replace('glibc=yes', '')), /no glibc/);
    assert.throws(() => parseInspection(facts.replace('9999999', '2048')), /2 MiB free/);
  });
});

describe('the login to a machine', () => {
  it('names the user that an image asks for, or the flag for a key', () => {
    const stdout = 'Please login as the user "ubuntu" rather than the user "root".\n';
    assert.match(loginFailure('root@m1', { code: 142, stdout, stderr: '' }).stderr, /ubuntu@m1/);
    const stderr = 'root@m1: Permission denied (publickey).\n';
    assert.match(loginFailure('root@m1', { code: 255, stdout: '', stderr }).stderr, /-i FILE/);
  });
});

describe('the output of installations', () => {
  const outputOf = (name: string, probe: string): string => `Installing haproxy
apt-get failed:
  E: Unable to locate package haproxy
note   the clock of ${name} is not set -> install chrony
Skein is installed as a service, and starts at boot: name=${name}
ok     ${name}: a pod runs
probe of ${name}: ${probe}
To add up to two machines whose root also administers this cluster, run this on each within an hour:
  ./skein install 192.0.2.11 --token abc.secret
`;

  it('has each note once, and no token', () => {
    const machines = ['m1', 'm2'].map((name) => ({
      name,
      ...parseReport(outputOf(name, 'passed')),
    }));
    assert.deepEqual(mergeNotes(machines), [
      'm1, m2: apt-get failed:\n  E: Unable to locate package haproxy',
      'm1, m2: the clock of the machine is not set -> install chrony',
    ]);
  });

  it('names the packages that stay missing', () => {
    const output = 'apt-get failed:\nThe package haproxy is missing. Without it, …\n';
    assert.deepEqual(parseReport(output).missingPackages, ['haproxy']);
  });

  it('has a fault if the probe has failed', () =>
    assert.deepEqual(
      ['passed', 'failed'].map((probe) => parseReport(outputOf('m1', probe)).hasFault),
      [false, true],
    ));
});

describe('new flags for a member', () => {
  it('are only those that it lacks, so that a repeat changes nothing', () => {
    const unit = 'ExecStart=/usr/local/bin/skein up --label=a=b --price=2 --no-remote-maintenance';
    const changes = (line: string): readonly string[] =>
      flagChanges(unit, parsePassedFlags(line.split(' ')));
    assert.deepEqual(changes('--label a=b --unset taint --open-firewall'), []);
    assert.deepEqual(changes('--label a=c --unset price'), ['--label=a=c', '--unset=price']);
    assert.throws(() => changes('--unset lable'), /--unset lable names no flag/);
  });

  it('wait while the quorum depends on it, or other work runs', () => {
    const obstacle = (alive: string, more: object = {}): string | undefined =>
      restartObstacle(
        { name: 'a', voters: ['a', 'b', 'c'], ...more },
        alive
          .split(' ')
          .map((name) => ({ metadata: { name }, status: { state: 'alive' } }) as PeerObject),
      );
    assert.match(obstacle('a b')!, /while c is unreachable/);
    assert.match(obstacle('a b c', { operations: [{ title: 'reboot of c' }] })!, /reboot of c/);
    const free = [
      obstacle('a b c'),
      obstacle('a'),
      obstacle('a', { voters: ['a'] }),
      obstacle('b c d', { name: 'd' }),
    ];
    assert.deepEqual(free, [undefined, undefined, undefined, undefined]);
  });
});

describe('the ports of the peer in iptables', () => {
  const rules = openingRules([{ ports: '7460', protocol: 'tcp' }]);
  const [denial, catchAll] = ['-A INPUT -s 203.0.113.7/32 -j DROP', '-A INPUT -j REJECT'];

  it("are opened after the user's denials, and only once", () => {
    assert.deepEqual(
      insertions(`${denial}\n${catchAll}`, rules).map((words) => words.slice(0, 3).join(' ')),
      ['-I INPUT 2'],
    );
    assert.deepEqual(insertions([denial, ...rules, catchAll].join('\n'), rules), []);
    assert.deepEqual(insertions(`-P INPUT ACCEPT\n${denial}`, rules), []);
  });

  it('are saved without a change to other lines, and removed again', () => {
    const file = (lines: readonly string[]): string =>
      ['*nat', 'COMMIT', '*filter', ...lines, 'COMMIT', ''].join('\n');
    const saved = file([denial, catchAll]);
    const opened = withRules(withRules(saved, rules), rules);
    assert.equal(opened, file([denial, ...rules, catchAll]));
    assert.equal(withRules(opened, []), saved);
  });
});
