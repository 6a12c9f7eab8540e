// The Leases of nodes can be read and watched, and cost no write.

import assert from 'node:assert/strict';
import type { Lease } from 'kubernetes-types/coordination/v1.d.ts';
import { createFixture, settle, type Fixture } from './api-fixture.ts';

const LEASES = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases';
const LOST_AT = '2026-01-01T00:00:00Z';

describe('the Leases of nodes', () => {
  let fixture: Fixture;
  beforeEach(async () => {
    fixture = await createFixture();
    for (const [name, status] of Object.entries({ alive: 'True', lost: 'Unknown' })) {
      const conditions = [{ type: 'Ready', status, lastTransitionTime: LOST_AT }];
      await fixture.json('POST', '/api/v1/nodes', { metadata: { name }, status: { conditions } });
    }
  });
  const renewedMs = async (name: string): Promise<number> =>
    Date.parse(((await fixture.json('GET', `${LEASES}/${name}`)) as Lease).spec!.renewTime!);

  it('are renewed while their node is not lost, without a write', async () => {
    const [revision, before] = [fixture.store.view.revision(), await renewedMs('alive')];
    await fixture.clock.advance(30_000);
    assert.equal(await renewedMs('alive'), before + 30_000);
    assert.equal(await renewedMs('lost'), Date.parse(LOST_AT));
    assert.equal(fixture.store.view.revision(), revision);
    assert.equal((await fixture.json('GET', `${LEASES}/other`))['code'], 404);
  });

  it('are listed with their Node as owner and holder, by selector too', async () => {
    const listed = async (query: string): Promise<readonly unknown[]> =>
      ((await fixture.json('GET', LEASES + query))['items'] as Lease[]).map(
        ({ metadata, spec }) => [metadata?.ownerReferences?.[0]?.kind, spec?.holderIdentity],
      );
    assert.equal((await listed('')).length, 2);
    assert.deepEqual(await listed('?fieldSelector=metadata.name%3Dlost'), [['Node', 'lost']]);
  });

  it('are watched: renewed, and deleted with their Node', async () => {
    const { events } = await fixture.watch(`${LEASES}?watch=1`);
    await settle();
    await fixture.json('DELETE', '/api/v1/nodes/lost');
    await fixture.clock.advance(10_000);
    assert.deepEqual(
      events.map(({ type, object }) => `${type} ${(object as Lease).metadata?.name}`),
      ['ADDED alive', 'ADDED lost', 'DELETED lost', 'MODIFIED alive'],
    );
  });
});
