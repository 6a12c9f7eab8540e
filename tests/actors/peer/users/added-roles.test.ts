// Users with roles in several namespaces: adding a role, taking one away, and that neither gives anybody else a login.

import assert from 'node:assert/strict';
import { ADMIN_TOKEN as ADMIN } from '../../api/api-fixture.ts';
import { until } from '../../../until.ts';
import { SKEIN, startUserZones, type UserZone } from './user-zones.ts';

const IN_SHOP = { user: 'anna', role: 'edit', namespace: 'shop' };
const ADD_BLOG = { user: 'anna', role: 'view', namespace: 'blog', add: true };

describe('a user with several roles', () => {
  let paris: UserZone;
  let office: UserZone;
  /** The administrators of shop and of blog. */
  let sam: string;
  let bea: string;
  beforeEach(async () => {
    ({ paris, office } = await startUserZones());
    sam = await paris.join({ user: 'sam', role: 'admin', namespace: 'shop' });
    bea = await paris.join({ user: 'bea', role: 'admin', namespace: 'blog' });
  });

  /** The response codes for the pods of shop and of blog. */
  const codesOf = (token: string, zone = paris): Promise<readonly number[]> =>
    Promise.all(
      ['shop', 'blog'].map(
        async (name) => (await zone.call(token, 'GET', `/api/v1/namespaces/${name}/pods`)).code,
      ),
    );
  const invite = (who: string, spec: object) =>
    paris.call(who, 'POST', `${SKEIN}/invitations`, { spec });
  const remove = (who: string, name: string) => paris.call(who, 'DELETE', `${SKEIN}/users/${name}`);
  const listed = async (who: string): Promise<object | undefined> =>
    (await paris.call(who, 'GET', `${SKEIN}/users`)).items.find(
      ({ metadata }) => metadata.name === 'anna',
    )?.spec;

  it('keeps their logins when a role is added, in other zones too', async () => {
    const anna = await paris.join(IN_SHOP);
    const { status } = await invite(ADMIN, ADD_BLOG);
    assert.deepEqual([status['endedLogins'], status['loginsWithoutRole']], [0, 0]);
    assert.deepEqual(await codesOf(anna), [200, 200]);
    assert.equal((await paris.call(anna, 'GET', '/api/v1/namespaces/blog/secrets')).code, 403);
    await office.call(
      ADMIN,
      'POST',
      '/apis/rbac.authorization.k8s.io/v1/namespaces/blog/rolebindings',
      {
        metadata: { name: 'paris' },
        roleRef: { kind: 'ClusterRole', name: 'admin' },
        subjects: [{ kind: 'Group', name: 'zone:paris:system:masters' }],
      },
    );
    assert.deepEqual(await codesOf(anna, office), [403, 200]);
  });

  it('is listed with the roles that the reader manages', async () => {
    await paris.join(IN_SHOP);
    await invite(ADMIN, ADD_BLOG);
    const [shop, blog] = [
      { role: 'edit', namespace: 'shop' },
      { role: 'view', namespace: 'blog' },
    ];
    assert.deepEqual(await listed(ADMIN), { ...shop, roles: [shop, blog] });
    assert.deepEqual(await listed(bea), { ...blog, roles: [blog] });
  });

  it("gives no namespace's administrator a link, or a way to replace or remove them", async () => {
    const anna = await paris.join(IN_SHOP);
    const { code, status } = await invite(bea, ADD_BLOG);
    assert.deepEqual([code, status['link']], [201, undefined]);
    assert.equal((await invite(sam, { ...IN_SHOP, add: true })).status['link'], undefined);
    assert.equal((await invite(sam, { user: 'anna' })).code, 400);
    assert.equal((await invite(sam, IN_SHOP)).code, 403);
    assert.equal((await invite(sam, ADD_BLOG)).code, 403);
    assert.equal((await remove(sam, 'anna')).code, 403);
    assert.equal((await remove(sam, 'anna:blog')).code, 404);
    assert.deepEqual(await codesOf(anna), [200, 200]);
  });

  it('does not gain a role in the logins and links that another administrator may hold', async () => {
    const real = await paris.join(IN_SHOP);
    const held = await paris.join({ user: 'anna' }, sam);
    const unused = await paris.invite({ user: 'anna' }, sam);
    assert.equal((await invite(ADMIN, ADD_BLOG)).status['loginsWithoutRole'], 1);
    const { status } = await paris.call(unused, 'POST', `${SKEIN}/logins`, { spec: {} });
    for (const token of [held, String(status['token']), await paris.join({}, held)])
      assert.deepEqual(await codesOf(token), [200, 403]);
    for (const token of [real, await paris.join({}, real)])
      assert.deepEqual(await codesOf(token), [200, 200]);
    await remove(sam, 'anna:shop');
    assert.deepEqual(
      [await codesOf(held), await codesOf(real)],
      [
        [401, 401],
        [403, 200],
      ],
    );
  });

  it('gains a role in the logins whose link the same administrator made', async () => {
    await invite(ADMIN, { user: 'sam', role: 'admin', namespace: 'blog', add: true });
    const anna = await paris.join(IN_SHOP, sam);
    await invite(sam, ADD_BLOG);
    assert.deepEqual(await codesOf(anna), [200, 200]);
  });

  it('loses one role and its open connections, and is removed with the last', async () => {
    const anna = await paris.join(IN_SHOP);
    await invite(bea, ADD_BLOG);
    let cuts = 0;
    const connection = { cut: () => cuts++, onClose: () => undefined };
    for (const zone of [paris, office])
      await zone.call({ headers: { authorization: `Bearer ${anna}` }, connection }, 'GET', '/api');
    assert.equal((await remove(bea, 'anna:blog')).status['hasRoles'], true);
    assert.equal(cuts, 2);
    assert.deepEqual(await codesOf(anna), [200, 403]);
    assert.equal((await remove(sam, 'anna:shop')).status['hasRoles'], false);
    assert.deepEqual(await codesOf(anna), [401, 401]);
  });

  it('loses only the role in a namespace that is deleted', async () => {
    const anna = await paris.join(IN_SHOP);
    await invite(ADMIN, ADD_BLOG);
    const { key } = paris.store.view
      .range('/', '~')
      .kvs.find((kv) => /namespaces?\/+shop$/i.test(kv.key))!;
    paris.store.apply({ compare: [], success: [{ type: 'delete', key }] });
    await until('the role has ended', async () => (await codesOf(anna))[0] === 403);
    assert.deepEqual(await codesOf(anna), [403, 200]);
  });

  it('loses all roles and logins by an invitation without `add`', async () => {
    const anna = await paris.join(IN_SHOP);
    await invite(ADMIN, ADD_BLOG);
    const { status } = await invite(ADMIN, IN_SHOP);
    assert.equal((status['replacedRoles'] as unknown[]).length, 2);
    assert.deepEqual(await codesOf(anna), [401, 401]);
  });

  it('gets no second role in a namespace, and none without a namespace', async () => {
    await paris.join(IN_SHOP);
    for (const namespace of ['shop', 'none', ''])
      assert.equal((await invite(ADMIN, { ...ADD_BLOG, namespace })).code, 400);
  });
});
