// Peers over one log: who keeps the keys of Secrets, how they change, and that nothing ever becomes unreadable.

import assert from 'node:assert/strict';
import type { Objects } from '../../../../actors/objects/objects.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import { sealedWith } from '../../../../actors/objects/store/sealing/secret-cipher.ts';
import { createSealingStore } from '../../../../actors/objects/store/sealing/sealing-store.ts';
import { peerKey } from '../../../../actors/zone/pki/records.ts';
import { createSecretKeyring } from '../../../../actors/zone/pki/secret-key-distribution.ts';
import type { SecretKeyring } from '../../../../actors/zone/pki/secret-key-distribution.ts';
import { newestKeyRecord } from '../../../../actors/zone/pki/secret-keys.ts';
import type { Store } from '../../../../consensus/index.ts';
import { generateSealingKey } from '../../../../mesh/index.ts';
import { ok } from '../../../../runtime/index.ts';
import { spawnOn } from '../../../runtime/simulated-system.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { peerText } from '../../objects/stored-values.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

const data = { code: Buffer.from('open sesame').toString('base64') };

function world() {
  const simulation = createSimulation(3);
  const memory = createMemoryStore();
  memory.setStatus({ leader: 'a', voters: ['a', 'b', 'c'], learners: ['node', 'admin'] });
  const put = (key: string, value: string): void =>
    void memory.apply({ compare: [], success: [{ type: 'put', key, value }] });
  const own = new Map(
    ['a', 'b', 'c', 'node', 'admin'].map((peer) => [peer, generateSealingKey()] as const),
  );
  const record = (peer: string, over = {}): void => {
    const sealingKey = Buffer.from(own.get(peer)!.publicKey).toString('base64');
    const rights = peer === 'node' ? 'node' : 'administrator';
    put(peerKey(peer), peerText({ peer, name: peer, sealingKey, rights, ...over }));
  };
  for (const peer of own.keys()) record(peer);
  const keepings = new Map<string, SecretKeyring>();
  /** Starts a peer, with nothing but its own key and the log. */
  const start = (self: string, isReachable = true, from = 'a') => {
    const received = { from };
    const simulated = simulation.peer(`${self} ${keepings.size}`);
    const { clock, random } = simulated;
    const roleNow = () => (memory.status().leader === self ? 'leader' : 'follower');
    const store: Store = {
      ...memory,
      status: () => ({ ...memory.status(), role: roleNow() }),
    };
    const log = createRingLogger(clock, 100);
    const keeping = createSecretKeyring({
      store,
      self,
      sealingKey: own.get(self)!,
      clock,
      random,
      log,
    });
    const objects = createObjects(createSealingStore(store, keeping));
    if (isReachable)
      keeping.begin(
        () => Promise.resolve(ok(keepings.get(received.from)?.all() ?? [])),
        spawnOn(simulated),
      );
    keepings.set(self, keeping);
    return {
      keeping,
      received,
      objects,
      read: () => objects.view.get('Secret', 'web', 'door')?.data,
    };
  };
  const until = async (holds: () => boolean): Promise<void> =>
    assert.ok(await simulation.run({ until: holds, limitMs: 600_000 }), holds.toString());
  const write = async (objects: Objects, name = 'door'): Promise<void> => {
    const object = { metadata: { name, namespace: 'web', uid: name }, data };
    for (let attempt = 0; attempt < 200; attempt++) {
      let isWritten: boolean | undefined;
      const written = objects.write([{ type: 'create', kind: 'Secret', object }]);
      void written.then(({ ok: isDone }) => (isWritten = isDone));
      await until(() => isWritten !== undefined);
      if (isWritten === true) return;
      await simulation.run({ untilMs: simulation.nowMs() + 1_000 });
    }
    assert.fail('it was never written');
  };
  return { memory, put, record, start, until, write, nowMs: simulation.nowMs };
}

describe('the encryption keys for Secrets', () => {
  it('are created at once, and encrypt the Secrets that format level 1 has stored', async () => {
    const { memory, put, start, until, nowMs } = world();
    const key = '/registry/secrets/web/door';
    put(key, JSON.stringify({ metadata: { name: 'door', namespace: 'web', uid: 'door' }, data }));
    const stored = () => memory.view.get(key)!.value;
    const { read } = start('a');
    await until(() => sealedWith(stored()) !== undefined);
    assert.ok(nowMs() < 1_000, 'a write that waits for the first key would fail');
    assert.deepEqual(read(), data);
  });

  it('are on the disks of voters and administrators, and only in the memory of nodes', async () => {
    const { memory, start, until, write } = world();
    const { objects } = start('a');
    await until(() => newestKeyRecord.read(memory.view) !== undefined);
    await write(objects);
    for (const peer of ['b', 'c', 'admin']) assert.deepEqual(start(peer, false).read(), data, peer);
    assert.equal(start('node', false).read(), undefined, 'its disk opens nothing');
    const node = start('node');
    await until(() => node.keeping.isReady());
    assert.deepEqual(node.read(), data);
  });

  it('are created again when a zone continues without them, and the old ones are adopted when they return', async () => {
    const { memory, start, until, write } = world();
    await write(start('a').objects);
    memory.setStatus({ leader: 'node', voters: ['node'], learners: [] });
    const node = start('node', true, 'nobody');
    assert.equal(node.read(), undefined);
    await write(node.objects, 'window');
    assert.equal(node.read(), undefined, 'what was lost is still closed');
    assert.deepEqual(node.objects.view.get('Secret', 'web', 'window')?.data, data);
    const back = start('b', false);
    assert.deepEqual(back.read(), data);
    node.received.from = 'b';
    await until(() => node.read() !== undefined);
  });

  it('are rotated when a member is gone, and all peers can still read Secrets', async () => {
    const { memory, record, start, until, write } = world();
    const { objects } = start('a');
    const node = start('node');
    await until(() => node.keeping.isReady() && newestKeyRecord.read(memory.view) !== undefined);
    const first = newestKeyRecord.read(memory.view)!;
    await write(objects);
    record('c', { endedAtMs: first.madeAtMs + 1 });
    const stored = () => sealedWith(memory.view.get('/registry/secrets/web/door')!.value);
    await until(() => {
      assert.deepEqual(node.read(), data);
      return stored() !== first.id;
    });
    assert.deepEqual(node.read(), data);
    assert.deepEqual(start('b', false).read(), data);
    assert.equal(start('c', false).read(), undefined, 'who is gone has no key of what came later');
  });
});
