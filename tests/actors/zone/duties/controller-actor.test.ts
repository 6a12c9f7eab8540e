// The shell of controllers: fenced writes, retries after lost races, work once per change.

import assert from 'node:assert/strict';
import { NO_PLAN, type Controller } from '../../../../actors/zone/duties/controller.ts';
import {
  controllerActor,
  controllerDuty,
} from '../../../../actors/zone/duties/controller-actor.ts';
import { dutyKey, type DutyLock } from '../../../../actors/zone/duties/duty.ts';
import { schedulerActor } from '../../../../actors/zone/scheduling/scheduler-actor.ts';
import { SkeinError } from '../../../../runtime/index.ts';
import { testNode } from '../replication/cluster.ts';
import { createZone, type Zone } from './zone.ts';

/** Labels every namespace that is not labelled. */
function labeller(looked: string[]): Controller {
  return {
    name: 'labeller',
    writes: { Namespace: ['update-metadata'] },
    kinds: ['Namespace'],
    keysOf: ({ key }) => [key.name],
    allKeys: (view) => view.list('Namespace').map(({ metadata }) => metadata?.name ?? ''),
    reconcile: (view, key) => {
      looked.push(key);
      const namespace = view.get('Namespace', '', key);
      if (namespace === undefined || namespace.metadata?.labels?.['seen'] === 'yes') return NO_PLAN;
      const metadata = { ...namespace.metadata, labels: { seen: 'yes' } };
      return {
        writes: [{ type: 'update', kind: 'Namespace', object: { ...namespace, metadata } }],
      };
    },
  };
}

/** Puts a lock in the store and returns the fence of who took it. */
function takeLock(zone: Zone): DutyLock {
  const key = dutyKey('labeller');
  zone.memory.apply({ compare: [], success: [{ type: 'put', key, value: '{}' }] });
  return { key, createRevision: zone.memory.view.get(key)!.createRevision };
}

async function createNamespace(zone: Zone, name: string): Promise<void> {
  const object = { metadata: { name } };
  void zone.peers[0]!.objects.write([{ type: 'create', kind: 'Namespace', object }]);
  await zone.run(5);
}

function labelled(zone: Zone, name: string): boolean {
  const namespace = zone.peers[0]!.objects.view.get('Namespace', '', name);
  return namespace?.metadata?.labels?.['seen'] === 'yes';
}

