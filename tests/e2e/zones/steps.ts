// Steps of the scenarios with zones in network namespaces.

import { setTimeout as delay } from 'node:timers/promises';
import { HANG_MS } from '../../timeouts.ts';
import type { NatPeer } from '../nat/peers.ts';

const ASK_AGAIN_MS = 200;

export async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  const lateMs = performance.now() + HANG_MS;
  while (!(await holds())) {
    if (performance.now() > lateMs) throw new Error(`not within ${HANG_MS} ms: ${what}`);
    await delay(ASK_AGAIN_MS);
  }
}

export const must = async (peer: NatPeer, ...words: readonly string[]): Promise<string> => {
  const { code, out, err } = await peer.skein(...words);
  if (code !== 0) throw new Error(`skein ${words.join(' ')}: ${err}`);
  return out;
};
