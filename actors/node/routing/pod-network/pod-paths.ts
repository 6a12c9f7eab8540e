// Which pods of other machines this machine's kernel reaches by their addresses.

import { createRangeTest } from './remote-machines.ts';

/** Where there is no way, connections go through fronts and the mesh. */
export interface PodWays {
  /** `address` is a pod's own, on another machine. */
  readonly isDirect: (node: string, address: string) => boolean;
  /** The pod ranges of the nodes whose peers live, and are reached even while this one is down. */
  readonly lasting: () => ReadonlyMap<string, readonly string[]>;
  /** Told with the names of nodes whose way came, went or moved. Returns a function that stops it. */
  readonly onChange: (changed: (nodes: readonly string[]) => void) => () => void;
}

/** How a full packet fares on its way to another machine. */
export interface WayReport {
  readonly node: string;
  /** The name of the link that leads there. */
  readonly link: string;
  readonly mtu: number;
  /** Whether it came back. */
  readonly isOpen: boolean;
  /** Whether both machines have WireGuard. */
  readonly hasWire: boolean;
  /** The first of the three UDP ports that such packets need. */
  readonly port: number;
}

export interface PodWayBoard extends PodWays {
  /** Sends a full packet to each machine that is alive. Takes at most a second. */
  readonly examine: () => Promise<readonly WayReport[]>;
  readonly examineBy: (examine: PodWayBoard['examine']) => void;
  /** Replaces all ways: the pod ranges that can be reached, for each node. `lasting` names those without this peer. */
  readonly show: (
    ranges: ReadonlyMap<string, readonly string[]>,
    lasting?: ReadonlySet<string>,
  ) => void;
}

export function createPodWayBoard(): PodWayBoard {
  let shown: ReadonlyMap<string, readonly string[]> = new Map();
  let examine: PodWayBoard['examine'] = () => Promise.resolve([]);
  let shownLasting: ReadonlySet<string> = new Set();
  const listeners = new Set<(nodes: readonly string[]) => void>();
  const textsOf = (): ReadonlyMap<string, string> =>
    new Map([...shown].map(([node, all]) => [node, `${all.join()} ${shownLasting.has(node)}`]));
  return {
    isDirect: (node, address) => {
      const ranges = shown.get(node);
      return ranges !== undefined && createRangeTest(ranges)(address);
    },
    lasting: () => new Map([...shown].filter(([node]) => shownLasting.has(node))),
    onChange: (changed) => {
      listeners.add(changed);
      return () => void listeners.delete(changed);
    },
    examine: () => examine(),
    examineBy: (next) => (examine = next),
    show: (ranges, lasting = new Set()) => {
      const old = textsOf();
      shown = ranges;
      shownLasting = lasting;
      const next = textsOf();
      const nodes = [...new Set([...old.keys(), ...next.keys()])];
      const changed = nodes.filter((node) => old.get(node) !== next.get(node));
      if (changed.length > 0) for (const tell of listeners) tell(changed);
    },
  };
}
