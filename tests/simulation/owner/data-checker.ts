// Plays the applications, each of which appends the time to its volume every second, and checks their data.
//
//   overlap   an application runs on two machines, or on two directories
//   empty     it starts on another volume, although the owner has not given up its data
//   stale     it starts without acknowledged writes that no reported loss includes
//   revived   it starts on deleted data, although the owner has not undeleted it
//   erased    no machine has its volume, outside a trash; or the trash lacks a volume that the owner has deleted
//   deleted   its claim is missing or Terminating in the zone where it runs

import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.d.ts';
import { claimPathOf } from './applications.ts';
import type { CommandResult } from './command-process.ts';
import { collectLossReports } from './loss-reports.ts';
import { ZONES } from './sequence.ts';
import type { OwnerWorld } from './world.ts';
import { watchWriters, type Writer } from './writers.ts';

const WRITE_INTERVAL_SECONDS = 1;
const CLAIM_INTERVAL_SECONDS = 5;
/** Shorter than the time between two takeovers, because a zone shows only the last one. */
const REPORT_INTERVAL_SECONDS = 4;

/** The acknowledged writes of an application on one volume. */
interface Ledger {
  writer: Writer;
  /** Wall-clock times. */
  writes: number[];
  /** Whether the owner has asked to delete this data. */
  isGivenUp: boolean;
  /** After the deletion: whether the trash need not return this data, as when it was purged or has a successor. */
  isForgotten?: boolean;
  /** Whether the owner has undeleted this data, so that the next volume must have it. */
  isUndeleted?: boolean;
}

export interface DataChecker {
  /** The container that started last, of this application or of any. */
  readonly lastWriter: (app?: string) => Writer | undefined;
  readonly isWriting: (app: string) => boolean;
  readonly runningCount: () => number;
  /**
   * Runs a request of the owner to drop the data of an application, or of all. The volumes that are used until the
   * request ends are no longer checked.
   */
  readonly giveUp: <T>(app: string | undefined, request: () => Promise<T>) => Promise<T>;
  /** Runs a request to bring the application's data back. If it succeeds, the next container must find the data. */
  readonly undelete: (app: string, request: () => Promise<CommandResult>) => Promise<CommandResult>;
  /** Fails the run if the trash should have had the application's data. */
  readonly expectNoCopy: (app: string) => void;
  /** The data that was deleted so far, of an application or of all, need not come back. */
  readonly forgetTrash: (app?: string) => void;
  /** Runs a request to empty the trash. */
  readonly purge: <T>(request: () => Promise<T>) => Promise<T>;
  /** Whether each application's volume is on a machine outside the zone. */
  readonly hasReplicasOutside: (zone: string) => boolean;
  /** Completes the checks that wait for the API. Call it when all zones respond. */
  readonly finish: () => Promise<void>;
}

