// Signing in at mocks of Google and Entra ID, issuers that are only for machines, and the secrecy of client secrets.

import assert from 'node:assert/strict';
import {
  authenticationIn,
  createOidcAuthenticators,
} from '../../../../../actors/api/users/oidc/authenticators.ts';
import type { JwtAuthenticator } from '../../../../../actors/api/users/oidc/configuration.ts';
import { httpsOidcProviders } from '../../../../../actors/api/users/oidc/https-provider.ts';
import { createSignIn } from '../../../../../actors/api/users/sign-in.ts';
import { bodyOf } from '../../../../../actors/api/request/api-request.ts';
import { createSystemClock } from '../../../../../runtime/index.ts';
import { SKEIN, startUserZones, type UserZone } from '../../../peer/users/user-zones.ts';
import { ADMIN_TOKEN as ADMIN, request } from '../../api-fixture.ts';
import {
  CLIENT_SECRET as clientSecret,
  startMockProviders,
  type MockProviders,
} from './mock-providers.ts';

const PATH = `${SKEIN}/authenticationconfigurations`;

describe('the sign-in settings of an OIDC provider', () => {
  let mocks: MockProviders;
  let paris: UserZone;
  before(async () => (mocks = await startMockProviders()));
  beforeEach(async () => ({ paris } = await startUserZones()));
  after(() => mocks.close());

  const provider = (name: 'google' | 'entra' | 'ci', signIn?: object): JwtAuthenticator => ({
    issuer: mocks.issuerOf(name),
    signIn,
    claimMappings: { username: { claim: name === 'entra' ? 'oid' : 'email', prefix: 'oidc:' } },
  });
  const configure = (...jwt: readonly object[]) =>
    paris.call(ADMIN, 'POST', PATH, { spec: { jwt } });

  /** With a real clock, since the mocks date their tokens by it. */
  async function ask(body?: object): Promise<Record<string, unknown>> {
    const oidc = createOidcAuthenticators(
      paris.store.view,
      httpsOidcProviders(createSystemClock()),
    );
    const serve = createSignIn({ authority: () => '', oidc, handOver: undefined as never });
    const asked = request(body ? 'POST' : 'GET', '/sign-in', body);
    const response = await serve({
      ...asked,
      headers: { 'content-length': String(asked.body.length) },
    });
    return bodyOf(response) as Record<string, unknown>;
  }

  async function signIn(configured: JwtAuthenticator): Promise<Record<string, unknown>> {
    assert.equal((await configure(configured)).code, 201);
    const issuer = configured.issuer.url;
    const { url, attempt } = await ask({
      step: 'start',
      issuer,
      redirectUri: 'http://127.0.0.1:8000/',
    });
    assert.ok(!decodeURIComponent(String(url)).includes('secret'));
    const tokens = await ask({
      step: 'finish',
      issuer,
      attempt,
      callback: mocks.authorize(String(url)),
    });
    const { refreshToken } = tokens;
    if (refreshToken !== undefined)
      assert.ok((await ask({ step: 'refresh', issuer, refreshToken }))['idToken']);
    return tokens;
  }

  it('sign in at Google with a client secret, and refresh with its parameters', async () => {
    const parameters = { access_type: 'offline', prompt: 'consent' };
    assert.equal(
      (await signIn(provider('google', { clientSecret, parameters })))['refreshToken'],
      'refresh',
    );
    assert.equal((await signIn(provider('google', { clientSecret })))['refreshToken'], undefined);
    await assert.rejects(signIn(provider('google')), /client secret null is invalid/);
  });

  it('sign in at Entra ID without forcing consent, and ask for the given scopes', async () => {
    assert.equal((await signIn(provider('entra', { clientSecret })))['refreshToken'], 'refresh');
    assert.equal(
      (await signIn(provider('entra', { clientSecret, scopes: ['profile'] })))['refreshToken'],
      undefined,
    );
    await assert.rejects(
      signIn(provider('entra', { clientSecret, parameters: { prompt: 'consent' } })),
      /AADSTS90094/,
    );
  });

  it('offer no issuer that is only for machines', async () => {
    const [ci, disabled, entra] = [
      provider('ci'),
      provider('google', { enabled: false }),
      provider('entra'),
    ];
    await configure(ci, disabled, entra);
    assert.deepEqual((await ask())['issuers'], [entra.issuer.url]);
    for (const { issuer } of [ci, disabled])
      await assert.rejects(
        ask({ step: 'start', issuer: issuer.url, redirectUri: 'http://127.0.0.1:8000/' }),
        /machines/,
      );
  });

  it("never return a client secret, not even in a provider's error", async () => {
    const responses = [
      await configure(provider('google', { clientSecret })),
      await paris.call(ADMIN, 'GET', PATH),
      await paris.call(ADMIN, 'GET', `${PATH}/zone`),
      await ask(),
    ];
    assert.ok(!JSON.stringify(responses).includes(clientSecret));
    await assert.rejects(
      signIn(provider('google', { clientSecret: 'mistyped' })),
      /secret \(hidden\) is invalid/,
    );
  });

  it('retain a hidden secret only for the same issuer', async () => {
    await configure(provider('google', { clientSecret }));
    const shown = provider('google', { clientSecret: '(hidden)' });
    assert.equal((await configure(shown)).code, 201);
    assert.equal(authenticationIn(paris.store.view).jwt[0]!.signIn!.clientSecret, clientSecret);
    const discoveryURL = mocks.issuerOf('ci').url;
    assert.equal(
      (await configure({ ...shown, issuer: { ...shown.issuer, discoveryURL } })).code,
      400,
    );
  });

  it("are refused with one of Skein's own parameters", async () => {
    for (const name of ['redirect_uri', 'state', 'code_challenge_method', 'client_secret'])
      assert.equal(
        (await configure(provider('google', { parameters: { [name]: 'x' } }))).code,
        400,
        name,
      );
  });
});
