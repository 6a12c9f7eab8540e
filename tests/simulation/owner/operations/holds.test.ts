// Holds in virtual time: no request passes while the database or its client is down, and no hold outlasts its limit.

import assert from 'node:assert/strict';
import { MOUNT_PATH, NAMESPACE } from '../applications.ts';
import { watchServices } from '../project/simulated-services.ts';
import { writeArchive } from '../project/simulated-site.ts';
import { archiveOf, LATER_RELEASES } from '../project/site.ts';
import type { SimulatedProxy } from './simulated-proxy.ts';
import { runOnSite, type Site } from './site.ts';

const TICK_SECONDS = 0.1;
const LIMIT_SECONDS = 30;

const project = (version: number, db: object = {}, web: object = {}): string =>
  JSON.stringify({
    name: NAMESPACE,
    services: {
      db: {
        image: 'registry.test/db:1',
        restart: 'always',
        volumes: [`data:${MOUNT_PATH}`],
        labels: { version: `v${version}` },
        healthcheck: { test: ['CMD', 'warm-up', '2000'], start_period: '1m' },
        ...db,
      },
      web: {
        image: 'registry.test/db:1',
        restart: 'always',
        healthcheck: { test: ['CMD', 'warm-up', '2000'], start_period: '1m' },
        depends_on: { db: { condition: 'service_healthy', restart: true } },
        'x-skein': { host: 'shop.test', port: 80, tls: false },
        ...web,
      },
    },
    volumes: { data: { 'x-skein': { size: '1Gi' } }, uploads: { 'x-skein': { size: '1Gi' } } },
  });

interface Visits {
  /** The times at which a request would have reached a database or a client that is down, or a stale pool. */
  readonly failed: readonly string[];
  readonly longestHoldSeconds: number;
}

interface Shop {
  readonly proxies: readonly SimulatedProxy[];
  readonly isHolding: () => boolean;
  /** Whether `web` has been running since before the database started. */
  readonly hasStalePool: () => boolean;
  /** Visits every proxy ten times a second, until the work and its holds have ended. */
  readonly visit: (work: () => Promise<unknown>) => Promise<Visits>;
}

async function deployShop({ world, machines, database, write, skein }: Site): Promise<Shop> {
  const proxies = world.machines.map(({ member }) => machines.of(member).proxy);
  const services = watchServices(world, (machine) => machine as never);
  const startedMs = new Map<string, number>();
  for (const { cluster } of world.machines)
    cluster.onContainer((_machine, { state }, { name }) => {
      if (state === 'running') startedMs.set(name.split('-')[0]!, world.clock.monotonicMs());
    });
  write('compose.yaml', project(0));
  await skein('deploy');
  const isHolding = (): boolean => proxies.some((proxy) => proxy.isHolding());
  const hasStalePool = (): boolean => startedMs.get('web')! < startedMs.get('db')!;
  const isUp = (): boolean =>
    database.machine() !== undefined &&
    services.machinesOf('web').length > 0 &&
    !hasStalePool() &&
    world.clock.monotonicMs() - startedMs.get('db')! >= 2_000;
  return {
    proxies,
    isHolding,
    hasStalePool,
    visit: async (work) => {
      const failed: string[] = [];
      let ticks = proxies.map(() => 0);
      let longest = 0;
      let isWorking = true;
      const working = work().finally(() => (isWorking = false));
      working.catch(() => undefined);
      const isOver = (): boolean => {
        const isPassing = proxies.some((proxy) => proxy.isServing() && !proxy.isHolding());
        if (isPassing && !isUp()) failed.push((world.clock.monotonicMs() / 1_000).toFixed(1));
        ticks = proxies.map((proxy, index) => (proxy.isHolding() ? ticks[index]! + 1 : 0));
        longest = Math.max(longest, ...ticks);
        return !isWorking && !isHolding();
      };
      assert.ok(await world.waitFor(isOver, 900, TICK_SECONDS));
      await working;
      return { failed, longestHoldSeconds: longest * TICK_SECONDS };
    },
  };
}

