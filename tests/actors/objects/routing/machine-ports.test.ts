// Ports that Services cannot take from machines.

import assert from 'node:assert/strict';
import { isSshOfMachine } from '../../../../actors/objects/routing/machine-ports.ts';
import type { ObjectView } from '../../../../actors/objects/objects.ts';
import { testNode } from '../../zone/replication/cluster.ts';

describe('the port for SSH', () => {
  it('stays with the addresses of machines, and is free at those that Services have for themselves', () => {
    const addresses = [{ type: 'InternalIP', address: '192.0.2.1' }];
    const list = () => [testNode('one', { status: { addresses } })];
    const view = { list } as unknown as Pick<ObjectView, 'list'>;
    assert.equal(isSshOfMachine(view, '192.0.2.1', 22), true);
    assert.equal(isSshOfMachine(view, '192.0.2.1', 2222), false);
    assert.equal(isSshOfMachine(view, '192.0.2.50', 22), false);
  });
});
