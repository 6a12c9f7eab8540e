// `npm run torture -- --containers [--minutes N] [--seed TEXT]`: a shop in real containers, while faults hit its peers.

import { deepEqual } from 'node:assert/strict';
import { createSeededRandom, pick } from '../../../runtime/index.ts';
import { startSite } from '../../acceptance/site.ts';
import { currentArchive } from '../../e2e/released-build.ts';
import { inflict, PEER_FAULTS } from './peer-faults.ts';
import { instancesOf, MACHINES, openShop } from './shop.ts';

const FAULT_LIMIT_SECONDS = 30;

/** Rejects when a container of the database or the web tier was restarted, or an acknowledged row is missing. */
export async function tortureContainers(seed: string, minutes: number): Promise<void> {
  const random = createSeededRandom(seed);
  const site = await startSite(MACHINES, [await currentArchive()]);
  try {
    const shop = await openShop(site);
    const before = await shop.settled();
    const endMs = performance.now() + minutes * 60_000;
    const counts: Record<string, number> = {};
    while (performance.now() < endMs) {
      const [fault, machine] = [pick(random, PEER_FAULTS)!, pick(random, MACHINES)!];
      const seconds = 1 + random.integer(FAULT_LIMIT_SECONDS);
      console.log(`${fault} ${machine} ${seconds}`);
      counts[fault] = (counts[fault] ?? 0) + 1;
      await inflict(site.machine(machine), fault, seconds);
      await shop.serves();
      const after = await shop.settled(machine);
      for (const app of ['db', 'web']) deepEqual(instancesOf(after, app), instancesOf(before, app));
    }
    const { lost, ...orders } = await shop.audit();
    console.log(JSON.stringify({ seed, minutes, faults: counts, ...orders, lost: lost.length }));
    deepEqual(lost, []);
  } finally {
    await site.close();
  }
}
