// The virtual IP of a headless Service: only the server chooses it, and it lasts as long as the annotation.

import assert from 'node:assert/strict';
import type { Service } from 'kubernetes-types/core/v1.d.ts';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { VIRTUAL_IP_ADDRESSES } from '../../../actors/kinds/core/service-annotations.ts';
import { addressKey } from '../../../actors/objects/routing/service-addresses.ts';
import { createFixture, type Fixture } from './api-fixture.ts';

const SERVICES = '/api/v1/namespaces/default/services';
const MERGE = { 'content-type': 'application/merge-patch+json' };
const APPLY = { 'content-type': 'application/apply-patch+yaml' };

const manifest = (name: string, annotations: JsonObject = {}): JsonObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, annotations: { 'skein.dev/virtual-ip': 'true', ...annotations } },
  spec: { clusterIP: 'None', selector: { app: name } },
});
const addressOf = ({ metadata }: Service): string | undefined =>
  metadata?.annotations?.[VIRTUAL_IP_ADDRESSES];

describe('the virtual IP of a Service', () => {
  let fixture: Fixture;
  const apply = (body: JsonObject): Promise<JsonObject> =>
    fixture.json('PATCH', `${SERVICES}/db?fieldManager=test`, body, APPLY);

  beforeEach(async () => {
    fixture = await createFixture();
  });

  it('stays through an apply, which changes nothing, and through a replace', async () => {
    const first = await apply(manifest('db'));
    assert.match(addressOf(first)!, /^10\./);
    assert.equal((first as Service).spec?.clusterIP, 'None');
    assert.deepEqual(await apply(manifest('db')), first);
    assert.deepEqual(await fixture.json('PUT', `${SERVICES}/db`, manifest('db')), first);
  });

  it('cannot be chosen, changed or taken by a user', async () => {
    const address = addressOf(await apply(manifest('db')))!;
    const thief = manifest('thief', { [VIRTUAL_IP_ADDRESSES]: address });
    assert.notEqual(addressOf(await fixture.json('POST', SERVICES, thief)), address);
    const patch = { metadata: { annotations: { [VIRTUAL_IP_ADDRESSES]: '10.96.7.7' } } };
    for (const path of ['db', 'db/status']) {
      assert.equal(
        addressOf(await fixture.json('PATCH', `${SERVICES}/${path}`, patch, MERGE)),
        address,
      );
    }
    const plain = {
      metadata: { name: 'web' },
      spec: { clusterIP: address, ports: [{ port: 80 }] },
    };
    assert.equal((await fixture.json('POST', SERVICES, plain))['code'], 422);
  });

  it('is released with the annotation, and with the Service', async () => {
    const key = addressKey(addressOf(await apply(manifest('db')))!);
    assert.equal(
      addressOf(await apply({ ...manifest('db'), metadata: { name: 'db' } })),
      undefined,
    );
    assert.equal(fixture.store.view.get(key), undefined);
    await apply(manifest('db'));
    assert.ok(fixture.store.view.get(key));
    await fixture.json('DELETE', `${SERVICES}/db`);
    assert.equal(fixture.store.view.get(key), undefined);
  });
});
