// Stores a member's credentials on disk: its membership, its API certificate, and the cluster it belongs to.

import { access, readFile, rename } from 'node:fs/promises';
import { dirname } from 'node:path';
import { z } from 'zod';
import { writePrivateFile } from '../../../mesh/index.ts';
import { SkeinError } from '../../../runtime/index.ts';

const schema = z.object({
  version: z.literal(1),
  cluster: z.string(),
  zone: z.string(),
  name: z.string(),
  /** The membership certificate, in base64. */
  membership: z.string(),
  membershipKey: z.string(),
  apiKey: z.string(),
  /** The certificate of the API's certificate authority, in PEM. */
  apiAuthority: z.string(),
  servingCertificate: z.string(),
  servingKey: z.string(),
  /** True for a witness; it stays one as long as it is a member. */
  isWitness: z.literal(true).optional(),
  introductions: z.array(z.object({ peer: z.string(), addresses: z.array(z.string()) })),
  /** Set when the membership was ended: the message that reported it. This peer can rejoin only with a new token. */
  ended: z.string().optional(),
  /**
   * Set on the peer that bootstraps a zone, from its request to federate until the first link to another zone is up.
   */
  isFederating: z.literal(true).optional(),
  /** Set on the peer that bootstraps a restored zone: identifies the backup. */
  restored: z.string().optional(),
  /** Set on the peer that bootstraps a zone: the CA keys in base64, until they are stored in the zone's Raft log. */
  founding: z.string().optional(),
  /** Set on the peer that bootstraps a zone: the zone's address ranges, until they are stored in the Raft log. */
  ranges: z
    .object({
      services: z.array(z.string()),
      pods: z.array(z.string()),
      growsPods: z.boolean().optional(),
    })
    .optional(),
});

export type Credentials = z.infer<typeof schema>;

/** A peer that left renames its credentials to this path. The rest of the directory still belongs to that cluster. */
const leftPath = (path: string): string => `${path}.left`;

/**
 * Reads the credentials; undefined if none are stored. Rejects with corrupt, unavailable, or conflict when the peer of
 * this directory has left.
 */
export async function readCredentials(path: string): Promise<Credentials | undefined> {
  let text: string;
  try {
    text = await readFile(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return noneUnlessLeft(path);
    throw new SkeinError('unavailable', `cannot read ${path}: ${String(error)}`, { path }, error);
  }
  try {
    return schema.parse(JSON.parse(text));
  } catch (error) {
    throw new SkeinError(
      'corrupt',
      `the credentials in ${path} are damaged: restore them from a backup, or join again with a new data directory`,
      { path },
      error,
    );
  }
}

/** Rejects with unavailable. */
export const writeCredentials = (path: string, credentials: Credentials): Promise<void> =>
  writePrivateFile(path, `${JSON.stringify(credentials, undefined, 2)}\n`);

/** The credentials of a running peer. Every change is stored on disk before it is used. */
export interface StoredCredentials {
  readonly current: () => Credentials;
  /** Changes are made one after the other. Rejects with unavailable, and then nothing has changed. */
  readonly change: (changed: (credentials: Credentials) => Credentials) => Promise<void>;
  /** Call this when the peer has left: no change is possible afterwards. Rejects with unavailable. */
  readonly end: () => Promise<void>;
}

/** `credentials` must be on disk already. */
export function createStoredCredentials(path: string, credentials: Credentials): StoredCredentials {
  let current = credentials;
  let hasEnded = false;
  let last: Promise<void> = Promise.resolve();
  const inTurn = (act: () => Promise<void>): Promise<void> => {
    const next = last.then(act);
    last = next.catch(() => undefined);
    return next;
  };
  return {
    current: () => current,
    change: (changed) =>
      inTurn(async () => {
        if (hasEnded) throw new SkeinError('stopped', 'this peer has left its cluster');
        const wanted = changed(current);
        await writeCredentials(path, wanted);
        current = wanted;
      }),
    end: () =>
      inTurn(async () => {
        await endCredentials(path);
        hasEnded = true;
      }),
  };
}

/** Ends the membership on disk, so that the directory's identity and log are never used for a new peer. */
export const endCredentials = (path: string): Promise<void> => rename(path, leftPath(path));

export const hasLeft = (path: string): Promise<boolean> =>
  access(leftPath(path)).then(
    () => true,
    () => false,
  );

async function noneUnlessLeft(path: string): Promise<undefined> {
  if (!(await hasLeft(path))) return undefined;
  throw new SkeinError(
    'conflict',
    `the peer of the data directory ${dirname(path)} has left its cluster; choose another with --data DIR, or remove this one`,
    { path },
  );
}
