// Adapter: sends requests to one server of a registry, with cached tokens, and not before its Retry-After has passed.
//
//   request -> 401 that names the token service -> token, with or without credentials -> request again

import type { IncomingMessage } from 'node:http';
import {
  createSingleFlight,
  openExternal,
  quoteResponse,
  refusalDetails,
  requestedWaitMs,
  SkeinError,
  type ExternalRequest,
} from '../../../runtime/index.ts';
import { defaultServer } from '../../objects/images/registry-host.ts';
import { readBody } from './manifest.ts';
import type { RegistryServer } from './registry-location.ts';
import type { RegistryLocation } from './registry.ts';

/** A server that does not answer by then counts as unreachable. */
const RESPONSE_TIMEOUT_MS = 8_000;
/** For the response that contains a token or an error. */
const TEXT_LIMIT_BYTES = 256 * 1024;
/** The lifetime of a token that states none, by the specification of token authentication. */
const TOKEN_SECONDS = 60;
const TOKEN_MARGIN_MS = 10_000;
const HOLD_LIMIT_MS = 3_600_000;
const ENTRIES_LIMIT = 1_024;
/** The range begins where the blob ends, or later. */
export const RANGE_NOT_SATISFIABLE = 416;

export interface RegistryRequest {
  readonly method: 'GET' | 'HEAD';
  readonly kind: 'manifests' | 'blobs';
  readonly reference: string;
  readonly headers: Readonly<Record<string, string>>;
  /** Whether the request decides on a pod's access. It then gets a new token, since the credentials may be revoked. */
  readonly checksAccess?: boolean;
}

/** Throws a SkeinError unless the server has the content. `details.status` is set if the server responded. */
export type AskRegistry = (
  server: RegistryServer,
  location: RegistryLocation,
  request: RegistryRequest,
) => Promise<IncomingMessage>;

interface Expiring<T> {
  readonly value: T;
  readonly untilMs: number;
}

function createCache<T>() {
  const entries = new Map<string, Expiring<T>>();
  return {
    get: (key: string): T | undefined => {
      const entry = entries.get(key);
      return entry !== undefined && performance.now() < entry.untilMs ? entry.value : undefined;
    },
    set: (key: string, value: T, lifetimeMs: number): void => {
      entries.delete(key);
      if (entries.size >= ENTRIES_LIMIT) entries.delete(entries.keys().next().value!);
      entries.set(key, { value, untilMs: performance.now() + lifetimeMs });
    },
  };
}

export function createRegistrySession(): AskRegistry {
  const tokens = createCache<string>();
  const holds = createCache<SkeinError>();
  const authorizing = createSingleFlight<string | undefined>();

  const exchange = async (key: string, ...[server, location, request]: Parameters<AskRegistry>) => {
    const { method, kind, reference, checksAccess } = request;
    const path = `${location.repository}/${kind}/${reference}`;
    const url = new URL(`${server.url}/${path}`);
    // A mirror of several registries learns from `ns` which one is meant.
    if (url.host !== new URL(defaultServer(location.registry)).host) {
      url.searchParams.set('ns', location.registry);
    }
    const ask = (authorization: string | undefined): Promise<IncomingMessage> => {
      const headers = {
        ...server.headers,
        ...request.headers,
        ...(authorization && { authorization }),
      };
      return send(url, { ...server.tls, method, headers });
    };
    let response = await ask(checksAccess === true ? undefined : tokens.get(key));
    if (response.statusCode === 401) {
      const challenge = response.destroy().headers['www-authenticate'] ?? '';
      const authorization = await authorizing(key, async () => {
        const grant = await authorize(server, location.repository, challenge);
        if (grant !== undefined) tokens.set(key, grant.header, grant.lifetimeMs - TOKEN_MARGIN_MS);
        return grant?.header;
      });
      if (authorization !== undefined) response = await ask(authorization);
    }
    const { statusCode = 0 } = response;
    if (statusCode < 300 || statusCode === RANGE_NOT_SATISFIABLE) return response;
    throw await refusal(url, response, `${method} ${path}`);
  };

  return async (server, location, request) => {
    // One namespace's exhausted quota must not hold up the pulls of another.
    const key = JSON.stringify([
      server.url,
      location.registry,
      location.repository,
      server.credentials,
    ]);
    const held = holds.get(key);
    if (held !== undefined) throw held;
    try {
      return await exchange(key, server, location, request);
    } catch (error) {
      if (error instanceof SkeinError && requestedWaitMs(error) > 0) {
        holds.set(key, error, Math.min(requestedWaitMs(error), HOLD_LIMIT_MS));
      }
      throw error;
    }
  };
}

