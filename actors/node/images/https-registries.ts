// Adapter: an OCI registry client over HTTPS, or over HTTP if a mirror's URL says so. Tries each mirror, and then the
// registry.

import { createHash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { asSkeinError, failed, ok, SkeinError } from '../../../runtime/index.ts';
import type { Logger, Result } from '../../../runtime/index.ts';
import { singleChunk, type OpenBlob } from '../../objects/images/engine-content.ts';
import { isManifest, MANIFEST_TYPES, readManifest } from './manifest.ts';
import { serversOf, type RegistryServer } from './registry-location.ts';
import { createRegistrySession, RANGE_NOT_SATISFIABLE } from './registry-session.ts';
import type { RegistryRequest } from './registry-session.ts';
import type { Registries, RegistryLocation } from './registry.ts';

const ACCEPT = { accept: MANIFEST_TYPES.join(', ') };
const PARTIAL_CONTENT = 206;
const LOG_INTERVAL_MS = 600_000;

export function createHttpsRegistries(log?: Logger): Registries {
  const session = createRegistrySession();
  /** When the failure of each mirror was last logged. */
  const logged = new Map<string, number>();

  const ask = async (server: RegistryServer, at: RegistryLocation, request: RegistryRequest) => {
    const response = await session(server, at, request);
    if (request.method === 'HEAD') response.resume();
    if (!/html/i.test(response.headers['content-type'] ?? '')) return response;
    if (response.statusCode === RANGE_NOT_SATISFIABLE) return response;
    throw notAnImage(server, response.destroy());
  };

  /** A mirror that lacks an image, or is unreachable, implies nothing about the registry: the error is the last. */
  const firstOf = async <T>(
    servers: readonly RegistryServer[],
    attempt: (server: RegistryServer) => Promise<T>,
  ): Promise<Result<T>> => {
    const errors: SkeinError[] = [];
    for (const server of servers) {
      try {
        return ok(await attempt(server));
      } catch (thrown) {
        const { code, message: why } = errors[errors.push(asSkeinError(thrown)) - 1]!;
        const isQuiet = performance.now() - (logged.get(server.url) ?? -Infinity) < LOG_INTERVAL_MS;
        if (server === servers.at(-1) || code === 'not-found' || isQuiet) continue;
        logged.set(server.url, performance.now());
        log?.warn('a registry mirror failed; trying the next server', { mirror: server.url, why });
      }
    }
    const { code, details } = errors.at(-1) ?? new SkeinError('unavailable', '');
    const why = errors.map(({ message }) => message).join('; ') || 'no server is configured for it';
    const isReachable = errors.some((error) => error.details['status'] !== undefined);
    const isRefusal = code === 'unauthorized' || code === 'not-found';
    return failed(
      new SkeinError(isRefusal ? code : 'unavailable', why, {
        ...details,
        isAnswered: isReachable,
      }),
    );
  };

  return {
    resolve: (location, reference, options) => {
      const isTag = !reference.includes(':');
      const servers = serversOf(location).filter(
        (one) => !(isTag ? one.skipsTags : one.skipsBlobs),
      );
      const request = { kind: 'manifests', reference, headers: ACCEPT } as const;
      return firstOf(servers, async (server) => {
        const head = await ask(server, location, {
          ...request,
          method: 'HEAD',
          checksAccess: true,
        });
        const digest = head.headers['docker-content-digest'];
        if (typeof digest === 'string') return isTag ? digest : reference;
        if (options?.isHeadOnly === true) return reference;
        const response = await ask(server, location, { ...request, method: 'GET' });
        const manifest = await readManifest(response);
        if (!isManifest(manifest.toString())) throw notAnImage(server, response);
        return isTag ? `sha256:${createHash('sha256').update(manifest).digest('hex')}` : reference;
      });
    },
    open: (location, kind, reference, offset) => {
      const headers = {
        // Bytes are hashed as they are stored.
        'accept-encoding': 'identity',
        ...(kind === 'manifests' && ACCEPT),
        ...(offset > 0 && { range: `bytes=${offset}-` }),
      };
      const request = { method: 'GET', kind, reference, headers } as const;
      const servers = serversOf(location).filter(({ skipsBlobs }) => skipsBlobs !== true);
      return firstOf(servers, async (server) =>
        blobOf(await ask(server, location, request), kind, offset, server),
      );
    },
  };
}

function notAnImage({ url }: RegistryServer, { headers, statusCode }: IncomingMessage): SkeinError {
  const type = headers['content-type']?.slice(0, 100) ?? 'a response';
  const why = `${url} sent ${type} that is no part of an image: if it keeps images under a project, write its URL as https://HOST/v2/PROJECT`;
  return new SkeinError('unavailable', why, { status: statusCode ?? 0 });
}

async function blobOf(
  response: IncomingMessage,
  kind: RegistryRequest['kind'],
  offset: number,
  server: RegistryServer,
): Promise<OpenBlob> {
  if (response.statusCode === RANGE_NOT_SATISFIABLE) {
    // The caller already has all bytes of the blob, and will verify them.
    const [, size] = /\/(\d+)$/.exec(response.destroy().headers['content-range'] ?? '') ?? [];
    return { sizeBytes: Number(size ?? 0), bytes: singleChunk(new Uint8Array()) };
  }
  // Some servers ignore the Range header and send the whole blob.
  const start = response.statusCode === PARTIAL_CONTENT ? offset : 0;
  const length = Number(response.headers['content-length'] ?? Number.NaN);
  if (Number.isSafeInteger(length)) {
    return { sizeBytes: start + length, bytes: without(offset - start, response) };
  }
  if (kind === 'blobs') {
    response.destroy();
    throw new SkeinError('unavailable', `${server.url} sent no Content-Length`, { status: 200 });
  }
  // Some registries do not say how long a manifest is.
  const whole = await readManifest(response);
  return { sizeBytes: start + whole.length, bytes: singleChunk(whole.subarray(offset - start)) };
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
