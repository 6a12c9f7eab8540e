// Control lane frames in which a peer reports processes that share one identity; see ../identity/clone-detection.ts.
// Pure.

import { z } from 'zod';
import { orUndefined, pack, unpack } from '../../runtime/index.ts';
import { incarnationClaim } from '../identity/clone-detection.ts';
import { CONTROL_MESSAGE_V1 } from './control-messages.ts';

const frameContent = z.object({
  /** `own`: the sender's own statement. `twin`: the statement of another process with the receiver's identity. */
  type: z.enum(['own', 'twin']),
  word: incarnationClaim,
});
export type CloneFrame = z.infer<typeof frameContent>;

/** Begins like a link control message, but is longer, so peers of earlier versions ignore it. */
export const encodeCloneFrame = (frame: CloneFrame): Uint8Array =>
  Buffer.concat([Buffer.of(CONTROL_MESSAGE_V1), pack(frame)]);

/** Undefined for a malformed frame, or a frame of a later version. */
export const decodeCloneFrame = (frame: Uint8Array): CloneFrame | undefined =>
  orUndefined(() => frameContent.safeParse(unpack(frame.subarray(1))).data);
