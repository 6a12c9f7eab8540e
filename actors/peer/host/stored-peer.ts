// Reads a peer's identity and membership from its data directory, without starting the peer.

import { existsSync } from 'node:fs';
import { loadIdentity, parseToken } from '../../../mesh/index.ts';
import { hasLeft, readCredentials, type Credentials } from '../../zone/pki/file-credentials.ts';
import { dataPaths } from './host-data.ts';
import { readChoice, type Choice } from './adapters/containers-adapters.ts';
import { pinOf } from './pki/membership.ts';

export interface StoredPeer {
  /** Undefined until a peer has started in the directory. */
  readonly id: string | undefined;
  readonly choice: Choice | undefined;
  /** `ended`: the peer was removed or found to be a clone, and may join again. After `left` it cannot. */
  readonly state: 'new' | 'member' | 'ended' | 'left';
  /** Present in the states `member` and `ended`. */
  readonly membership?: Pick<Credentials, 'cluster' | 'zone' | 'name' | 'isWitness'> & {
    readonly isFounder: boolean;
    /** Whether the token joins another cluster or founds another zone. False for a text that is no token. */
    readonly isForeignToken: (token: string) => boolean;
  };
}

/** Rejects when one of its files is damaged. */
export async function readStoredPeer(dataDirectory: string): Promise<StoredPeer> {
  const paths = dataPaths(dataDirectory);
  const id = existsSync(paths.identity) ? (await loadIdentity(paths.identity)).peer : undefined;
  const choice = await readChoice(paths);
  if (await hasLeft(paths.credentials)) return { id, choice, state: 'left' };
  const credentials = await readCredentials(paths.credentials);
  if (credentials === undefined) return { id, choice, state: 'new' };
  const isForeignToken = (text: string): boolean => {
    const token = parseToken(text);
    if (!token.ok) return false;
    const { newZone, authorityHash } = token.value;
    return newZone === undefined
      ? Buffer.compare(authorityHash, pinOf(credentials)) !== 0
      : newZone !== credentials.zone;
  };
  const { cluster, zone, name, isWitness, ended } = credentials;
  const isFounder = credentials.introductions.length === 0;
  const membership = { cluster, zone, name, isWitness, isFounder, isForeignToken };
  return { id, choice, state: ended === undefined ? 'member' : 'ended', membership };
}
