// On the process driver, a pod gets no user or group of another namespace, and no privileged group of the machine.

import assert from 'node:assert/strict';
import {
  idConflict,
  privilegedGroupsIn,
} from '../../../../actors/node/containers/process/id-conflicts.ts';

const own = { uid: 400_000_002, gid: 400_000_002 };
const privilegedGroups = privilegedGroupsIn(
  'root:x:0:\ndisk:x:6:\nusers:x:100:\nada:x:1000:\ndocker:x:1001:ada\n+\n',
);
const others = [{ user: { uid: 2_000, gid: 2_001 }, groups: [2_002], hasNoNewPrivileges: false }];

const conflict = (user: Partial<typeof own>, groups: readonly number[] = []): string =>
  idConflict(
    { user: { ...own, ...user }, groups, hasNoNewPrivileges: false },
    { own, others, privilegedGroups },
  ) ?? 'none';

describe('the ids of a process', () => {
  it('may be its own, or any unused ones', () => {
    assert.equal(conflict({}), 'none');
    assert.equal(conflict({ uid: 1_000, gid: 1_000 }, [own.gid, 100, 999]), 'none');
  });

  it("are not those of another namespace's pod", () => {
    assert.match(conflict({ uid: 2_000 }), /user 2000 is in use by a pod of another namespace/);
    assert.match(conflict({ gid: 2_002 }), /group 2002 is in use/);
    assert.match(conflict({}, [2_001]), /group 2001 is in use/);
  });

  it('are not those that a later pod will get', () => {
    assert.match(conflict({ uid: own.uid + 1 }), /reserved/);
    assert.match(conflict({}, [own.gid + 1]), /reserved/);
  });

  it('include no privileged group of the machine', () => {
    assert.match(conflict({}, [6]), /privileged group disk/);
    assert.match(conflict({ gid: 1_001 }), /privileged group docker/);
  });
});
