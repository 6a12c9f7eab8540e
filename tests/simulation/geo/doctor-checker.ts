// The doctor checker: after seeded faults that leave a complete copy, the commands that `skein doctor` suggests bring
// the database back with its data.

import type { CheckResult } from '../../../actors/objects/health/finding.ts';
import { charterOf } from '../../../actors/objects/federation/charter.ts';
import { createSeededRandom, unwrap, type Random } from '../../../runtime/index.ts';
import type { Member } from '../cluster.ts';
import { ZONES } from '../zones/three-zones.ts';
import { openEmptyShop, type GeoShop } from './geo-shop.ts';
import { hasSnapshot, liveMachines, watchContainers } from './ground-truth.ts';

/** How long the person waits before each run of the doctor. */
const ROUND_MS = 45_000;
const ROUNDS_LIMIT = 6;
const RETRY_MS = 5_000;
const REMOVAL_TIMEOUT_MS = 90_000;

/** Advice that would destroy data, or allow a second writer. */
const HARMFUL = /delete (pvc|pod)|--force|starts empty/;

interface Stage {
  readonly shop: GeoShop;
  readonly primary: string;
  readonly standby: string;
  readonly third: string;
  /** Cuts the power permanently, unless that would leave no copy of the database, or a zone without its quorum. */
  readonly destroy: (zone: string, machines?: readonly Member[]) => Promise<void>;
}

const FAULTS = {
  'primary zone': ({ destroy, primary }) => destroy(primary),
  'primary machine': ({ shop, destroy, primary }) =>
    destroy(primary, shop.holders(primary).slice(0, 1)),
  'standby zone': ({ destroy, standby }) => destroy(standby),
  'standby machine': ({ shop, destroy, standby }) =>
    destroy(standby, shop.holders(standby).slice(0, 1)),
  'third zone': ({ destroy, third }) => destroy(third),
  'cordoned standby': async ({ shop, standby }) => {
    if (shop.upZones().includes(standby)) await shop.cordon(standby);
  },
  'restarted standby': async ({ shop, standby }) => {
    const cluster = shop.zones.of(standby);
    const members = cluster.up();
    for (const member of members) cluster.crash(member, 'power');
    await shop.zones.pass(5_000);
    members.forEach(cluster.start);
    await shop.until('the standby is up', () => cluster.up().length === members.length);
  },
  /** It may be refused, or be interrupted by the next fault. */
  move: async ({ shop, standby }) => {
    if (shop.upZones().includes(standby))
      await shop.settle(shop.ask(standby, 'create', { to: standby }));
  },
} satisfies Record<string, (stage: Stage) => Promise<void>>;

export type Fault = keyof typeof FAULTS;

const pick = <T>(random: Random, items: readonly T[]): T => items[random.integer(items.length)]!;

async function requestMove(
  shop: GeoShop,
  zone: string,
  spec: { readonly to: string } & Record<string, unknown>,
): Promise<void> {
  unwrap(await shop.settle(shop.ask(zone, 'create', spec)));
  await shop.until(`${spec.to} is the primary zone`, () => shop.writers()?.zone === spec.to);
}

/** The requests of `skein zones lost`. */
async function giveUpZone(shop: GeoShop, zone: string, lost: string): Promise<void> {
  const isUp = (one: string): boolean => shop.upZones().includes(one);
  if (isUp(lost)) throw new Error(`zone ${lost} responds`);
  const { primary, standbys } = await shop.moveStatus(zone);
  const { voters, zones } = charterOf(shop.peer(zone).store.view)!;
  if (voters.filter(isUp).length <= voters.length / 2)
    unwrap(await shop.settle(shop.handle(zone, 'zonechanges', 'create', '', { recover: true })));
  const [best] = standbys
    .filter((one) => isUp(one.zone))
    .toSorted((a, b) => (a.missing?.length ?? 0) - (b.missing?.length ?? 0));
  if (primary === lost)
    await requestMove(shop, zone, {
      to: best?.zone ?? zone,
      failover: true,
      withoutSnapshots: true,
    });
  // The removal is refused until the lease of a lost home zone has expired.
  for (let waitedMs = 0; lost in zones; waitedMs += RETRY_MS) {
    const removed = await shop.settle(
      shop.handle(zone, 'zonechanges', 'create', '', { remove: lost }),
    );
    if (removed.ok) return;
    if (removed.error.code !== 'conflict' || waitedMs > REMOVAL_TIMEOUT_MS) throw removed.error;
    await shop.zones.pass(RETRY_MS);
  }
}

type Run = (shop: GeoShop, zone: string, argument: string) => Promise<unknown>;

