// An address of the pool has one machine: another takes over when that one dies, is cordoned, or loses its pods.

import assert from 'node:assert/strict';
import type { AddressAnnouncer } from '../../../../../actors/objects/routing/address-announcer.ts';
import { networkKey } from '../../../../../actors/objects/routing/zone-network.ts';
import { addressingDuties } from '../../../../../actors/zone/routing/addressing/addressing-duties.ts';
import { poolActor } from '../../../../../actors/zone/routing/addressing/pool-actor.ts';
import { failed, ok, SkeinError } from '../../../../../runtime/index.ts';
import { createCluster, testService } from '../../replication/cluster.ts';

const PEERS = ['one', 'two', 'three', 'elsewhere', 'unable'];
const ADDRESS = '192.0.2.50';

describe('an address of the pool', () => {
  it('is held by one machine, which others replace when it goes', async () => {
    /** Until when each machine answers for the address, as its kernel would. */
    const heldUntilMs = new Map<string, number>();
    const announced: string[] = [];
    const cluster = await createCluster(5, PEERS, {
      duties: ({ store, objects }) =>
        addressingDuties(store, objects, { isMember: () => true, prefix: '/members/' }),
    });
    const { simulation } = cluster;
    const announcerOf = (name: string): AddressAnnouncer => ({
      canHold: () => name !== 'elsewhere',
      hold: (address, seconds) => {
        assert.equal(address, ADDRESS);
        if (name === 'unable') {
          const why = 'there is no program ip: install iproute2';
          return Promise.resolve(failed(new SkeinError('unavailable', why)));
        }
        heldUntilMs.set(name, simulation.nowMs() + seconds * 1_000);
        return Promise.resolve(ok(undefined));
      },
      announce: () => void announced.push(name),
    });
    for (const { name, system, store, objects, mesh } of cluster.peers) {
      const { view } = objects;
      const options = { node: name, store, view, mesh, announcer: announcerOf(name) };
      system.spawn('pool', poolActor, options);
    }
    const value = JSON.stringify({ pool: [ADDRESS] });
    cluster.memory.apply({ compare: [], success: [{ type: 'put', key: networkKey, value }] });
    await cluster.create('Namespace', { metadata: { name: 'default', uid: 'n' } });
    const service = testService('web');
    await cluster.create('Service', {
      ...service,
      spec: { ...service.spec, type: 'LoadBalancer', ipFamilies: ['IPv4'] },
    });
    const holders = (): readonly string[] =>
      [...heldUntilMs].filter(([, ms]) => ms > simulation.nowMs()).map(([name]) => name);
    const next = async (why: string, was?: string): Promise<string> => {
      const from = announced.length;
      await cluster.until(`${why}: another announces it`, () =>
        announced.slice(from).some((name) => name !== was),
      );
      const now = announced.at(-1)!;
      await cluster.until(`${why}: it is alone`, () => holders().join() === now, 30_000);
      return now;
    };

    const first = await next('at first');
    await cluster.run(120_000);
    assert.deepEqual(holders(), [first]);
    assert.ok(announced.length >= 4, 'it is announced again');

    await cluster.change('Node', first, (node) => ({
      ...node,
      spec: { ...node.spec, unschedulable: true },
    }));
    const second = await next('cordoned', first);
    cluster.kill(second);
    // Only the cordoned one could have it otherwise.
    const third = await next('killed', second);
    assert.equal(new Set([first, second, third, 'elsewhere', 'unable']).size, 5);

    const { view, write } = cluster.eye().objects;
    void write([
      { type: 'delete', kind: 'Service', object: view.get('Service', 'default', 'web')! },
    ]);
    await cluster.until('the Service is gone, and nobody has it', () => holders().length === 0);
  });

  it('is held soon after all by a machine that failed to take it, where no other can', async () => {
    const cluster = await createCluster(5, ['one'], {
      duties: ({ store, objects }) =>
        addressingDuties(store, objects, { isMember: () => true, prefix: '/members/' }),
    });
    let attempts = 0;
    let isHeld = false;
    const announcer: AddressAnnouncer = {
      canHold: () => true,
      hold: () => {
        isHeld = ++attempts > 2;
        const why = new SkeinError('unavailable', 'ip has not answered');
        return Promise.resolve(isHeld ? ok(undefined) : failed(why));
      },
      announce: () => undefined,
    };
    const { name, system, store, objects, mesh } = cluster.eye();
    const options = { node: name, store, view: objects.view, mesh, announcer };
    system.spawn('pool', poolActor, options);
    const value = JSON.stringify({ pool: [ADDRESS] });
    cluster.memory.apply({ compare: [], success: [{ type: 'put', key: networkKey, value }] });
    await cluster.create('Namespace', { metadata: { name: 'default', uid: 'n' } });
    const service = testService('web');
    await cluster.create('Service', {
      ...service,
      spec: { ...service.spec, type: 'LoadBalancer', ipFamilies: ['IPv4'] },
    });
    await cluster.until('it is held', () => isHeld, 30_000);
  });
});
