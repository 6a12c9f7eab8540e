// The home zone's writes to a namespace are mirrored in every zone that has the namespace.

import assert from 'node:assert/strict';
import { ADOPT, PLACEMENT_NAME } from '../../../../../actors/kinds/skein/placement.ts';
import {
  acceptedKey,
  conflictOf,
} from '../../../../../actors/zone/federation/mirroring/mirror-conflict.ts';
import {
  DELETIONS_LIMIT,
  deletionRecordOf,
  deletionsIn,
} from '../../../../../actors/objects/federation/deletion-records.ts';
import { originOf } from '../../../../../actors/objects/federation/mirror-origins.ts';
import { SHARE_WITH } from '../../../../../actors/objects/federation/private-namespaces.ts';
import { federationFindings } from '../../../../../actors/resources/federation/federation-findings.ts';
import { viewOf } from '../../../objects/view-of.ts';
import { createTiedClusters, SHOP, type TiedClusters } from './federated-clusters.ts';

const template = {
  metadata: { labels: { app: 'web' } },
  spec: { containers: [{ name: 'main', image: 'web:1' }] },
};
const web = { spec: { replicas: 3, selector: { matchLabels: { app: 'web' } }, template } };
const service = { spec: { ports: [{ port: 80 }], selector: { app: 'web' } } };

