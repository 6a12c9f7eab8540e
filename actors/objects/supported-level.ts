// Encodes the highest format level that a peer supports, which it publishes to other peers.
//
// It is a fact in the mesh, named `protocol` since before there were levels. The first release says 2.

import type { NodeFacts } from '../../mesh/index.ts';
import { FIRST_LEVEL } from '../../consensus/index.ts';

const AHEAD = 1;

export const protocolAt = (level: number): number => level + AHEAD;

/** The level that a peer has published; undefined if its facts have not arrived yet. */
export const supportedLevel = ({ name, protocol }: NodeFacts): number | undefined =>
  name === undefined ? undefined : Math.max(FIRST_LEVEL, (protocol ?? 0) - AHEAD);