describe('duties/controller-actor', () => {
  it('reconciles existing and new objects', async () => {
    const zone = createZone(1, ['one']);
    const { system, objects } = zone.peers[0]!;
    await createNamespace(zone, 'before');
    const looked: string[] = [];
    const args = { controller: labeller(looked), objects, lock: takeLock(zone) };
    system.spawn('labeller', controllerActor, args);
    await zone.until('the old one', () => labelled(zone, 'before'));
    await createNamespace(zone, 'after');
    await zone.until('the new one', () => labelled(zone, 'after'));
    await zone.run(1_000);
    // Once for itself and once for its own write, each.
    assert.deepEqual(looked, ['before', 'before', 'after', 'after']);
  });

  it('reconciles an expensive key twice for a burst of changes, and sees the last of them', async () => {
    const zone = createZone(1, ['one']);
    const { system, objects } = zone.peers[0]!;
    const seen: number[] = [];
    const reconcile: Controller['reconcile'] = (view) => {
      for (let read = 0; read < 2_000; read++) view.get('Namespace', '', 'n-0');
      seen.push(view.count('Namespace'));
      return NO_PLAN;
    };
    const controller = { ...labeller([]), keysOf: () => ['all'], allKeys: () => [], reconcile };
    system.spawn('labeller', controllerActor, { controller, objects, lock: takeLock(zone) });
    await zone.run(5);
    for (let i = 0; i < 40; i++) await createNamespace(zone, `n-${i}`);
    await zone.run(2_000);
    assert.deepEqual([seen.length, seen.at(-1)], [2, objects.view.count('Namespace')]);
  });

  it('continues with other objects when it throws on one, and records an Event', async () => {
    const zone = createZone(1, ['one']);
    const { system, objects } = zone.peers[0]!;
    const working = labeller([]);
    let isBroken = true;
    const reconcile: Controller['reconcile'] = (view, key, moment) => {
      if (key === 'bad' && isBroken) throw new Error('a planted bug');
      return working.reconcile(view, key, moment);
    };
    await createNamespace(zone, 'bad');
    const args = { controller: { ...working, reconcile }, objects, lock: takeLock(zone) };
    system.spawn('labeller', controllerActor, args);
    await zone.run(120_000);
    await createNamespace(zone, 'good');
    await zone.until('the other one', () => labelled(zone, 'good'));
    const [event] = objects.view.list('Event');
    assert.deepEqual([event?.reason, event?.involvedObject.name], ['FailedSync', 'bad']);
    assert.match(event!.message!, /a planted bug/);
    isBroken = false;
    await zone.run(300_000);
    assert.ok(labelled(zone, 'bad'));
  });

  it('is not started until an object of an awaited kind exists', async () => {
    const zone = createZone(1, ['one', 'two']);
    const controller: Controller = { ...labeller([]), awaits: ['Namespace'] };
    for (const peer of zone.peers) peer.sit([controllerDuty(controller, peer.objects)]);
    await zone.run(10_000);
    assert.equal(zone.memory.view.get(dutyKey('labeller')), undefined);
    await createNamespace(zone, 'first');
    await zone.until('it is labelled', () => labelled(zone, 'first'));
  });

  it('writes nothing under a lock that is no longer its own', async () => {
    const zone = createZone(2, ['one']);
    const { system, objects } = zone.peers[0]!;
    await createNamespace(zone, 'target');
    const old = takeLock(zone);
    zone.memory.apply({ compare: [], success: [{ type: 'delete', key: old.key }] });
    takeLock(zone);
    const args = { controller: labeller([]), objects, lock: old };
    system.spawn('labeller', controllerActor, args);
    await zone.run(5_000);
    assert.equal(labelled(zone, 'target'), false);
  });

  it('binds no pod under a lock that is no longer its own', async () => {
    const zone = createZone(3, ['one']);
    const { system, objects, store, mesh } = zone.peers[0]!;
    const metadata = { name: 'pod', namespace: 'default', uid: 'uid' };
    const pod = { metadata, spec: { containers: [{ name: 'a', image: 'x' }] } };
    void objects.write([
      { type: 'create', kind: 'Node', object: testNode('one') },
      { type: 'create', kind: 'Pod', object: pod },
    ]);
    await zone.run(5);
    const lock = takeLock(zone);
    const stale = { ...lock, createRevision: lock.createRevision - 1 };
    system.spawn('stale', schedulerActor, { objects, store, mesh, lock: stale });
    await zone.run(2_000);
    const bound = () => objects.view.get('Pod', 'default', 'pod')?.spec?.nodeName;
    assert.equal(bound(), undefined);
    system.spawn('true', schedulerActor, { objects, store, mesh, lock });
    await zone.until('it is bound', () => bound() === 'one');
  });

  it('retries after the store was unreachable, and after a conflict', async () => {
    const zone = createZone(4, ['one']);
    const { system, objects } = zone.peers[0]!;
    await createNamespace(zone, 'target');
    const args = { controller: labeller([]), objects, lock: takeLock(zone) };
    zone.memory.failNext(new SkeinError('unavailable', 'no leader'));
    system.spawn('labeller', controllerActor, args);
    await zone.run(1);
    const namespace = objects.view.get('Namespace', '', 'target')!;
    const metadata = { ...namespace.metadata, annotations: { rival: 'first' } };
    const object = { ...namespace, metadata };
    void objects.write([{ type: 'update', kind: 'Namespace', object }]);
    await zone.until('it is labelled in the end', () => labelled(zone, 'target'), 2_000);
    const now = objects.view.get('Namespace', '', 'target');
    assert.equal(now?.metadata?.annotations?.['rival'], 'first');
  });
});
