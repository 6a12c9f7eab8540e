// The cluster's authority: the keys that admit peers and sign API certificates, and their encoding for other voters.

import { failed, ok, SkeinError, type Result } from '../../../runtime/index.ts';
import { base64 } from './base64.ts';
import type { KeyedCertificate } from './x509-authority.ts';

export interface AuthorityKeys {
  /** The 32-byte seed of the Ed25519 key that signs memberships. */
  readonly membershipSeed: Uint8Array;
  readonly api: KeyedCertificate;
}

export interface Authority extends AuthorityKeys {
  /** During a rotation, the keys that will replace the current keys. */
  readonly next?: AuthorityKeys;
}

/** The purpose with which the authority is encrypted for a peer. */
export const authorityPurpose = 'cluster authority';

const version = 1;

export function encodeAuthority({ next, ...present }: Authority): Uint8Array {
  const plain = ({ membershipSeed, api }: AuthorityKeys) => ({
    seed: base64(membershipSeed),
    ...api,
  });
  const later = next === undefined ? {} : { next: plain(next) };
  return Buffer.from(JSON.stringify({ version, ...plain(present), ...later }));
}

/** Errors: unsupported (a later version), corrupt. */
export function decodeAuthority(bytes: Uint8Array): Result<Authority> {
  let value: Record<string, unknown>;
  try {
    value = JSON.parse(Buffer.from(bytes).toString('utf8')) as Record<string, unknown>;
  } catch (error) {
    return failed(
      new SkeinError('corrupt', 'the encrypted certificate authority is not readable', {}, error),
    );
  }
  if (value['version'] !== version) {
    const sentence = `the encrypted certificate authority has version ${String(value['version'])}, but this release supports ${version}`;
    return failed(new SkeinError('unsupported', sentence));
  }
  const present = keysIn(value);
  const next = value['next'] === undefined ? undefined : keysIn(value['next'] as typeof value);
  if (present === undefined || (value['next'] !== undefined && next === undefined)) {
    return failed(new SkeinError('corrupt', 'the encrypted certificate authority lacks a key'));
  }
  return ok({ ...present, ...(next !== undefined && { next }) });
}

function keysIn({ seed, certificate, key }: Record<string, unknown>): AuthorityKeys | undefined {
  if (typeof seed !== 'string' || typeof certificate !== 'string' || typeof key !== 'string') {
    return undefined;
  }
  return { membershipSeed: Buffer.from(seed, 'base64'), api: { certificate, key } };
}
