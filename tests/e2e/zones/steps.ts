// Steps of the scenarios with zones in network namespaces.

import type { NatPeer } from '../nat/peers.ts';
import { until as poll } from '../../until.ts';

const ASK_AGAIN_MS = 200;

/** Slower than usual, because each poll runs a command. */
export const until = (what: string, holds: () => Promise<boolean>): Promise<void> =>
  poll(what, holds, ASK_AGAIN_MS);

export const must = async (peer: NatPeer, ...words: readonly string[]): Promise<string> => {
  const { code, out, err } = await peer.skein(...words);
  if (code !== 0) throw new Error(`skein ${words.join(' ')}: ${err}`);
  return out;
};
