// Differential test against etcd: sends the same random requests to both stores and compares every response.

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { openLoneZone, untilItLeads, untilRecorded } from '../../consensus/lone-zone.ts';
import { HANG_MS } from '../../timeouts.ts';
import type { Contestant } from './contestant.ts';
import { play, type Score } from './duel.ts';
import { useEtcd } from './etcd-oracle.ts';
import { createMachineContestant, createStoreContestant } from './skein-contestant.ts';
import { leases, sequence, type Step } from './steps.ts';

/** SKEIN_SEED overrides this with one seed, or a range as first-last. */
const usualSeeds = '1-8';
const sequencesPerSeed = 8;
/** How many sequences of the first seed also run against a whole zone log. */
const wholeSequences = 2;
/** A store compacts and restarts by itself, and chooses the ids of its leases. */
const onlyOfMachines: ReadonlySet<Step['type']> = new Set(['grant', 'compact', 'restart']);
const compiled = 'dist/tests/conformance/etcd/differential.test.js';
function seedsOf(text: string): number[] {
  const [first, last] = text.split('-').map(Number) as [number, number?];
  return Array.from({ length: (last ?? first) - first + 1 }, (_, at) => first + at);
}

describe('the store beside etcd', function () {
  const oracle = useEtcd();
  const asked = process.env['SKEIN_SEED'] ?? '';
  const seeds = seedsOf(asked === '' ? usualSeeds : asked);
  this.timeout(seeds.length * HANG_MS);
  let runs = 0;

  const compare = async (steps: readonly Step[], score: Score): Promise<void> => {
    const { contestant: etcd, clear } = oracle();
    const compacted = await clear();
    // etcd keeps leases over runs.
    const run = ++runs;
    const leaseId = (lease: number): number => run * 10 + lease;
    const skein = createMachineContestant(compacted);
    await play({ etcd, skein, leaseId, compacted }, steps, score);
  };

  it('gives the same answers as a whole zone log on disk', async function () {
    const directory = await mkdtemp(join(tmpdir(), 'skein-lone-zone-'));
    const zone = await openLoneZone(directory);
    try {
      await untilItLeads(zone);
      await untilRecorded(zone);
      const { contestant: etcd } = oracle();
      const skein = createStoreContestant(zone.store);
      await sameRevision(etcd, skein);
      const granted = await Promise.all(
        leases.slice(0, 3).map(() => zone.store.grantLease(60_000)),
      );
      const ids = granted.map((lease) => (lease.ok ? lease.value.id : 0));
      for (const id of ids) await etcd.grant(id);
      const leaseId = (lease: number): number => ids[lease - 1] ?? 77;
      const score: Score = { answers: 0, events: 0 };
      const seed = seeds[0]!;
      for (const steps of await fc.sample(sequence, { seed, numRuns: wholeSequences })) {
        const asks = steps.filter(({ type }) => !onlyOfMachines.has(type));
        await play({ etcd, skein, leaseId, compacted: 1 }, asks, score).catch((error: unknown) => {
          throw new Error(`${commandFor(seed)}\n${String(error)}`, { cause: error });
        });
      }
      this.test!.title += ` (${score.answers} answers, ${score.events} revisions watched)`;
    } finally {
      await zone.close();
      await rm(directory, { recursive: true });
    }
  });

  it('gives the same answers, errors and events', async function () {
    const score: Score = { answers: 0, events: 0 };
    for (const seed of seeds) {
      const property = fc.property(sequence, (steps) => compare(steps, score));
      const reporter: fc.Plugin<[Step[]]> = () => ({
        onAllRunsComplete: (details) => {
          if (details.failed) throw new Error(complaint(seed, details));
        },
      });
      await fc.assert<[Step[]]>(property, {
        seed,
        numRuns: sequencesPerSeed,
        noDefaultPlugins: true,
        plugins: [reporter, fc.interruptAfterTimeLimit(HANG_MS, { failOnInterrupt: true })],
      });
    }
    this.test!.title += ` (${seeds.length} seeds, ${score.answers} answers, ${score.events} revisions watched)`;
  });
});

/** If a new store's revision is behind the other's, writes until it has caught up, to a key below all tested keys. */
async function sameRevision(etcd: Contestant, skein: Contestant): Promise<void> {
  for (;;) {
    const [theirs, ours] = [await etcd.revision(), await skein.revision()];
    if (theirs === ours) return;
    const put = { type: 'put', key: '/until-the-same', value: '' } as const;
    await (theirs < ours ? etcd : skein).transact({ compare: [], success: [put] });
  }
}

const commandFor = (seed: number): string =>
  `SKEIN_SEED=${seed} npx mocha --no-config --enable-source-maps ${compiled}`;

function complaint(
  seed: number,
  { counterexample, errorInstance }: fc.RunDetails<[Step[]]>,
): string {
  return [
    commandFor(seed),
    `the shortest sequence found: ${JSON.stringify(counterexample?.[0])}`,
    errorInstance instanceof Error ? errorInstance.message : String(errorInstance),
  ].join('\n');
}