async function send(url: URL, request: ExternalRequest): Promise<IncomingMessage> {
  const abort = new AbortController();
  const late = new Error(`no response within ${RESPONSE_TIMEOUT_MS / 1_000} s`);
  const timer = setTimeout(() => abort.abort(late), RESPONSE_TIMEOUT_MS);
  try {
    return await openExternal(url, { ...request, followsRedirects: true, signal: abort.signal });
  } finally {
    clearTimeout(timer);
  }
}

async function refusal(url: URL, response: IncomingMessage, request: string): Promise<SkeinError> {
  const { statusCode: status = 0, statusMessage = '', headers } = response;
  const body = await readBody(response, 'an error', TEXT_LIMIT_BYTES).catch(() => '');
  const detail = quoteResponse(/"(?:message|details)":\s*"([^"]+)/.exec(String(body))?.[1] ?? '');
  const why = `${url.origin} responded with status ${status} ${statusMessage} to ${request}`;
  const isDenied = status === 401 || status === 403;
  const code = isDenied ? 'unauthorized' : status === 404 ? 'not-found' : 'unavailable';
  const details = refusalDetails({ status, headers }, Date.now());
  return new SkeinError(code, detail === '' ? why : `${why}: ${detail}`, details);
}

/** The Authorization header for a second attempt; undefined if there is nothing better to send. */
async function authorize(
  { url: root, credentials, tls }: RegistryServer,
  repository: string,
  challenge: string,
): Promise<{ readonly header: string; readonly lifetimeMs: number } | undefined> {
  const basic =
    credentials &&
    `Basic ${Buffer.from(`${credentials.username}:${credentials.password}`).toString('base64')}`;
  if (/^basic/i.test(challenge)) {
    return basic === undefined ? undefined : { header: basic, lifetimeMs: TOKEN_SECONDS * 1_000 };
  }
  const fields = new Map(
    [...challenge.matchAll(/\b(\w+)="([^"]*)"/g)].map(([, key, value]) => [key!, value!]),
  );
  const realm = fields.get('realm');
  if (!/^bearer/i.test(challenge) || realm === undefined) return undefined;
  const url = new URL(realm);
  // Credentials are never sent over plain HTTP, unless the registry itself is reached over plain HTTP.
  if (url.protocol !== 'https:' && !root.startsWith('http:')) return undefined;
  const service = fields.get('service');
  if (service !== undefined) url.searchParams.set('service', service);
  url.searchParams.set('scope', fields.get('scope') ?? `repository:${repository}:pull`);
  const response = await send(url, { ...tls, headers: { ...(basic && { authorization: basic }) } });
  if (response.statusCode !== 200) throw await refusal(url, response, 'the request for a token');
  const body = await readBody(response, 'a token response', TEXT_LIMIT_BYTES);
  const grant = JSON.parse(body.toString()) as {
    readonly token?: string;
    readonly access_token?: string;
    readonly expires_in?: number;
  };
  const token = grant.token ?? grant.access_token;
  const lifetimeMs = (Number(grant.expires_in) || TOKEN_SECONDS) * 1_000;
  return token === undefined ? undefined : { header: `Bearer ${token}`, lifetimeMs };
}
