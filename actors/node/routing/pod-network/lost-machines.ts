// Decides which machines are down together with their pods, so that connections to them can be reset. Pure.
//
// A dead peer does not imply a dead machine. If there is a direct path to the machine, its kernel is probed with a
// TCP connection, which a live kernel refuses at once.

import type { PeerId } from '../../../../mesh/index.ts';
import type { KnownMachine } from './remote-machines.ts';

const PROBE_INTERVAL_MS = 1_000;
/** Many lost machines, as in a partition, are each probed less often. */
const PROBES_PER_INTERVAL = 20;

export interface LostMachines {
  /** Adds or updates a machine. `isDirect` is whether it is reachable without going through its peer. */
  readonly take: (machine: KnownMachine, isDirect: boolean, nowMs: number) => void;
  readonly forget: (peer: PeerId) => void;
  readonly isGone: (peer: PeerId, nowMs: number) => boolean;
  /** The machines that have become gone since `take`, because their peers did not return in time. */
  readonly overdue: (nowMs: number) => readonly KnownMachine[];
  /** The machines to probe now. Each probe counts as running until `answered` is called. */
  readonly questions: (nowMs: number) => readonly KnownMachine[];
  readonly answered: (peer: PeerId, isUp: boolean, nowMs: number) => void;
  /** When to check again; undefined while no machine is missing. */
  readonly dueInMs: (nowMs: number) => number | undefined;
}

interface Loss {
  readonly machine: KnownMachine;
  readonly sinceMs: number;
  readonly isDirect: boolean;
  readonly takenAtMs: number;
  isUp: boolean | undefined;
  isAsked: boolean;
  askAtMs: number;
}

export function createLostMachines(): LostMachines {
  const losses = new Map<PeerId, Loss>();
  /** When the machine's peer is expected back: a restarting peer soon tunnels the packets of its pods again. */
  const returnsAtMs = ({ machine, sinceMs }: Loss): number => sinceMs + machine.returnsWithinMs;
  const isGone = (loss: Loss, nowMs: number): boolean =>
    loss.isDirect ? loss.isUp === false : nowMs >= returnsAtMs(loss);
  return {
    take: (machine, isDirect, nowMs) => {
      const { peer, isDead } = machine;
      if (!isDead) return void losses.delete(peer);
      const fresh = { sinceMs: nowMs, isUp: undefined, isAsked: false, askAtMs: nowMs };
      losses.set(peer, { ...(losses.get(peer) ?? fresh), machine, isDirect, takenAtMs: nowMs });
    },
    forget: (peer) => void losses.delete(peer),
    isGone: (peer, nowMs) => {
      const loss = losses.get(peer);
      return loss !== undefined && isGone(loss, nowMs);
    },
    overdue: (nowMs) =>
      [...losses.values()]
        .filter((loss) => isGone(loss, nowMs) && !isGone(loss, loss.takenAtMs))
        .map(({ machine }) => machine),
    questions: (nowMs) => {
      const due = [...losses.values()].filter(
        ({ isDirect, isAsked, askAtMs }) => isDirect && !isAsked && askAtMs <= nowMs,
      );
      for (const loss of due) loss.isAsked = true;
      return due.map(({ machine }) => machine);
    },
    answered: (peer, isUp, nowMs) => {
      const loss = losses.get(peer);
      if (loss === undefined) return;
      loss.isUp = isUp;
      loss.isAsked = false;
      loss.askAtMs = nowMs + PROBE_INTERVAL_MS * Math.ceil(losses.size / PROBES_PER_INTERVAL);
    },
    dueInMs: (nowMs) => {
      let firstMs = Infinity;
      for (const loss of losses.values()) {
        const isDue = loss.isDirect ? !loss.isAsked : !isGone(loss, loss.takenAtMs);
        if (isDue) firstMs = Math.min(firstMs, loss.isDirect ? loss.askAtMs : returnsAtMs(loss));
      }
      return firstMs === Infinity ? undefined : Math.max(0, firstMs - nowMs);
    },
  };
}
