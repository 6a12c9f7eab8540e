// A Placement spreads its namespace, and without one the namespace returns to its home zone.

import assert from 'node:assert/strict';
import { PLACEMENT_NAME } from '../../../../../actors/kinds/skein/placement.ts';
import { charterOf } from '../../../../../actors/objects/federation/charter.ts';
import { countsKey } from '../../../../../actors/objects/federation/zone-records.ts';
import { mirroringDuties } from '../../../../../actors/zone/federation/mirroring/mirroring-duties.ts';
import { planSpread } from '../../../../../actors/zone/federation/mirroring/spreading.ts';
import { namespaceCollector } from '../../../../../actors/zone/replication/garbage-collection/namespace-collector.ts';
import { controllerDuty } from '../../../../../actors/zone/duties/controller-actor.ts';
import { createTiedClusters, SHOP, type TiedClusters } from './federated-clusters.ts';

describe('a Placement', () => {
  let zones: TiedClusters;
  const paris = () => zones.at('paris');
  const office = () => zones.at('office');
  const shared = () => charterOf(paris().zone.memory.view)?.namespaces[SHOP];
  const ready = (zone = 'paris') =>
    zones.at(zone).get('Placement', PLACEMENT_NAME)?.status?.conditions?.[0];
  const isThere = (): boolean => office().get('ConfigMap', 'settings') !== undefined;

  beforeEach(async () => {
    zones = await createTiedClusters(1, ['paris', 'office'], (parts) => [
      ...mirroringDuties(parts),
      controllerDuty(namespaceCollector, parts.objects),
    ]);
    zones.share({}, []);
    await paris().create('Namespace', SHOP);
    await paris().create('ConfigMap', 'settings');
    await paris().create('Placement', PLACEMENT_NAME);
    await zones.until('it is followed', isThere);
  });

  it('reports the home zone and the mirroring zones in every zone', async () => {
    assert.equal(shared()?.home, 'paris');
    const message = 'written in paris, followed by office';
    await zones.until('both say so', () =>
      ['paris', 'office'].every((zone) => ready(zone)?.message === message),
    );
    assert.equal(ready()?.status, 'True');
    await paris().change('Placement', PLACEMENT_NAME, { spec: { zones: ['paris', 'rome'] } });
    await zones.until('an unknown zone is named', () => ready()?.reason === 'UnknownZone');
    assert.match(ready()?.message ?? '', /rome/);
  });

  it('is not ready before the zones have agreed on it', async () => {
    await paris().remove('Placement', PLACEMENT_NAME);
    await zones.until('it is no longer shared', () => shared() === undefined);
    const messages = new Set<string>();
    paris().objects.view.watch(['Placement'], () => {
      if (ready()?.status === 'True') messages.add(ready()?.message ?? '');
    });
    await paris().create('Placement', PLACEMENT_NAME);
    await zones.until('it is ready', () => ready()?.status === 'True');
    assert.deepEqual([...messages], ['written in paris, followed by office']);
  });

  it('reports the dependencies of mirrored objects that a zone lacks, until they exist', async () => {
    const metadata = { labels: { app: 'web' } };
    const containers = [{ name: 'main', image: 'web:1' }];
    const template = { metadata, spec: { priorityClassName: 'gold', containers } };
    const spec = { selector: { matchLabels: metadata.labels }, template };
    await paris().create('Deployment', 'web', { spec });
    const message = 'office has no PriorityClass gold: create it there';
    await zones.until('it is missing', () => ready()?.message === message);
    const gold = { metadata: { name: 'gold', uid: 'gold' }, value: 1 };
    void office().objects.write([{ type: 'create', kind: 'PriorityClass', object: gold }]);
    await zones.until('it is there', () => ready()?.status === 'True');
  });

  it('that is deleted returns the namespace to its home zone, once nothing runs elsewhere', async () => {
    const web = { resource: 'deployments', namespace: SHOP, name: 'web' } as const;
    const key = countsKey('office', web);
    const running = { generation: 1, replicas: 2, updated: 2, ready: 2, available: 2 };
    const runs = { type: 'put', key, value: JSON.stringify(running) } as const;
    office().zone.memory.apply({ compare: [], success: [runs] });
    await zones.until('the home knows', () => paris().zone.memory.view.get(key) !== undefined);
    await paris().remove('Placement', PLACEMENT_NAME);
    await zones.until('it is to leave', () => shared()?.leaving?.includes('office') === true);
    await zones.run(10_000);
    assert.ok(isThere());
    office().zone.memory.apply({ compare: [], success: [{ type: 'delete', key }] });
    await zones.until('it is shared no more', () => shared() === undefined);
    await zones.until('the copies are gone', () => !isThere());
    await zones.until('so is the namespace', () => office().get('Namespace', SHOP) === undefined);
    assert.ok(paris().get('ConfigMap', 'settings') !== undefined);
  });

  it('that is deleted keeps the target of a move, and the record of the primary zone', async () => {
    const writers = { zone: 'paris', claims: {}, statefulSets: [] };
    zones.share({ writers: { ...writers, move: { to: 'office' } } });
    await paris().remove('Placement', PLACEMENT_NAME);
    await zones.until('it is to leave', () => shared()?.leaving?.includes('office') === true);
    assert.deepEqual(shared()?.zones, ['office', 'paris']);
    zones.share({ writers });
    await zones.until('it has left', () => shared()?.zones?.join() === 'paris');
    await zones.run(10_000);
    assert.deepEqual(shared()?.writers, writers);
  });

  it('keeps a former home zone until its objects have become mirrors', async () => {
    await zones.run(1_000);
    zones.ties.cut('paris', 'office');
    zones.share({ home: 'office', term: shared()!.term + 1 });
    await zones.run(1_000);
    await office().remove('Placement', PLACEMENT_NAME);
    const plan = () => planSpread(office().objects.view, office().zone.memory.view, SHOP);
    assert.deepEqual(plan(), { type: 'share', zones: ['office', 'paris'], leaving: ['paris'] });
    zones.ties.heal('paris', 'office');
    await zones.until('the spread can end', () => plan().type === 'end');
  });

  it('is deleted with its namespace, in every zone', async () => {
    const { objects } = paris();
    const namespace = paris().get('Namespace', SHOP)!;
    const metadata = { ...namespace.metadata, deletionTimestamp: '2026-12-21T00:00:00Z' };
    const object = { ...namespace, metadata };
    void objects.write([{ type: 'update', kind: 'Namespace', object }]);
    await zones.until('it is gone', () => office().get('Namespace', SHOP) === undefined);
    await zones.until('it is shared no more', () => shared() === undefined, 60_000);
    assert.equal(paris().get('Namespace', SHOP), undefined);
  });
});