describe('holds on simulated machines', () => {
  it('cover each kind of planned work in all zones, and spare a service that is only stopped', () =>
    runOnSite({ aws: 2, office: 1, paris: 1 }, async (site) => {
      const { skein, write, database, world } = site;
      const shop = await deployShop(site);
      write('passphrase', 'a long enough passphrase');
      const backup = 'shop.backup --passphrase-file passphrase';
      const operations: Readonly<Record<string, () => Promise<unknown>>> = {
        restart: () => skein('compose restart db'),
        deploy: () => (write('compose.yaml', project(1)), skein('deploy')),
        'volume move': () => skein('volumes move data -n shop --to any'),
        restore: async () => {
          database.recordWrites(false);
          await skein(`backup ${backup} --volumes`);
          await skein(`restore ${backup} pvc/data --replace -n shop`);
          database.recordWrites(true);
        },
        drain: async () => {
          const machine = database.machine();
          await skein(`drain ${machine} --move-volumes`);
          await skein(`uncordon ${machine}`);
        },
        protect: () => skein('protect shop --survive zone'),
        move: () => skein('move shop --to paris'),
        evacuate: async () => {
          await skein('evacuate paris');
          assert.ok(
            await world.waitFor(() => !(database.machine() ?? 'paris').startsWith('paris'), 300),
          );
        },
      };
      for (const [name, operation] of Object.entries(operations)) {
        const startMs = world.clock.monotonicMs();
        const { failed, longestHoldSeconds } = await shop.visit(operation);
        // The old pods of `web` go as soon as its check has passed.
        if (name === 'deploy') assert.ok(world.clock.monotonicMs() - startMs < 30_000);
        assert.deepEqual(failed, [], name);
        assert.ok(
          longestHoldSeconds > 2 && longestHoldSeconds < 20,
          `${name}: ${longestHoldSeconds} s`,
        );
      }

      // A busy voter, through which the other peer reaches the zones, is suspected for a moment.
      const aws = world.zones.of('aws');
      const voter = aws.up().find(({ life }) => life.peer.store.status().role === 'leader')!;
      const { mesh, federation } = aws.up().find((one) => one !== voter)!.life.peer;
      aws.freeze(voter);
      assert.ok(
        await world.waitFor(() => mesh.memberNamed(voter.name)?.status === 'suspect', 5, 0.01),
      );
      assert.deepEqual(
        federation.zones().map(({ isReachable }) => isReachable),
        [true, true],
      );
      aws.resume(voter);
      await world.sleep(5);

      assert.equal((await shop.visit(() => skein('compose stop db'))).longestHoldSeconds, 0);
    }));

  it('cover the reboot of all machines for a site with uploads, on local and on replicated volumes', () =>
    runOnSite({ aws: 3 }, async (site) => {
      const { skein, skeinFails, write, database, world } = site;
      const shop = await deployShop(site);
      const uploads = { volumes: ['uploads:/uploads'], deploy: { replicas: 2 } };
      write('compose.yaml', project(0, {}, uploads));
      assert.match(await skein('deploy'), /replicas of web all run on aws-p\d+.*uploads/);
      const machinesOfPods = async (): Promise<number> => {
        await world.sleep(10);
        const path = '{.items[?(@.status.phase=="Running")].spec.nodeName}';
        return new Set((await skein(`get pods -o jsonpath=${path}`)).split(' ')).size;
      };
      assert.equal(await machinesOfPods(), 1);
      assert.match(
        await skeinFails('machines reboot --all'),
        /shop \(shop.test\): db, web can run only on .*\nNothing was rebooted/,
      );

      const reboot = async (flags: string): Promise<void> => {
        const { failed } = await shop.visit(() => skein(`machines reboot --all${flags}`));
        assert.deepEqual(failed, [], flags);
        await database.expectWriting();
        assert.equal(await machinesOfPods(), 1);
      };
      await reboot(' --move-volumes');
      await skein('protect shop --survive machine');
      await reboot('');
    }));

  it('delay the reboot, upgrade and removal of their coordinator', async () => {
    const release = LATER_RELEASES[0];
    const cases: readonly (readonly [size: number, command: string])[] = [
      [1, 'machines reboot DB --yes'],
      [1, `upgrade apply ${archiveOf(release)}`],
      [3, 'machines remove DB --yes'],
    ];
    const healthcheck = { test: ['CMD', 'warm-up', '15000'], start_period: '1m' };
    for (const [size, command] of cases)
      await runOnSite({ aws: size }, async (site) => {
        const { skein, write, home, database, world, member, machines } = site;
        const shop = await deployShop(site);
        write('compose.yaml', project(0, {}, { healthcheck }));
        await skein('deploy');
        writeArchive(home, release);
        const coordinator = member(database.machine());
        const { life } = coordinator;
        // A removal stops the database itself.
        if (size === 1) {
          await skein('rollout restart deployment/db -n shop');
          assert.ok(await world.waitFor(shop.isHolding, 10, TICK_SECONDS));
        }
        const working = skein(command.replace('DB', coordinator.name));
        let wasHolding = false;
        const hasStopped = (): boolean => {
          if (coordinator.life !== life || machines.of(coordinator).reboots > 0) return true;
          wasHolding = shop.isHolding();
          return false;
        };
        assert.ok(await world.waitFor(hasStopped, 120, TICK_SECONDS), command);
        assert.ok(!wasHolding, command);
        await working;
      });
  });

  it('end within their limit, whenever their coordinator dies, and are not delayed by a silent proxy', () =>
    runOnSite({ aws: 3 }, async (site) => {
      const { skein, write, database, world, member, machines } = site;
      const shop = await deployShop(site);
      const cluster = world.zones.of('aws');
      const coordinator = member(database.machine());
      const other = cluster.members().find((one) => one !== coordinator)!;
      const { proxy } = machines.of(other);
      const restart = (): Promise<string> => skein('rollout restart deployment/db -n shop');
      const reach = async (...states: readonly (() => boolean)[]): Promise<void> => {
        for (const state of states) assert.ok(await world.waitFor(state, 60, 0.01));
      };
      const isStopped = (): boolean => database.machine() === undefined;
      const phases: Readonly<Record<string, readonly (() => boolean)[]>> = {
        draining: [proxy.isHolding],
        stopped: [isStopped],
        starting: [isStopped, shop.hasStalePool],
        'restarting the client': [shop.hasStalePool, () => !shop.hasStalePool()],
        releasing: [isStopped, () => shop.proxies.some((one) => !one.isHolding())],
      };
      for (const [phase, states] of Object.entries(phases)) {
        proxy.running = Number(phase === 'draining');
        const { longestHoldSeconds } = await shop.visit(async () => {
          await restart();
          await reach(...states);
          cluster.crash(coordinator);
          proxy.running = 0;
          await world.sleep(LIMIT_SECONDS + 2);
          assert.ok(!shop.isHolding(), phase);
          cluster.start(coordinator);
          await skein('rollout status deployment/db -n shop');
        });
        assert.ok(
          longestHoldSeconds <= LIMIT_SECONDS + TICK_SECONDS,
          `${phase}: ${longestHoldSeconds} s`,
        );
        await skein('compose restart web');
      }

      const holdBehindRequest = async (seconds: number): Promise<number> => {
        proxy.running = 1;
        const { failed, longestHoldSeconds } = await shop.visit(async () => {
          await restart();
          await world.sleep(seconds);
          assert.ok(!isStopped());
          proxy.running = 0;
          await reach(isStopped);
        });
        assert.deepEqual(failed, []);
        return longestHoldSeconds;
      };
      // No request passes that would have only the rest of a short grace period.
      assert.ok((await holdBehindRequest(8)) > 10);
      // A slow request delays the stop, but each visitor only briefly.
      write('compose.yaml', project(0, { stop_grace_period: '60s' }));
      await skein('deploy');
      assert.ok((await holdBehindRequest(25)) < 20);

      // The limit ends a hold for a database that starts too slowly.
      const healthcheck = { test: ['CMD', 'warm-up', '20000'], start_period: '1m' };
      write('compose.yaml', project(1, { healthcheck, 'x-skein': { hold: '10s' } }));
      const { longestHoldSeconds } = await shop.visit(() => skein('deploy'));
      assert.ok(Math.abs(longestHoldSeconds - 10) < 0.5, `${longestHoldSeconds} s`);

      const leader = cluster.up().find(({ life }) => life.peer.store.status().role === 'leader');
      const silent = cluster.members().find((one) => one !== coordinator && one !== leader)!;
      await restart();
      await reach(machines.of(coordinator).proxy.isHolding);
      cluster.freeze(silent);
      // The database is stopped for less than a tick.
      assert.ok(await world.waitFor(isStopped, 4, 0.01));
    }));
});
