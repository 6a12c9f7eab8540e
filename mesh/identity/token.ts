// Join tokens as text: a token identifies the cluster to join and carries the secret that admits a peer.

import { failed, ok, SkeinError, type Result } from '../../runtime/index.ts';

/**
 * Written `ID.SECRET.AUTHORITY`, or `ZONE.ID.SECRET.AUTHORITY` for a new zone. The id identifies the token in the Raft
 * log; the secret proves possession of the token, and is never sent.
 */
export interface Token {
  /** 8 characters of a-z and 0-9. */
  readonly id: string;
  /** 16 bytes. */
  readonly secret: Uint8Array;
  /** The SHA-256 hash of the authority's public keys: 32 bytes. */
  readonly authorityHash: Uint8Array;
  /** The token's bearer creates a zone of this name, and federates it with the zone that issued the token. */
  readonly newZone?: string;
}

/** The authority's public keys, whose hash a token contains. */
export interface AuthorityKeys {
  /** The raw Ed25519 key that signs membership certificates. */
  readonly membershipKey: Uint8Array;
  /** The authority that signs serving certificates, as SubjectPublicKeyInfo (DER); empty when there is none. */
  readonly apiKey: Uint8Array;
}

export const TOKEN_ID_LENGTH = 8;
export const TOKEN_SECRET_BYTES = 16;
const HASH_BYTES = 32;
const ZONE_NAME = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;

export function formatToken(token: Token): string {
  const secret = Buffer.from(token.secret).toString('base64url');
  const hash = Buffer.from(token.authorityHash).toString('base64url');
  return [...(token.newZone === undefined ? [] : [token.newZone]), token.id, secret, hash].join(
    '.',
  );
}

/** Errors: invalid, naming the wrong part. The text is a secret and never appears in the error. */
export function parseToken(text: string): Result<Token> {
  const parts = text.trim().split('.');
  const newZone = parts.length === 4 ? parts.shift() : undefined;
  if (parts.length !== 3) {
    return wrong(`a token has three parts joined by dots, this has ${parts.length}`);
  }
  const [id, secretText, hashText] = parts as [string, string, string];
  if (newZone !== undefined && !ZONE_NAME.test(newZone)) {
    return wrong('the name of the new zone in this token is damaged');
  }
  if (!/^[a-z0-9]{8}$/.test(id)) {
    return wrong(`the first part of a token has 8 characters of a-z and 0-9`);
  }
  const secret = decode(secretText, TOKEN_SECRET_BYTES);
  if (secret === undefined) return wrong('the second part of this token is damaged or cut short');
  const authorityHash = decode(hashText, HASH_BYTES);
  if (authorityHash === undefined)
    return wrong('the last part of this token is damaged or cut short');
  return ok({ id, secret, authorityHash, ...(newZone !== undefined && { newZone }) });
}

/** The hash that a token contains: over both keys, each preceded by its length. */
export function authorityHash(
  keys: AuthorityKeys,
  sha256: (bytes: Uint8Array) => Uint8Array,
): Uint8Array {
  return sha256(
    lengthPrefixed([Buffer.from('skein authority 1'), keys.membershipKey, keys.apiKey]),
  );
}

/** Joins parts, each preceded by its length, so that different lists never give the same bytes. */
export function lengthPrefixed(parts: readonly Uint8Array[]): Uint8Array {
  return Buffer.concat(
    parts.flatMap((part) => {
      const length = Buffer.alloc(4);
      length.writeUInt32BE(part.length);
      return [length, part];
    }),
  );
}

function decode(text: string, bytes: number): Uint8Array | undefined {
  if (!/^[A-Za-z0-9_-]+$/.test(text)) return undefined;
  const decoded = Buffer.from(text, 'base64url');
  // Re-encoding detects stray bits after the last byte, which the decoder ignores.
  return decoded.length === bytes && decoded.toString('base64url') === text ? decoded : undefined;
}

function wrong(reason: string): Result<never> {
  return failed(
    new SkeinError('invalid', `${reason}: copy the whole output of "skein token create"`),
  );
}
