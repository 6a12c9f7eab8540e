// Asks the cluster to hand over the loaded images of a machine or a zone that is about to be removed.

import type { ImageHandoverStatus } from '../../actors/index.ts';
import type { Client } from '../client/client.ts';
import { isForbidden, refused, unlessMissing } from '../shell/failure.ts';
import type { FlagDefinitions } from '../shell/flags.ts';
import type { OperationContext } from '../client/session.ts';
import { warningLine } from '../shell/warnings.ts';

/** Longer than the peer waits for the transfers. */
const RESPONSE_TIMEOUT_MS = 180_000;

export type ImageOwner =
  | { readonly node: string }
  | { readonly zone: string; readonly namespace?: string };

export const leaveDataFlag: FlagDefinitions = {
  'leave-data': { help: 'go on even if the only copy of a loaded image is lost' },
};

/** Undefined if the machine is down or stores no images, or if the peer is of a release without handovers. */
export const requestImageHandover = (
  client: Client,
  spec: ImageOwner & { readonly timeoutSeconds?: number },
): Promise<ImageHandoverStatus | undefined> =>
  unlessMissing(
    client.api.imageHandovers
      .create({ spec }, { timeoutMs: RESPONSE_TIMEOUT_MS })
      .then(({ status }) => status),
  );

/** Refuses if an image would be lost. With `isForced`, it does not wait for transfers, and only warns. */
export async function handOverImages(
  { client, terminal }: OperationContext,
  owner: ImageOwner,
  isForced: boolean,
): Promise<void> {
  const spec = { ...owner, ...(isForced && { timeoutSeconds: 0 }) };
  const status = await requestImageHandover(client, spec).catch((error: unknown) => {
    if (!isForced && !isForbidden(error)) throw error;
    terminal.err(warningLine('images-left', 'the loaded images could not be handed over.'));
    return undefined;
  });
  if (status?.message === undefined) return;
  if (!isForced) throw refused(`${status.message}. --leave-data goes on without them.`);
  terminal.err(
    warningLine('images-left', `load or build these images again: ${status.remaining.join(', ')}.`),
  );
}
