// Simulates DRBD 8.4 devices: what each disk holds, which replica is newer, and which writes are blocked.
//
// A write is a number. Acknowledged writes are recorded, so that a test can look for them.

import type { DeviceStep } from '../../actors/node/storage/drbd/replica-devices.ts';
import type { Device } from '../../actors/node/storage/drbd/device.ts';
import type { Random } from '../../runtime/index.ts';

interface Disk {
  writes: number[];
  /** Data generation ids: the current one, the one when the other replica was lost, and earlier ones. */
  state: number;
  lostAt: number;
  readonly before: Set<number>;
  /** Was written to when its machine lost its power. */
  isCrashed: boolean;
  isNew: boolean;
  /** Holds data from different points in time. */
  isMixed: boolean;
}

interface Link {
  role: 'Primary' | 'Secondary';
  connection: 'StandAlone' | 'WFConnection' | 'Connected' | 'SyncSource' | 'SyncTarget';
  to: string | undefined;
  isFrozen: boolean;
  /** The replica is only Consistent until the other replica or the Raft log has confirmed it. */
  isConfirmed: boolean;
  givesIn: boolean;
  /** A write that was not acknowledged yet. */
  hanging: number | undefined;
}

export interface CopyMachine {
  readonly name: string;
  isOn: boolean;
  /** The volume replica on this machine, and its id. */
  disk: Disk | undefined;
  id: string;
  link: Link | undefined;
  isMounted: boolean;
}

export interface SimulatedCopies {
  readonly machine: (name: string) => CopyMachine;
  readonly deviceOf: (machine: CopyMachine) => Device | undefined;
  readonly act: (machine: CopyMachine, step: DeviceStep) => void;
  /** Returns whether the write is acknowledged at once. Default value: a new number. */
  readonly write: (machine: CopyMachine, value?: number) => boolean;
  readonly cutPower: (machine: CopyMachine) => void;
  readonly setLine: (isWhole: boolean) => void;
  readonly isLineWhole: () => boolean;
  /** Spontaneous events. Each happens only if it is possible. */
  readonly notice: (machine: CopyMachine) => void;
  readonly meet: () => void;
  readonly catchUp: () => void;
  /** How many acknowledged writes a pod that has the volume there would miss. */
  readonly lostAt: (machine: CopyMachine) => number;
}

const isLinked = ({ connection }: Link): boolean =>
  connection === 'Connected' || connection.startsWith('Sync');

const emptyDisk = (): Disk => ({
  writes: [],
  state: 0,
  lostAt: 0,
  before: new Set(),
  isCrashed: false,
  isNew: true,
  isMixed: false,
});

const freshLink = (): Link => ({
  role: 'Secondary',
  connection: 'StandAlone',
  to: undefined,
  isFrozen: false,
  isConfirmed: false,
  givesIn: false,
  hanging: undefined,
});

/** Marks both replicas as having the same data, so that neither is newer. */
function agreeOn(source: CopyMachine, target: CopyMachine): void {
  for (const { disk } of [source, target]) {
    disk!.before.add(disk!.state);
    if (disk!.lostAt !== 0) disk!.before.add(disk!.lostAt);
  }
  target.disk!.state = source.disk!.state;
  for (const { disk, link } of [source, target]) {
    disk!.lostAt = 0;
    disk!.before.delete(disk!.state);
    [disk!.isNew, disk!.isMixed, disk!.isCrashed] = [false, false, false];
    link!.connection = 'Connected';
    link!.isConfirmed = true;
  }
}

function copyAll(source: CopyMachine, target: CopyMachine): void {
  target.disk!.writes = [...source.disk!.writes];
  agreeOn(source, target);
}

/** Whose data is newer: 1 for the first, -1 for the second, 0 for neither, undefined when nobody can say. */
function compare(one: CopyMachine, two: CopyMachine): 1 | 0 | -1 | undefined {
  const [a, b] = [one.disk!, two.disk!];
  if (a.isNew || b.isNew) return a.isNew && b.isNew ? 0 : a.isNew ? -1 : 1;
  if (a.state === b.state) return a.isCrashed === b.isCrashed ? 0 : a.isCrashed ? 1 : -1;
  if (a.lostAt === b.state || a.before.has(b.state)) return 1;
  if (b.lostAt === a.state || b.before.has(a.state)) return -1;
  const [aGives, bGives] = [one.link!.givesIn, two.link!.givesIn];
  return aGives === bGives ? undefined : aGives ? -1 : 1;
}

