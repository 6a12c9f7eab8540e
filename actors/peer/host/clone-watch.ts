// Detects another process with this peer's identity, as after a machine was cloned, and ends the process that started
// later.
//
//   a claim with this peer's signature names another address --> check the identity at that address
//     no answer, or another peer --> the claim is from an earlier run: nothing to do
//     this peer's identity       --> the process that started later exits, and the other reports the clone
//   a message with this peer's signature, from a process that knows of this one --> the same
//
// The second case is for machines behind one announced address, where each check may reach only the checking machine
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
  /**
   * Reports addresses that are attributed to this peer, by a gossip claim with this peer's signature or by the member
   * list.
   */
  readonly checkAddresses: (addresses: readonly string[]) => void;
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

  /** `where` has the addresses of both processes, for the message. */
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
    // Connects with a new identity, because a peer refuses connections from its own identity.
    const found = await askIdentity({ address, identity: generateIdentity(), authorityKey });
    if (found.peer !== identity.peer) return;
    resolveConflict(found.startedMs ?? 0, `at ${meshAddress} and at ${address}`);
  };

  return {
    checkAddresses: (addresses) => {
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
