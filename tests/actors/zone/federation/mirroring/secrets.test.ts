// A Secret passes between zones unsealed, inside the federation link, and each zone seals it with its own keys.

import assert from 'node:assert/strict';
import { createObjects } from '../../../../../actors/objects/store/object-store.ts';
import { createSealingStore } from '../../../../../actors/objects/store/sealing/sealing-store.ts';
import {
  newSecretKey,
  sealedWith,
} from '../../../../../actors/objects/store/sealing/secret-cipher.ts';
import { charterKey, ownZoneKey } from '../../../../../actors/objects/federation/charter.ts';
import { serveSubscribers } from '../../../../../actors/zone/federation/mirroring/publisher-service.ts';
import { mirrorZone } from '../../../../../actors/zone/federation/mirroring/subscriber.ts';
import { openMessageStream } from '../../../../../mesh/index.ts';
import { createSystemClock, ok } from '../../../../../runtime/index.ts';
import { createTiedZones } from '../../../../mesh/federation/memory-federation.ts';
import { createMemoryStore } from '../../../objects/memory-store.ts';
import { noLateWrites } from './federated-clusters.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';

const entry = { cluster: 'c', membershipKey: '', apiAuthority: '', addresses: [] };
const charter = {
  epoch: 1,
  version: 1,
  voters: ['paris'],
  zones: { office: entry, paris: entry },
  namespaces: { shop: { home: 'paris', term: 1 } },
};
const KEY = '/registry/secrets/shop/password';

/** A zone that seals with a key called like itself. */
function openZone(name: string) {
  const memory = createMemoryStore();
  const put = (key: string, value: string) => ({ type: 'put', key, value }) as const;
  const success = [put(charterKey, JSON.stringify(charter)), put(ownZoneKey, name)];
  memory.apply({ compare: [], success });
  const key = newSecretKey(name);
  const find = (id: string) => (id === name ? key : undefined);
  const store = createSealingStore(memory, { find, newest: () => Promise.resolve(ok(key)) });
  const clock = createSystemClock();
  const objects = createObjects(store);
  return { memory, store, objects, view: objects.view, clock, log: createRingLogger(clock, 10) };
}

describe('a Secret of a spread namespace', () => {
  it('is encrypted again by each zone', async () => {
    const [paris, office] = [openZone('paris'), openZone('office')];
    const ties = createTiedZones(['paris', 'office']);
    const metadata = { name: 'password', namespace: 'shop', uid: 'u' };
    const object = { metadata, data: { word: 'c2VjcmV0' }, type: 'Opaque' };
    assert.ok((await paris.objects.write([{ type: 'create', kind: 'Secret', object }])).ok);
    serveSubscribers({ ...paris, federation: ties.of('paris') });
    const arrived = new Promise<void>((resolve) => {
      office.view.watch(['Secret'], () => resolve());
    });
    const opened = await ties.of('office').open('paris', 'follow', { type: 'follow', covered: {} });
    assert.ok(opened.ok);
    const lock = { key: 'no duty', createRevision: 0 };
    const following = mirrorZone(
      { ...office, lock, writeLate: noLateWrites },
      'paris',
      openMessageStream(opened.value),
    );
    await arrived;
    assert.deepEqual(office.view.get('Secret', 'shop', 'password')?.data, object.data);
    const sealers = [paris, office].map(({ memory }) => sealedWith(memory.view.get(KEY)!.value));
    assert.deepEqual(sealers, ['paris', 'office']);
    ties.cut('paris', 'office');
    await assert.rejects(following);
  });
});
