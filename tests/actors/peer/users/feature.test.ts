// Invited users and revocation at the API: links, roles, expiry, who may invite, and other zones.

import assert from 'node:assert/strict';
import { remoteUser } from '../../../../actors/api/federation/remote-user.ts';
import type { ApiRequest } from '../../../../actors/api/request/api-request.ts';
import { recordCredential } from '../../../../actors/objects/users/record-changes.ts';
import {
  DAY_MS,
  hashOf,
  idOf,
  recordsUnder,
  usersRoot,
} from '../../../../actors/objects/users/records.ts';
import { clusterIdentityOf } from '../../../../actors/peer/health/alerts.ts';
import { ADMIN_TOKEN as ADMIN } from '../../api/api-fixture.ts';
import { createAuthority } from '../../api/certificates.ts';
import { until } from '../../../until.ts';
import { SKEIN, startUserZones, type UserZone } from './user-zones.ts';

const RBAC = '/apis/rbac.authorization.k8s.io/v1';
const ANNA = { user: 'anna', role: 'view' };
const SHOP_ADMIN = { user: 'sam', role: 'admin', namespace: 'shop' };
const podsOf = (namespace: string): string => `/api/v1/namespaces/${namespace}/pods`;

describe('invited users', () => {
  let zones: Awaited<ReturnType<typeof startUserZones>>;
  let paris: UserZone;
  let office: UserZone;
  beforeEach(async () => ({ paris, office } = zones = await startUserZones()));

  type Who = Parameters<UserZone['call']>[0];
  const codeOf = async (who: Who, path: string, zone = paris): Promise<number> =>
    (await zone.call(who, 'GET', path)).code;
  const redeem = (link: string, spec = {}) => paris.call(link, 'POST', `${SKEIN}/logins`, { spec });
  const tryInvite = (who: string, spec: object) =>
    paris.call(who, 'POST', `${SKEIN}/invitations`, { spec });
  const remove = (who: string, name: string, zone = paris) =>
    zone.call(who, 'DELETE', `${SKEIN}/users/${name}`);
  const bind = (zone: UserZone, namespace: string, role: string, kind: string, name: string) =>
    zone.call(ADMIN, 'POST', `${RBAC}/namespaces/${namespace}/rolebindings`, {
      metadata: { generateName: 'extra-' },
      roleRef: { kind: 'ClusterRole', name: role },
      subjects: [{ kind, name }],
    });

  it('sign in once with a link, even if two try at the same time', async () => {
    const link = await paris.invite(ANNA);
    assert.equal(await codeOf(link, podsOf('shop')), 401);
    assert.equal((await redeem(link, { dryRun: true })).status['token'], undefined);
    const both = await Promise.all([redeem(link), redeem(link)]);
    assert.deepEqual(new Set(both.map(({ code }) => code)), new Set([201, 401]));
    assert.match((await redeem(link)).message, /already used/);
    const token = String(both.find(({ code }) => code === 201)!.status['token']);
    assert.equal((await redeem(token)).code, 401);
  });

  it('are stored without their secrets, in every zone', async () => {
    const secrets = [await paris.invite(ANNA), await paris.join(ANNA)];
    for (const { store } of [paris, office]) {
      const stored = JSON.stringify(recordsUnder(store.view, usersRoot));
      assert.match(stored, /anna/);
      for (const secret of secrets) assert.ok(!stored.includes(secret.split('.')[1]!));
    }
  });

  it('get their role, and see machines only with a role in the whole cluster', async () => {
    const paths = [
      podsOf('shop'),
      podsOf('blog'),
      '/api/v1/nodes',
      '/api/v1/namespaces/shop/secrets',
    ];
    const expected = {
      'view ': [200, 200, 200, 403],
      'view shop': [200, 403, 403, 403],
      'edit shop': [200, 403, 403, 200],
      'admin ': [200, 200, 200, 200],
    };
    for (const [grant, codes] of Object.entries(expected)) {
      const [role, namespace] = grant.split(' ');
      const token = await paris.join({ user: 'anna', role, namespace });
      assert.deepEqual(await Promise.all(paths.map((path) => codeOf(token, path))), codes, grant);
    }
  });

  it('keep their logins at a second invitation, and lose them with a new role', async () => {
    const first = await paris.join(ANNA);
    const others = [await paris.join({ user: 'anna' }), await paris.join({}, first)];
    for (const token of [first, ...others]) assert.equal(await codeOf(token, podsOf('shop')), 200);
    await paris.call(others[0]!, 'DELETE', `${SKEIN}/logins/current`);
    assert.equal(await codeOf(others[0]!, podsOf('shop')), 401);
    assert.equal((await tryInvite(ADMIN, { ...ANNA, role: 'edit' })).status['endedLogins'], 2);
    assert.equal(await codeOf(first, podsOf('shop')), 401);
  });

  it('lose their oldest login at the seventeenth', async () => {
    const tokens: string[] = [];
    while (tokens.length < 17) {
      tokens.push(await paris.join(ANNA));
      await zones.clock.advance(1);
    }
    assert.equal(await codeOf(tokens[0]!, podsOf('shop')), 401);
    assert.equal(await codeOf(tokens[1]!, podsOf('shop')), 200);
  });

  it('are told that a link, a login or a token has expired, and a login in use does not', async () => {
    await bind(office, 'shop', 'admin', 'Group', 'zone:paris:system:masters');
    const link = await paris.invite({ ...ANNA, ttlSeconds: 60 });
    const [idle, here, there] = [
      await paris.join(ANNA),
      await paris.join(ANNA),
      await paris.join(ANNA),
    ];
    const { status } = await paris.call(ADMIN, 'POST', `${SKEIN}/bearertokens`, {});
    // Without a leader, no timer of the upkeep fires while the months pass.
    for (const { store } of [paris, office]) store.setStatus({ role: 'follower' });
    for (const _ of [1, 2]) {
      await zones.clock.advance(60 * DAY_MS);
      assert.equal(await codeOf(here, podsOf('shop')), 200);
      assert.equal(await codeOf(there, podsOf('shop'), office), 200);
      await zones.clock.advance(1_000);
      await paris.join({ user: 'ben', role: 'view' });
    }
    assert.match((await redeem(link)).message, /^this link for anna expired on 2026-11-22T12:01/);
    const messageOf = async (token: string) => (await paris.call(token, 'GET', '/api')).message;
    assert.match(await messageOf(idle), /^this login of anna expired on 2027-02-20/);
    assert.match(await messageOf(String(status['token'])), /^the token expired on 2026-11-23/);
  });

  it('can grant no more than they hold', async () => {
    const [sam, anna] = [await paris.join(SHOP_ADMIN), await paris.join(ANNA)];
    const editor = await paris.join({ user: 'eve', role: 'edit', namespace: 'shop' });
    await bind(paris, 'blog', 'view', 'User', 'user:bound');
    const refused = [
      [sam, { user: 'new', role: 'view' }],
      [sam, { user: 'new', role: 'view', namespace: 'blog' }],
      [sam, { user: 'anna', role: 'view', namespace: 'shop' }],
      [sam, { user: 'bound', role: 'view', namespace: 'shop' }],
      [sam, { user: 'sam', role: 'admin' }],
      [editor, { user: 'new', role: 'view', namespace: 'shop' }],
      [anna, { user: 'new', role: 'view' }],
      [anna, { role: 'edit' }],
    ] as const;
    for (const [who, spec] of refused)
      assert.equal((await tryInvite(who, spec)).code, 403, JSON.stringify(spec));
    assert.equal((await tryInvite(sam, { user: 'anna' })).code, 400);
    const invited = await paris.join({ user: 'new', role: 'edit', namespace: 'shop' }, sam);
    assert.equal(await codeOf(invited, podsOf('shop')), 200);
  });

  it('see and remove only the users of their own namespaces', async () => {
    const [sam, anna] = [await paris.join(SHOP_ADMIN), await paris.join(ANNA)];
    await paris.invite({ user: 'bea', role: 'view', namespace: 'blog' });
    await paris.invite({ user: 'eve', role: 'edit', namespace: 'shop' });
    const listed = async (who: string): Promise<string[]> =>
      (await paris.call(who, 'GET', `${SKEIN}/users`)).items.map(
        ({ metadata, status }) => `${metadata.name} ${status.state}`,
      );
    assert.deepEqual(await listed(sam), ['eve invited', 'sam active']);
    assert.deepEqual(await listed(anna), []);
    assert.deepEqual(
      [(await remove(sam, 'bea')).code, (await remove(sam, 'eve')).code],
      [404, 200],
    );
    assert.equal((await listed(ADMIN)).length, 3);
  });

  it('are refused with a name, a role or a namespace that cannot be', async () => {
    const wrong = [{ user: 'A b' }, { role: 'root' }, { namespace: 'none' }, { ttlSeconds: 0 }];
    for (const fields of wrong)
      assert.equal((await tryInvite(ADMIN, { ...ANNA, ...fields })).code, 400);
  });

  it('are removed with their namespace', async () => {
    const sam = await paris.join(SHOP_ADMIN);
    const [kv] = paris.store.view
      .range('/', '~')
      .kvs.filter(({ key }) => /namespaces?\/+shop$/i.test(key));
    paris.store.apply({ compare: [], success: [{ type: 'delete', key: kv!.key }] });
    await until('sam is removed', async () => (await codeOf(sam, '/api')) === 401);
  });

  it('lose their API tokens, links and open connections with their removal', async () => {
    const ada = await paris.join({ user: 'ada', role: 'admin' });
    const link = await paris.invite({}, ada);
    const mint = async (who: string): Promise<string> =>
      String((await paris.call(who, 'POST', `${SKEIN}/bearertokens`, {})).status['token']);
    const child = await mint(ada);
    await zones.clock.advance(1);
    const grandchild = await mint(child);
    let cuts = 0;
    const connection = { cut: () => cuts++, onClose: () => undefined };
    const open = { headers: { authorization: `Bearer ${grandchild}` }, connection };
    assert.equal(await codeOf(open, '/api'), 200);
    await remove(ADMIN, 'ada');
    assert.equal(cuts, 1);
    await paris.join({ user: 'ada', role: 'admin' });
    for (const token of [ada, child, grandchild]) assert.equal(await codeOf(token, '/api'), 401);
    assert.equal((await redeem(link)).code, 401);
  });

  it('cannot get around a revocation by spelling the token differently', async () => {
    const { status } = await paris.call(ADMIN, 'POST', `${SKEIN}/bearertokens`, {});
    const padded = String(status['token']).replace(/\.[^.]*$/, '=$&');
    assert.equal(await codeOf(padded, '/api'), 200);
    await paris.call(ADMIN, 'DELETE', `${SKEIN}/bearertokens/${String(status['id'])}`);
    assert.match((await paris.call(padded, 'GET', '/api')).message, /was revoked on/);
  });

  it('are refused with a revoked client certificate, which every zone learns of', async () => {
    const holder = { name: 'ada', groups: ['system:masters'] };
    const times = { createdAtMs: 0, expiresAtMs: zones.clock.wallMs() + DAY_MS };
    const record = { type: 'certificate', user: 'ada', groups: holder.groups, ...times } as const;
    const hash = hashOf('certificate');
    await recordCredential(paris.store, idOf(hash), record);
    const certificate = { hash, record };
    const codes = async (): Promise<readonly number[]> => [
      await codeOf({ certificateUser: holder, certificate }, '/api'),
      await codeOf({ certificateUser: remoteUser('paris', holder), certificate }, '/api', office),
    ];
    assert.deepEqual(await codes(), [200, 200]);
    await paris.call(ADMIN, 'DELETE', `${SKEIN}/clientcertificates/${idOf(hash)}`);
    assert.deepEqual(await codes(), [401, 401]);
  });

  it("may do in another zone what both their role and their zone's administrators may", async () => {
    const anna = await paris.join(ANNA);
    assert.equal(await codeOf(anna, podsOf('shop'), office), 403);
    await bind(office, 'shop', 'admin', 'Group', 'zone:paris:system:masters');
    assert.equal(await codeOf(anna, podsOf('shop'), office), 200);
    assert.equal(await codeOf(anna, podsOf('blog'), office), 403);
    assert.equal(await codeOf(anna, '/api/v1/namespaces/shop/secrets', office), 403);
    const binding = { metadata: { name: 'b' }, roleRef: { kind: 'ClusterRole', name: 'view' } };
    const path = `${RBAC}/namespaces/shop/rolebindings`;
    assert.equal(
      (await office.call(await paris.join(SHOP_ADMIN), 'POST', path, binding)).code,
      201,
    );
  });

  it('get no rights in another zone from an inviter who has none there', async () => {
    await bind(office, 'shop', 'admin', 'Group', 'zone:paris:system:masters');
    await bind(paris, 'shop', 'admin', 'User', 'local');
    const local = { certificateUser: { name: 'local', groups: [] } };
    const eve = await paris.join({ ...SHOP_ADMIN, user: 'eve' }, local as never);
    assert.equal(await codeOf(eve, podsOf('shop')), 200);
    assert.equal(await codeOf(eve, podsOf('shop'), office), 403);
  });

  it('keep their role when another zone relays their request', async () => {
    const relayed = (...groups: string[]): Partial<ApiRequest> => ({
      certificateUser: {
        name: 'zone:office:zone:paris:user:anna',
        groups: groups.map((group) => `zone:office:zone:paris:system:skein:${group}`),
      },
    });
    assert.equal(await codeOf(relayed('view', 'federated'), podsOf('shop')), 403);
    await bind(paris, 'shop', 'admin', 'Group', 'zone:office:system:masters');
    assert.equal(await codeOf(relayed('view', 'federated'), podsOf('shop')), 200);
    assert.equal(await codeOf(relayed('view'), podsOf('shop')), 403);
  });

  it('work in another zone while their own is away, which learns of a removal when it is back', async () => {
    const [anna, sam] = [await paris.join(ANNA), await paris.join(SHOP_ADMIN)];
    assert.match((await remove(ADMIN, 'sam', office)).message, /with --zone paris/);
    assert.deepEqual((await remove(ADMIN, 'sam')).status['pendingZones'], []);
    assert.equal(await codeOf(sam, '/api', office), 401);
    zones.links.cut('office', 'paris');
    assert.deepEqual((await remove(ADMIN, 'anna')).status['pendingZones'], ['office']);
    assert.equal(await codeOf(anna, '/api', office), 200);
    zones.links.heal('office', 'paris');
    await until('office refuses anna', async () => (await codeOf(anna, '/api', office)) === 401);
  });

  it('are mirrored completely when more have changed than one transaction holds', async () => {
    zones.links.cut('office', 'paris');
    for (let at = 0; at < 150; at++) await paris.invite({ ...ANNA, user: `user-${at}` });
    zones.links.heal('office', 'paris');
    const mirrored = async () => (await office.call(ADMIN, 'GET', `${SKEIN}/users`)).items.length;
    await until('office lists them', async () => (await mirrored()) === 150);
    const revision = office.store.view.revision();
    await zones.clock.advance(180_000);
    assert.equal(office.store.view.revision(), revision);
  });

  it('get links, as alerts do, under the published name, which refuses cross-site requests', async () => {
    const mesh = {
      self: 'a',
      members: () => [],
      member: () => ({ facts: { api: 'https://paris:6443' } }),
    };
    const inAlerts = (): string =>
      clusterIdentityOf({ store: paris.store, mesh } as never).dashboard;
    assert.equal(inAlerts(), 'https://paris:6443/ui/');
    await paris.call(ADMIN, 'POST', '/api/v1/namespaces', { metadata: { name: 'kube-system' } });
    await paris.call(ADMIN, 'POST', '/apis/networking.k8s.io/v1/namespaces/kube-system/ingresses', {
      metadata: { name: 'skein-dashboard' },
      spec: { rules: [{ host: 'skein.example.org' }] },
    });
    assert.equal(inAlerts(), 'https://skein.example.org/ui/');
    const { status } = await tryInvite(ADMIN, ANNA);
    assert.match(String(status['link']), /^https:\/\/skein\.example\.org\/ui\/#invite=[^,]+$/);
    const headers = {
      host: 'skein.example.org',
      'x-forwarded-for': '192.0.2.1',
      'sec-fetch-site': 'cross-site',
    };
    for (const path of ['/version', '/sign-in']) assert.equal(await codeOf({ headers }, path), 403);
  });

  it('are warned of the certificate until the published name has a valid one', async () => {
    const warning = async (): Promise<unknown> =>
      (await tryInvite(ADMIN, ANNA)).status['certificateWarning'];
    assert.equal(await warning(), 'ClusterAuthority');
    const host = 'skein.example.org';
    await paris.call(ADMIN, 'POST', '/api/v1/namespaces', { metadata: { name: 'kube-system' } });
    await paris.call(ADMIN, 'POST', '/apis/networking.k8s.io/v1/namespaces/kube-system/ingresses', {
      metadata: { name: 'skein-dashboard' },
      spec: { rules: [{ host }], tls: [{ hosts: [host], secretName: 'tls' }] },
    });
    assert.equal(await warning(), 'NoCertificate');
    const authority = await createAuthority();
    const issue = async (name: string, days: number): Promise<string> =>
      (
        await authority.issue(
          'CN=server',
          'server',
          [name],
          new Date(zones.clock.wallMs() + days * DAY_MS),
        )
      ).certificate;
    const secrets = '/api/v1/namespaces/kube-system/secrets';
    for (const [certificate, expected] of [
      [await issue('other.example.org', 1), 'NoCertificate'],
      [await issue(host, -1), 'NoCertificate'],
      [await issue(host, 1), undefined],
    ]) {
      await paris.call(ADMIN, 'DELETE', `${secrets}/tls`);
      await paris.call(ADMIN, 'POST', secrets, {
        metadata: { name: 'tls' },
        stringData: { 'tls.crt': certificate },
      });
      assert.equal(await warning(), expected);
    }
  });

  it("leave ServiceAccounts' tokens as they are, but for a message about their expiry", async () => {
    const accounts = '/api/v1/namespaces/shop/serviceaccounts';
    await paris.call(ADMIN, 'POST', accounts, { metadata: { name: 'robot' } });
    const { status } = await paris.call(ADMIN, 'POST', `${accounts}/robot/token`, {});
    assert.equal(await codeOf(String(status['token']), '/api'), 200);
    await zones.clock.advance(2 * 3_600_000);
    const { message } = await paris.call(String(status['token']), 'GET', '/api');
    assert.match(message, /^the token expired on 2026-11-22T13:00:00Z: .*`skein create token`/);
  });
});
