// Control lane frames in which a peer reports processes that share one identity; see ../identity/clone-detection.ts.
// Pure.

import { z } from 'zod';
import { pack, unpack } from '../../runtime/index.ts';
import { lifeWord } from '../identity/clone-detection.ts';
import { LINK_WORD_V1 } from './control-messages.ts';

const frameContent = z.object({
  /** `own`: of the sender itself. `twin`: of another process with the receiver's identity. */
  type: z.enum(['own', 'twin']),
  word: lifeWord,
});
export type LifeFrame = z.infer<typeof frameContent>;

/** Begins like a link control message, but is longer, so peers of earlier versions ignore it. */
export const encodeLifeFrame = (frame: LifeFrame): Uint8Array =>
  Buffer.concat([Buffer.of(LINK_WORD_V1), pack(frame)]);

/** Undefined for what is malformed, or from a later version. */
export function decodeLifeFrame(frame: Uint8Array): LifeFrame | undefined {
  try {
    return frameContent.safeParse(unpack(frame.subarray(1))).data;
  } catch {
    return undefined;
  }
}
