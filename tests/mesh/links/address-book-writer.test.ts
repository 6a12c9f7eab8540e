// The address book is written once for many changes, and none is lost when the mesh stops.

import assert from 'node:assert/strict';
import { createMemoryAddressBook } from '../memory-address-book.ts';
import type { AddressBookEntry } from '../../../mesh/links/address-book.ts';
import { createAddressBookWriter } from '../../../mesh/links/address-book-writer.ts';
import { kill, pass, restart, sees, startWorld } from '../simulated-world.ts';
import { createRingLogger } from '../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../runtime/simulator/simulation.ts';

const entryOf = (peer: string, seenMs: number): AddressBookEntry => ({
  peer,
  addresses: [`${peer}.test:1`],
  workedMs: {},
  seenMs,
});

describe('the address book', () => {
  it('is written once for what changes within a second', async () => {
    const simulation = createSimulation('book');
    const { clock } = simulation.peer('a');
    const written: string[][] = [];
    const book = {
      ...createMemoryAddressBook(),
      save: async (entries: readonly AddressBookEntry[]) =>
        void written.push(entries.map(({ peer }) => peer)),
    };
    const writer = createAddressBookWriter(book, clock, createRingLogger(clock, 10));
    const entries = new Map<string, AddressBookEntry>();
    for (const [i, peer] of ['b', 'c', 'd'].entries()) {
      entries.set(peer, entryOf(peer, i));
      writer.changed(entries);
    }
    await simulation.run({ untilMs: 2_000 });
    assert.deepEqual(written, [['d', 'c', 'b']]);
    await writer.close();
    assert.equal(written.length, 1);
  });

  it('includes peers that were met just before the stop', async () => {
    const world = await startWorld(2, 'met');
    const [first, second] = world.nodes;
    await world.simulation.run({ until: () => sees(first!, second!.id, 'alive'), limitMs: 900 });
    assert.deepEqual(await first!.book.load(), []);
    await first!.mesh.stop();
    assert.deepEqual(
      (await first!.book.load()).map(({ peer }) => peer),
      [second!.id],
    );
    kill(world, first!);
    await restart(world, first!);
    await pass(world, 2_000);
    assert.ok(sees(world.nodes[0]!, second!.id, 'alive'));
  });
});
