// A spread does not reach another zone's own namespace of the same name, whatever the charter says.

import assert from 'node:assert/strict';
import { ADOPT, PLACEMENT_NAME } from '../../../../../actors/kinds/skein/placement.ts';
import { spreadZonesOf } from '../../../../../actors/api/all-zones/zone-scope.ts';
import {
  charterOf,
  charterRecord,
  spreadOf,
  type PrimaryRecord,
} from '../../../../../actors/objects/federation/charter.ts';
import { holdsHome } from '../../../../../actors/objects/federation/home-zone.ts';
import { primaryOf } from '../../../../../actors/objects/federation/primary-record.ts';
import { SHARE_WITH } from '../../../../../actors/objects/federation/private-namespaces.ts';
import {
  moveHomesFrom,
  withoutZone,
} from '../../../../../actors/zone/federation/charter/home-failover.ts';
import { stepOf } from '../../../../../actors/zone/federation/mirroring/mirror-step.ts';
import { SECURITY_FLOOR } from '../../../../../actors/zone/federation/mirroring/security-floor.ts';
import { planSpread } from '../../../../../actors/zone/federation/mirroring/spreading.ts';
import { testCharter } from '../../../objects/stored-values.ts';
import {
  createTiedClusters,
  SHOP,
  type TiedCluster,
  type TiedClusters,
} from './federated-clusters.ts';
import { spreadEvidence } from '../../../objects/federation/spread-evidence.ts';

const ENFORCE = 'pod-security.kubernetes.io/enforce';
/** Longer than any retry of mirroring. */
const SETTLE_MS = 20_000;
const writers: PrimaryRecord = { zone: 'home', standby: 'paris', claims: {}, statefulSets: ['db'] };

