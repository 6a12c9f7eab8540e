// Duties that the first release does not know, in a zone that may still have such peers.

import assert from 'node:assert/strict';
import { raiseLevel } from '../../../../consensus/index.ts';
import type { DutyDefinition } from '../../../../actors/zone/duties/duty.ts';
import { gatedByFormatLevel } from '../../../../actors/zone/duties/format-level-gate.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';

const duty = (name: string, need?: DutyDefinition['need']): DutyDefinition => ({
  name,
  writes: {},
  spawn: () => assert.fail('nobody holds it here'),
  ...(need !== undefined && { need }),
});

describe('a duty that the first release does not know', () => {
  it('is needed from its format level on, and notifies waiters', () => {
    const store = createMemoryStore();
    const { need } = gatedByFormatLevel(duty('job'), store);
    assert.equal(need?.exists(), false);
    let told = 0;
    const stop = need.watch(() => (told += 1));
    store.apply(raiseLevel(store.view, 2));
    assert.equal(need.exists(), true);
    assert.ok(told > 0);
    stop();
    const unneeded = { exists: () => false, watch: () => () => undefined };
    assert.equal(gatedByFormatLevel(duty('job', unneeded), store).need?.exists(), false);
  });

  it('leaves the others as they are', () => {
    const first = duty('deployment');
    assert.equal(gatedByFormatLevel(first, createMemoryStore()), first);
  });
});
