// The forecast checker: brings three zones into a seeded state, asks what a loss would do, causes it, and compares.

import type { Forecast, Loss, Outcome } from '../../../actors/resources/protection/forecast.ts';
import { createSeededRandom, type Random } from '../../../runtime/index.ts';
import type { Member } from '../cluster.ts';
import { APPS, CLAIMS, claimSpec, workload } from '../zones/shop.ts';
import { ZONES } from '../zones/three-zones.ts';
import { openEmptyShop, type GeoShop } from './geo-shop.ts';
import { hasSnapshot, liveMachines, watchContainers } from './ground-truth.ts';

/** A workload that is still down after this long counts as stopped. */
const OBSERVATION_MS = 85_000;
/** How much later than forecast a workload may return. */
const TOLERANCE_MS = 15_000;
/** Until the zones have noticed a lost zone, and have replaced its replicas. */
const DETECTION_MS = 45_000;

interface Stage {
  readonly shop: GeoShop;
  readonly random: Random;
  readonly standby: string;
}

const pick = <T>(random: Random, items: readonly T[]): T => items[random.integer(items.length)]!;

function deployment(name: string, replicas: number, cpu: string, podSpec: object = {}) {
  const body = workload(name, undefined, { replicas });
  Object.assign(body.spec.template.spec.containers[0]!, { resources: { requests: { cpu } } });
  Object.assign(body.spec.template.spec, podSpec);
  return body;
}

/** In the order in which they are brought about. */
const CONDITIONS = {
  'local claim': async ({ shop }) => {
    await shop.send('POST', CLAIMS, { metadata: { name: 'files' }, spec: claimSpec });
    await shop.send('POST', `${APPS}/deployments`, workload('files', 'files'));
  },
  'large replicas': async ({ shop, random }) => {
    await shop.send(
      'POST',
      `${APPS}/deployments`,
      deployment('web', 1 + random.integer(5), '600m'),
    );
  },
  selector: async ({ shop, random }) => {
    const labels = { disk: 'fast' };
    for (let count = 0; count < 2; count++) {
      const zone = pick(random, ZONES);
      const { name } = pick(random, shop.zones.of(zone).members());
      await shop.send('PATCH', `/api/v1/nodes/${name}`, { metadata: { labels } }, zone);
    }
    const body = deployment('search', 1 + random.integer(2), '100m', { nodeSelector: labels });
    await shop.send('POST', `${APPS}/deployments`, body);
  },
  'uncopied claim': ({ shop }) => shop.addUncopiedClaim(),
  /** Pods of another namespace take the CPU that is left. */
  'full standby': async ({ shop, standby }) => {
    const replicas = 5 * shop.zones.of(standby).members().length;
    await shop.send('POST', '/api/v1/namespaces', { metadata: { name: 'other' } }, standby);
    const path = '/apis/apps/v1/namespaces/other/deployments';
    await shop.send('POST', path, deployment('filler', replicas, '190m'), standby);
  },
  'cordoned standby': ({ shop, standby }) => shop.cordon(standby),
  'standby machine down': async ({ shop, standby }) => {
    shop.zones.of(standby).crash(shop.holders(standby)[0]!, 'power');
    await shop.zones.pass(DETECTION_MS);
  },
} satisfies Record<string, (stage: Stage) => Promise<void>>;

export type Condition = keyof typeof CONDITIONS;

/** The claim of each workload that has one. */
const CLAIM_OF: Readonly<Record<string, string | undefined>> = {
  db: 'data-db-0',
  uploads: 'data-uploads-0',
  files: 'files',
  web: undefined,
  search: undefined,
};

export interface ForecastTrial {
  readonly isAutomatic: boolean;
  /** The other zones have one machine each. */
  readonly officePeers: number;
  readonly primary: 'aws' | 'office';
  readonly conditions: readonly Condition[];
  readonly loss: Loss['type'];
  /** The workload whose machine or zone is lost. If it does not run, the seed picks a machine. */
  readonly victim: string;
}

function seededTrial(random: Random): ForecastTrial {
  return {
    isAutomatic: random.integer(4) > 0,
    officePeers: pick(random, [1, 3]),
    primary: pick(random, ['aws', 'office'] as const),
    conditions: (Object.keys(CONDITIONS) as Condition[]).filter(
      (name) => random.integer(name.includes('standby') ? 6 : 2) === 0,
    ),
    loss: pick(random, ['machine', 'zone'] as const),
    victim: pick(random, ['db', 'db', 'db', 'web', 'search', 'files']),
  };
}

