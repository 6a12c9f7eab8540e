// A zone that hands over a spread namespace stops writing to it, including writes that were in flight.

import assert from 'node:assert/strict';
import { charterKey, ownZoneKey } from '../../../../actors/objects/federation/charter.ts';
import type { Charter } from '../../../../actors/objects/federation/charter.ts';
import { handoverKey } from '../../../../actors/objects/federation/home-zone.ts';
import { formatOrigin, originKey } from '../../../../actors/objects/federation/mirror-origins.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { createFixture, pod } from '../api-fixture.ts';
import { spreadEvidence } from '../../objects/federation/spread-evidence.ts';

const entry = { cluster: 'c', membershipKey: '', apiAuthority: '', addresses: [] };
const charter = (version: number): Charter => ({
  epoch: 1,
  version,
  voters: ['paris'],
  zones: { paris: entry, office: entry },
  namespaces: { shop: { home: 'paris', term: 1 } },
});

describe('a spread namespace', () => {
  it('accepts no writes between its handover and the next charter', async () => {
    const store = createMemoryStore();
    const put = (key: string, value: string): void =>
      void store.apply({ compare: [], success: [{ type: 'put', key, value }] });
    const { json } = await createFixture({ store });
    await json('POST', '/api/v1/namespaces', { metadata: { name: 'shop' } });
    put(ownZoneKey, 'paris');
    store.apply({ compare: [], success: [spreadEvidence('shop', 'paris', 'paris')] });
    put(charterKey, JSON.stringify(charter(1)));
    const create = async (name: string, plural = 'configmaps', object: object = {}) => {
      const path = `/api/v1/namespaces/shop/${plural}`;
      const answer = await json('POST', path, { ...object, metadata: { name } });
      const { code, message } = answer as { code?: number; message?: string };
      return code === undefined ? 'created' : `${code} ${message}`;
    };
    assert.equal(await create('a'), 'created');

    const held = store.hold();
    const underWay = create('b');
    put(handoverKey, JSON.stringify({ version: 1, namespaces: ['shop'] }));
    held.release();
    assert.match(
      await underWay,
      /^503 namespace shop is moving to another zone: nothing was changed/,
    );
    assert.match(await create('c'), /^503 /);
    assert.equal(await create('own', 'pods', pod('own')), 'created');

    put(charterKey, JSON.stringify(charter(2)));
    assert.equal(await create('d'), 'created');
    const { items } = await json('GET', '/api/v1/namespaces/shop/configmaps');
    const names = (items as { metadata: { name: string } }[]).map(({ metadata }) => metadata.name);
    assert.deepEqual(names, ['a', 'd']);
  });

  it('accepts no new object in a zone that has left it, and is about to remove its mirror', async () => {
    const store = createMemoryStore();
    const { json } = await createFixture({ store });
    await json('POST', '/api/v1/namespaces', { metadata: { name: 'shop' } });
    const left = {
      ...charter(1),
      namespaces: { shop: { home: 'paris', term: 1, zones: ['paris'] } },
    };
    const records = {
      [ownZoneKey]: 'office',
      [charterKey]: JSON.stringify(left),
      [originKey('/registry/namespaces/shop')]: formatOrigin({ revision: 1, home: 'paris' }),
    };
    for (const [key, value] of Object.entries(records))
      store.apply({ compare: [], success: [{ type: 'put', key, value }] });
    const answer = await json('POST', '/api/v1/namespaces/shop/configmaps', {
      metadata: { name: 'a' },
    });
    assert.equal(answer['code'], 503);
  });
});
