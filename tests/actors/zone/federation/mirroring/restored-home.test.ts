// A home zone that was restored from a backup rolls no other zone back without being asked.

import assert from 'node:assert/strict';
import { PLACEMENT_NAME } from '../../../../../actors/kinds/skein/placement.ts';
import { spreadOf } from '../../../../../actors/objects/federation/charter.ts';
import { cursorsPrefix } from '../../../../../actors/objects/federation/mirror-cursors.ts';
import {
  acceptedKey,
  conflictOf,
} from '../../../../../actors/zone/federation/mirroring/mirror-conflict.ts';
import { mirroringDuties } from '../../../../../actors/zone/federation/mirroring/mirroring-duties.ts';
import { pendingRollbacks } from '../../../../../actors/zone/federation/mirroring/rollback.ts';
import { epochKey } from '../../../../../consensus/index.ts';
import { createTiedClusters, SHOP } from './federated-clusters.ts';
import type { TiedCluster, TiedClusters } from './federated-clusters.ts';

describe('a restored home zone', () => {
  let zones: TiedClusters;
  let paris: TiedCluster;
  let office: TiedCluster;
  const stateOf = ({ objects }: TiedCluster): string =>
    objects.view
      .list('ConfigMap', SHOP)
      .map(({ metadata, data }) => `${metadata?.name}=${data?.['version']}`)
      .join();
  const ready = () => paris.get('Placement', PLACEMENT_NAME)?.status?.conditions?.[0];
  const finding = () => conflictOf(office.zone.memory.view, 'office', SHOP);
  const put = ({ zone }: TiedCluster, key: string, value: string) =>
    zone.memory.apply({ compare: [], success: [{ type: 'put', key, value }] });
  /** The home returns in a new epoch, with the differences that `revert` makes. */
  const restore = async (revert: () => Promise<void>): Promise<void> => {
    zones.ties.cut('paris', 'office');
    await revert();
    put(paris, epochKey, String(2 ** 33));
    // The revisions of a backup are lower than those that the office has seen.
    put(office, `${cursorsPrefix}paris`, JSON.stringify({ epoch: 2 ** 32, revision: 10_000 }));
    zones.ties.heal('paris', 'office');
  };
  const restoreOldBackup = async (): Promise<void> => {
    await paris.create('ConfigMap', 'deleted', { data: { version: '1' } });
    const saved = paris.zone.memory.view.get('/registry/configmaps/shop/deleted')!;
    await paris.remove('ConfigMap', 'deleted');
    await zones.run(1_000);
    await restore(async () => {
      await paris.change('ConfigMap', 'changed', { data: { version: '1' } });
      paris.lose('ConfigMap', 'created');
      put(paris, saved.key, saved.value);
    });
    await zones.until('the user is told', () => ready()?.reason === 'Rollback');
  };
  const [OLD, NEW] = ['changed=1,deleted=1', 'changed=2,created=2'];

  beforeEach(async () => {
    zones = await createTiedClusters(1, ['paris', 'office'], mirroringDuties);
    [paris, office] = [zones.at('paris'), zones.at('office')];
    await paris.create('Namespace', SHOP);
    await paris.create('Placement', PLACEMENT_NAME);
    for (const name of ['changed', 'created'])
      await paris.create('ConfigMap', name, { data: { version: '2' } });
    zones.share();
    await zones.until('all is mirrored', () => stateOf(office) === NEW);
    await zones.run(1_000);
  });

  it('changes nothing elsewhere until the user accepts the rollback', async () => {
    await restoreOldBackup();
    assert.match(ready()!.message, /ConfigMap changed, ConfigMap created, ConfigMap deleted/);
    const pending = [{ namespace: SHOP, home: 'paris', zone: 'office' }];
    assert.deepEqual(pendingRollbacks(paris.zone.memory.view), pending);
    zones.ties.cut('paris', 'office');
    await zones.run(1_000);
    zones.ties.heal('paris', 'office');
    await zones.run(40_000);
    assert.equal(stateOf(office), NEW);
    put(office, acceptedKey(SHOP), '');
    await zones.until(
      'it is rolled back',
      () => stateOf(office) === OLD && finding() === undefined,
    );
  });

  it('catches up when the other zone becomes the home', async () => {
    await restoreOldBackup();
    zones.share({ home: 'office' });
    await zones.until(
      'the newer state wins',
      () => stateOf(paris) === NEW && finding() === undefined,
    );
    await zones.run(20_000);
    assert.deepEqual([stateOf(paris), stateOf(office)], [NEW, NEW]);
  });

  it('keeps what was created in it after the restore, when the other zone becomes the home', async () => {
    await restoreOldBackup();
    await paris.create('ConfigMap', 'later', { data: { version: '1' } });
    zones.share({ home: 'office' });
    await zones.until('the newer state wins', () => stateOf(paris) === `${NEW},later=1`);
  });

  it('is mirrored without confirmation when it has lost nothing', async () => {
    await restore(() => Promise.resolve());
    await zones.run(5_000);
    await paris.change('ConfigMap', 'changed', { data: { version: '3' } });
    await zones.until('changes go on', () => stateOf(office) === 'changed=3,created=2');
    assert.equal(finding(), undefined);
  });

  it('does not take the namespace from other zones because its backup has no Placement', async () => {
    await restore(() => paris.remove('Placement', PLACEMENT_NAME));
    await zones.run(60_000);
    assert.deepEqual(spreadOf(paris.zone.memory.view, SHOP)?.among, ['office', 'paris']);
    assert.equal(stateOf(office), NEW);
  });
});
