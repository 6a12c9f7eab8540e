// The handshake that opens a link: both sides show their certificates and confirm before anything else is sent.
//
//   dialler                           acceptor
//      | ---- certificate ------------> |  checks: member-verification.ts
//      | <--- certificate, admitted --- |  (or a refusal, and no certificate)
//      |  checks the same               |
//      | ---- admitted ---------------> |
//      | ==== lanes =================== |
//
// With its certificate each side sends its address for datagrams and its half of their keys, and when its process began.
// If the acceptor has a link to another process with the dialler's identity, it says so even when it refuses.
// A dial succeeds before the other side's refusal arrives, so only the confirmations in these messages count.

import { z } from 'zod';
import { SkeinError, type ErrorCode } from '../../runtime/index.ts';
import { SECRET_BYTES } from '../datagram/datagram-cipher.ts';
import type { DatagramOffer } from '../datagram/datagrams.ts';
import { verifyEd25519 } from '../identity/ed25519-signer.ts';
import { verifyMember } from '../identity/member-verification.ts';
import type { MembershipAuthority } from '../identity/membership-authority.ts';
import { incarnationClaim } from '../identity/clone-detection.ts';
import type { IncarnationClaim, CloneDetector } from '../identity/clone-detection.ts';
import type { PeerId } from '../transport.ts';
import type { FramedStream } from './framed-stream.ts';

export const MEMBER_PROTOCOL = '/skein/member/2';

/** A member's own certificate, and the data that it needs to check other peers' certificates. */
export interface Credentials {
  readonly cluster: string;
  /** The cluster's membership authority: a raw Ed25519 key. */
  readonly authorityKey: Uint8Array;
  /** This peer's own membership certificate. */
  readonly certificate: Uint8Array;
}

export interface HandshakeTerms {
  readonly credentials: Credentials;
  readonly remote: PeerId;
  readonly wallMs: number;
  readonly standing: MembershipAuthority['standing'];
  /** Called with the other side's verdict on this peer. A refusal may be outdated, or a lie. */
  readonly onVerdict?: (verdict: MemberVerdict) => void;
  /** This side's offer of datagrams, for this link only. */
  readonly datagram: DatagramOffer;
  readonly life?: CloneDetector;
  /** Whether this side accepts a dedicated connection for the Raft log's lane. */
  readonly express?: boolean;
}

/** The information that the other side of a link sent about itself. */
export interface Greeting {
  readonly datagram: DatagramOffer;
  /** Peers of earlier versions do not send this claim. */
  readonly life?: IncarnationClaim | undefined;
  readonly express?: boolean | undefined;
}

/** The acceptor's part in a handshake. */
export interface Reception {
  /** May throw to refuse a peer even if its membership is valid. */
  readonly accept: (other: Greeting) => void;
  /** The signed statement of another linked process with the dialler's identity, if any. */
  readonly twinOf?: (claim: IncarnationClaim) => IncarnationClaim | undefined;
}

/** The other side's verdict on this peer's membership. */
export type MemberVerdict = 'admitted' | SkeinError;

const bytes = z.instanceof(Uint8Array);
const refusal = z.object({
  refused: z.object({ code: z.string(), message: z.string().max(1024) }),
  twin: incarnationClaim.optional(),
});
const datagram = z.object({
  port: z.number().int().min(0).max(65_535),
  secret: bytes.refine(({ length }) => length === SECRET_BYTES, `${SECRET_BYTES} bytes`),
});
const hello = z.object({
  certificate: bytes,
  datagram,
  life: incarnationClaim.optional(),
  express: z.boolean().optional(),
});
const answer = z.union([
  hello.extend({ admitted: z.literal(true), twin: incarnationClaim.optional() }),
  refusal,
]);
const last = z.union([z.object({ admitted: z.literal(true) }), refusal]);

/** Resolves when both have admitted each other. Rejects with the refusal of either side. */
export async function introduce(stream: FramedStream, terms: HandshakeTerms): Promise<Greeting> {
  stream.write(greetingOf(terms));
  const reply = await stream.read(answer);
  if (reply.twin !== undefined) terms.life?.checkClaim(reply.twin);
  if ('refused' in reply) throw refusedBy(terms, reply.refused);
  terms.onVerdict?.('admitted');
  try {
    check(reply.certificate, terms);
  } catch (error) {
    stream.write(refusalOf(error as SkeinError));
    stream.end();
    throw error;
  }
  stream.write({ admitted: true });
  stream.end();
  return reply;
}

/** The acceptor's side of the member handshake. */
export async function welcome(
  stream: FramedStream,
  terms: HandshakeTerms,
  { accept, twinOf }: Reception,
): Promise<void> {
  let extra: { readonly twin?: IncarnationClaim } = {};
  try {
    const { certificate, ...other } = await stream.read(hello);
    check(certificate, terms);
    const twin = other.life && twinOf?.(other.life);
    if (twin !== undefined) extra = { twin };
    accept(other);
  } catch (error) {
    if (error instanceof SkeinError) stream.write({ ...refusalOf(error), ...extra });
    stream.end();
    throw error;
  }
  stream.write({ ...greetingOf(terms), ...extra, admitted: true });
  const reply = await stream.read(last);
  stream.end();
  if ('refused' in reply) throw refusedBy(terms, reply.refused);
  terms.onVerdict?.('admitted');
}

const greetingOf = ({ credentials, datagram, life, express }: HandshakeTerms): object => ({
  certificate: credentials.certificate,
  datagram,
  ...(life !== undefined && { life: life.word() }),
  ...(express === true && { express }),
});

function check(certificate: Uint8Array, { credentials, remote, ...rest }: HandshakeTerms): void {
  const { cluster, authorityKey } = credentials;
  const verified = verifyMember(
    certificate,
    { peer: remote, cluster, authorityKey, ...rest },
    verifyEd25519,
  );
  if (!verified.ok) throw verified.error;
}

function refusalOf(error: SkeinError): object {
  return { refused: { code: error.code, message: error.message.slice(0, 1024) } };
}

function refusedBy(
  { remote: peer, onVerdict }: HandshakeTerms,
  refused: { readonly code: string; readonly message: string },
): SkeinError {
  // The other side chooses the error code, so only known codes are accepted.
  const known: readonly string[] = ['unauthorized', 'forbidden', 'conflict', 'overloaded'];
  const code = known.includes(refused.code) ? (refused.code as ErrorCode) : 'unavailable';
  const error = new SkeinError(code, `peer ${peer} refused the link: ${refused.message}`, { peer });
  onVerdict?.(error);
  return error;
}