describe('a private namespace', () => {
  let zones: TiedClusters;
  let home: TiedCluster;
  let paris: TiedCluster;
  const records = () => paris.zone.memory.view;
  const metadata = () => paris.get('Namespace', SHOP)!.metadata!;
  const owner = () => paris.get('ConfigMap', 'settings')?.data?.['of'];
  const offer = (zone: string) =>
    paris.change('Namespace', SHOP, { metadata: { annotations: { [SHARE_WITH]: zone } } });

  async function createOwn(): Promise<void> {
    await paris.create('Namespace', SHOP, { metadata: { labels: { [ENFORCE]: 'baseline' } } });
    await paris.create('ConfigMap', 'settings', { data: { of: 'paris' } });
  }

  async function assertUntouched(): Promise<void> {
    await zones.run(SETTLE_MS);
    assert.equal(spreadOf(records(), SHOP), undefined);
    assert.equal(owner(), 'paris');
    assert.equal(paris.get('Placement', PLACEMENT_NAME), undefined);
    assert.equal(metadata().labels?.[ENFORCE], 'baseline');
    assert.equal(metadata().deletionTimestamp, undefined);
  }

  beforeEach(async () => {
    zones = await createTiedClusters(1, ['home', 'paris']);
    [home, paris] = [zones.at('home'), zones.at('paris')];
    await home.create('Namespace', SHOP, { metadata: { annotations: { [SHARE_WITH]: 'home' } } });
    await home.create('ConfigMap', 'settings', { data: { of: 'home' } });
    await home.create('Placement', PLACEMENT_NAME, {
      metadata: { annotations: { [ADOPT]: 'paris' } },
    });
  });

  it('is not overwritten, deleted, stopped or routed by a spread that adopts it', async () => {
    await createOwn();
    await offer('london');
    zones.share({ writers });
    await assertUntouched();
    assert.equal(primaryOf(records(), SHOP), undefined);
    const view = {
      scope: 'all',
      self: 'paris',
      charter: charterOf(records())!,
      records: records(),
    } as const;
    assert.equal(spreadZonesOf(view, SHOP), undefined);
    assert.deepEqual(planSpread(paris.objects.view, records(), SHOP), {
      type: 'refuse',
      isRefused: true,
    });
    await home.remove('Namespace', SHOP);
    await assertUntouched();
  });

  it('is protected if it is created after the spread has begun', async () => {
    zones.ties.cut('home', 'paris');
    zones.share();
    await createOwn();
    const key = `/registry/namespaces/${SHOP}`;
    const here = {
      teller: 'home',
      view: paris.objects.view,
      records: records(),
      nowMs: 0,
      isAdopting: true,
    };
    const change = { key, revision: 1, value: home.zone.memory.view.get(key)!.value };
    assert.equal(typeof stepOf(here, change), 'string');
    zones.ties.heal('home', 'paris');
    await assertUntouched();
  });

  it('is not published by a charter that names its zone as the home zone', async () => {
    await createOwn();
    zones.share();
    await zones.run(1_000);
    const shop = { home: 'paris', term: 9, refusedBy: ['paris'] };
    const charter = { ...charterOf(records())!, version: 9, namespaces: { shop } };
    for (const { zone } of [home, paris])
      zone.memory.apply({ compare: [], success: [charterRecord.put(charter)] });
    await assertUntouched();
    assert.equal(holdsHome(records(), SHOP), 'no');
    assert.equal(home.get('ConfigMap', 'settings')?.data?.['of'], 'home');
    assert.equal(planSpread(paris.objects.view, records(), SHOP).type, 'done');
  });

  it('never gets the home zone by a failover or a removal', () => {
    const shop = { home: 'home', term: 1, refusedBy: ['paris'], writers };
    const charter = testCharter({ zones: { home: {}, paris: {} }, namespaces: { shop } });
    const progress = { home: { epoch: 1, revision: 9, namespaces: [SHOP] } };
    const followers = { followed: new Map([['paris', progress]]) };
    assert.equal(
      moveHomesFrom({ lost: new Set(['home']) }, charter, followers)[SHOP]?.home,
      'home',
    );
    assert.deepEqual(withoutZone(charter, 'home', followers).namespaces, {});
  });

  it('joins the spread once it is offered to the home zone, and keeps its Pod Security level', async () => {
    await createOwn();
    zones.share();
    await assertUntouched();
    await offer('home');
    await zones.until('it is adopted', () => owner() === 'home');
    assert.deepEqual(metadata().annotations, { [SECURITY_FLOOR]: 'baseline' });
    assert.equal(metadata().labels?.[ENFORCE], 'baseline');
    for (const [level, enforced] of [
      ['restricted', 'restricted'],
      ['privileged', 'baseline'],
    ] as const) {
      const labels = { [ENFORCE]: level, [`${ENFORCE}-version`]: 'v1.0', level };
      await home.change('Namespace', SHOP, {
        metadata: { labels, annotations: { [SECURITY_FLOOR]: level } },
      });
      await zones.until('the labels are mirrored', () => metadata().labels?.['level'] === level);
      assert.equal(metadata().labels?.[ENFORCE], enforced);
      assert.equal(metadata().labels?.[`${ENFORCE}-version`], undefined);
    }
  });

  it('is what a spread leaves behind, and the offer was for that spread only', async () => {
    await createOwn();
    await offer('home');
    zones.share();
    await zones.until('it is adopted', () => paris.get('Placement', PLACEMENT_NAME) !== undefined);
    zones.share({}, []);
    await zones.until('it has left', () => paris.get('Placement', PLACEMENT_NAME) === undefined);
    await paris.change('ConfigMap', 'settings', { data: { of: 'paris' } });
    zones.share();
    await assertUntouched();
  });

  it('is not a mirror that 0.5.0 has adopted, which has its origin and no annotation', async () => {
    await createOwn();
    paris.zone.memory.apply({ compare: [], success: [spreadEvidence(SHOP, 'paris', 'home')] });
    zones.share();
    await zones.until('it is mirrored', () => owner() === 'home');
  });

  it('is every kube-* namespace', () => {
    zones.share({}, ['kube-system']);
    for (const { zone } of [home, paris])
      assert.equal(spreadOf(zone.memory.view, 'kube-system'), undefined);
  });
});
