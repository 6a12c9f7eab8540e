// The API of a light peer: requests about the peer itself are answered there, and all others by its full peer.
//
// The light peer ends TLS and vouches for the client's certificate. The full peer authenticates, authorizes and audits.

import { z } from 'zod';
import type { Mesh } from '../../mesh/index.ts';
import { failed, isObject, type Result } from '../../runtime/index.ts';
import { validRoute } from '../api/all-zones/request-access.ts';
import { isIdentityHeader, type StreamCaller, type ZoneHttp } from '../api/all-zones/zone-http.ts';
import { ZONES_HEADER } from '../api/all-zones/zone-scope.ts';
import type { ApiHandler } from '../api/api-server.ts';
import { authorizationOf, type ReviewedUser, type TokenReview } from '../api/authentication.ts';
import { extraGroupVersion } from '../api/extra-resources.ts';
import type { ApiOptions } from '../api/options.ts';
import { json, refusal } from '../api/request/api-request.ts';
import type { ApiRequest, JsonResponse, ProxyTarget } from '../api/request/api-request.ts';
import { statusOfError } from '../api/status.ts';
import type { Stored } from '../kinds/kinds.ts';
import type { CertificateFacts } from '../objects/users/credentials.ts';
import type { FullPeerAccess } from './light-log.ts';
import { noFullPeer } from './light-requests.ts';
import { userSchema } from './partial-replica-protocol.ts';

const API_PROTOCOL = 'light-api';
const REQUEST_TIMEOUT_MS = 10_000;
/** How long a request waits for the light peer to find a full peer. */
const CONNECT_TIMEOUT_MS = 2_000;
const API_SERVER = { name: 'system:apiserver', groups: ['system:masters'] };
const OWN_PATHS = /^\/(healthz|livez|readyz|metrics|version)(\/|$)/;
const CORE_DISCOVERY = /^\/api(\/v1)?\/?$/;

const callerSchema = z.object({
  certificateUser: userSchema.optional(),
  certificate: z
    .custom<CertificateFacts>((value) => isObject(value) && isObject(value['record']))
    .optional(),
  certificateExpiredAt: z.string().optional(),
  from: z.string().optional(),
  headers: z.record(z.string(), z.string().optional()),
});

/** Serves the requests that light peers forward. Returns a function that stops it. */
export const serveForwardedRequests = (
  mesh: Pick<Mesh, 'handleStream'>,
  http: ZoneHttp,
): (() => void) =>
  mesh.handleStream(API_PROTOCOL, (_from, header, stream) => {
    // An error on a stream without a listener would crash the process.
    stream.on('error', () => stream.destroy());
    const caller = callerSchema.safeParse(header);
    if (caller.success) http.serve(stream, { ...caller.data, isFromLightPeer: true });
    else stream.destroy();
  });

function callerOf(request: ApiRequest): StreamCaller {
  const { certificateUser, certificate, certificateExpiredAt, from } = request;
  const kept = Object.entries(request.headers).filter(
    ([name]) => isIdentityHeader(name) || name === ZONES_HEADER,
  );
  const headers = { ...Object.fromEntries(kept), authorization: authorizationOf(request.headers) };
  return { certificateUser, certificate, certificateExpiredAt, from, headers };
}

/** Sends a request that has no connection of its own, because it comes from inside this process. */
async function askInProcess(
  fullPeer: FullPeerAccess,
  { method, path, query, headers, body, certificateUser: user }: ApiRequest,
): Promise<JsonResponse> {
  const request = {
    type: 'api',
    method,
    path,
    query: String(query),
    headers,
    body: Uint8Array.from(body),
    user,
  } as const;
  const answer: Result<{ status: number; body: string }> = await fullPeer.ask(
    REQUEST_TIMEOUT_MS,
    () => request,
  );
  if (!answer.ok) return refusal(statusOfError(answer.error));
  return json(JSON.parse(answer.value.body), answer.value.status);
}

