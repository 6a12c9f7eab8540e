// Two machines with replicas of one volume, and the zone's Raft log, where anything may fail at any time.

import {
  nextStep,
  type ReplicaNeeds,
  type ReplicaStep,
} from '../../../../../actors/node/storage/drbd/replica-steps.ts';
import { DECISION_AFTER_STEP } from '../../../../../actors/node/storage/drbd/replica-state.ts';
import { decide } from '../../../../../actors/objects/storage/replica-decisions.ts';
import type { ReplicaDecision } from '../../../../../actors/objects/storage/replica-decisions.ts';
import type { VolumeReplicas } from '../../../../../actors/objects/storage/volume-replicas.ts';
import { pick, type Random } from '../../../../../runtime/index.ts';
import { createSimulatedCopies } from '../../../../simulation/simulated-replicas.ts';
import type { CopyMachine } from '../../../../simulation/simulated-replicas.ts';

export const MACHINES = ['ada', 'bob'] as const;
type Name = (typeof MACHINES)[number];

/** It may arrive after its sender has given it up. */
interface Proposal {
  readonly decision: ReplicaDecision;
  readonly next: VolumeReplicas;
  readonly revision: number;
}

interface Peer {
  readonly machine: CopyMachine;
  reachesLog: boolean;
  wanted: ReplicaNeeds['desired'];
  /** A step that was decided, and is not done yet. */
  step: { readonly step: ReplicaStep; readonly revision: number } | undefined;
  /** What the log has not answered yet. */
  asked: Proposal | undefined;
  takenAt: number;
  aloneAt: number;
}

export interface CopyWorld {
  /** One event: something breaks or heals, a program writes, a machine does a step. */
  readonly turn: () => void;
  /** The same without anything that breaks. */
  readonly rest: () => void;
  /** All is well again, and a pod on this machine wants the volume. */
  readonly heal: (user: Name) => void;
  readonly isSettled: (user: Name) => boolean;
  /** Fails when something acknowledged is missing where a pod finds its data. */
  readonly judge: () => void;
  /** What led here, and what there is now. */
  readonly story: () => string;
}

const STORY_LINES = 40;