/** The commands that change something, with the requests that the CLI sends for them. */
const COMMANDS: readonly (readonly [RegExp, Run])[] = [
  [
    /skein move shop --to (\w+) --failover/,
    (shop, zone, to) => requestMove(shop, zone, { to, failover: true }),
  ],
  [
    /skein move shop --accept-empty ([\w-]+)/,
    async (shop, zone, claim) =>
      requestMove(shop, zone, { to: (await shop.moveStatus(zone)).primary, acceptEmpty: [claim] }),
  ],
  [/skein zones lost (\w+)/, giveUpZone],
  [
    /(?:skein|kubectl) uncordon ([\w-]+)/,
    (shop, zone, node) =>
      shop.send('PATCH', `/api/v1/nodes/${node}`, { spec: { unschedulable: null } }, zone),
  ],
];

interface Suggestion {
  readonly text: string;
  readonly run: () => Promise<unknown>;
}

const suggestionsIn = (
  shop: GeoShop,
  zone: string,
  findings: readonly CheckResult[],
): readonly Suggestion[] =>
  findings.flatMap(({ sentence, remedy = '' }) =>
    COMMANDS.flatMap(([pattern, run]) => {
      const [text, argument = ''] = pattern.exec(`${remedy} ${sentence}`) ?? [];
      return text === undefined ? [] : { text, run: () => run(shop, zone, argument) };
    }),
  );

export interface DoctorTrial {
  readonly isAutomatic: boolean;
  /** The other zones have one machine each. */
  readonly officePeers: number;
  readonly primary: 'aws' | 'office';
  readonly hasUncopiedClaim: boolean;
  readonly faults: readonly Fault[];
}

function seededTrial(random: Random): DoctorTrial {
  const faults = Array.from({ length: 1 + random.integer(3) }, () =>
    pick(random, Object.keys(FAULTS) as Fault[]),
  );
  const outage = pick(random, ['primary zone', 'primary machine'] as const);
  return {
    isAutomatic: random.integer(2) === 0,
    officePeers: pick(random, [1, 3]),
    primary: pick(random, ['aws', 'office'] as const),
    hasUncopiedClaim: random.integer(3) === 0,
    faults: faults.toSpliced(random.integer(faults.length + 1), 0, outage),
  };
}

async function inject(shop: GeoShop, fault: Fault): Promise<void> {
  const { zone: primary, standby = primary, claims } = shop.writers()!;
  const destroy: Stage['destroy'] = async (zone, machines = shop.zones.of(zone).members()) => {
    const survivors = liveMachines(shop).filter((one) => !machines.includes(one));
    const members = shop.zones.of(zone).members();
    const left = survivors.filter((one) => members.includes(one)).length;
    if (left > 0 && left <= members.length / 2) return;
    if (await hasSnapshot(shop, survivors, claims['data-db-0']!.id))
      for (const member of machines) shop.zones.of(zone).crash(member, 'power');
  };
  const third = ZONES.find((zone) => zone !== primary && zone !== standby)!;
  await FAULTS[fault]({ shop, primary, standby, third, destroy });
}

export interface DoctorResult {
  readonly trial: DoctorTrial;
  /** The commands that were run. */
  readonly commands: readonly string[];
  readonly violations: readonly string[];
}

/** The seed chooses what `given` leaves open, and which suggestion the person follows. */
export async function checkDoctor(
  seed: number,
  given: Partial<DoctorTrial> = {},
): Promise<DoctorResult> {
  const random = createSeededRandom(seed);
  const trial = { ...seededTrial(random), ...given };
  const shop = await openEmptyShop(seed, {}, trial.officePeers);
  const { zones, checker } = shop;
  const machinesOf = watchContainers(shop);
  await shop.startDatabase(trial);
  if (trial.hasUncopiedClaim) await shop.addUncopiedClaim();
  // The first write reaches the standby.
  await zones.pass(12_000);
  for (const fault of trial.faults) {
    await inject(shop, fault);
    await zones.pass(random.integer(pick(random, [2_000, 40_000])));
  }

  const commands: string[] = [];
  const violations: string[] = [];
  const isBack = (): boolean =>
    checker.writingZone() !== undefined &&
    (!trial.hasUncopiedClaim || machinesOf('uploads').length > 0);
  for (let round = 1; violations.length === 0; round++) {
    await zones.pass(ROUND_MS);
    const suggestions: Suggestion[] = [];
    const lines: string[] = [];
    for (const zone of shop.upZones()) {
      const findings = (await shop.doctor(zone)).filter(({ severity }) => severity === 'fault');
      suggestions.push(...suggestionsIn(shop, zone, findings));
      lines.push(...findings.map(({ sentence, remedy }) => `${zone}: ${sentence} => ${remedy}`));
    }
    violations.push(
      ...lines.filter((line) => HARMFUL.test(line)).map((line) => `harmful: ${line}`),
    );
    if (isBack()) break;
    if (round === ROUNDS_LIMIT) violations.push(`dead end: ${lines.join('\n')}`);
    else if (suggestions.length > 0) {
      const { text, run } = pick(random, suggestions);
      commands.push(text);
      await run().catch((error: Error) => violations.push(`failed: ${text}: ${error.message}`));
    }
  }
  if (checker.lost.has(1)) violations.push('data: the database lacks its first write');
  return { trial, commands, violations: [...violations, ...checker.violations] };
}
