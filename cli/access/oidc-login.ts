// Signs in at the cluster's OIDC provider through the browser, and keeps the ID token fresh in a private file.

import { once } from 'node:events';
import { mkdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { createServer } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import { writeFileAtomicSync } from '../../runtime/index.ts';
import type { PeerAccess } from '../client/kubeconfig/kubeconfig.ts';
import { asFailure, refused } from '../shell/failure.ts';
import { askOnce, SIGN_IN_PATH } from './sign-in-link.ts';

const HOST = '127.0.0.1';
/** A token is replaced this long before it expires. */
const MARGIN_MS = 10_000;
const LOCK_TIMEOUT_MS = 40_000;
const LOCK_RETRY_MS = 50;

interface Tokens {
  readonly idToken: string;
  readonly refreshToken?: string | undefined;
  readonly expiresInMs: number;
}

export interface OidcSession extends Omit<Tokens, 'expiresInMs'> {
  readonly entry: PeerAccess;
  readonly issuer: string;
  readonly expiresAtMs: number;
}

type Provider = Pick<OidcSession, 'entry' | 'issuer'>;

const takeStep = <T>({ entry, issuer }: Provider, step: object): Promise<T> =>
  askOnce<T>(entry, { method: 'POST', path: SIGN_IN_PATH, body: { issuer, ...step } });

async function obtainTokens(before: Provider, step: object): Promise<OidcSession> {
  const { expiresInMs, ...tokens } = await takeStep<Tokens>(before, step);
  return { ...before, ...tokens, expiresAtMs: Date.now() + expiresInMs };
}

export interface BrowserDependencies {
  /** The loopback port to which the provider sends the browser back (RFC 8252). */
  readonly port: number;
  readonly show: (url: string) => void;
  readonly interrupted: AbortSignal;
}

export async function signInAtProvider(
  provider: Provider,
  { port, show, interrupted }: BrowserDependencies,
): Promise<OidcSession> {
  const redirectUri = `http://${HOST}:${port}/`;
  const { url, attempt } = await takeStep<{ url: string; attempt: { state: string } }>(provider, {
    step: 'start',
    redirectUri,
  });
  const server = createServer((request, response) => {
    const query = new URLSearchParams(request.url?.split('?')[1]);
    const isAnswer = query.get('state') === attempt.state;
    response.writeHead(isAnswer ? 200 : 404, { 'content-type': 'text/plain', connection: 'close' });
    response.end(isAnswer ? 'You can close this tab and return to the terminal.\n' : '', () => {
      if (isAnswer) server.emit('answer', `${redirectUri}?${query.toString()}`);
    });
  });
  try {
    await once(server.listen(port, HOST), 'listening').catch((error: Error) => {
      throw refused(`Cannot listen on ${HOST}:${port}: ${error.message}. Choose one with --port.`);
    });
    show(url);
    const [callback] = (await once(server, 'answer', { signal: interrupted })) as [string];
    return await obtainTokens(provider, { step: 'finish', callback, attempt });
  } finally {
    server.close().closeAllConnections();
  }
}

export const saveSession = (path: string, session: OidcSession): void =>
  writeFileAtomicSync(path, JSON.stringify(session));

function readSession(path: string): OidcSession {
  try {
    return JSON.parse(readFileSync(path, 'utf8')) as OidcSession;
  } catch (error) {
    throw refused(`Cannot read ${path}: ${(error as Error).message}. Run \`skein login\` again.`);
  }
}

/** A provider may end the session if a refresh token is used twice, so concurrent commands take turns. */
async function lock(path: string): Promise<void> {
  for (;;) {
    try {
      return mkdirSync(path);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
    const takenAtMs = statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Infinity;
    if (Date.now() - takenAtMs > LOCK_TIMEOUT_MS) rmSync(path, { recursive: true, force: true });
    await delay(LOCK_RETRY_MS);
  }
}

const isFresh = ({ expiresAtMs }: OidcSession): boolean => Date.now() < expiresAtMs - MARGIN_MS;

/** The stored session, refreshed if its ID token is about to expire. */
export async function freshSession(path: string): Promise<OidcSession> {
  const stored = readSession(path);
  if (isFresh(stored)) return stored;
  await lock(`${path}.lock`);
  try {
    const session = readSession(path);
    if (session.idToken !== stored.idToken) return session;
    const { refreshToken, issuer } = session;
    const expired = `Your sign-in at ${issuer} has expired: run \`skein login\` again.`;
    if (refreshToken === undefined) throw refused(expired);
    const next = await obtainTokens(session, { step: 'refresh', refreshToken }).catch(
      (error: unknown) => {
        const { status, message } = asFailure(error);
        throw status?.code === 401 ? refused(`${expired}\n  ${message}`) : error;
      },
    );
    saveSession(path, next);
    return next;
  } finally {
    rmSync(`${path}.lock`, { recursive: true, force: true });
  }
}
