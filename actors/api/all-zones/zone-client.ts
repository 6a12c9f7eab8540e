// Sends the requests of one user to any zone, this zone included, within limits of time, size and number.

import { duplexPair, type Duplex, type Readable } from 'node:stream';
import type { FederationLinks } from '../../../mesh/index.ts';
import { isObject, parseJson, type Clock } from '../../../runtime/index.ts';
import { authorizationOf } from '../authentication.ts';
import { tenantOf } from '../flow/tenant.ts';
import type { ApiRequest, User } from '../request/api-request.ts';
import type { JsonObject } from '../request/json-object.ts';
import { tooManyRequests } from '../status.ts';
import { connectAsUser } from './user-connections.ts';
import { isIdentityHeader } from './zone-http.ts';
import type { ZoneHttp, ZoneRequest, ZoneResponse } from './zone-http.ts';
import type { FederationView } from './zone-scope.ts';

/** How long a reachable zone has for a response. A log search takes up to 15 s. */
const RESPONSE_TIMEOUT_MS = 25_000;
const RESPONSE_LIMIT_BYTES = 64 * 1024 * 1024;
/** The most open connections to zones: of one user or namespace, and of all users of this peer. */
const TENANT_CONNECTIONS_LIMIT = 500;
const CONNECTIONS_LIMIT = 2_000;

/** A zone's response, or the reason why there is none. */
export interface ZoneAnswer {
  readonly zone: string;
  readonly status: number;
  /** Empty unless the response is a JSON object that was read. */
  readonly body: JsonObject;
  readonly warnings: readonly string[];
  readonly problem?: 'unreachable';
}

export interface ZoneClient {
  readonly view: FederationView;
  readonly user: User;
  readonly isReachable: (zone: string) => boolean;
  /** The connection closes when the zone becomes unreachable. Throws 429. */
  readonly connect: (zone: string) => Promise<Duplex | 'unreachable'>;
  /** Has a stream if the status is 200. */
  readonly stream: (
    zone: string,
    request: ZoneRequest,
  ) => Promise<ZoneAnswer & { readonly stream?: Readable }>;
  /** Has bytes if the status is 200. */
  readonly bytes: (
    zone: string,
    request: ZoneRequest,
  ) => Promise<ZoneAnswer & { readonly bytes?: Buffer }>;
  readonly json: (zone: string, request: ZoneRequest) => Promise<ZoneAnswer>;
}

export interface ZoneClientDependencies {
  readonly links: Pick<FederationLinks, 'zones' | 'onZones' | 'open'>;
  readonly http: ZoneHttp;
  readonly clock: Clock;
}

export const isSuccess = ({ status }: ZoneAnswer): boolean => status >= 200 && status < 300;

const absent = (zone: string, problem: 'unreachable'): ZoneAnswer => ({
  zone,
  status: 503,
  body: {},
  warnings: [],
  problem,
});

/** Undefined for text that is not a JSON object. */
export function parseObject(text: string): JsonObject | undefined {
  const value = parseJson(text);
  return isObject(value) ? value : undefined;
}

/** A text that a zone has sent; empty if the value is something else. */
export const textIn = (value: unknown): string => (typeof value === 'string' ? value : '');

function withBody(answer: ZoneAnswer, bytes: Buffer): ZoneAnswer {
  const body = parseObject(bytes.toString());
  if (body !== undefined) return { ...answer, body };
  return { ...answer, status: 502, body: { message: 'its response is not a JSON object' } };
}

const warningText = (header: string): string =>
  header.replace(/^\d{3} \S+ "(.*)"$/, '$1').replaceAll(/\\(.)/g, '$1');

/** Both ends of a connection to this peer's own API. */
function localPair(): readonly [Duplex, Duplex] {
  const [near, far] = duplexPair();
  near.on('error', () => undefined).once('close', () => far.destroy());
  far.on('error', () => undefined);
  far.once('close', () => far.writableFinished || near.destroy());
  return [near, far];
}

async function readWhole(answer: ZoneAnswer, body: Readable) {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of body as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    if ((length += chunk.length) <= RESPONSE_LIMIT_BYTES) continue;
    const message = `its response exceeds ${RESPONSE_LIMIT_BYTES} bytes: select less`;
    return { ...answer, status: 502, body: { message } };
  }
  const bytes = Buffer.concat(chunks);
  return answer.status === 200 ? { ...answer, bytes } : withBody(answer, bytes);
}

