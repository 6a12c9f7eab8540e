// Plays the database on every machine where its container runs, and checks the guarantees of geo-replicated volumes.

import type { Takeover, PrimaryRecord } from '../../../actors/objects/federation/charter.ts';
import type { Member } from '../cluster.ts';
import type { TiedZones } from '../federated-zones.ts';

const WRITE_INTERVAL_MS = 200;

export interface WriteChecker {
  /** Each begins with the name of the broken guarantee. */
  readonly violations: string[];
  /** By charter version, with the limit that applied. */
  readonly takeovers: ReadonlyMap<number, Takeover & { readonly limitMs: number | undefined }>;
  readonly writingZone: () => string | undefined;
  /** The wall-clock times of the acknowledged writes that a later writer lacked, by their number. */
  readonly lost: ReadonlyMap<number, number>;
  /** The longest time between two writes since the last call. */
  readonly longestPauseMs: () => number;
  /** The lost writes that are in no claim for unreplicated data. */
  readonly unkept: () => readonly number[];
  /** Sets the wall clocks of a zone's running peers. A peer that starts has the true time. */
  readonly setClock: (zone: string, offsetMs: number) => void;
  /** A standby has just reported this lag. No older write may be missing when the database next starts there. */
  readonly noteLag: (zone: string, lagMs: number) => void;
}

export function checkWrites(
  zones: TiedZones,
  primary: () => PrimaryRecord | undefined,
  volumeOf: (zone: string, pod: string) => string,
): WriteChecker {
  const { simulation } = zones.world;
  const { clock } = simulation.peer('database');
  const violations: string[] = [];
  const takeovers = new Map<number, Takeover & { limitMs: number | undefined }>();
  const [writtenMs, lost] = [new Map<number, number>(), new Map<number, number>()];
  const histories = [...zones.zones.values()].flatMap((cluster) =>
    cluster.members().map(({ machine }) => machine.snapshots.history),
  );
  const running = new Map<Member, { readonly zone: string; readonly path: string }>();
  /** By zone: how far its wall clock has ever been from the true time. A takeover is dated by one of these offsets. */
  const offsets = new Map([...zones.zones.keys()].map((zone) => [zone, new Set([0])]));
  let promised: { readonly zone: string; readonly untilMs: number } | undefined;
  let last:
    | { readonly member: Member; readonly path: string; content: readonly number[] }
    | undefined;
  let [count, lastWriteMs, pauseMs] = [0, Infinity, 0];

  const noteTakeover = (): void => {
    const { takeover, fence } = primary() ?? {};
    if (takeover === undefined || takeovers.has(takeover.version)) return;
    takeovers.set(takeover.version, { ...takeover, limitMs: fence?.maxDataLossMs });
    const boundMs = takeover.fencedMs - (takeover.lostSinceMs ?? takeover.fencedMs);
    if (takeover.type === 'automatic' && boundMs > (fence?.maxDataLossMs ?? Infinity))
      violations.push(`limit: an automatic takeover may have lost ${boundMs} ms`);
  };

  const started = (member: Member, zone: string, volume: string): void => {
    noteTakeover();
    const path = member.machine.snapshots.history.mounted.get(volume)!;
    const other = [...running.keys()].find((one) => one !== member);
    if (other !== undefined) violations.push(`overlap: ${member.name} writes beside ${other.name}`);
    running.set(member, { zone, path });
    const content = member.machine.snapshots.read(path) ?? [];
    if (last !== undefined && (last.member !== member || last.path !== path)) {
      if (!histories.some(({ sent }) => sent.has(String(content))))
        violations.push(`incomplete: ${member.name} starts from data that was no snapshot`);
      const present = new Set(content);
      const missing = last.content.filter((one) => !present.has(one));
      for (const one of missing) lost.set(one, writtenMs.get(one)!);
      const isReported = (one: number, offsetMs: number): boolean =>
        [...takeovers.values()].some(
          ({ lostSinceMs = Infinity, fencedMs }) =>
            lostSinceMs <= lost.get(one)! + offsetMs && lost.get(one)! + offsetMs <= fencedMs,
        );
      if (
        ![...offsets.get(zone)!].some((offsetMs) =>
          missing.every((one) => isReported(one, offsetMs)),
        )
      )
        violations.push(`understated: ${member.name} lacks writes outside the reported interval`);
      if (promised?.zone === zone && missing.some((one) => lost.get(one)! < promised!.untilMs))
        violations.push(`understated: ${member.name} lacks writes from before its reported lag`);
      promised = undefined;
    }
    last = { member, path, content };
  };

  for (const [zone, cluster] of zones.zones) {
    cluster.onContainer((machine, { state }, pod) => {
      const member = cluster.members().find(({ name }) => name === machine)!;
      if (!pod.name.startsWith('db-')) return;
      if (state === 'running') started(member, zone, volumeOf(zone, pod.name));
      else running.delete(member);
    });
  }

  const write = (): void => {
    noteTakeover();
    for (const [member, { path }] of running) {
      if (member.machine.containers.running().length === 0) running.delete(member);
      else if (member.machine.snapshots.write(path, ++count, { bytes: 16 })) {
        writtenMs.set(count, clock.wallMs());
        if (last?.member === member) last.content = [...last.content, count];
        pauseMs = Math.max(pauseMs, simulation.nowMs() - lastWriteMs);
        lastWriteMs = simulation.nowMs();
      }
    }
    clock.setTimer(WRITE_INTERVAL_MS, write);
  };
  write();

  return {
    violations,
    takeovers,
    lost,
    writingZone: () =>
      simulation.nowMs() - lastWriteMs <= WRITE_INTERVAL_MS
        ? [...running.values()][0]?.zone
        : undefined,
    longestPauseMs: () => {
      const longest = Math.max(pauseMs, simulation.nowMs() - lastWriteMs);
      pauseMs = 0;
      return longest;
    },
    setClock: (zone, offsetMs) => {
      offsets.get(zone)!.add(offsetMs);
      for (const { life } of zones.of(zone).up()) life.host.clock.setWallOffset(offsetMs);
    },
    noteLag: (zone, lagMs) => {
      promised = { zone, untilMs: clock.wallMs() - lagMs };
    },
    unkept: () => {
      const kept = new Set([
        ...histories.flatMap(({ copied }) => copied),
        ...(last?.content ?? []),
      ]);
      return [...lost.keys()].filter((one) => !kept.has(one));
    },
  };
}