/** Reads a pod of another machine. Undefined if it does not exist, or if no full peer answers. */
export async function podAtFullPeer(
  fullPeer: FullPeerAccess,
  namespace: string,
  name: string,
): Promise<Stored<'Pod'> | undefined> {
  const { status, body } = await askInProcess(fullPeer, {
    method: 'GET',
    path: `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods/${encodeURIComponent(name)}`,
    query: new URLSearchParams(),
    headers: {},
    body: new Uint8Array(),
    certificateUser: API_SERVER,
  });
  // An empty name makes the path that of the list, which also answers 200.
  return status === 200 && name !== '' ? (body as Stored<'Pod'>) : undefined;
}

/** Has a full peer review a ServiceAccount's token, since a light peer knows only the accounts of its own pods. */
export const reviewAtFullPeer =
  (fullPeer: FullPeerAccess): TokenReview =>
  async (token, audiences) => {
    const review = {
      apiVersion: 'authentication.k8s.io/v1',
      kind: 'TokenReview',
      spec: { token, audiences },
    };
    const { body } = await askInProcess(fullPeer, {
      method: 'POST',
      path: '/apis/authentication.k8s.io/v1/tokenreviews',
      query: new URLSearchParams(),
      headers: { 'content-type': 'application/json' },
      body: Buffer.from(JSON.stringify(review)),
      certificateUser: API_SERVER,
    });
    const { status } = body as {
      status?: { user?: { username?: string } & Omit<ReviewedUser, 'name'>; audiences?: string[] };
    };
    // A failed request has no `status.user` either, so a token is refused while no full peer answers.
    const { username: name, ...user } = status?.user ?? { groups: [] };
    return name === undefined ? undefined : { ...user, name, audiences: status?.audiences ?? [] };
  };

export function withFullPeer(
  own: ApiHandler,
  { extras, objects, store }: Pick<ApiOptions, 'extras' | 'objects' | 'store'>,
  {
    node,
    mesh,
    fullPeer,
  }: {
    readonly node: string;
    readonly mesh: Pick<Mesh, 'openStream'>;
    readonly fullPeer: FullPeerAccess;
  },
): ApiHandler {
  const isOwn = (request: ApiRequest): boolean => {
    const route = validRoute(request);
    // The kubelet's endpoints describe this machine, and an invalid path needs no state to be refused.
    if (request.kubeletOf !== undefined || route === undefined) return true;
    if (route.type === 'path') {
      // Clients discover pods before they read one. Other groups may have kinds that the partial replica lacks.
      return (
        OWN_PATHS.test(route.path) ||
        (fullPeer.peer() === undefined && CORE_DISCOVERY.test(route.path))
      );
    }
    const { group, plural, namespace, name, subresource, verb } = route;
    if (
      extras.some(
        (one) => one.isOfPeer && one.plural === plural && extraGroupVersion(one).group === group,
      )
    )
      return true;
    // A machine that is cut off can still show its own pods. A list from its partial replica would look like deletions,
    // and a pod of another node is at best an outline.
    const isPodRead =
      group === '' && plural === 'pods' && (verb === 'get' || subresource === 'exec');
    return (
      fullPeer.peer() === undefined &&
      isPodRead &&
      objects.view.get('Pod', namespace, name)?.spec?.nodeName === node
    );
  };
  const targetOf = (request: ApiRequest): ProxyTarget => ({
    dial: async () => {
      // The barrier serves only to wait for a connection, so that a move to another full peer fails no request.
      if (fullPeer.peer() === undefined) await store.barrier(CONNECT_TIMEOUT_MS);
      const peer = fullPeer.peer();
      return peer === undefined
        ? failed(noFullPeer())
        : mesh.openStream(peer, API_PROTOCOL, callerOf(request));
    },
    isSecure: false,
    isFullPeer: true,
    path: request.path,
    base: '',
  });
  return {
    counters: own.counters,
    handle: (request) => {
      if (isOwn(request)) return own.handle(request);
      // A request from inside this process has no connection that could be proxied.
      if (request.readBody === undefined) return askInProcess(fullPeer, request);
      return Promise.resolve({
        type: 'proxy',
        status: 200,
        headers: {},
        target: targetOf(request),
      });
    },
    upgrade: (request) =>
      isOwn(request)
        ? own.upgrade(request)
        : Promise.resolve({ type: 'proxy', target: targetOf(request) }),
  };
}