/** Counts open connections. Returns a function that takes one, which throws 429 or returns its release. */
function createConnectionCount(): (tenant: string) => () => void {
  const counts = new Map<string, number>();
  let total = 0;
  return (tenant) => {
    const count = counts.get(tenant) ?? 0;
    if (count >= TENANT_CONNECTIONS_LIMIT || total >= CONNECTIONS_LIMIT) {
      const limits = `${TENANT_CONNECTIONS_LIMIT} for each user, ${CONNECTIONS_LIMIT} in all`;
      throw tooManyRequests(`too many requests to zones are open (${limits}): close some watches`);
    }
    counts.set(tenant, count + 1);
    total++;
    return () => {
      const left = counts.get(tenant)! - 1;
      if (left === 0) counts.delete(tenant);
      else counts.set(tenant, left);
      total--;
    };
  };
}

/** Returns a function that creates the client for one request. `user` is its user after impersonation. */
export function zoneClients({
  links,
  http,
  clock,
}: ZoneClientDependencies): (view: FederationView, request: ApiRequest, user: User) => ZoneClient {
  const take = createConnectionCount();
  return (view, { certificateUser, certificate, from, headers }, user) => {
    const isReachable = (zone: string): boolean =>
      zone === view.self ||
      links.zones().some(({ name, isReachable }) => name === zone && isReachable);

    const open = async (zone: string): Promise<Duplex | undefined> => {
      if (zone !== view.self) {
        return isReachable(zone) ? connectAsUser(links, clock, zone, user) : undefined;
      }
      const [near, far] = localPair();
      const identity = Object.entries(headers).filter(([name]) => isIdentityHeader(name));
      const proof = { ...Object.fromEntries(identity), authorization: authorizationOf(headers) };
      http.serve(far, { certificateUser, certificate, from, headers: proof });
      return near;
    };

    const connect: ZoneClient['connect'] = async (zone) => {
      const release = take(tenantOf(user.name));
      const stream = await open(zone);
      if (stream === undefined || stream.closed) {
        release();
        return 'unreachable';
      }
      const stop = links.onZones(() => isReachable(zone) || stream.destroy());
      return stream.once('close', release).once('close', stop);
    };

    const exchange = async <T>(
      zone: string,
      request: ZoneRequest,
      read: (answer: ZoneAnswer, body: ZoneResponse['body']) => Promise<T>,
    ): Promise<T | ZoneAnswer> => {
      const stream = await connect(zone);
      if (typeof stream === 'string') return absent(zone, stream);
      const timer = clock.setTimer(RESPONSE_TIMEOUT_MS, () => stream.destroy());
      try {
        const sent = { 'user-agent': headers['user-agent'], ...request.headers };
        const { status, warnings, body } = await http.send(stream, { ...request, headers: sent });
        return await read({ zone, status, body: {}, warnings: warnings.map(warningText) }, body);
      } catch {
        stream.destroy();
        return absent(zone, 'unreachable');
      } finally {
        timer.cancel();
      }
    };

    return {
      view,
      user,
      isReachable,
      connect,
      stream: (zone, request) =>
        exchange(zone, request, async (answer, stream) =>
          answer.status === 200 ? { ...answer, stream } : readWhole(answer, stream),
        ),
      bytes: (zone, request) => exchange(zone, request, readWhole),
      json: (zone, request) =>
        exchange(zone, request, async (begun, body) => {
          const read = await readWhole(begun, body);
          return 'bytes' in read ? withBody(begun, read.bytes) : read;
        }),
    };
  };
}

/** Whether the zone refuses this access to the user. False if the zone does not answer. */
export async function isDenied(
  client: ZoneClient,
  zone: string,
  resourceAttributes: Readonly<Record<string, string>>,
): Promise<boolean> {
  const apiVersion = 'authorization.k8s.io/v1';
  const review = { apiVersion, kind: 'SelfSubjectAccessReview', spec: { resourceAttributes } };
  const { body } = await client.json(zone, {
    method: 'POST',
    target: `/apis/${apiVersion}/selfsubjectaccessreviews`,
    body: Buffer.from(JSON.stringify(review)),
  });
  return isObject(body['status']) && body['status']['allowed'] !== true;
}
