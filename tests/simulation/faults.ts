// Fault injection: a storm is a seeded series of random faults, all of which are healed at its end.

import { pick, shuffled, type SeededRandom } from '../../runtime/index.ts';
import type { Cluster, Member } from './cluster.ts';
import type { ContainerFaults } from './simulated-container-driver.ts';
import { GOOD_PATH } from './simulated-network.ts';

/**
 * The faults of a storm. A disk that lies about syncs is excluded, because no log survives it; it exists to test the
 * checkers.
 */
export const faultKinds = [
  'crash',
  'power',
  'blackout',
  'restart',
  'freeze',
  'partition',
  'one-way',
  'loss',
  'delay',
  'slow-disk',
  'broken-disk',
  'torn-write',
  'full-disk',
  'drift',
  'wall-jump',
  'lost-sandbox',
  'leave',
  'rolling-pause',
  'slow-peer',
  'shutdown',
] as const;

export type FaultKind = (typeof faultKinds)[number] | 'lie';

export interface Storm {
  /** Ends every fault: all peers run, the network is good, clocks go right. */
  readonly heal: () => void;
  /** Faults so far, by kind. */
  readonly counts: () => Readonly<Record<string, number>>;
}

export interface StormOptions {
  readonly cluster: Cluster;
  readonly random: SeededRandom;
  /** What can happen in this storm. */
  readonly kinds: readonly FaultKind[];
  /** Between two faults: uniform between these, ms. */
  readonly pauseMs: readonly [number, number];
  /** Called for each partition, with its duration. */
  readonly onPartition?: (
    groups: readonly (readonly string[])[],
    lastsMs: number,
    isInPlace: () => boolean,
  ) => void;
}

/** The mutable fault settings of `createSimulatedContainerHost`. A storm sets them, and healing resets them. */
export type ContainerWeather = { -readonly [K in keyof ContainerFaults]: ContainerFaults[K] };

/** Faults begin now and go on until `heal`. */
export function startStorm(options: StormOptions): Storm {
  const { cluster, random, kinds, pauseMs } = options;
  const { simulation } = cluster;
  const counts: Record<string, number> = {};
  /** Counts beginnings and ends: the newest partition replaces the one before it. */
  const partitions = { count: 0 };
  let isOver = false;
  /** A peer that was still stopping when the storm was healed must be started here. */
  const stopped = (member: Member): void => {
    if (isOver) cluster.start(member);
  };

  /** Uniform in [from, to), ms. */
  const between = (from: number, to: number): number => from + random.integer(to - from);
  const later = (delayMs: number, act: () => void): void => {
    simulation.schedule(delayMs, () => {
      if (!isOver) act();
    });
  };
  const strike = (): void => {
    const kind = pick(random, kinds);
    if (kind === undefined || isOver) return;
    counts[kind] = (counts[kind] ?? 0) + 1;
    const target = pick(random, cluster.members())!;
    simulation.trace(`${kind} ${target.name}`);
    cluster.log.info(`the world: ${kind}`, { target: target.name });
    commit(options, kind, target, between, later, partitions, stopped);
    later(between(...pauseMs), strike);
  };
  later(between(...pauseMs), strike);

  return {
    counts: () => counts,
    heal: () => {
      isOver = true;
      partitions.count++;
      cluster.log.info('the world: heals');
      cluster.network.heal();
      cluster.network.setPath(GOOD_PATH);
      for (const { life, machine } of cluster.members()) {
        machine.disk.setMaxLatencyMs(usualDiskMs);
        machine.disk.setCapacityBytes(Infinity);
        machine.disk.crashAfter(Infinity, () => {});
        life?.host.clock.setRate(1);
        life?.host.clock.setWallOffset(0);
      }
      for (const member of cluster.members()) {
        cluster.resume(member);
        cluster.start(member);
      }
    },
  };
}

const usualDiskMs = 2;

type Between = (from: number, to: number) => number;
type Later = (delayMs: number, act: () => void) => void;

