// Only a cluster administrator lets a Service capture the traffic to an outside address.

import assert from 'node:assert/strict';
import {
  UNCONFIRMED_IPS,
  externalIpsMigration,
} from '../../../actors/objects/routing/external-ips.ts';
import { migrationMarker, planMigration } from '../../../actors/objects/upgrade/migration.ts';
import { openAccessFindings } from '../../../actors/resources/health/open-access.ts';
import { as, createFixture, settle, type Fixture } from './api-fixture.ts';

const SERVICES = '/api/v1/namespaces/default/services';
const RBAC = '/apis/rbac.authorization.k8s.io/v1/namespaces/default';
const MERGE = { 'content-type': 'application/merge-patch+json' };
const EDITOR = as('bob');
const CONFIRMATION = { metadata: { annotations: { [UNCONFIRMED_IPS]: null } } };

describe('the externalIPs of a Service', () => {
  let fixture: Fixture;

  async function create(name: string, spec: object, user = {}): Promise<number> {
    const service = { metadata: { name }, spec: { ports: [{ port: 80 }], ...spec } };
    return (await fixture.ask('POST', SERVICES, service, user)).status;
  }
  const patch = async (fields: object, user = {}): Promise<number> =>
    (await fixture.ask('PATCH', `${SERVICES}/web`, fields, { ...MERGE, ...user })).status;
  const faults = (): readonly unknown[] =>
    openAccessFindings(fixture.options.objects.view, fixture.store.view, 0).map(
      ({ about }) => about,
    );

  beforeEach(async () => {
    fixture = await createFixture();
    const rules = [{ apiGroups: ['*'], resources: ['*'], verbs: ['*'] }];
    await fixture.ask('POST', `${RBAC}/roles`, { metadata: { name: 'all' }, rules });
    await fixture.ask('POST', `${RBAC}/rolebindings`, {
      metadata: { name: 'bob' },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: 'all' },
      subjects: [{ kind: 'User', name: 'bob' }],
    });
  });

  it('are refused to a user with all rights in the namespace', async () => {
    assert.equal(await create('web', { externalIPs: ['192.0.2.9'] }, EDITOR), 403);
    assert.equal(await create('web', {}, EDITOR), 201);
    assert.equal(await patch({ spec: { externalIPs: ['192.0.2.9'] } }, EDITOR), 403);
  });

  it('stay editable once an administrator has set them, but get no further address or port', async () => {
    assert.equal(await create('web', { externalIPs: ['192.0.2.9'] }), 201);
    assert.equal(await patch({ spec: { selector: { app: 'new' } } }, EDITOR), 200);
    assert.equal(await patch({ spec: { ports: [{ port: 443 }] } }, EDITOR), 403);
    assert.equal(await patch({ spec: { externalIPs: ['192.0.2.10'] } }, EDITOR), 403);
    assert.equal(await patch({ spec: { externalIPs: null } }, EDITOR), 200);
    assert.deepEqual(faults(), []);
  });

  it('of an upgraded zone stay, as a fault until an administrator confirms them', async () => {
    const { store } = fixture;
    store.apply({ compare: [], success: [{ type: 'delete', key: migrationMarker.key }] });
    assert.equal(await create('web', { externalIPs: ['192.0.2.9'] }, EDITOR), 201);
    assert.equal(await create('plain', {}, EDITOR), 201);
    // The first round marks the Services, and the second writes the marker.
    for (const _round of ['writes', 'marker'])
      for (const transaction of planMigration(store.view, externalIpsMigration))
        store.apply(transaction);
    await settle();
    assert.deepEqual(faults(), ['Service default/web']);
    assert.equal(await patch(CONFIRMATION, EDITOR), 403);
    assert.equal(await patch(CONFIRMATION), 200);
    assert.deepEqual(faults(), []);
  });
});
