// Misbehaving adapters: any asynchronous call to any port can be slow, throw, fail with a full disk, or never answer.
//
// The ports are wrapped without knowing them, so a port or a call that is added later gets the same faults.

import type { PeerPorts } from '../../actors/peer/peer-ports.ts';
import { failed, isResult, pick, SkeinError } from '../../runtime/index.ts';
import type { Logger, SeededRandom } from '../../runtime/index.ts';
import type { SimulatedPeer } from '../runtime/simulator/simulated-peer.ts';

/** Part of the message of every injected error. */
export const INJECTED = 'injected fault';

const FAULTS = ['slow', 'slow-answer', 'throw', 'full-disk', 'lost-answer', 'never'] as const;
type Fault = (typeof FAULTS)[number];

/** Copies of whole volumes have no timeout in the peer, so they always answer in the end. */
const TRANSFERS = /snapshotStore\.(copyLive|copySnapshot|receive)$/;

/** Shorter than every timeout of a port. */
const SLOW_LIMIT_MS = 20_000;

export interface AdapterFaults {
  /** From now on, each call to a port fails with this chance. Some calls, chosen by the seed, fail far more often. */
  readonly setChance: (chance: number) => void;
  /** Faults so far, by kind. */
  readonly counts: () => Readonly<Record<string, number>>;
  readonly wrap: (ports: PeerPorts, host: SimulatedPeer) => PeerPorts;
}

type Call = (...args: unknown[]) => unknown;

const isPlain = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;

/** Logs each fault with the path of its call, such as `pods.createDriver().runPod`. */
export function createAdapterFaults(random: SeededRandom, log: Logger): AdapterFaults {
  const counts: Record<string, number> = {};
  /** By path, for calls that were seen to be asynchronous: how much more often they fail, and what they resolve with. */
  const known = new Map<string, { readonly weight: number; hasResult: boolean }>();
  let chance = 0;

  const draw = (path: string, host: SimulatedPeer): Fault | undefined => {
    const weight = chance === 0 ? undefined : known.get(path)?.weight;
    if (weight === undefined || random.float() >= chance * weight) return undefined;
    const fault = pick(random, TRANSFERS.test(path) ? FAULTS.slice(0, -1) : FAULTS)!;
    counts[`${fault} call`] = (counts[`${fault} call`] ?? 0) + 1;
    log.info(`the world: ${fault} call`, { target: host.name, path });
    return fault;
  };
  const learn = (path: string, answer: Promise<unknown>): void => {
    if (known.has(path)) return;
    const entry = { weight: random.float() < 0.2 ? 8 : 1, hasResult: false };
    known.set(path, entry);
    answer.then((value) => (entry.hasResult = isResult(value))).catch(() => undefined);
  };

  const wrapCall = (path: string, call: Call, host: SimulatedPeer): Call => {
    const delay = (): Promise<void> =>
      new Promise((resolve) => void host.schedule(random.integer(SLOW_LIMIT_MS), resolve));
    /** While a slow call has not begun, later ones wait behind it: an adapter may be slow, but keeps the order. */
    let queue: Promise<void> | undefined;
    const begin = async (args: unknown[], isSlow: boolean): Promise<unknown> => {
      const turn = Promise.all([queue, isSlow && delay()]).then(() => undefined);
      queue = turn;
      await turn;
      if (queue === turn) queue = undefined;
      return call(...args);
    };
    const forward = (args: unknown[]): unknown => (queue ? begin(args, false) : call(...args));
    return (...args) => {
      const fault = draw(path, host);
      const error = (): Error => new Error(`EIO: ${INJECTED} in ${path}`);
      switch (fault) {
        case 'slow':
          return begin(args, true);
        case 'slow-answer':
          return Promise.all([forward(args), delay()]).then(([value]) => value);
        case 'throw':
          return Promise.reject(error());
        case 'full-disk': {
          const full = `ENOSPC: no space left on device, ${INJECTED} in ${path}`;
          return known.get(path)!.hasResult
            ? Promise.resolve(failed(new SkeinError('unavailable', full)))
            : Promise.reject(Object.assign(new Error(full), { code: 'ENOSPC' }));
        }
        case 'lost-answer':
          return Promise.resolve(forward(args)).then((value) => {
            release(value);
            throw error();
          });
        case 'never':
          return new Promise(() => {});
        case undefined: {
          const answer = forward(args);
          if (answer instanceof Promise) learn(path, answer);
          return isPort(answer) ? wrap(`${path}()`, answer, host) : answer;
        }
      }
    };
  };
  const wrap = <T>(path: string, port: T, host: SimulatedPeer): T => {
    if (typeof port === 'function') return wrapCall(path, port as Call, host) as T;
    if (!isPlain(port)) return port;
    const members = Object.entries(port).map(([name, one]) => [
      name,
      wrap(`${path}.${name}`, one, host),
    ]);
    return Object.fromEntries(members) as T;
  };

  return {
    setChance: (next) => void (chance = next),
    counts: () => counts,
    // The Raft log's disk has faults of its own, in faults.ts: an error there ends the peer, by design.
    wrap: (ports, host) => ({
      ...ports,
      ...Object.fromEntries(
        (['mesh', 'machine', 'pods', 'services', 'api'] as const).map((name) => [
          name,
          wrap(name, ports[name], host),
        ]),
      ),
    }),
  };
}

/** Some calls return another port. */
const isPort = (value: unknown): boolean =>
  typeof value === 'function' ||
  (isPlain(value) && Object.values(value).some((one) => typeof one === 'function'));

/** An adapter that fails after it has opened a socket closes that itself. */
function release(value: unknown): void {
  if (!isResult(value) || !value.ok) return;
  const opened = value.value as { close?: () => void; destroy?: () => void } | undefined;
  opened?.close?.();
  opened?.destroy?.();
}
