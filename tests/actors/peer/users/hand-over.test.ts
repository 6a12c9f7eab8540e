// Handing a browser's login to another peer: which peers are offered, which codes are accepted, and where alerts link.

import assert from 'node:assert/strict';
import { createHandOver, type PeerOffer } from '../../../../actors/api/users/hand-over.ts';
import { userIn } from '../../../../actors/objects/users/records.ts';
import { clusterIdentityOf } from '../../../../actors/peer/health/alerts.ts';
import { sealLogin } from '../../../../cli/dashboard/hand-over-code.ts';
import { until } from '../../../until.ts';
import { ADMIN_TOKEN as ADMIN } from '../../api/api-fixture.ts';
import { SKEIN, startUserZones, type UserZone } from './user-zones.ts';

const PATH = '/sign-in/peers';
const ANNA = { user: 'anna.b', role: 'view' };
const MINUTE_MS = 60_000;

describe("the hand-over of a browser's login", () => {
  let zones: Awaited<ReturnType<typeof startUserZones>>;
  let paris: UserZone;
  let token: string;
  beforeEach(async () => {
    ({ paris } = zones = await startUserZones());
    token = await paris.join(ANNA);
    await zones.clock.advance(10 * MINUTE_MS);
  });

  const seal = ({ secret = token, peer = 'ada-id', ageMs = 0 } = {}): Promise<string> =>
    sealLogin(secret, peer, zones.clock.wallMs() - ageMs);
  const redeem = (code: unknown) => paris.call({ headers: {} }, 'POST', PATH, { code });
  const bob = () =>
    createHandOver({
      store: paris.store,
      clock: zones.clock,
      mesh: { self: 'bob-id', members: () => [] },
    });

  it('offers only live full peers of the zone, and none under the published name', async () => {
    const offered = async (query = '', headers = {}): Promise<unknown> =>
      ((await paris.call({ headers }, 'GET', `${PATH}${query}`)) as unknown as PeerOffer).peers;
    const peers = [{ id: 'bob-id', name: 'bob', origin: 'https://192.0.2.2:6443' }];
    assert.deepEqual(await offered(), peers);
    assert.deepEqual(await offered('?id=bob-id'), peers);
    for (const id of ['dead-id', 'light-id', 'odd-id', 'https://other.example.org', ''])
      assert.deepEqual(await offered(`?id=${id}`), []);
    assert.deepEqual(await offered('', { 'x-forwarded-for': '192.0.2.9' }), []);
  });

  it('exchanges a code for the login once, without a write', async () => {
    const code = await seal();
    assert.ok(!code.includes(token.split('.')[1]!));
    const revision = paris.store.view.revision();
    assert.deepEqual(await redeem(code), { code: 200, user: ANNA.user, token });
    assert.equal((await redeem(code)).code, 401);
    assert.equal(paris.store.view.revision(), revision);
    assert.equal((await paris.call(code, 'GET', '/api')).code, 401);
  });

  it('refuses a code that is for another peer, old, from the future, altered, or made of a link', async () => {
    const wrong = [
      await seal({ peer: 'bob-id' }),
      await seal({ ageMs: 6 * MINUTE_MS }),
      await seal({ ageMs: -6 * MINUTE_MS }),
      (await seal()).replace(/\./, '.AAAA'),
      (await seal()).replace(/\.[^.]+/, '.A'),
      await seal({ secret: await paris.invite(ANNA) }),
      token,
    ];
    for (const [at, code] of wrong.entries())
      assert.equal((await redeem(code)).code, 401, `code ${at}`);
    assert.equal((await redeem(7)).code, 400);
    assert.equal((await redeem(await seal())).code, 200);
  });

  it('refuses a code from before the peer started', async () => {
    await assert.rejects(
      bob().redeem(await seal({ peer: 'bob-id', ageMs: 1_000 })),
      /already used/,
    );
  });

  it('refuses the code of a removed user', async () => {
    const code = await seal();
    await paris.call(ADMIN, 'DELETE', `${SKEIN}/users/${ANNA.user}`);
    assert.match((await redeem(code)).message, /has ended/);
  });

  it('makes alerts link to a live peer at which browsers are signed in', async () => {
    const linkWithout = (dead: string): string => {
      const members = ['ada', 'bob', 'cat'].map((name) => ({
        peer: `${name}-id`,
        status: name === dead ? 'dead' : 'alive',
        facts: { name, api: `https://${name}:6443` },
      }));
      const mesh = { self: 'cat-id', members: () => members, member: () => members[2] };
      return clusterIdentityOf({ store: paris.store, mesh } as never).dashboard;
    };
    assert.deepEqual(
      [linkWithout(''), linkWithout('ada')],
      ['https://ada:6443/ui/', 'https://cat:6443/ui/'],
    );
    const atBob = bob();
    await zones.clock.advance(1);
    await atBob.redeem(await seal({ peer: 'bob-id' }));
    await until(
      'bob is recorded',
      () => userIn(paris.store.view, ANNA.user)!.logins[0]!.peers!.length === 2,
    );
    assert.equal(linkWithout('ada'), 'https://bob:6443/ui/');
  });
});