/** With `isAsked` false, writes continue without consulting the Raft log, as DRBD does by default. */
export function createSimulatedCopies(random: Random, isAsked = true): SimulatedCopies {
  const machines = new Map<string, CopyMachine>();
  const safe: number[] = [];
  let isLineWhole = true;
  let serial = 100;

  /** The other end of a link, which may know nothing of it. */
  const otherOf = ({ name, link }: CopyMachine): CopyMachine | undefined => {
    const other = machines.get(link?.to ?? '');
    return other?.link?.to === name ? other : undefined;
  };
  const renew = (disk: Disk): void => {
    // As in DRBD, this happens only once until the two replicas are in sync again.
    if (disk.lostAt !== 0) return;
    disk.lostAt = disk.state;
    disk.state = ++serial;
  };
  const goOn = ({ link, disk }: CopyMachine): void => {
    renew(disk!);
    link!.isFrozen = false;
    if (link!.hanging !== undefined) safe.push(link!.hanging);
    link!.hanging = undefined;
  };
  const loseOther = (machine: CopyMachine): void => {
    const { link } = machine;
    if (link === undefined || !isLinked(link)) return;
    const wasSame = link.connection === 'Connected';
    link.connection = 'WFConnection';
    if (link.role !== 'Primary') return;
    if (wasSame && isAsked) link.isFrozen = true;
    else goOn(machine);
  };
  const unlink = (machine: CopyMachine): void => {
    const { link } = machine;
    if (link === undefined) return;
    const other = otherOf(machine);
    if (link.role === 'Primary' && link.connection === 'Connected') link.isFrozen = true;
    const wasLinked = isLinked(link);
    link.connection = 'StandAlone';
    if (wasLinked && isLineWhole && other !== undefined) loseOther(other);
  };
  const sayDisk = ({ disk, link }: CopyMachine): string => {
    if (disk!.isNew || disk!.isMixed) return 'Inconsistent';
    return link!.isConfirmed ? 'UpToDate' : 'Consistent';
  };

  const meetOne = (one: CopyMachine, two: CopyMachine): void => {
    const links = [one.link!, two.link!];
    const newer = compare(one, two);
    const [source, target] = newer === -1 ? [two, one] : [one, two];
    const areBothPrimary = links.every(({ role }) => role === 'Primary');
    const wouldLose = newer !== 0 && target.link!.role === 'Primary';
    if (newer === undefined || areBothPrimary || wouldLose) {
      for (const link of links) link.connection = 'StandAlone';
      return;
    }
    for (const link of links) link.givesIn = false;
    if (newer !== 0) {
      source.link!.connection = 'SyncSource';
      target.link!.connection = 'SyncTarget';
      source.link!.isConfirmed = true;
      target.disk!.isMixed = true;
    } else if (one.disk!.isNew) for (const link of links) link.connection = 'Connected';
    else agreeOn(one, two);
    // What waited is sent once more.
    for (const [machine, other] of [
      [one, two],
      [two, one],
    ] as const) {
      const link = machine.link!;
      link.isFrozen = false;
      if (link.hanging === undefined) continue;
      other.disk!.writes.push(link.hanging);
      safe.push(link.hanging);
      link.hanging = undefined;
    }
  };

  const promote = (machine: CopyMachine, isAlone: boolean): void => {
    const link = machine.link!;
    const disk = machine.disk!;
    const isTogether = isLinked(link);
    const isFree = !isTogether || otherOf(machine)?.link?.role !== 'Primary';
    if (!isFree || disk.isNew || disk.isMixed || (!isTogether && !isAlone)) return;
    link.role = 'Primary';
    link.isConfirmed = true;
    if (!isTogether) renew(disk);
  };

  return {
    machine: (name) => {
      const known = machines.get(name);
      if (known !== undefined) return known;
      const off = { disk: undefined, id: '', link: undefined, isMounted: false };
      const machine: CopyMachine = { name, isOn: true, ...off };
      machines.set(name, machine);
      return machine;
    },
    deviceOf: (machine) => {
      const { link } = machine;
      if (link === undefined) return undefined;
      const other = isLinked(link) ? otherOf(machine) : undefined;
      return {
        connection: link.connection,
        role: link.role,
        otherRole: other === undefined ? 'Unknown' : other.link!.role,
        disk: sayDisk(machine),
        otherDisk: other === undefined ? 'DUnknown' : sayDisk(other),
        isFrozen: link.isFrozen,
      };
    },
    act: (machine, step) => {
      const { link } = machine;
      switch (step.type) {
        case 'make':
        case 'remove':
          unlink(machine);
          machine.link = undefined;
          machine.isMounted = false;
          machine.disk = step.type === 'make' ? emptyDisk() : undefined;
          machine.id = step.type === 'make' ? step.id : '';
          return;
        case 'clone':
          machine.disk = { ...emptyDisk(), state: ++serial, isNew: false };
          machine.id = step.id;
          return;
        case 'attach':
          machine.link = freshLink();
          return;
        case 'connect':
          unlink(machine);
          if (step.isOnly && link!.role === 'Secondary') {
            renew(machine.disk!);
            link!.isConfirmed = true;
          }
          [link!.to, link!.connection, link!.givesIn] = [step.to, 'WFConnection', step.isBehind];
          return;
        case 'break-off':
          return unlink(machine);
        case 'begin': {
          const other = otherOf(machine);
          const isReady =
            link?.connection === 'Connected' && other?.link?.connection === 'Connected';
          if (!isReady || !machine.disk!.isNew || !other.disk!.isNew) return;
          machine.disk!.state = ++serial;
          return copyAll(machine, other);
        }
        case 'promote':
          return promote(machine, step.isAlone);
        case 'resume':
          if (link!.isFrozen && !isLinked(link!)) goOn(machine);
          return;
        case 'cut-off':
          unlink(machine);
          machine.disk!.isCrashed = true;
          machine.link = undefined;
          machine.isMounted = false;
          return;
        case 'mount':
        case 'unmount':
          machine.isMounted = step.type === 'mount';
          return;
        case 'demote':
          link!.role = 'Secondary';
          return;
        default:
      }
    },
    write: (machine, value) => {
      const { link, isOn, isMounted } = machine;
      if (!isOn || !isMounted || link === undefined || link.isFrozen) return false;
      if (link.hanging !== undefined || link.role !== 'Primary') return false;
      const id = value ?? ++serial;
      machine.disk!.writes.push(id);
      if (!isLinked(link)) {
        safe.push(id);
        return true;
      }
      const other = otherOf(machine);
      const arrives = isLineWhole && other?.isOn === true && isLinked(other.link!);
      // The acknowledgement may be lost although the other replica has the write.
      if (other !== undefined && (arrives || random.integer(3) === 0)) other.disk!.writes.push(id);
      if (arrives) safe.push(id);
      else link.hanging = id;
      return arrives;
    },
    cutPower: (machine) => {
      if (machine.link?.role === 'Primary') machine.disk!.isCrashed = true;
      [machine.isOn, machine.link, machine.isMounted] = [false, undefined, false];
    },
    setLine: (isWhole) => void (isLineWhole = isWhole),
    isLineWhole: () => isLineWhole,
    notice: (machine) => {
      const other = otherOf(machine);
      const isReachable = isLineWhole && other?.isOn === true && isLinked(other.link!);
      if (!isReachable) loseOther(machine);
    },
    meet: () => {
      const isWaiting = ({ isOn, link }: CopyMachine): boolean =>
        isOn && link?.connection === 'WFConnection';
      for (const one of isLineWhole ? machines.values() : []) {
        const two = otherOf(one);
        if (two !== undefined && isWaiting(one) && isWaiting(two)) meetOne(one, two);
      }
    },
    catchUp: () => {
      for (const source of isLineWhole ? machines.values() : []) {
        const target = source.link?.connection === 'SyncSource' ? otherOf(source) : undefined;
        if (target?.link?.connection === 'SyncTarget') copyAll(source, target);
      }
    },
    lostAt: ({ disk }) => {
      const has = new Set(disk?.writes);
      return safe.filter((id) => !has.has(id)).length;
    },
  };
}
