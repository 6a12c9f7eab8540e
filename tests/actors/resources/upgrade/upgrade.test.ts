// When a zone's format level may be raised, and who may raise it.

import assert from 'node:assert/strict';
import { levelKey, levelOf, NEWEST_LEVEL, type Transaction } from '../../../../consensus/index.ts';
import type { Behalf } from '../../../../actors/objects/store/write-origin.ts';
import type {
  ProposedRecord,
  ProposedWrites,
} from '../../../../actors/objects/store/proposed-writes.ts';
import { protocolAt, supportedLevel } from '../../../../actors/objects/supported-level.ts';
import { finishing, levelRule, missingFor } from '../../../../actors/resources/upgrade/upgrade.ts';
import { peerKey } from '../../../../actors/zone/pki/records.ts';
import { createDriver, put } from '../../../consensus/store/commands.ts';

const peer = (name: string, level: number | undefined) => ({
  name,
  version: '0.1.0',
  level,
  isAlive: true,
});

describe('the end of an upgrade', () => {
  it('waits for peers that support too low a format level, and for those whose level is unknown', () => {
    assert.equal(missingFor(2, [peer('ada', 2), peer('bob', 3)]), undefined);
    const missing = missingFor(2, [peer('ada', 1), peer('bob', 2), peer('eve', undefined)]);
    assert.match(missing!, /install the new version on ada; start eve, .*skein peers remove/);
  });

  it('assumes level 1 for a peer of the first release, and for one that reports no level', () => {
    assert.equal(supportedLevel({ name: 'ada', protocol: 2 }), 1);
    assert.equal(supportedLevel({ name: 'ada' }), 1);
    assert.equal(supportedLevel({ name: 'ada', protocol: protocolAt(NEWEST_LEVEL) }), NEWEST_LEVEL);
    assert.equal(supportedLevel({}), undefined);
  });

  it('raises the level, but not if a peer was admitted after the others were asked', () => {
    const { machine, answer, transact } = createDriver();
    const raise = (transaction: Transaction) => answer({ type: 'transaction', transaction });
    transact(put(peerKey('a')));
    const tooEarly = finishing(machine.view, 2);
    transact(put(peerKey('b')));
    raise(tooEarly);
    assert.equal(levelOf(machine.view), 1);
    raise(finishing(machine.view, 2));
    assert.equal(levelOf(machine.view), 2);
  });

  it('is for a user who may finish upgrades, and only ever raises the level', () => {
    const action = { group: 'skein.dev', subresource: '', namespace: '', name: '' };
    const user = { name: 'admin', groups: [] };
    const asked = (verb: string, resource: string): Behalf => ({
      type: 'user',
      user,
      action: { ...action, verb, resource },
    });
    const refuse = (behalf: Behalf | undefined, value: string | undefined, old?: string) => {
      const before = old === undefined ? undefined : { ...UNWRITTEN, key: levelKey, value: old };
      const record: ProposedRecord = { key: levelKey, before, isPinned: true, value };
      return levelRule.refuse(record, { behalf } as ProposedWrites);
    };
    const finish = asked('create', 'upgrades');
    assert.equal(refuse(finish, '2'), undefined);
    assert.match(refuse(finish, '1', '2')!, /can only increase/);
    assert.match(refuse(finish, undefined, '2')!, /can only increase/);
    assert.match(refuse(finish, String(NEWEST_LEVEL + 1))!, /does not support/);
    assert.match(refuse(asked('create', 'leaves'), '2')!, /only by finishing an upgrade/);
    assert.match(refuse(undefined, '2')!, /only by finishing an upgrade/);
  });
});

const UNWRITTEN = { createRevision: 0, modRevision: 0, version: 0, lease: 0 };