export function checkData(world: OwnerWorld, retiredZones: ReadonlySet<string>): DataChecker {
  const ledgers = new Map<string, Ledger>();
  const reports = collectLossReports(world);
  const beingGivenUp: (string | undefined)[] = [];
  const lossChecks: Promise<void>[] = [];
  const undeletedApps = new Set<string>();
  let lastWriter: Writer | undefined;
  let isFinishing = false;

  const guarded = (): readonly Ledger[] =>
    [...ledgers.values()].filter(({ isGivenUp, writes }) => !isGivenUp && writes.length > 0);
  /** A retired zone takes its trash with it. */
  const isInTrash = ({ isGivenUp, isForgotten, writes }: Ledger): boolean =>
    isGivenUp && isForgotten !== true && writes.length > 0 && retiredZones.size === 0;
  const forgetTrash = (app?: string): void => {
    for (const [name, ledger] of ledgers)
      if (ledger.isGivenUp && (app === undefined || name === app)) ledger.isForgotten = true;
  };
  const holdersOf = ({ volume }: Writer) =>
    world.machines.filter(({ member }) =>
      member.machine.snapshots.volumes().includes(volume ?? ''),
    );
  const isWriting = (app: string): boolean => {
    const { writer, writes = [] } = ledgers.get(app) ?? {};
    const ageMs = world.clock.wallMs() - (writes.at(-1) ?? -Infinity);
    return writers().some((one) => one === writer) && ageMs <= WRITE_INTERVAL_SECONDS * 1_000;
  };

  async function checkLoss({ app, machine }: Writer, missing: readonly number[]): Promise<void> {
    while (!(await reports.read(machine.zone)) && !isFinishing) await world.sleep(1);
    const unreported = missing.filter((writtenMs) => !reports.covers(writtenMs));
    if (unreported.length === 0) return;
    const since = new Date(Math.min(...unreported)).toISOString();
    world.fail(
      'stale',
      `${app} started on ${machine.member.name} without ${unreported.length} writes since ${since}, whose loss was not reported`,
    );
  }

  function checkStart(writer: Writer): void {
    const { app, machine, path, volume } = writer;
    const { name } = machine.member;
    const content = machine.member.machine.snapshots.read(path) ?? [];
    world.note(`${app} starts on ${name} with ${content.length} writes in ${path}`);
    const rival = writers().find(
      (other) => other.app === app && (other.machine !== machine || other.path !== path),
    );
    const before = ledgers.get(app);
    if (rival !== undefined && before?.isGivenUp !== true)
      world.fail(
        'overlap',
        `${app} started on ${name} while it runs on ${rival.machine.member.name}`,
      );
    const isSameVolume = before?.writer.volume === volume;
    if (before !== undefined && !isSameVolume && content.length > 0 && !undeletedApps.has(app))
      world.fail(
        'revived',
        `${app} started on ${name} on another volume with ${content.length} writes`,
      );
    const mustBeBack = before?.isUndeleted === true && isInTrash(before);
    if (before !== undefined && (guarded().includes(before) || mustBeBack)) {
      const present = new Set(content);
      const missing = before.writes.filter((writtenMs) => !present.has(writtenMs));
      if (!isSameVolume && content.length === 0)
        world.fail(
          'empty',
          `${app} had ${before.writes.length} writes, and started on ${name} on a new volume`,
        );
      else if (missing.length > 0) lossChecks.push(checkLoss(writer, missing));
    }
    const isGivenUp =
      beingGivenUp.some((given) => given === undefined || given === app) ||
      (isSameVolume && before?.isGivenUp === true);
    ledgers.set(app, { writer, writes: [...content], isGivenUp });
    lastWriter = writer;
  }

  function write(): void {
    const nowMs = world.clock.wallMs();
    for (const { writer, writes } of ledgers.values()) {
      const { snapshots } = writer.machine.member.machine;
      const isRunning = writers().includes(writer);
      if (isRunning && snapshots.write(writer.path, nowMs, { bytes: 16 })) writes.push(nowMs);
    }
  }

  function checkVolumes(): void {
    for (const { writer } of guarded())
      if (holdersOf(writer).length === 0)
        world.fail('erased', `no machine has the volume of ${writer.app}`);
  }

  async function checkClaims(): Promise<void> {
    for (const { writer } of guarded()) {
      const { app, machine } = writer;
      const { status, body } = await world.get(machine.zone, claimPathOf(app));
      const isTerminating =
        (body as PersistentVolumeClaim | undefined)?.metadata?.deletionTimestamp !== undefined;
      const isStillUsed = writers().includes(writer) && ledgers.get(app)?.isGivenUp === false;
      if (isStillUsed && (status === 404 || isTerminating))
        world.fail(
          'deleted',
          `the claim of ${app} is ${isTerminating ? 'Terminating' : 'missing'} in ${machine.zone}, where it runs`,
        );
    }
  }

  const writers = watchWriters(world, checkStart);
  world.every(WRITE_INTERVAL_SECONDS, write);
  world.every(WRITE_INTERVAL_SECONDS, checkVolumes);
  world.every(CLAIM_INTERVAL_SECONDS, checkClaims);
  for (const zone of ZONES) {
    world.every(REPORT_INTERVAL_SECONDS, async () => {
      if (![...ledgers.keys()].every(isWriting)) await reports.read(zone);
    });
  }

  return {
    lastWriter: (app) => (app === undefined ? lastWriter : ledgers.get(app)?.writer),
    isWriting,
    runningCount: () => writers().length,
    giveUp: async (app, request) => {
      for (const [name, ledger] of ledgers)
        if (app === undefined || name === app)
          Object.assign(ledger, { isGivenUp: true, isUndeleted: false });
      beingGivenUp.push(app);
      const result = await request();
      beingGivenUp.splice(beingGivenUp.indexOf(app), 1);
      return result;
    },
    undelete: async (app, request) => {
      undeletedApps.add(app);
      const ledger = ledgers.get(app);
      const result = await request();
      if (result.isDone && ledger !== undefined) ledger.isUndeleted = true;
      return result;
    },
    expectNoCopy: (app) => {
      const ledger = ledgers.get(app);
      if (ledger !== undefined && isInTrash(ledger))
        world.fail('erased', `the trash has no copy of the deleted claim of ${app}`);
    },
    forgetTrash,
    purge: async (request) => {
      const forgetUnclaimed = (): void => {
        for (const [app, { isUndeleted }] of ledgers) if (isUndeleted !== true) forgetTrash(app);
      };
      forgetUnclaimed();
      const result = await request();
      forgetUnclaimed();
      return result;
    },
    hasReplicasOutside: (zone) =>
      guarded().every(({ writer }) => holdersOf(writer).some((holder) => holder.zone !== zone)),
    finish: async () => {
      isFinishing = true;
      await Promise.all([...lossChecks, checkClaims()]);
    },
  };
}
