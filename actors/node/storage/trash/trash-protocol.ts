// The protocol by which a peer lists the trash of another peer's node, and erases an entry there.

import type { Duplex } from 'node:stream';
import { z } from 'zod';
import type { Mesh } from '../../../../mesh/index.ts';
import { asSkeinError, SkeinError, unwrap, type Clock } from '../../../../runtime/index.ts';
import { trashEntry } from '../../../objects/storage/volume-trash.ts';
import type { NodeTrash } from './node-trash.ts';

const TRASH_PROTOCOL = '/skein/volume-trash/1';
const RESPONSE_LIMIT_BYTES = 32 << 20;
const LIST_TIMEOUT_MS = 5_000;
const ERASE_TIMEOUT_MS = 600_000;

const trashRequest = z.object({ erase: z.string().max(64).optional() });
export type TrashRequest = z.infer<typeof trashRequest>;

const trashListing = z.object({
  entries: z.array(trashEntry).readonly(),
  replicas: z.array(z.string()).readonly(),
  fullProvisioners: z.array(z.string()).readonly().default([]),
});
export type TrashListing = z.infer<typeof trashListing>;

const trashResponse = z.union([trashListing, z.object({ error: z.string() })]);

/** Resolves with the entries that are left. */
export async function handleTrashRequest(
  trash: NodeTrash,
  { erase }: TrashRequest,
): Promise<TrashListing> {
  if (erase !== undefined) await trash.erase(erase);
  // Read first, so that a replica on its way to the trash is in one of the two lists.
  const replicas = await trash.replicas();
  const entries = await trash.list();
  return { entries, replicas, fullProvisioners: await trash.fullProvisioners() };
}

/** Returns a function that stops serving. */
export const serveTrash = (mesh: Pick<Mesh, 'handleStream'>, trash: NodeTrash): (() => void) =>
  mesh.handleStream(TRASH_PROTOCOL, (_peer, header, stream) => {
    stream.resume();
    void handleTrashRequest(trash, trashRequest.safeParse(header).data ?? {})
      .catch((error: unknown) => ({ error: asSkeinError(error).message }))
      .then((response) => stream.end(JSON.stringify(response)));
  });

async function readResponse(stream: Duplex): Promise<TrashListing> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of stream as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > RESPONSE_LIMIT_BYTES) throw new SkeinError('too-large', 'its list is too large');
    chunks.push(chunk);
  }
  const response = trashResponse.parse(JSON.parse(Buffer.concat(chunks).toString()));
  if ('error' in response) throw new SkeinError('unavailable', response.error);
  return response;
}

/** Throws if the peer does not respond, or runs a release without a trash. */
export async function requestTrash(
  mesh: Pick<Mesh, 'openStream'>,
  clock: Clock,
  peer: string,
  request: TrashRequest,
): Promise<TrashListing> {
  const stream = unwrap(await mesh.openStream(peer, TRASH_PROTOCOL, request));
  const timeoutMs = request.erase === undefined ? LIST_TIMEOUT_MS : ERASE_TIMEOUT_MS;
  const timer = clock.setTimer(timeoutMs, () =>
    stream.destroy(new SkeinError('timeout', 'it does not respond')),
  );
  stream.end();
  try {
    return await readResponse(stream);
  } finally {
    timer.cancel();
  }
}
