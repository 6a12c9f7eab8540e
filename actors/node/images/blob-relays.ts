// Spreads the transfers of a blob over a tree. A peer sends a blob to eight peers at a time, and refers further
// requests to those peers, which relay the blob while it arrives.

import type { Duplex } from 'node:stream';
import type { Mesh } from '../../../mesh/index.ts';
import { failed, SkeinError, type Clock, type Result } from '../../../runtime/index.ts';
import type { OpenBlob } from '../../objects/images/engine-content.ts';
import { requestBlob, serveBlob, type BlobRequest } from './blob-protocol.ts';

const RECEIVERS_LIMIT = 8;
/** Deeper than the tree of the largest zone. */
const REFERRALS_LIMIT = 6;

type FindBlob = (peer: string, request: BlobRequest) => Promise<Result<OpenBlob>>;

/** Returns the handler of blob requests. Peers that do not offer to relay are always served. */
export function createBlobServer(
  find: FindBlob,
  clock: Pick<Clock, 'monotonicMs'>,
): (peer: string, header: unknown, stream: Duplex) => Promise<void> {
  /** The peers that are receiving each blob. The first gets the next referral. */
  const receiversOf = new Map<string, string[]>();
  return async (peer, header, stream) => {
    let release = (): void => undefined;
    const admit = (request: BlobRequest): Promise<Result<OpenBlob>> => {
      const { digest, relay } = request;
      const receivers = receiversOf.get(digest) ?? [];
      if (relay === undefined || receivers.includes(peer)) return find(peer, request);
      if (receivers.length >= RECEIVERS_LIMIT) {
        const referTo = receivers.shift()!;
        receivers.push(referTo);
        const why = `it is sending ${digest} to ${RECEIVERS_LIMIT} peers`;
        return Promise.resolve(failed(new SkeinError('overloaded', why, { referTo })));
      }
      receivers.push(peer);
      receiversOf.set(digest, receivers);
      release = () => {
        receivers.splice(receivers.indexOf(peer), 1);
        if (receivers.length === 0) receiversOf.delete(digest);
      };
      return find(peer, request);
    };
    await serveBlob(stream, header, admit, clock).finally(() => release());
  };
}

/**
 * Requests a blob and follows referrals, of which `onReferral` is told. If they lead nowhere, the first peer has to
 * serve the blob after all.
 */
export async function requestRelayedBlob(
  { mesh, clock }: { readonly mesh: Pick<Mesh, 'self' | 'openStream'>; readonly clock: Clock },
  peer: string,
  request: BlobRequest,
  onReferral: () => void,
): Promise<Result<OpenBlob>> {
  const referralOf = (response: Result<OpenBlob>): unknown =>
    response.ok ? undefined : response.error.details['referTo'];
  let response = await requestBlob(mesh, peer, { ...request, relay: 'offered' }, clock);
  if (referralOf(response) === undefined) return response;
  onReferral();
  const { digest, offset } = request;
  for (let count = 0; count < REFERRALS_LIMIT; count++) {
    const next = referralOf(response);
    if (typeof next !== 'string' || next === mesh.self) break;
    response = await requestBlob(mesh, next, { digest, offset, relay: 'referred' }, clock);
  }
  return response.ok ? response : requestBlob(mesh, peer, request, clock);
}
