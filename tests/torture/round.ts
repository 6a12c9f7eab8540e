// One round: clients work during a storm of faults, everything is repaired, and then every peer's data is read.

import { performance } from 'node:perf_hooks';
import { setTimeout as delay } from 'node:timers/promises';
import { createSeededRandom } from '../../runtime/index.ts';
import { HANG_MS } from '../timeouts.ts';
import { startClients, type Counts, type Seen } from './clients.ts';
import { judge, type Held } from './judge.ts';
import { planRound, type BlowKind } from './plan.ts';
import { startStorm } from './storm.ts';
import { peerCount, type Peer, type Zone } from './zone.ts';

/** Clients work for this long before the first fault, and after the last. */
const calmMs = 300;
const pollMs = 50;

export interface RoundReport {
  readonly seed: string;
  readonly blows: readonly string[];
  readonly counts: Counts;
  /** From the end of the storm until every peer was healthy. */
  readonly healMs: number;
  readonly tookMs: number;
  readonly wrongs: readonly string[];
}

export interface RoundOptions {
  readonly zone: Zone;
  readonly seed: string;
  readonly kinds: readonly BlowKind[];
  /** Peers that ended by themselves since it was last asked. */
  readonly fallen: () => readonly { readonly peer: number; readonly how: string }[];
  readonly interrupted: AbortSignal;
}

export async function playRound(options: RoundOptions): Promise<RoundReport> {
  const { zone, seed, interrupted } = options;
  const startMs = performance.now();
  const random = createSeededRandom(seed);
  const space = `round-${seed}`;
  const doors = zone.peers.map(({ door }) => door);
  await doors[0]!.makeSpace(space);
  const clients = await startClients(doors, space, random.fork('clients'));
  const { storm, over } = startStorm(
    zone,
    planRound(random.fork('plan'), options.kinds, peerCount),
    interrupted,
  );
  const calm = (): Promise<unknown> => delay(calmMs, undefined, { signal: interrupted });
  const weather = over.then(async () => {
    const overMs = performance.now();
    await untilWhole(zone, space, interrupted);
    const healMs = performance.now() - overMs;
    await calm();
    return healMs;
  });
  let healMs: number;
  let seen: Seen;
  try {
    healMs = await weather;
  } finally {
    seen = await clients.stop();
  }
  const fallen = options.fallen();
  const wrongs = [
    ...storm.wrongs,
    ...fallen.map(({ peer, how }) => `${zone.peers[peer]!.name} ${how}, unasked`),
    ...judge(seen, await askAll(zone.peers, space)),
  ];
  return {
    seed,
    blows: storm.told,
    counts: seen.counts,
    healMs: Math.round(healMs),
    tookMs: Math.round(performance.now() - startMs),
    wrongs,
  };
}

export const askAll = (peers: readonly Peer[], space: string): Promise<readonly Held[]> =>
  Promise.all(peers.map(async ({ name, door }) => ({ peer: name, texts: await door.list(space) })));

/** Waits until each peer is up, accepts a write and serves a fresh read. Rejects with the last problem. */
async function untilWhole({ peers }: Zone, space: string, interrupted: AbortSignal): Promise<void> {
  const limitMs = performance.now() + HANG_MS;
  const become = async (peer: Peer): Promise<void> => {
    for (let attempt = 0; ; attempt++) {
      const trouble = await troubleOf(peer, space, `${space}-${peer.name}-${attempt}`);
      if (trouble === undefined) return;
      if (performance.now() > limitMs) {
        throw new Error(`${HANG_MS} ms after the storm ${peer.name} is not well: ${trouble}`);
      }
      await delay(pollMs, undefined, { signal: interrupted });
    }
  };
  await Promise.all(peers.map(become));
}

/** Starts a peer that is down: it was killed, and its disk was full or another fault hit it during its restart. */
async function troubleOf(
  { door, isUp, revive }: Peer,
  space: string,
  fresh: string,
): Promise<string | undefined> {
  if (!isUp()) {
    const refusal = await revive().catch((error: Error) => error);
    if (refusal instanceof Error) return refusal.message;
  }
  const outcome = await door.create('default', fresh, fresh);
  if (outcome.type !== 'done') return outcome.why;
  return door.list(space).then(
    () => undefined,
    (error: Error) => error.message,
  );
}