export function createCopyWorld(
  random: Random,
  fail: (why: string) => never,
  isAsked = true,
): CopyWorld {
  const copies = createSimulatedCopies(random, isAsked);
  const peers: readonly Peer[] = MACHINES.map((name) => ({
    machine: copies.machine(name),
    reachesLog: true,
    wanted: undefined,
    step: undefined,
    asked: undefined,
    takenAt: 0,
    aloneAt: 0,
  }));
  let log: VolumeReplicas = {
    number: 0,
    sizeBytes: 1,
    secret: 'secret-of-a-test',
    isFormatted: false,
    copies: MACHINES.map((node) => ({ node, id: node })),
    current: [...MACHINES],
  };
  let revision = 1;
  let proposals: readonly Proposal[] = [];
  const story: string[] = [];
  const tell = (text: string): void => void story.push(text);

  const isLost = (node: string): boolean => {
    const { machine, reachesLog } = peers.find((peer) => peer.machine.name === node)!;
    // The zone may be wrong about a machine that it does not reach.
    return !machine.isOn || !reachesLog;
  };
  const judge = (): void => {
    for (const { machine } of peers) {
      const { link, isOn, isMounted, name } = machine;
      const isUsed = isOn && isMounted && link?.role === 'Primary' && !link.isFrozen;
      const lost = isUsed && log.writer === name ? copies.lostAt(machine) : 0;
      if (lost > 0) fail(`${name} lacks ${lost} acknowledged writes`);
    }
  };
  const propose = (peer: Peer, decision: ReplicaDecision): void => {
    const next = decide(decision, log, peer.machine.name, isLost);
    if (!next.ok || !peer.reachesLog) return;
    peer.asked = { decision, next: next.value, revision };
    proposals = [...proposals, peer.asked];
  };
  /** The log takes one proposal, in any order, and refuses what was decided from an older state. */
  const agree = (): void => {
    const one = pick(random, proposals);
    if (one === undefined) return;
    proposals = proposals.filter((each) => each !== one);
    const asker = peers.find(({ asked }) => asked === one);
    if (asker !== undefined) asker.asked = undefined;
    if (one.revision !== revision) return;
    log = one.next;
    revision++;
    tell(`log: ${log.current.join(' and ')} current, ${log.writer ?? 'nobody'} writes`);
    if (asker === undefined) return;
    const isAlone = one.decision === 'alone';
    if (isAlone || one.decision === 'take') asker.takenAt = revision;
    if (isAlone) asker.aloneAt = revision;
  };

  const doStep = (peer: Peer, { step, revision: from }: NonNullable<Peer['step']>): void => {
    peer.step = undefined;
    const isNew = from === revision && peer.reachesLog;
    if (step.type === 'rest') return;
    if (step.type === 'decide') return isNew ? propose(peer, step.decision) : undefined;
    const needsUpdate = ['make', 'remove', 'cut-off'].includes(step.type);
    if (needsUpdate && !isNew) return;
    copies.act(peer.machine, step);
    tell(`${peer.machine.name}: ${step.type}`);
    const received = DECISION_AFTER_STEP[step.type];
    if (received !== undefined) propose(peer, received);
    if (step.type === 'mount') judge();
  };
  /** Reads the log and the device, and carries out the step that an earlier turn decided. */
  const work = (peer: Peer): void => {
    const { machine } = peer;
    if (!machine.isOn || (peer.asked !== undefined && random.integer(8) > 0)) return;
    peer.asked = undefined;
    if (peer.step !== undefined) return doStep(peer, peer.step);
    const device = copies.deviceOf(machine);
    if (device !== undefined && device.otherRole !== 'Unknown') peer.aloneAt = 0;
    const other = MACHINES.find((name) => name !== machine.name)!;
    const seen = {
      made: machine.disk === undefined ? [] : [machine.id],
      device,
      isMounted: machine.isMounted,
      connectsTo: machine.link?.to,
    };
    const step = nextStep(log, machine.name, seen, {
      desired: peer.wanted,
      otherAddress: other,
      isWriterLost: log.writer !== undefined && isLost(log.writer),
      isOtherExpected: !isLost(other) && random.integer(4) > 0,
      isAwaited: false,
      isTaken: peer.takenAt === revision,
      isAloneSure: peer.aloneAt === revision,
      isRefused: false,
      isUnreadable: false,
      isLeaving: false,
    });
    if (step.type !== 'rest') peer.step = { step, revision };
  };

  const moveTo = (user: Name): void => {
    for (const peer of peers) {
      // A machine that the zone cannot reach learns nothing of this, and its pod keeps running.
      if (!peer.machine.isOn || !peer.reachesLog) continue;
      peer.wanted = peer.machine.name === user ? 'here' : 'away';
    }
  };
  const cutPower = (peer: Peer): void => {
    copies.cutPower(peer.machine);
    tell(`${peer.machine.name} loses its power`);
    [peer.step, peer.asked, peer.wanted] = [undefined, undefined, undefined];
  };
  const events: readonly (() => void)[] = [
    () => {
      const peer = pick(random, peers)!;
      if (peer.machine.isOn) cutPower(peer);
      else peer.machine.isOn = true;
    },
    () => {
      copies.setLine(!copies.isLineWhole());
      tell(copies.isLineWhole() ? 'the line is whole' : 'the line is cut');
    },
    () => {
      const peer = pick(random, peers)!;
      peer.reachesLog = !peer.reachesLog;
      tell(`${peer.machine.name} ${peer.reachesLog ? 'reaches' : 'does not reach'} the log`);
    },
    () => moveTo(pick(random, MACHINES)!),
    () => {
      if (log.growsTo !== undefined) return;
      log = { ...log, growsTo: log.sizeBytes + 1 };
      revision++;
      tell('log: the volume shall grow');
    },
  ];
  const rest = (): void => {
    for (const { machine } of peers) if (random.integer(3) === 0) copies.notice(machine);
    if (random.integer(3) === 0) copies.meet();
    if (random.integer(6) === 0) copies.catchUp();
    if (random.integer(2) === 0) agree();
    copies.write(pick(random, peers)!.machine);
    work(pick(random, peers)!);
  };

  return {
    judge,
    rest,
    turn: () => {
      if (random.integer(25) === 0) pick(random, events)!();
      rest();
    },
    heal: (user) => {
      copies.setLine(true);
      for (const peer of peers) [peer.machine.isOn, peer.reachesLog] = [true, true];
      moveTo(user);
    },
    isSettled: (user) =>
      log.current.length === 2 &&
      log.growsTo === undefined &&
      log.writer === user &&
      peers.every(({ machine }) => machine.link?.connection === 'Connected') &&
      copies.machine(user).isMounted,
    story: () => {
      const devices = peers.map(({ machine, wanted }) => ({ ...copies.deviceOf(machine), wanted }));
      const now = [log, ...devices].map((one) => JSON.stringify(one));
      return [...story.slice(-STORY_LINES), ...now].join('\n');
    },
  };
}
