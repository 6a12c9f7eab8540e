// Adapter: an OCI registry client over HTTPS, or over HTTP if a mirror's URL says so.
//
//   request -> 401 that names the token service -> token, with or without credentials -> request again

import { createHash } from 'node:crypto';
import { asSkeinError, failed, ok, SkeinError } from '../../../runtime/index.ts';
import type { Result } from '../../../runtime/index.ts';
import { singleChunk } from '../../objects/images/engine-content.ts';
import type { OpenBlob } from '../../objects/images/engine-content.ts';
import { MANIFEST_TYPES, readBody, readManifest } from './manifest.ts';
import type { Registries, RegistryLocation } from './registry.ts';

/** A server that does not answer by then counts as unreachable. */
const RESPONSE_TIMEOUT_MS = 8_000;
/** A server that sends nothing for this long counts as disconnected. */
const IDLE_TIMEOUT_MS = 30_000;
/** For the response that contains a token. */
const TOKEN_LIMIT_BYTES = 256 * 1024;
const HUB = 'https://registry-1.docker.io';
/** The range begins where the blob ends, or later. */
const RANGE_NOT_SATISFIABLE = 416;

interface RegistryRequest {
  readonly method: 'GET' | 'HEAD';
  /** Below `/v2/`. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
}

/** An answer whose body is still to be read. */
interface RegistryResponse {
  readonly response: Response;
  /** Call this whenever bytes arrive, to reset the idle timeout. */
  readonly onProgress: () => void;
}

/**
 * A mirror with the registry's own host name specifies how to reach the registry itself, which may have no TLS
 * certificate.
 */
const isOwn = (url: string, registry: string): boolean =>
  new URL(url).host === registry.toLowerCase();

function serversOf({ registry, mirrors }: RegistryLocation): readonly string[] {
  const own = mirrors.find((url) => isOwn(url, registry));
  const last = own ?? (registry === 'docker.io' ? HUB : `https://${registry}`);
  return [...mirrors.filter((url) => url !== own), last];
}

export function createHttpsRegistries(): Registries {
  /**
   * Tries each mirror and then the registry until one serves the request. If all fail, the registry's error is
   * returned.
   */
  const ask = async (
    location: RegistryLocation,
    asked: RegistryRequest,
  ): Promise<Result<RegistryResponse>> => {
    let why: SkeinError | undefined;
    let hasResponded = false;
    const servers = serversOf(location);
    for (const server of servers) {
      // A pod's credentials are never sent to a mirror.
      const shown = server === servers.at(-1) ? location : { ...location, credentials: undefined };
      try {
        const result = await askServer(server, shown, asked);
        if (result.ok) return result;
        why = result.error;
        hasResponded = true;
      } catch (error) {
        why = new SkeinError('unavailable', `${server}: ${causeOf(error)}`);
      }
    }
    // The error is the registry's: a mirror that lacks an image, or is unreachable, implies nothing about the registry.
    return failed(new SkeinError(why!.code, why!.message, { isHeard: hasResponded }));
  };
  return {
    resolve: async (location, reference) => {
      const path = `${location.repository}/manifests/${reference}`;
      const headers = { accept: MANIFEST_TYPES.join(', ') };
      const found = await ask(location, { method: 'HEAD', path, headers });
      if (!found.ok) return found;
      const digest = found.value.response.headers.get('docker-content-digest');
      if (digest !== null) return ok(digest);
      const whole = await ask(location, { method: 'GET', path, headers });
      if (!whole.ok) return whole;
      try {
        const manifest = await readManifest(bodyOf(whole.value));
        return ok(`sha256:${createHash('sha256').update(manifest).digest('hex')}`);
      } catch (error) {
        return failed(asSkeinError(error));
      }
    },
    open: async (location, kind, digest, offset) => {
      const headers = {
        ...(kind === 'manifests' && { accept: MANIFEST_TYPES.join(', ') }),
        ...(offset > 0 && { range: `bytes=${offset}-` }),
      };
      const path = `${location.repository}/${kind}/${digest}`;
      const found = await ask(location, { method: 'GET', path, headers });
      if (!found.ok) return found;
      const { response } = found.value;
      if (response.status === RANGE_NOT_SATISFIABLE) {
        await response.body?.cancel();
        // The caller already has all bytes of the blob, and will verify them.
        const [, size] = /\/(\d+)$/.exec(response.headers.get('content-range') ?? '') ?? [];
        return ok({ sizeBytes: Number(size ?? 0), bytes: singleChunk(new Uint8Array()) });
      }
      const length = Number(response.headers.get('content-length') ?? Number.NaN);
      // Some servers ignore the Range header and send the whole blob.
      const skipped = response.status === 206 ? 0 : offset;
      const sizeBytes = length + (response.status === 206 ? offset : 0);
      if (!Number.isSafeInteger(sizeBytes) && kind === 'manifests') {
        return readWhole(found.value, offset);
      }
      if (!Number.isSafeInteger(sizeBytes)) {
        await response.body?.cancel();
        return failed(new SkeinError('unavailable', `${location.registry} sent no Content-Length`));
      }
      return ok({ sizeBytes, bytes: without(skipped, bodyOf(found.value)) });
    },
  };
}

async function askServer(
  server: string,
  location: RegistryLocation,
  asked: RegistryRequest,
): Promise<Result<RegistryResponse>> {
  const url = `${server.replace(/\/$/, '')}/v2/${asked.path}`;
  let answered = await send(url, asked.method, asked.headers);
  if (answered.response.status === 401) {
    const challenge = answered.response.headers.get('www-authenticate') ?? '';
    await answered.response.body?.cancel();
    const authorization = await authorize(server, location, challenge);
    if (authorization !== undefined) {
      answered = await send(url, asked.method, { ...asked.headers, authorization });
    }
  }
  const { response } = answered;
  if (response.ok || response.status === RANGE_NOT_SATISFIABLE) return ok(answered);
  await response.body?.cancel();
  const why = `${server} responded with status ${response.status} to ${asked.method} ${asked.path}`;
  if (response.status === 401 || response.status === 403) {
    return failed(new SkeinError('unauthorized', why));
  }
  return failed(new SkeinError(response.status === 404 ? 'not-found' : 'unavailable', why));
}

async function send(
  url: string,
  method: RegistryRequest['method'],
  headers: RegistryRequest['headers'],
): Promise<RegistryResponse> {
  const giveUp = new AbortController();
  const late = (): void =>
    giveUp.abort(new SkeinError('timeout', 'the request to the registry timed out'));
  const timer = setTimeout(late, RESPONSE_TIMEOUT_MS);
  timer.unref();
  const response = await fetch(url, {
    method,
    // Bytes are hashed as they are stored.
    headers: { ...headers, 'accept-encoding': 'identity' },
    signal: giveUp.signal,
  }).finally(() => clearTimeout(timer));
  let silence: NodeJS.Timeout | undefined;
  const onProgress = (): void => {
    clearTimeout(silence);
    silence = setTimeout(late, IDLE_TIMEOUT_MS);
    silence.unref();
  };
  return { response, onProgress };
}

/** The Authorization header for a second attempt; undefined if there is nothing better to send. */
async function authorize(
  server: string,
  { credentials, repository }: RegistryLocation,
  challenge: string,
): Promise<string | undefined> {
  const basic =
    credentials &&
    `Basic ${Buffer.from(`${credentials.username}:${credentials.password}`).toString('base64')}`;
  if (/^basic/i.test(challenge)) return basic;
  const fields = new Map(
    [...challenge.matchAll(/\b(\w+)="([^"]*)"/g)].map(([, key, value]) => [key!, value!]),
  );
  const realm = fields.get('realm');
  if (!/^bearer/i.test(challenge) || realm === undefined) return undefined;
  const url = new URL(realm);
  // Credentials are never sent over plain HTTP, unless the registry itself is reached over plain HTTP.
  if (url.protocol !== 'https:' && !server.startsWith('http:')) return undefined;
  const service = fields.get('service');
  if (service !== undefined) url.searchParams.set('service', service);
  url.searchParams.set('scope', fields.get('scope') ?? `repository:${repository}:pull`);
  const answered = await send(
    url.toString(),
    'GET',
    basic === undefined ? {} : { authorization: basic },
  );
  if (!answered.response.ok) {
    await answered.response.body?.cancel();
    return undefined;
  }
  const body = await readBody(bodyOf(answered), 'a token response', TOKEN_LIMIT_BYTES);
  const grant = JSON.parse(new TextDecoder().decode(body)) as {
    readonly token?: string;
    readonly access_token?: string;
  };
  const token = grant.token ?? grant.access_token;
  return token === undefined ? undefined : `Bearer ${token}`;
}

async function* bodyOf({ response, onProgress }: RegistryResponse): AsyncGenerator<Uint8Array> {
  onProgress();
  for await (const bytes of response.body ?? []) {
    onProgress();
    yield bytes as Uint8Array;
  }
}

/** Some registries do not say how long a manifest is. */
async function readWhole(answered: RegistryResponse, offset: number): Promise<Result<OpenBlob>> {
  try {
    const whole = await readManifest(bodyOf(answered));
    const rest = answered.response.status === 206 ? whole : whole.subarray(offset);
    const sizeBytes = answered.response.status === 206 ? offset + whole.length : whole.length;
    return ok({ sizeBytes, bytes: singleChunk(rest) });
  } catch (error) {
    return failed(asSkeinError(error));
  }
}

async function* without(
  first: number,
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  let left = first;
  for await (const bytes of chunks) {
    const skipped = Math.min(left, bytes.length);
    left -= skipped;
    if (skipped < bytes.length) yield bytes.subarray(skipped);
  }
}

/** The underlying cause of a `fetch failed` error. */
function causeOf(error: unknown): string {
  const { cause, message } = error as Error;
  return cause instanceof Error && cause.message !== '' ? cause.message : message;
}
