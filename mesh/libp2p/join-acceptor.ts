// The acceptor's side of a join: proves which cluster it belongs to, then asks the authority to admit the joiner.

import { randomBytes } from 'node:crypto';
import type { IncomingStreamData } from '@libp2p/interface';
import { z } from 'zod';
import { asSkeinError, failed, ok, SkeinError } from '../../runtime/index.ts';
import type { Clock, Logger, Result } from '../../runtime/index.ts';
import { sha256 } from '../identity/ed25519-signer.ts';
import { JOIN_NONCE_BYTES, joinTranscript } from '../identity/join-transcript.ts';
import type { JoinGrant, MembershipAuthority } from '../identity/membership-authority.ts';
import type { FederationGrant } from '../identity/federation-request.ts';
import { authorityHash, type AuthorityKeys } from '../identity/token.ts';
import { limitLines } from '../log-rate-limit.ts';
import type { PeerId } from '../transport.ts';
import type { ConnectionGate } from './connection-gate.ts';
import { createFramedStream } from './framed-stream.ts';
import { joinHello, joinProof, federationProof } from './join-messages.ts';

/** The most concurrent joins, since each join costs an entry in the Raft log. */
const JOINS_LIMIT = 16;

export interface JoinAcceptorOptions {
  readonly self: PeerId;
  readonly clock: Clock;
  readonly log: Logger;
  readonly gate: ConnectionGate;
  readonly authority: () => AuthorityKeys;
  readonly certificate: () => Uint8Array;
  readonly startedMs?: number | undefined;
  readonly redeem: MembershipAuthority['redeem'];
  readonly redeemTie: MembershipAuthority['redeemTie'];
}

/** Creates the handler for streams of the join protocol. */
export function createJoinAcceptor(
  options: JoinAcceptorOptions,
): (data: IncomingStreamData) => void {
  let inFlight = 0;
  // Anybody can cause refusals, so their log lines are limited.
  const sayRefused = limitLines(options.log.warn, options.clock);

  const accept = async ({ connection, stream }: IncomingStreamData): Promise<void> => {
    const joiner = connection.remotePeer.toString();
    const framed = createFramedStream(stream);
    const refuse = (error: SkeinError): void => {
      sayRefused('join refused', { peer: joiner, code: error.code, reason: error.message });
      framed.write({ refused: { code: error.code, message: error.message.slice(0, 1024) } });
      framed.end();
      options.gate.dismiss(connection);
    };
    const hello = await framed.read(joinHello);
    const nonce = randomBytes(JOIN_NONCE_BYTES);
    const authority = options.authority();
    const { startedMs } = options;
    const certificate = options.certificate();
    const began = startedMs === undefined ? {} : { startedMs };
    framed.write({ v: 1, nonce, authority, certificate, ...began });
    const received = await framed.read(z.union([federationProof, joinProof]));
    // The limit is checked only now, so that a client that sends a hello and then nothing does not occupy a join slot.
    if (inFlight >= JOINS_LIMIT) {
      refuse(
        new SkeinError('overloaded', `${JOINS_LIMIT} peers are already joining here: try again`),
      );
      return;
    }
    options.gate.extend(connection);
    const transcript = joinTranscript({
      authorityHash: authorityHash(authority, sha256),
      joiner,
      acceptor: options.self,
      joinerNonce: hello.nonce,
      acceptorNonce: nonce,
    });
    inFlight += 1;
    const verdict = await answer(received, joiner, transcript)
      .catch((error) => failed(asSkeinError(error)))
      .finally(() => (inFlight -= 1));
    if (!verdict.ok) {
      refuse(verdict.error);
      return;
    }
    framed.write(verdict.value);
    framed.end();
  };

  const answer = async (
    received: z.infer<typeof federationProof> | z.infer<typeof joinProof>,
    peer: PeerId,
    transcript: Uint8Array,
  ): Promise<Result<{ readonly tied: FederationGrant } | { readonly granted: JoinGrant }>> => {
    if ('tie' in received) {
      const { tokenId, proof, tie } = received;
      const federated = await options.redeemTie({ tokenId, proof, transcript, ...tie });
      if (!federated.ok) return federated;
      options.log.info('a zone was federated with this one', { zone: tie.name });
      return ok({ tied: federated.value });
    }
    const granted = await options.redeem({ ...received, peer, transcript });
    if (!granted.ok) return granted;
    options.log.info('peer joined', { peer, name: received.name, zone: granted.value.zone });
    return ok({ granted: granted.value });
  };

  return (data) => {
    accept(data).catch((error: unknown) => {
      options.log.debug('join aborted', { why: String(error) });
      data.stream.abort(asSkeinError(error));
    });
  };
}
