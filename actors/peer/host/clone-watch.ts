// Detects another process with this peer's identity, as after a machine was cloned, and ends the one that started
// later.
//
//   claim of its own from elsewhere --> who is there? --nobody, another peer--> an earlier life: nothing to do
//                                          '--this very peer--> the one that began later ends, the other says so
//   a word with its own signature, from a process that knows of it ---^
//
// The second way is for machines behind one announced address, where each may find only itself
// (`mesh/identity/clone-detection.ts`).

import { askIdentity, generateIdentity } from '../../../mesh/index.ts';
import { SkeinError, wait } from '../../../runtime/index.ts';
import type { Credentials } from '../../zone/pki/file-credentials.ts';
import type { Prepared } from './host-preparation.ts';

type Parts = Pick<Prepared, 'identity' | 'startedMs' | 'meshAddress' | 'clock'> & {
  readonly options: Pick<Prepared['options'], 'log' | 'dataDirectory'>;
  readonly credentials: { readonly current: () => Pick<Credentials, 'name' | 'membershipKey'> };
};

/** Two processes with one identity learn of each other within this time, through a peer that both are linked to. */
const DETECTION_TIMEOUT_MS = 10_000;

export interface CloneWatch {
  /** Reports addresses at which this peer is said to be, by a claim with its signature or by the member list. */
  readonly heard: (addresses: readonly string[]) => void;
  /** Reports that another live process, started at this time, has proven this identity. May be called repeatedly. */
  readonly met: (startedMs: number) => void;
  /** Resolves when a clone would have been detected by now. Rejects when this peer must end because of one. */
  readonly settled: () => Promise<void>;
}

/** `mustEnd` is called once, with a message for the operator. */
export function watchForClone(
  { identity, credentials, options, startedMs, meshAddress, clock }: Parts,
  mustEnd: (why: SkeinError) => void,
): CloneWatch {
  const { log, dataDirectory } = options;
  let isAsking = false;
  let over: SkeinError | undefined;

  let metMs: number | undefined;

  /** `places` has the addresses of both processes, for the message. */
  const resolveConflict = (otherMs: number, where: string): void => {
    if (otherMs === startedMs || over !== undefined) return;
    const { name } = credentials.current();
    const both = `two machines have the identity of peer ${name}, ${where}, probably because one was cloned`;
    const remedy =
      'on the clone remove the data directory, then join it as a new peer: skein join ADDRESS --token TOKEN --name NAME';
    if (otherMs > startedMs) {
      log.error(`${both}: the other one exits`, { remedy });
      return;
    }
    const sentence = `${both}; this one started later and exits. If this is the clone, remove its data directory ${dataDirectory} and join it as a new peer, skein join ADDRESS --token TOKEN --name NAME; if it is the original, stop the other one first, then run skein join ADDRESS --token TOKEN with this directory`;
    over = new SkeinError('conflict', sentence);
    mustEnd(over);
  };

  const ask = async (address: string): Promise<void> => {
    const authorityKey = Buffer.from(credentials.current().membershipKey, 'base64');
    // Uses a new identity, because a peer refuses connections from its own.
    const found = await askIdentity({ address, identity: generateIdentity(), authorityKey });
    if (found.peer !== identity.peer) return;
    resolveConflict(found.startedMs ?? 0, `at ${meshAddress} and at ${address}`);
  };

  return {
    heard: (addresses) => {
      const others = addresses.filter((address) => address !== meshAddress);
      if (isAsking || over !== undefined || others.length === 0) return;
      isAsking = true;
      void Promise.allSettled(others.map(ask)).then(() => (isAsking = false));
    },
    met: (otherMs) => {
      if (otherMs === metMs) return;
      metMs = otherMs;
      resolveConflict(otherMs, `one of them at ${meshAddress}`);
    },
    settled: async () => {
      const untilMs = clock.monotonicMs() + DETECTION_TIMEOUT_MS;
      while (over === undefined && clock.monotonicMs() < untilMs) await wait(clock, 100);
      if (over !== undefined) throw over;
    },
  };
}
