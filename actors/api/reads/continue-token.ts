// The continue token of a paged list: the revision that all pages show, and the last key sent.

import { badRequest } from '../status.ts';

export interface Continuation {
  readonly revision: number;
  /** The store key of the last object on the page before. */
  readonly after: string;
  /** When the list began, as Unix time. */
  readonly begunAtMs?: number;
  /** The number of objects that follow. Undefined with a selector. */
  readonly left?: number | undefined;
}

/** The longest token, which contains one key. */
const TOKEN_LENGTH_LIMIT = 2_048;

/** Kubernetes also keeps old revisions for about this long. A slower client must learn that its list is outdated. */
const LIFETIME_MS = 5 * 60_000;

/** Makes the token for `metadata.continue`. */
export const printContinuation = ({ revision, after, begunAtMs, left }: Continuation): string =>
  Buffer.from(JSON.stringify({ v: 1, revision, after, begunAtMs, left })).toString('base64url');

/** Whether the list began too long ago to continue at its revision. */
export const isOver = ({ begunAtMs = Infinity }: Continuation, nowMs: number): boolean =>
  nowMs - begunAtMs > LIFETIME_MS;

const broken = (): Error =>
  badRequest('the continue token is not valid for this API: start the list again without it');

/** Parses a token. Its key must begin with `prefix`, so that a token cannot reach other objects. */
export function parseContinuation(token: string, prefix: string): Continuation {
  if (token.length > TOKEN_LENGTH_LIMIT) throw broken();
  let read: Partial<Record<'v' | keyof Continuation, unknown>> | null;
  try {
    read = JSON.parse(Buffer.from(token, 'base64url').toString('utf8')) as typeof read;
  } catch {
    throw broken();
  }
  const { v, revision, after, begunAtMs, left } = read ?? {};
  const isWhole = typeof revision === 'number' && Number.isSafeInteger(revision) && revision > 0;
  if (v !== 1 || !isWhole || typeof after !== 'string' || !after.startsWith(prefix)) throw broken();
  return {
    revision,
    after,
    ...(typeof begunAtMs === 'number' ? { begunAtMs } : {}),
    ...(Number.isSafeInteger(left) ? { left: left as number } : {}),
  };
}
