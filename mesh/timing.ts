// The timing of failure detection and gossip: one preset for LANs, one for WANs, as memberlist has them.
//
//         a killed peer is dead for all   a frozen one   cost per peer
//   LAN   about 1 s after                 2 to 3 s       3 probes a second, answers within 200 ms expected
//   WAN   about 1.5 to 2.5 s after        5 to 8 s       2 probes a second, answers within 700 ms expected
//
// With the LAN preset on slower links, peers are suspected and refute all the time. The WAN preset on a LAN only makes
// detection slower.

export interface MeshTiming {
  /** How often each peer sends a probe. A peer monitors several others, and probes them in turn. */
  readonly probeIntervalMs: number;
  /** After this long without an answer, other peers are asked to probe the target as well. */
  readonly probeTimeoutMs: number;
  /** After this long without any answer, the target becomes suspect. */
  readonly probeDeadlineMs: number;
  /** How many other peers are asked to probe. */
  readonly indirectProbes: number;
  /** How long a suspicion lasts when enough observers confirm it. */
  readonly suspicionMinMs: number;
  /** How long a suspicion lasts when no other observer confirms it; multiplied by log10 of the cluster's size. */
  readonly suspicionMaxMs: number;
  /** A death that another peer reports is believed after this time, unless the subject refutes it. */
  readonly hearsayMs: number;
  /** How many other observers shorten a suspicion to its minimum. */
  readonly confirmations: number;
  /** How often pending membership updates are forwarded. */
  readonly gossipIntervalMs: number;
  /** To how many peers membership updates are forwarded each time. */
  readonly gossipFanout: number;
  /** When a timer fires this late, this process itself was starved or frozen. */
  readonly stallMs: number;
  /** How soon facts are compared after an urgent change. */
  readonly factsHotMs: number;
  /** How often facts are compared while anything changes. */
  readonly factsIntervalMs: number;
  /** How often facts are compared when nothing changes. */
  readonly factsIdleMs: number;
  /** How often the whole membership is compared with one peer. */
  readonly syncIntervalMs: number;
  /** How often some of the peers that are considered dead are dialled. */
  readonly knockIntervalMs: number;
  /** How often peers that are considered dead are dialled while this peer has hardly any link. */
  readonly knockHurryMs: number;
  /** A new member without a link is not probed until it is older than this, since it is still being dialled. */
  readonly linkGraceMs: number;
  /** Many members that become unreachable within this time look like a partition. */
  readonly partitionWindowMs: number;
  /** A partition is assumed until the unreachable members are back, or have been unreachable for this long. */
  readonly partitionMemoryMs: number;
  /** How long the facts of a peer are kept after it died or left. */
  readonly deadFactsMs: number;
  /** A peer is forgotten this long after it died or left. */
  readonly forgetMs: number;
}

/** The timing for round trips of a few milliseconds. */
export const LAN: MeshTiming = {
  probeIntervalMs: 300,
  probeTimeoutMs: 200,
  probeDeadlineMs: 450,
  indirectProbes: 3,
  suspicionMinMs: 1000,
  suspicionMaxMs: 4000,
  hearsayMs: 500,
  confirmations: 3,
  gossipIntervalMs: 100,
  gossipFanout: 3,
  stallMs: 250,
  factsHotMs: 100,
  factsIntervalMs: 300,
  factsIdleMs: 2000,
  syncIntervalMs: 20_000,
  knockIntervalMs: 2000,
  knockHurryMs: 500,
  linkGraceMs: 3000,
  partitionWindowMs: 15_000,
  partitionMemoryMs: 300_000,
  deadFactsMs: 600_000,
  forgetMs: 3_600_000,
};

/** For round trips of up to some hundred milliseconds, between clouds or continents. */
export const WAN: MeshTiming = {
  ...LAN,
  probeIntervalMs: 500,
  probeTimeoutMs: 700,
  probeDeadlineMs: 1800,
  suspicionMinMs: 1200,
  suspicionMaxMs: 6000,
  hearsayMs: 1000,
  gossipIntervalMs: 200,
  gossipFanout: 4,
  stallMs: 500,
  factsHotMs: 300,
  syncIntervalMs: 30_000,
  knockIntervalMs: 3000,
  knockHurryMs: 1000,
  linkGraceMs: 6000,
  partitionWindowMs: 30_000,
};

/** The values of `skein up --network`. */
export const MESH_TIMINGS = { lan: LAN, wan: WAN } as const;