/** What happens to each workload that runs now, once `cause` has been called. */
async function observe(
  { zones }: GeoShop,
  machinesOf: (workload: string) => readonly Member[],
  cause: () => void,
): Promise<
  ReadonlyMap<string, { readonly outcome: Outcome | undefined; readonly downMs: number }>
> {
  const stepMs = 500;
  const seen = Object.keys(CLAIM_OF)
    .map((name) => ({ name, before: machinesOf(name).length, least: Infinity, downMs: 0 }))
    .filter(({ before }) => before > 0);
  cause();
  for (let passedMs = 0; passedMs < OBSERVATION_MS; passedMs += stepMs) {
    for (const one of seen) {
      const count = machinesOf(one.name).length;
      one.least = Math.min(one.least, count);
      if (count === 0) one.downMs += stepMs;
    }
    await zones.pass(stepMs);
  }
  const outcomeOf = (before: number, least: number, after: number): Outcome | undefined => {
    if (least >= before) return undefined;
    if (least === 0) return after === 0 ? 'stops' : 'restarts';
    return after < before ? 'shrinks' : 'continues';
  };
  return new Map(
    seen.map(({ name, before, least, downMs }) => [
      name,
      { outcome: outcomeOf(before, least, machinesOf(name).length), downMs },
    ]),
  );
}

export interface ForecastResult {
  readonly trial: ForecastTrial;
  /** By workload and by claim: what happened. */
  readonly observed: Readonly<Record<string, string>>;
  readonly violations: readonly string[];
}

/** The seed chooses what `given` leaves open. */
export async function checkForecast(
  seed: number,
  given: Partial<ForecastTrial> = {},
): Promise<ForecastResult> {
  const random = createSeededRandom(seed);
  const trial = { ...seededTrial(random), ...given };
  const shop = await openEmptyShop(seed, {}, trial.officePeers);
  const { zones } = shop;
  const machinesOf = watchContainers(shop);
  await shop.startDatabase(trial);
  const stage = { shop, random, standby: shop.writers()!.standby! };
  for (const condition of trial.conditions) await CONDITIONS[condition](stage);
  await zones.pass(15_000);

  const machine = machinesOf(trial.victim)[0] ?? pick(random, liveMachines(shop));
  const zone = ZONES.find((one) => zones.of(one).members().includes(machine))!;
  const lost = trial.loss === 'zone' ? zones.of(zone).members() : [machine];
  // Any zone forecasts the loss of a zone.
  const forecast = await (trial.loss === 'zone'
    ? shop.statusOf<Forecast>(pick(random, shop.upZones()), 'lossforecasts', `zone.${zone}`)
    : shop.statusOf<Forecast>(zone, 'lossforecasts', `machine.${machine.name}`));

  const observed: Record<string, string> = {};
  const violations: string[] = [];
  const survivors = liveMachines(shop).filter((one) => !lost.includes(one));
  for (const [name, claim] of Object.entries(CLAIM_OF)) {
    const [writer] = machinesOf(name);
    if (claim === undefined || writer === undefined) continue;
    const isCopied = await hasSnapshot(shop, survivors, shop.writers()!.claims[claim]?.id ?? '');
    const loses = lost.includes(writer) ? (isCopied ? 'recent' : 'all') : 'nothing';
    const predicted = forecast.claims.find((one) => one.name === claim);
    observed[`claim ${claim}`] = loses;
    if ((predicted?.loses ?? 'nothing') !== loses)
      violations.push(
        `data: ${claim} loses ${loses}, but the forecast was ${JSON.stringify(predicted)}`,
      );
  }
  const outcomes = await observe(shop, machinesOf, () =>
    lost.forEach((one) => zones.of(zone).crash(one, 'power')),
  );
  for (const [name, { outcome = 'is unaffected', downMs }] of outcomes) {
    const predicted = forecast.workloads.find((one) => one.name === name);
    const text = `but the forecast was ${JSON.stringify(predicted)}`;
    observed[name] = outcome;
    if ((predicted?.outcome ?? 'is unaffected') !== outcome)
      violations.push(`outcome: ${name} ${outcome}, ${text}`);
    else if (outcome === 'restarts' && downMs > predicted!.seconds! * 1_000 + TOLERANCE_MS)
      violations.push(`time: ${name} was down for ${downMs} ms, ${text}`);
  }
  if (shop.checker.lost.size > 0 && observed['claim data-db-0'] === 'nothing')
    violations.push(`data: the database has lost ${shop.checker.lost.size} writes`);
  return { trial, observed, violations: [...violations, ...shop.checker.violations] };
}