describe('a spread namespace', () => {
  let zones: TiedClusters;
  const data = (zone: string, name = 'settings') => zones.at(zone).get('ConfigMap', name)?.data;

  beforeEach(async () => {
    zones = await createTiedClusters(1, ['paris', 'office']);
    await zones.at('paris').create('Namespace', SHOP);
    await zones.at('paris').create('ConfigMap', 'settings', { data: { a: '1' } });
  });

  it('is mirrored, including updates and deletions in its home zone', async () => {
    const [paris, office] = [zones.at('paris'), zones.at('office')];
    await paris.create('Deployment', 'web', web);
    await paris.create('Service', 'web', service);
    zones.share();
    await zones.until('all is there', () => office.get('Service', 'web') !== undefined);
    const [there, here] = [paris.get('Deployment', 'web')!, office.get('Deployment', 'web')!];
    assert.deepEqual(here.spec, there.spec);
    assert.deepEqual(
      { ...here.metadata, resourceVersion: '' },
      { ...there.metadata, resourceVersion: '' },
    );
    assert.match(office.get('Service', 'web')?.spec?.clusterIP ?? '', /^10\./);
    await paris.change('ConfigMap', 'settings', { data: { a: '2' } });
    await zones.until('the change is there', () => data('office')?.['a'] === '2');
    assert.equal(
      originOf(office.zone.memory.view, '/registry/configmaps/shop/settings'),
      Number(paris.get('ConfigMap', 'settings')?.metadata?.resourceVersion),
    );
    await paris.remove('ConfigMap', 'settings');
    await zones.until('it is gone', () => data('office') === undefined);
  });

  it('costs nothing when nothing changes', async () => {
    zones.share();
    await zones.until('all is there', () => data('office') !== undefined);
    await zones.run(2_000);
    const revisions = () =>
      ['paris', 'office'].map((name) => zones.at(name).zone.memory.view.revision());
    const before = revisions();
    await zones.run(60_000);
    assert.deepEqual(revisions(), before);
  });

  const revision = (zone: string): number => zones.at(zone).zone.memory.view.revision();
  const finding = (zone: string) => conflictOf(zones.at('paris').zone.memory.view, zone, SHOP);

  it('is mirrored again by a zone that was unreachable, although the changes were compacted', async () => {
    const paris = zones.at('paris');
    await paris.create('ConfigMap', 'old', {});
    zones.share();
    await zones.until(
      'old is there',
      () => zones.at('office').get('ConfigMap', 'old') !== undefined,
    );
    zones.ties.cut('paris', 'office');
    await paris.change('ConfigMap', 'settings', { data: { a: '2' } });
    await paris.remove('ConfigMap', 'old');
    await paris.create('ConfigMap', 'new', {});
    await zones.run(2_000);
    assert.equal(data('office')?.['a'], '1');
    paris.zone.memory.compact(revision('paris'));
    zones.ties.heal('paris', 'office');
    await zones.until('the change is there', () => data('office')?.['a'] === '2');
    const names = () =>
      zones
        .at('office')
        .objects.view.list('ConfigMap', SHOP)
        .map(({ metadata }) => metadata?.name);
    await zones.until('old is gone', () => names().join() === 'new,settings');
  });

  it('keeps its mirrored objects when the home zone lacks most of them without a record, until a user accepts that', async () => {
    const paris = zones.at('paris');
    const office = zones.at('office');
    const many = Array.from({ length: 15 }, (_, index) => `map-${index}`);
    for (const name of many) await paris.create('ConfigMap', name);
    zones.share();
    const left = () => office.objects.view.list('ConfigMap', SHOP).length;
    await zones.until('all is there', () => left() === 16);
    zones.ties.cut('paris', 'office');
    for (const name of many) paris.lose('ConfigMap', name);
    paris.zone.memory.compact(revision('paris'));
    zones.ties.heal('paris', 'office');
    await zones.until('the home is told', () => finding('office')?.lacking?.count === 15);
    assert.equal(left(), 16);
    await paris.change('ConfigMap', 'settings', { data: { a: '2' } });
    await zones.until('changes go on', () => data('office')?.['a'] === '2');
    const accepted = { type: 'put', key: acceptedKey(SHOP), value: '' } as const;
    office.zone.memory.apply({ compare: [], success: [accepted] });
    await zones.until('they are gone', () => left() === 1);
    await zones.until('the home is told', () => finding('office') === undefined);
    assert.equal(office.zone.memory.view.get(acceptedKey(SHOP)), undefined);
  });

  for (const isStreaming of [true, false]) {
    const when = isStreaming ? 'while it mirrors' : 'while it is unreachable';
    const meanwhile = async (act: () => void | Promise<void>): Promise<void> => {
      zones.share();
      await zones.until('all is there', () => data('office') !== undefined);
      if (!isStreaming) zones.ties.cut('paris', 'office');
      await act();
      if (isStreaming) return;
      paris().zone.memory.compact(revision('paris'));
      zones.ties.heal('paris', 'office');
    };
    const paris = () => zones.at('paris');

    it(`keeps an object that the home zone loses ${when}, until a user accepts that`, async () => {
      await meanwhile(() => paris().lose('ConfigMap', 'settings'));
      await zones.until('the home is told', () => finding('office')?.lacking?.count === 1);
      await zones.run(40_000);
      assert.deepEqual(data('office'), { a: '1' });
      const accepted = { type: 'put', key: acceptedKey(SHOP), value: '' } as const;
      zones.at('office').zone.memory.apply({ compare: [], success: [accepted] });
      await zones.until('it is gone', () => (data('office') ?? finding('office')) === undefined);
    });

    it(`replaces an object that is deleted and created again ${when}, but not one that was lost`, async () => {
      await paris().create('ConfigMap', 'lost');
      const uids = (zone: string) =>
        ['settings', 'lost'].map((name) => zones.at(zone).get('ConfigMap', name)?.metadata?.uid);
      const [, lost] = uids('paris');
      await meanwhile(async () => {
        await paris().remove('ConfigMap', 'settings');
        paris().lose('ConfigMap', 'lost');
        for (const name of ['settings', 'lost'])
          await paris().create('ConfigMap', name, { data: { a: '2' } });
      });
      await zones.until('both are there', () =>
        ['settings', 'lost'].every((name) => data('office', name)?.['a'] === '2'),
      );
      assert.deepEqual(uids('office'), [uids('paris')[0], lost]);
    });

    it(`fetches a mirrored object again that it loses ${when}`, async () => {
      await meanwhile(async () => {
        await zones.run(1_000);
        zones.at('office').lose('ConfigMap', 'settings');
      });
      await zones.until('it is back', () => data('office') !== undefined);
    });
  }

  it('follows any number of recorded deletions, and retains the latest records', async () => {
    const paris = zones.at('paris');
    const many = Array.from({ length: 15 }, (_, index) => `map-${index}`);
    for (const name of many) await paris.create('ConfigMap', name);
    zones.share();
    const left = () => zones.at('office').objects.view.list('ConfigMap', SHOP).length;
    await zones.until('all is there', () => left() === 16);
    zones.ties.cut('paris', 'office');
    for (let index = 0; index < DELETIONS_LIMIT; index += 1) {
      const record = deletionRecordOf({ kind: 'Secret', namespace: SHOP, name: `old-${index}` });
      paris.zone.memory.apply({ compare: [], success: [record.put({ uids: ['old'] })] });
    }
    for (const name of many) await paris.remove('ConfigMap', name);
    paris.zone.memory.compact(revision('paris'));
    zones.ties.heal('paris', 'office');
    await zones.until('they are gone', () => left() === 1);
    for (const zone of ['paris', 'office']) {
      const recorded = () => deletionsIn(zones.at(zone).zone.memory.view, SHOP);
      await zones.until('the oldest are dropped', () => recorded().size === DELETIONS_LIMIT);
      assert.ok(recorded().has('/registry/configmaps/shop/map-0'));
    }
  });

  it('does not replace local objects of the same names until they may be adopted', async () => {
    const [paris, office] = [zones.at('paris'), zones.at('office')];
    await office.create('Namespace', SHOP, {
      metadata: { annotations: { [SHARE_WITH]: 'paris' } },
    });
    await office.create('ConfigMap', 'settings', { data: { mine: 'yes' } });
    await paris.create('ConfigMap', 'other');
    await paris.create('Placement', PLACEMENT_NAME);
    zones.share();
    await zones.until('the home is told', () => finding('office')?.conflicts !== undefined);
    assert.deepEqual(finding('office')?.conflicts, { names: ['ConfigMap settings'], count: 1 });
    assert.equal(office.get('ConfigMap', 'other'), undefined);
    const sentences = federationFindings(viewOf([]), paris.zone.memory.view, [], 0, 0).map(
      ({ sentence }) => sentence,
    );
    assert.deepEqual(sentences, [
      `in namespace ${SHOP}, office mirrors nothing, because it has its own ConfigMap settings`,
    ]);
    await paris.change('Placement', PLACEMENT_NAME, {
      metadata: { annotations: { [ADOPT]: 'office' } },
    });
    await zones.until('it is taken over', () => data('office')?.['a'] === '1');
    await zones.until('the rest came', () => office.get('ConfigMap', 'other') !== undefined);
    await zones.until('the home is told', () => finding('office') === undefined);
  });

  it('is removed from zones that no longer share it, but their data stays', async () => {
    const [paris, office] = [zones.at('paris'), zones.at('office')];
    zones.share();
    await zones.until('all is there', () => data('office') !== undefined);
    zones.share({ zones: ['paris'] });
    await zones.until('the copies are gone', () => data('office') === undefined);
    const namespace = () => office.get('Namespace', SHOP)?.metadata?.deletionTimestamp;
    await zones.until('the namespace ends', () => namespace() !== undefined);
    assert.equal(data('paris')?.['a'], '1');
    assert.equal(paris.get('Namespace', SHOP)?.metadata?.deletionTimestamp, undefined);
  });
});
