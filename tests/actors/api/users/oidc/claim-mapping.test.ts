// Which AuthenticationConfigurations are valid, and which users their mappings and rules give.

import assert from 'node:assert/strict';
import { compileClaimMapping } from '../../../../../actors/api/users/oidc/claim-mapping.ts';
import type { Claims } from '../../../../../actors/api/users/oidc/claim-mapping.ts';
import { authenticationSpec } from '../../../../../actors/api/users/oidc/configuration.ts';
import { unwrap } from '../../../../../runtime/index.ts';

const issuer = { url: 'https://id.example.org', audiences: ['skein'] };
const username = { claim: 'sub', prefix: '' };
const BASE = { issuer, claimMappings: { username } };

/** The user, or the reason for the refusal. */
function map(fields: object, claims: Claims): unknown {
  const [authenticator] = authenticationSpec.parse({ jwt: [{ ...BASE, ...fields }] }).jwt;
  const user = unwrap(compileClaimMapping(authenticator!))(claims);
  return user.ok ? user.value : user.error.message;
}

describe('the claim mapping of an authenticator', () => {
  it('takes claims with their prefixes, and a single group as a list', () => {
    const claimMappings = {
      username: { claim: 'email', prefix: 'oidc:' },
      groups: { claim: 'groups', prefix: 'team:' },
      uid: { claim: 'sub' },
    };
    const claims = { sub: '7', email: 'anna@example.org', groups: 'staff' };
    const user = { name: 'oidc:anna@example.org', uid: '7', groups: ['team:staff'] };
    assert.deepEqual(map({ claimMappings }, claims), user);
    const unverified = map({ claimMappings }, { ...claims, email_verified: false });
    assert.equal(unverified, 'the address anna@example.org is not verified');
  });

  it("evaluates the example of Kubernetes' documentation", () => {
    const fields = {
      claimValidationRules: [
        { claim: 'hd', requiredValue: 'example.com' },
        { expression: 'claims.exp - claims.nbf <= 86400', message: 'too long' },
      ],
      claimMappings: {
        username: { expression: 'claims.username + ":external-user"' },
        groups: { expression: 'claims.roles.split(",")' },
        uid: { expression: 'claims.sub' },
        extra: [
          { key: 'example.com/tenant', valueExpression: 'claims.tenant' },
          { key: 'example.com/team', valueExpression: 'claims.?team.orValue("")' },
        ],
      },
      userValidationRules: [
        { expression: "!user.username.startsWith('system:')", message: 'reserved name' },
        { expression: "user.groups.all(group, !group.startsWith('system:'))", message: 'reserved' },
      ],
    };
    const times = { nbf: 1, exp: 3_600 };
    const claims = { ...times, hd: 'example.com', username: 'foo', roles: 'user,admin' };
    const of = (more: Claims): unknown =>
      map(fields, { ...claims, sub: 'a', tenant: 't', ...more });
    assert.deepEqual(of({}), {
      name: 'foo:external-user',
      groups: ['user', 'admin'],
      uid: 'a',
      extra: { 'example.com/tenant': ['t'] },
    });
    assert.equal(of({ hd: 'other.com' }), 'the claim hd does not have the required value');
    assert.equal(of({ exp: 90_000 }), 'too long');
    assert.equal(of({ username: 'system:foo' }), 'reserved name');
    assert.equal(of({ roles: 'system:masters' }), 'reserved');
    assert.match(String(of({ tenant: undefined })), /^claimMappings\.extra\.0: /);
  });

  it('refuses a token without a usable name', () => {
    for (const sub of [undefined, '', 7, ['a', 'b']])
      assert.equal(typeof map({}, { sub }), 'string', String(sub));
  });

  const INVALID: Readonly<Record<string, object>> = {
    'an issuer without TLS': { issuer: { ...issuer, url: 'http://id.example.org' } },
    'two audiences without a policy': { issuer: { ...issuer, audiences: ['a', 'b'] } },
    'a setting without effect': { issuer: { ...issuer, egressSelectorType: 'cluster' } },
    'a claim without a prefix': { claimMappings: { username: { claim: 'sub' } } },
    'a claim and an expression': { claimMappings: { username: { ...username, expression: 'a' } } },
    'a syntax error': { claimMappings: { username: { expression: 'claims.' } } },
    'an unverified address': { claimMappings: { username: { expression: 'claims.email' } } },
    'a rule that is no condition': { userValidationRules: [{ expression: 'user.username' }] },
    'a reserved extra key': {
      claimMappings: {
        username,
        extra: [{ key: 'authentication.kubernetes.io/credential-id', valueExpression: '"a"' }],
      },
    },
  };
  for (const [what, fields] of Object.entries(INVALID)) {
    it(`is invalid with ${what}`, () => {
      const { data } = authenticationSpec.safeParse({ jwt: [{ ...BASE, ...fields }] });
      assert.ok(data === undefined || !compileClaimMapping(data.jwt[0]!).ok);
    });
  }
});
