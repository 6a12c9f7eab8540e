// How often a peer publishes its load: the more peers there are, the less often. Pure.

/** For each number of peers, the least time between two reports; linear in between. */
const steps: readonly (readonly [peers: number, intervalMs: number])[] = [
  [50, 5_000],
  [100, 10_000],
  [1_000, 30_000],
];

/** Beyond the last step the time grows in proportion, so that a peer gets about 33 reports a second in total. */
export function publishIntervalMs(peers: number): number {
  let [fromPeers, fromMs] = steps[0]!;
  for (const [toPeers, toMs] of steps) {
    if (peers <= toPeers) {
      const share = toPeers === fromPeers ? 0 : (peers - fromPeers) / (toPeers - fromPeers);
      return fromMs + Math.max(0, share) * (toMs - fromMs);
    }
    fromPeers = toPeers;
    fromMs = toMs;
  }
  return (fromMs * peers) / fromPeers;
}
