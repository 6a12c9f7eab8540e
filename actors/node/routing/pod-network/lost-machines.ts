// Decides which machines are down together with their pods, so that connections to them can be reset. Pure.
//
// A dead peer does not imply a dead machine. If there is a direct path to the machine, its kernel is probed with a
// TCP connection, which a live kernel refuses at once.

import type { PeerId } from '../../../../mesh/index.ts';
import type { KnownMachine } from './remote-machines.ts';

const PROBE_INTERVAL_MS = 1_000;

export interface LostMachines {
  /**
   * Replaces the list of known machines. `isDirect` is whether a machine is reachable without going through its peer.
   */
  readonly take: (
    machines: readonly KnownMachine[],
    isDirect: (peer: PeerId) => boolean,
    nowMs: number,
  ) => void;
  readonly gone: (nowMs: number) => readonly KnownMachine[];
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
    take: (machines, isDirect, nowMs) => {
      const before = new Map(losses);
      losses.clear();
      for (const machine of machines.filter(({ isDead }) => isDead)) {
        const { peer } = machine;
        const fresh = { sinceMs: nowMs, isUp: undefined, isAsked: false, askAtMs: nowMs };
        const old = before.get(peer) ?? fresh;
        losses.set(peer, { ...old, machine, isDirect: isDirect(peer) });
      }
    },
    gone: (nowMs) =>
      [...losses.values()].filter((loss) => isGone(loss, nowMs)).map(({ machine }) => machine),
    questions: (nowMs) =>
      [...losses.values()].flatMap((loss) => {
        if (!loss.isDirect || loss.isAsked || loss.askAtMs > nowMs) return [];
        loss.isAsked = true;
        return [loss.machine];
      }),
    answered: (peer, isUp, nowMs) => {
      const loss = losses.get(peer);
      if (loss === undefined) return;
      loss.isUp = isUp;
      loss.isAsked = false;
      loss.askAtMs = nowMs + PROBE_INTERVAL_MS;
    },
    dueInMs: (nowMs) => {
      const due = [...losses.values()].flatMap((loss) => {
        if (!loss.isDirect) return isGone(loss, nowMs) ? [] : [returnsAtMs(loss)];
        return loss.isAsked ? [] : [loss.askAtMs];
      });
      return due.length === 0 ? undefined : Math.max(0, Math.min(...due) - nowMs);
    },
  };
}
