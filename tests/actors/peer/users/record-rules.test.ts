// The leader checks writes of users again, in case the peer that received the request is behind.

import assert from 'node:assert/strict';
import { formatBehalf } from '../../../../actors/objects/store/write-origin.ts';
import type { Requester } from '../../../../actors/kinds/kind-definition.ts';
import { loginId, withCredentials } from '../../../../actors/objects/users/credentials.ts';
import { hashOf, userIn, userKey } from '../../../../actors/objects/users/records.ts';
import type { UserRecord } from '../../../../actors/objects/users/records.ts';
import { ADMIN_TOKEN } from '../../api/api-fixture.ts';
import { judgeOf } from '../../zone/write-guard/guarded-store.ts';
import { SKEIN, startUserZones, type UserZone } from './user-zones.ts';

describe('the write rules for users', () => {
  let paris: UserZone;
  let sam: Requester;
  let record: UserRecord;

  beforeEach(async () => {
    ({ paris } = await startUserZones());
    const token = await paris.join({ user: 'sam', role: 'admin', namespace: 'shop' });
    await paris.join({ user: 'anna', role: 'view' });
    const groups = ['system:skein:admin:shop', 'system:authenticated'];
    sam = withCredentials({ name: 'user:sam', groups }, [loginId(hashOf(token), 'sam')]);
    record = { ...userIn(paris.store.view, 'sam')!, isFederated: false, logins: [] };
  });

  /** The leader's reason for refusing the write, which without a user the peer makes for itself. */
  function refusalOf(name: string, next: UserRecord | undefined, user?: Requester): string {
    const key = userKey(name);
    const [verb, resource] = next ? ['create', 'invitations'] : ['delete', 'users'];
    const action = { verb, resource, group: 'skein.dev', subresource: '', namespace: '', name: '' };
    const refusal = judgeOf(
      paris.store,
      paris.options.clock,
    )({
      peer: 'here',
      isOwn: false,
      onBehalfOf: user && formatBehalf({ type: 'user', user, action }),
      transaction: {
        compare: [{ target: 'mod', key, is: '=', to: paris.store.view.get(key)?.modRevision ?? 0 }],
        success: [
          next ? { type: 'put', key, value: JSON.stringify(next) } : { type: 'delete', key },
        ],
      },
    });
    return refusal?.message ?? '';
  }

  it('let an inviter grant and remove only what they hold', () => {
    assert.equal(refusalOf('eve', record, sam), '');
    assert.match(refusalOf('eve', { ...record, namespace: '' }, sam), /may not grant the role/);
    assert.match(refusalOf('eve', { ...record, isFederated: true }, sam), /other zones/);
    assert.match(refusalOf('anna', record, sam), /may not manage/);
    assert.match(refusalOf('anna', undefined, sam), /may not manage/);
  });

  it('let a peer change logins, but no role', () => {
    const anna = userIn(paris.store.view, 'anna')!;
    assert.equal(refusalOf('anna', { ...anna, logins: [] }), '');
    for (const [name, next] of [
      ['anna', { ...anna, role: 'admin' }],
      ['anna', undefined],
      ['eve', anna],
    ] as const)
      assert.match(refusalOf(name, next), /does not match/);
  });

  it('refuse the writes of a removed user', async () => {
    await paris.call(ADMIN_TOKEN, 'DELETE', `${SKEIN}/users/sam`);
    assert.match(refusalOf('eve', record, sam), /this login of sam has ended/);
  });
});
