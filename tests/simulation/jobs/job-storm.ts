// Submits Jobs and runs CronJobs in three zones under seeded faults, then heals the zones and checks the outcome.

import { withDrained } from '../../../actors/resources/federation/evacuation-resource.ts';
import { endOf } from '../../../actors/zone/replication/job/job-status.ts';
import { JOBS, PLACEMENTS } from '../zones/shop.ts';
import { ZONES } from '../zones/three-zones.ts';
import { CRON_JOBS, cronJob, jobSpec, openJobZones, type JobZones } from './job-zones.ts';

export interface StormResult {
  readonly violations: readonly string[];
  /** Jobs whose creation was acknowledged, and how many of them started in each zone. */
  readonly submitted: number;
  readonly started: Readonly<Record<string, number>>;
  readonly cronRuns: number;
  readonly faults: number;
}

const TICK_MS = 3_000;
const SETTLE_TIMEOUT_MS = 900_000;

/** Each fault returns the function that ends it. */
function faultsOf(world: JobZones): readonly ((zone: string, other: string) => () => void)[] {
  const { zones } = world;
  const isolate = (zone: string) => {
    world.isolate(zone);
    return zones.heal;
  };
  const setJobs = (zone: string, jobs: string): void => {
    const body = { spec: { jobs } };
    void world.request(zone, { method: 'PATCH', path: `${PLACEMENTS}/placement`, body });
  };
  const drain = (zone: string, isDrained: boolean): void =>
    void world.peer(zone).charter.change((now) => withDrained(now, zone, isDrained));
  return [
    isolate,
    (zone) => isolate(world.homeIn(zone)!),
    (zone) => isolate(world.homeIn(zone)!),
    (zone, other) => {
      zones.cut(zone, other);
      return zones.heal;
    },
    (zone) => {
      world.powerOff(zone);
      return () => world.powerOn(zone);
    },
    (zone) => {
      const member = zones.of(zone).members()[0]!;
      zones.of(zone).crash(member, 'process');
      zones.of(zone).start(member);
      return () => undefined;
    },
    (zone) => {
      const home = world.homeIn(zone)!;
      drain(home, true);
      return () => drain(home, false);
    },
    (zone, other) => {
      setJobs(zone, 'home');
      return () => setJobs(other, 'anywhere');
    },
  ];
}

export async function runJobStorm(seed: number, count: number): Promise<StormResult> {
  const world = await openJobZones(seed, 'anywhere', seed % 2 === 0 ? 3 : 1);
  const { zones, violations } = world;
  const random = zones.world.simulation.random.fork('job storm');
  const below = (limit: number): number => Math.floor(random.float() * limit);
  const isUp = (zone: string): boolean => zones.of(zone).up().length > 0;
  const anyZone = (): string => ZONES.filter(isUp).at(below(ZONES.filter(isUp).length))!;
  await world.send('POST', CRON_JOBS, cronJob('tick', 5_000));
  await world.send('POST', CRON_JOBS, cronJob('slow', 70_000, { concurrencyPolicy: 'Forbid' }));

  const submitted: string[] = [];
  const suspend = (name: string, isSuspended: boolean) => {
    world.interrupted.add(name);
    const body = { spec: { suspend: isSuspended } };
    return world.request(anyZone(), { method: 'PATCH', path: `${JOBS}/${name}`, body });
  };
  let attempts = 0;
  const submit = async (): Promise<void> => {
    const name = `job${attempts++}`;
    const ttl = below(3) === 0 ? { ttlSecondsAfterFinished: below(20) } : {};
    // Large Jobs fill a zone, so that others are reassigned.
    const spec = jobSpec(
      1_000 + below(below(5) === 0 ? 50_000 : 8_000),
      ttl,
      {},
      below(5) === 0 ? '600m' : '100m',
    );
    const body = { metadata: { name }, spec };
    const { status } = await world.request(anyZone(), { method: 'POST', path: JOBS, body });
    if (status !== 201) return;
    submitted.push(name);
    if (below(6) > 0) return;
    zones.world.simulation.schedule(5_000, () => void suspend(name, true));
    zones.world.simulation.schedule(40_000, () => void suspend(name, false));
  };

  const faults = faultsOf(world);
  let [endFault, ticksLeft, injected]: [(() => void) | undefined, number, number] = [
    undefined,
    5,
    0,
  ];
  while (submitted.length < count && violations.length === 0) {
    void submit();
    // Faults strike while a Job is being assigned.
    await zones.pass(below(400));
    if (--ticksLeft <= 0 && (endFault !== undefined || ZONES.every(isUp))) {
      const at = below(3);
      const ending: (() => void) | undefined = endFault;
      ending?.();
      endFault = ending
        ? undefined
        : faults[below(faults.length)]!(ZONES[at]!, ZONES[(at + 1) % 3]!);
      injected += ending ? 0 : 1;
      ticksLeft = ending ? 3 + below(8) : 3 + below(30);
    }
    await zones.pass(TICK_MS);
  }
  endFault?.();
  if (violations.length === 0) violations.push(...(await unfinished(world, submitted, suspend)));
  const startedIn = (zone: string): number =>
    submitted.filter((name) => world.starts.get(name)?.[0] === zone).length;
  return {
    violations,
    submitted: submitted.length,
    started: Object.fromEntries(ZONES.map((zone) => [zone, startedIn(zone)])),
    cronRuns: world.runsOf('tick').length + world.runsOf('slow').length,
    faults: injected,
  };
}

/** After the faults, every Job has run and is finished in all zones, and the CronJob still fires. */
async function unfinished(
  world: JobZones,
  submitted: readonly string[],
  suspend: (name: string, isSuspended: boolean) => Promise<unknown>,
): Promise<readonly string[]> {
  await world.zones.pass(60_000);
  const ticks = world.runsOf('tick').length;
  const open = (): readonly string[] => [
    ...submitted.flatMap((name) => {
      const zones = ZONES.filter((zone) => {
        const job = world.job(zone, name);
        return job !== undefined && endOf(job)?.type !== 'Complete';
      });
      if (zones.length > 0) return `${name} is not complete in ${zones.join()}`;
      return world.starts.has(name) ? [] : `${name} never ran`;
    }),
    ...(world.runsOf('tick').length > ticks ? [] : ['the CronJob has stopped']),
  ];
  for (let waitedMs = 0; waitedMs < SETTLE_TIMEOUT_MS && open().length > 0; waitedMs += 10_000) {
    for (const name of submitted)
      if (ZONES.some((zone) => world.job(zone, name)?.spec?.suspend)) void suspend(name, false);
    await world.zones.pass(10_000);
  }
  return open();
}