function commit(
  { cluster, random, onPartition }: StormOptions,
  kind: FaultKind,
  target: Member,
  between: Between,
  later: Later,
  partitions: { count: number },
  stopped: (member: Member) => void,
): void {
  const { network } = cluster;
  const { disk } = target.machine;
  const downMs = random.float() < 0.5 ? between(10, 1_000) : between(1_000, 20_000);
  const startLater = (member: Member): void => later(downMs, () => cluster.start(member));
  switch (kind) {
    case 'crash':
    case 'power':
      cluster.crash(target, kind === 'crash' ? 'process' : 'power');
      return startLater(target);
    case 'blackout':
      for (const member of cluster.members()) {
        cluster.crash(member, 'power');
        later(between(10, 5_000), () => cluster.start(member));
      }
      return;
    case 'restart':
    case 'shutdown':
      void cluster.stop(target, kind === 'restart' ? 'process' : kind).then(() => {
        startLater(target);
        stopped(target);
      });
      return;
    case 'freeze': {
      cluster.freeze(target);
      return later(between(200, 30_000), () => cluster.resume(target));
    }
    case 'rolling-pause': {
      const pauseMs = between(1_000, 5_000);
      return cluster.members().forEach((member, turn) => {
        later(turn * pauseMs + 1, () => cluster.freeze(member));
        later((turn + 1) * pauseMs, () => cluster.resume(member));
      });
    }
    case 'slow-peer': {
      // A peer that is starved of CPU runs for a moment and then waits much longer.
      const endMs = between(5_000, 30_000);
      for (let atMs = 0; atMs < endMs; atMs += between(10, 60)) {
        later(atMs, () => cluster.freeze(target));
        atMs += between(100, 1_500);
        later(atMs, () => cluster.resume(target));
      }
      return;
    }
    case 'partition': {
      const names = shuffled(
        random,
        cluster.members().map(({ name }) => name),
      );
      const cut = 1 + random.integer(names.length - 1);
      const groups = [names.slice(0, cut), names.slice(cut)];
      const lastsMs = between(1_000, 25_000);
      network.partition(groups);
      const own = ++partitions.count;
      const isInPlace = (): boolean => partitions.count === own;
      onPartition?.(groups, lastsMs, isInPlace);
      return later(lastsMs, () => {
        if (!isInPlace()) return;
        partitions.count++;
        network.heal();
      });
    }
    case 'one-way': {
      const other = pick(random, cluster.members())!;
      network.setPath({ isCut: true }, target.name, other.name);
      return later(between(1_000, 20_000), () =>
        network.setPath({ isCut: false }, target.name, other.name),
      );
    }
    case 'loss':
      network.setPath({ loss: 0.3 * random.float(), duplication: 0.1 * random.float() });
      return later(between(1_000, 15_000), () => network.setPath({ loss: 0, duplication: 0 }));
    case 'delay':
      network.setPath({ latencyMaxMs: between(10, 300) });
      return later(between(1_000, 15_000), () =>
        network.setPath({ latencyMaxMs: GOOD_PATH.latencyMaxMs }),
      );
    case 'slow-disk':
      disk.setMaxLatencyMs(between(20, 1_000));
      return later(between(1_000, 20_000), () => disk.setMaxLatencyMs(usualDiskMs));
    case 'broken-disk':
      return disk.failNext(random.float() < 0.5 ? 'write' : 'sync');
    case 'torn-write':
      return disk.crashAfter(1 + random.integer(20), () => {
        cluster.crash(target, 'power');
        startLater(target);
      });
    case 'full-disk':
      disk.setCapacityBytes(between(0, 1_000_000));
      return later(between(1_000, 10_000), () => disk.setCapacityBytes(Infinity));
    case 'leave':
      return cluster.leave(target);
    case 'lie':
      return disk.setLying(true);
    case 'lost-sandbox': {
      const { containers } = target.machine;
      const unlucky = pick(random, containers.running());
      if (unlucky !== undefined) containers.loseSandbox(unlucky.podUid);
      return;
    }
    case 'drift':
      return target.life?.host.clock.setRate(1 + (random.float() - 0.5) / 50);
    case 'wall-jump':
      return target.life?.host.clock.setWallOffset(between(-3_600_000, 3_600_000));
    default:
      return kind satisfies never;
  }
}
