// Two zones with the users feature, over in-memory stores and federation links, with a clock that tests move.

import assert from 'node:assert/strict';
import { createApiHandler } from '../../../../actors/api/api-server.ts';
import { withRelayedUsers } from '../../../../actors/api/all-zones/relayed-user.ts';
import { bodyOf, type ApiRequest } from '../../../../actors/api/request/api-request.ts';
import { charterKey, ownZoneKey } from '../../../../actors/objects/federation/charter.ts';
import type { RunningPeer } from '../../../../actors/peer/feature.ts';
import {
  bearerTokens,
  type TokenDependencies,
} from '../../../../actors/resources/pki/token-resource.ts';
import { userAuthentication, usersFeature } from '../../../../actors/peer/users/feature.ts';
import { issueBearerToken, readBearerToken } from '../../../../actors/zone/pki/bearer-token.ts';
import { createActorSystem, createImmediateDispatcher, ok } from '../../../../runtime/index.ts';
import { createTiedZones, type TiedZones } from '../../../mesh/federation/memory-federation.ts';
import {
  ADMIN_TOKEN,
  createFixture,
  createTestClock,
  request,
  testTokens,
} from '../../api/api-fixture.ts';
import type { Fixture, TestClock } from '../../api/api-fixture.ts';
import { testCharter } from '../../objects/stored-values.ts';

export const SKEIN = '/apis/skein.dev/v1';

/** The members of each zone. Requests arrive at the first. */
const MEMBERS = {
  'ada-id': { status: 'alive', facts: { name: 'ada', api: 'https://ada:6443' } },
  'bob-id': {
    status: 'alive',
    facts: { name: 'bob', api: 'https://bob:6443', publicApi: 'https://192.0.2.2:6443' },
  },
  'dead-id': { status: 'dead', facts: { name: 'dead', api: 'https://dead:6443' } },
  'light-id': {
    status: 'alive',
    facts: { name: 'light', api: 'https://light:6443', isLight: true },
  },
  'odd-id': { status: 'alive', facts: { name: 'odd', api: 'javascript:alert(1)' } },
};

export interface Answer {
  readonly code: number;
  readonly message: string;
  readonly status: Readonly<Record<string, unknown>>;
  readonly items: readonly {
    metadata: { name: string };
    spec: object;
    status: { state: string };
  }[];
}

export interface UserZone extends Pick<Fixture, 'store' | 'options'> {
  /** `who` is a bearer token, or the fields of a request that identify its user. */
  readonly call: (
    who: string | Partial<ApiRequest>,
    method: string,
    path: string,
    body?: object,
  ) => Promise<Answer>;
  /** Resolves with the invitation's token. */
  readonly invite: (spec: object, inviter?: string) => Promise<string>;
  /** Invites and signs in. Resolves with the login's token. */
  readonly join: (spec: object, inviter?: string) => Promise<string>;
}

function signingPorts(clock: TestClock): Pick<TokenDependencies, 'createBearer'> {
  return {
    createBearer: ({ user, groups, ttlMs }) => {
      const expiresAtMs = clock.wallMs() + ttlMs;
      const token = issueBearerToken({ user, groups, expiresAtMs }, () => Uint8Array.of(1));
      return Promise.resolve(ok({ token, expiresAtMs }));
    },
  };
}

async function startZone(
  name: string,
  { links, clock }: { links: TiedZones; clock: TestClock },
): Promise<UserZone> {
  const { store, options, json } = await createFixture({ roles: true });
  const charter = JSON.stringify(testCharter({ zones: { office: {}, paris: {} } }));
  const records = Object.entries({ [ownZoneKey]: name, [charterKey]: charter });
  store.apply({
    compare: [],
    success: records.map(([key, value]) => ({ type: 'put', key, value })),
  });
  for (const namespace of ['shop', 'blog'])
    await json('POST', '/api/v1/namespaces', { metadata: { name: namespace } });
  const parts = { store, objects: options.objects, federation: links.of(name) };
  const system = createActorSystem({
    peer: name,
    clock,
    random: options.random,
    log: options.log,
    dispatcher: createImmediateDispatcher(),
    onFailure: (_path, error) => assert.fail(error),
  });
  const members = Object.entries(MEMBERS).map(([id, fields]) => ({ peer: id, ...fields }));
  const mesh = { self: 'ada-id', members: () => members, member: () => undefined };
  const peer = {
    options: { name, api: () => `https://${name}:6443` },
    ports: { ...options, clock, api: {} },
    parts: { ...parts, mesh, system },
    authorization: options.authorization,
  } as unknown as RunningPeer;
  const tokens = bearerTokens(signingPorts(clock) as TokenDependencies, { ...parts, clock });
  const api = {
    ...options,
    ...userAuthentication(peer),
    clock,
    accountTokens: testTokens(clock.wallMs),
    extras: [...usersFeature.start!(peer).resources!, tokens],
    reviewToken: async (token: string) => {
      const read = readBearerToken(token, () => true, clock.wallMs());
      return read.ok ? { name: read.value.user, groups: read.value.groups } : undefined;
    },
  };
  const handler = withRelayedUsers(createApiHandler(api), api);
  const call: UserZone['call'] = async (who, method, path, body) => {
    const admin = { certificateUser: { name: 'admin', groups: ['system:masters'] } };
    const bearer = (token: string) =>
      token === ADMIN_TOKEN ? admin : { headers: { authorization: `Bearer ${token}` } };
    const identity = typeof who === 'string' ? bearer(who) : who;
    const asked = { ...request(method, path, body), ...identity };
    const length = path.startsWith('/sign-in') && { 'content-length': String(asked.body.length) };
    const response = await handler.handle({ ...asked, headers: { ...asked.headers, ...length } });
    return { ...(bodyOf(response) as Answer), code: response.status };
  };
  const invite: UserZone['invite'] = async (spec, inviter = ADMIN_TOKEN) => {
    const { code, message, status } = await call(inviter, 'POST', `${SKEIN}/invitations`, { spec });
    assert.equal(code, 201, message);
    return `skein-login.${String(status['link']).split('#invite=')[1]}`;
  };
  const join: UserZone['join'] = async (...invited) => {
    const { status } = await call(await invite(...invited), 'POST', `${SKEIN}/logins`, {
      spec: {},
    });
    return String(status['token']);
  };
  return { store, options, call, invite, join };
}

export async function startUserZones() {
  const shared = { links: createTiedZones(['office', 'paris']), clock: createTestClock() };
  const [office, paris] = [await startZone('office', shared), await startZone('paris', shared)];
  return { ...shared, office, paris };
}
