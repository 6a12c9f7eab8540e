// The decisions of `skein machines add` and `skein machines reboot`.

import assert from 'node:assert/strict';
import {
  checkVersion,
  isTranslated,
  joinCandidates,
  loginNameOf,
} from '../../../cli/machines/add-plan.ts';
import { parseInspection } from '../../../cli/machines/inspection.ts';
import { checkDestinations } from '../../../cli/machines/ssh.ts';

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
