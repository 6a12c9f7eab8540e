// A real OpenID Connect provider (oidc-provider) on loopback, and a user who signs in there without a browser.

import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { importJWK, SignJWT, type JWK } from 'jose';
import OpenIdProvider from 'oidc-provider';
import type { JwtAuthenticator } from '../../../../../actors/api/users/oidc/configuration.ts';
import { callExternal } from '../../../../../runtime/index.ts';
import { createAuthority } from '../../certificates.ts';

export const CLIENT = 'skein';

export interface TestProvider {
  readonly issuer: JwtAuthenticator['issuer'];
  /** Signs in as this account, and resolves with the URL to which the provider sends the user back. */
  readonly authorize: (url: string, account: string) => Promise<string>;
  /** A token with the provider's signature and any claims. */
  readonly sign: (claims: Readonly<Record<string, unknown>>) => Promise<string>;
  /** Starts again with a new key, and without sessions. */
  readonly rotateKey: () => void;
  /** Accounts in this set no longer exist. */
  readonly removed: Set<string>;
  readonly state: { isDown: boolean; refreshes: number };
  readonly close: () => void;
}

/** The provider's own pages load fonts from the internet, so this one replaces them. */
async function interact(
  provider: OpenIdProvider,
  request: IncomingMessage,
  response: ServerResponse,
) {
  const { params } = await provider.interactionDetails(request, response);
  if (request.method === 'GET') {
    response.setHeader('content-type', 'text/html');
    return void response.end(
      '<form method="post"><input name="account" aria-label="Account"><button>Continue</button></form>',
    );
  }
  const accountId = new URLSearchParams(await text(request)).get('account')!;
  const grant = new provider.Grant({ accountId, clientId: CLIENT });
  grant.addOIDCScope(String(params['scope']));
  const consent = { grantId: await grant.save() };
  await provider.interactionFinished(request, response, { login: { accountId }, consent });
}

async function authorize(ca: string, start: string, account: string): Promise<string> {
  const cookies = new Map<string, string>();
  let url = new URL(start);
  while (url.origin === new URL(start).origin) {
    const isForm = url.pathname.startsWith('/interaction/');
    const { status, headers, body } = await callExternal(url, {
      ca,
      headers: { cookie: [...cookies.values()].join('; ') },
      ...(isForm && { method: 'POST', body: `account=${account}` }),
    });
    for (const cookie of [headers['set-cookie'] ?? []].flat())
      cookies.set(cookie.split('=')[0]!, cookie.split(';')[0]!);
    if (headers['location'] === undefined) throw new Error(`${status}: ${body.toString()}`);
    url = new URL(String(headers['location']), url);
  }
  return url.href;
}

/** Each account NAME has the address NAME@example.org and the group `staff`. */
export async function startProvider(redirectUris: readonly string[]): Promise<TestProvider> {
  const authority = await createAuthority();
  const { key, certificate } = await authority.issue('CN=provider', 'server', ['127.0.0.1']);
  const state = { isDown: false, refreshes: 0 };
  const removed = new Set<string>();
  let serve: RequestListener;
  let jwk: JWK;
  const server = createServer({ key, cert: certificate }, (request, response) =>
    state.isDown ? response.writeHead(503).end() : serve(request, response),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  let generation = 0;
  const rotateKey = (): void => {
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2_048 });
    jwk = { ...(privateKey.export({ format: 'jwk' }) as JWK), kid: `key-${++generation}` };
    const provider = new OpenIdProvider(url, {
      clients: [
        {
          client_id: CLIENT,
          token_endpoint_auth_method: 'none',
          grant_types: ['authorization_code', 'refresh_token'],
          redirect_uris: [...redirectUris],
        },
      ],
      jwks: { keys: [jwk] },
      cookies: { keys: ['test'] },
      claims: { email: ['email', 'email_verified'], groups: ['groups'] },
      conformIdTokenClaims: false,
      features: { devInteractions: { enabled: false } },
      ttl: {
        AccessToken: 600,
        Grant: 600,
        Interaction: 600,
        RefreshToken: 600,
        Session: 600,
        IdToken: 600,
      },
      findAccount: (_context, sub) => {
        const claims = {
          sub,
          email: `${sub}@example.org`,
          email_verified: true,
          groups: ['staff'],
        };
        return removed.has(sub) ? undefined : { accountId: sub, claims: () => claims };
      },
    });
    provider.on('refresh_token.consumed', () => state.refreshes++);
    const callback = provider.callback();
    serve = (request, response) =>
      void (request.url?.startsWith('/interaction/')
        ? interact(provider, request, response)
        : callback(request, response));
  };
  rotateKey();
  return {
    issuer: { url, audiences: [CLIENT], certificateAuthority: authority.certificate },
    authorize: (start, account) => authorize(authority.certificate, start, account),
    sign: async (claims) =>
      new SignJWT({ iss: url, aud: CLIENT, exp: Math.floor(Date.now() / 1_000) + 600, ...claims })
        .setProtectedHeader({ alg: 'RS256', kid: jwk.kid! })
        .sign(await importJWK(jwk, 'RS256')),
    rotateKey,
    removed,
    state,
    close: () => server.close().closeAllConnections(),
  };
}
