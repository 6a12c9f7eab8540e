// The leader checks writes of users again, in case the peer that received the request is behind.

import assert from 'node:assert/strict';
import { formatBehalf } from '../../../../actors/objects/store/write-origin.ts';
import type { Requester } from '../../../../actors/kinds/kind-definition.ts';
import { loginId, withCredentials } from '../../../../actors/objects/users/credentials.ts';
import { hashOf, userIn, userKey } from '../../../../actors/objects/users/records.ts';
import type { UserRecord } from '../../../../actors/objects/users/records.ts';
import { holderOf } from '../../../../actors/api/users/inviter-rights.ts';
import { withoutRoles, withRole } from '../../../../actors/objects/users/user-roles.ts';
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
    const groups = ['system:skein:admin:shop', 'system:skein:federated', 'system:authenticated'];
    sam = withCredentials({ name: 'user:sam', groups }, [loginId(hashOf(token), 'sam')]);
    record = { ...userIn(paris.store.view, 'sam')!, isFederated: false, logins: [] };
  });

  /** The leader's reason for refusing the write, which without a user the peer makes for itself. */
  function refusalOf(
    name: string,
    next: UserRecord | undefined,
    user?: Requester,
    { isRemoval = next === undefined } = {},
  ): string {
    const key = userKey(name);
    const [verb, resource] = isRemoval ? ['delete', 'users'] : ['create', 'invitations'];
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
    const local = { ...sam, groups: sam.groups.filter((group) => !group.endsWith('federated')) };
    assert.match(refusalOf('eve', { ...record, isFederated: true }, local), /other zones/);
    assert.match(refusalOf('anna', record, sam), /may not manage/);
    assert.match(refusalOf('anna', undefined, sam), /may not manage/);
  });

  it('let an inviter add and take away their own role, and change nothing else with it', async () => {
    const anna = (): UserRecord => userIn(paris.store.view, 'anna')!;
    const added = (namespace: string): UserRecord =>
      withRole(anna(), { role: 'edit', namespace, namespaceUid: '' }, holderOf(sam));
    assert.equal(refusalOf('anna', added('shop'), sam), '');
    assert.match(refusalOf('anna', added('blog'), sam), /may not manage/);
    const logins = [...anna().logins, { ...anna().logins[0]!, hash: hashOf('link') }];
    assert.match(refusalOf('anna', { ...added('shop'), logins }, sam), /may not manage/);

    await paris.invite({ user: 'anna', role: 'edit', namespace: 'shop', add: true });
    const removal = { isRemoval: true };
    const without = withoutRoles(anna(), ['shop'])!;
    assert.equal(refusalOf('anna', without, sam, removal), '');
    for (const next of [{ ...without, logins }, withoutRoles(anna(), [''])])
      assert.match(refusalOf('anna', next, sam, removal), /does not match/);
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
