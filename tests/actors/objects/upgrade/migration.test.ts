// The transactions of a migration, and what the doctor says until it has run.

import assert from 'node:assert/strict';
import { migrationCheck } from '../../../../actors/node/health/checks/migration-check.ts';
import type { Examination } from '../../../../actors/node/health/examination.ts';
import {
  pendingMigrations,
  planMigration,
  type Migration,
} from '../../../../actors/objects/upgrade/migration.ts';
import { MIGRATIONS } from '../../../../actors/resources/upgrade/migrations.ts';
import { encodeCommand } from '../../../../consensus/store/command.ts';
import { createMemoryStore } from '../memory-store.ts';

const NOTHING: Migration = { name: 'nothing', description: '', plan: () => [] };

describe('a migration', () => {
  it('is split into transactions that fit into a command', () => {
    const writes = ['a', 'b', 'c', 'd', 'e'].map(
      (key) => ({ type: 'put', key, value: '€'.repeat(190_000) }) as const,
    );
    const planned = planMigration(createMemoryStore().view, { ...NOTHING, plan: () => writes });
    for (const transaction of planned) encodeCommand({ type: 'transaction', transaction });
    assert.deepEqual(
      planned.map(({ success }) => success.map(({ key }) => key).join('')),
      ['ab', 'cd', 'e'],
    );
  });

  it('is named by the doctor until it has completed, if a rule begins with it', () => {
    const store = createMemoryStore();
    const withRule = { ...NOTHING, name: 'rule', offUntilThen: 'the rule is off' };
    const sentences = (): readonly string[] => {
      const migrations = pendingMigrations(store.view, [NOTHING, withRule]);
      return migrationCheck({ migrations } as Examination).map(({ sentence }) => sentence);
    };
    assert.deepEqual(sentences(), ['the rule is off']);
    for (const transaction of planMigration(store.view, withRule)) store.apply(transaction);
    assert.deepEqual(sentences(), []);
  });

  it('has a name of its own, and nothing to do in a zone without data', () => {
    const { view } = createMemoryStore({ isBlank: true });
    assert.equal(new Set(MIGRATIONS.map(({ name }) => name)).size, MIGRATIONS.length);
    for (const { name, plan } of MIGRATIONS) assert.deepEqual(plan(view), [], name);
  });
});
