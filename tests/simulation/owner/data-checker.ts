// Plays the applications, each of which appends the time to its volume every second, and checks their data.
//
//   overlap   an application runs on two machines, or on two directories
//   empty     it starts on another volume, although the owner has not given up its data
//   stale     it starts without acknowledged writes that no reported loss includes
//   erased    no machine has its volume, outside a trash
//   deleted   its claim is missing or Terminating in the zone where it runs

import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.d.ts';
import { claimPathOf } from './applications.ts';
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
}

export interface DataChecker {
  /** The container that started last, of this application or of any. */
  readonly lastWriter: (app?: string) => Writer | undefined;
  readonly isWriting: (app: string) => boolean;
  /**
   * Runs a request of the owner to drop the data of an application, or of all. The volumes that are used until the
   * request ends are no longer checked.
   */
  readonly giveUp: <T>(app: string | undefined, request: () => Promise<T>) => Promise<T>;
  /** Whether each application's volume is on a machine outside the zone. */
  readonly hasReplicasOutside: (zone: string) => boolean;
  /** Completes the checks that wait for the API. Call it when all zones respond. */
  readonly finish: () => Promise<void>;
}

export function checkData(world: OwnerWorld): DataChecker {
  const ledgers = new Map<string, Ledger>();
  const reports = collectLossReports(world);
  const beingGivenUp: (string | undefined)[] = [];
  const lossChecks: Promise<void>[] = [];
  let lastWriter: Writer | undefined;
  let isFinishing = false;

  const guarded = (): readonly Ledger[] =>
    [...ledgers.values()].filter(({ isGivenUp, writes }) => !isGivenUp && writes.length > 0);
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
    if (before !== undefined && guarded().includes(before)) {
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
    giveUp: async (app, request) => {
      for (const [name, ledger] of ledgers)
        if (app === undefined || name === app) ledger.isGivenUp = true;
      beingGivenUp.push(app);
      const result = await request();
      beingGivenUp.splice(beingGivenUp.indexOf(app), 1);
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
