// The claim of a Deployment, which all zones share, outlasts a zone that loses it or deletes it for no user.

import assert from 'node:assert/strict';
import type { Stored } from '../../../actors/kinds/kinds.ts';
import { spreadOf } from '../../../actors/objects/federation/charter.ts';
import { originKey } from '../../../actors/objects/federation/mirror-origins.ts';
import { administratorsOf } from '../../../actors/objects/federation/zone-administrators.ts';
import { isEnding } from '../../../actors/objects/finalizers.ts';
import { formatBehalf } from '../../../actors/objects/store/write-origin.ts';
import type { Operation } from '../../../consensus/index.ts';
import { unwrap } from '../../../runtime/index.ts';
import { APPS, CLAIMS, workload } from '../zones/shop.ts';
import { ZONES } from '../zones/three-zones.ts';
import { geoClaim, openEmptyShop, type GeoShop } from './geo-shop.ts';

const CLAIM_KEY = '/registry/persistentvolumeclaims/shop/data';
const apiGroup = 'rbac.authorization.k8s.io';

describe("a Deployment's geo-replicated claim", () => {
  let shop: GeoShop;
  const claimIn = (zone: string): Stored<'PersistentVolumeClaim'> | undefined =>
    shop.view(zone).get('PersistentVolumeClaim', 'shop', 'data');
  const isEverywhere = (): boolean =>
    shop.upZones().every((zone) => claimIn(zone) !== undefined && !isEnding(claimIn(zone)!));
  /** Writes past the API and every controller, as a fault would. */
  const corrupt = async (zone: string, ...success: Operation[]): Promise<void> => {
    const onBehalfOf = formatBehalf({ type: 'leader' });
    unwrap(
      await shop.settle(shop.peer(zone).store.transact({ compare: [], success }, { onBehalfOf })),
    );
  };
  const remove = (key: string): Operation => ({ type: 'delete', key });
  const createClaim = (zone = 'aws') => shop.send('POST', CLAIMS, geoClaim('data'), zone);
  const restartsWithAllWrites = async (zone: string): Promise<void> => {
    const [{ metadata }] = shop.pods(zone, 'db') as [Stored<'Pod'>];
    await shop.send('DELETE', `/api/v1/namespaces/shop/pods/${metadata.name}`, undefined, zone);
    await shop.until('the pod is gone', () => !shop.view(zone).getByUid('Pod', metadata.uid));
    await shop.until('its successor runs', () => shop.pods(zone, 'db').length === 1);
    await shop.writesIn(zone);
    assert.deepEqual([shop.checker.violations, shop.checker.lost.size], [[], 0]);
    assert.ok(isEverywhere());
  };

  /** The home zone is aws, and the database runs in the office. */
  beforeEach(async () => {
    shop = await openEmptyShop(1, {});
    await shop.send('POST', `/apis/${apiGroup}/v1/namespaces/shop/rolebindings`, {
      metadata: { name: 'zone-administrators' },
      roleRef: { apiGroup, kind: 'ClusterRole', name: 'admin' },
      subjects: ZONES.map((zone) => ({ apiGroup, kind: 'Group', name: administratorsOf(zone) })),
    });
    await createClaim();
    const database = workload('db', 'data', { strategy: { type: 'Recreate' } });
    await shop.send('POST', `${APPS}/deployments`, database);
    await shop.isProtected('Replicated');
    if (shop.writers()!.zone !== 'office') await shop.move('office');
    await shop.writesIn('office');
    await shop.isProtected('Replicated');
  });

  it('returns to a new home zone that never had it, and so does its Deployment', async () => {
    // The zone that has mirrored furthest becomes the home zone, which after this pause is the office.
    await shop.zones.pass(2_500);
    await shop.evacuate('aws');
    const home = (): string | undefined => spreadOf(shop.peer('paris').store.view, 'shop')?.home;
    await shop.until('the home zone has moved', () => home() !== 'aws');
    await shop.until('paris is the standby', () => shop.writers()!.standby === 'paris');
    assert.equal(home(), 'office');
    await shop.isProtected('Replicated');
    const keys = [CLAIM_KEY, '/registry/deployments/shop/db'];
    await corrupt('paris', ...[...keys, ...keys.map(originKey)].map(remove));
    await shop.evacuate('office');
    await shop.until('paris is the home zone', () => home() === 'paris');
    await shop.writesIn('paris');
    await shop.until('the pod is ready', () => shop.pods('paris', 'db').length === 1);
    await restartsWithAllWrites('paris');
  });

  it('stays when a cut-off home zone has deleted it, while the database went on writing', async () => {
    shop.isolate('aws');
    await shop.until(
      'the home zone has moved',
      () => spreadOf(shop.peer('office').store.view, 'shop')?.home !== 'aws',
    );
    await shop.send('DELETE', `${APPS}/deployments/db`);
    await shop.send('DELETE', `${CLAIMS}/data`);
    await shop.until('aws lacks the claim', () => claimIn('aws') === undefined);
    shop.zones.heal();
    const database = (): unknown => shop.view('office').get('Deployment', 'shop', 'db');
    await shop.until("the Deployment's deletion is replayed", () => database() === undefined);
    await shop.zones.pass(20_000);
    assert.ok(isEverywhere());
    assert.equal(shop.holders('office').length, 1);
  });

  it('is rescued while it is Terminating, as the upgrade guide says', async () => {
    await shop.send('DELETE', `${CLAIMS}/data`);
    await shop.until('the claim is Terminating', () => isEnding(claimIn('office')!));
    const volume = `/api/v1/persistentvolumes/${claimIn('office')!.spec!.volumeName}`;
    await shop.send('PATCH', volume, { spec: { claimRef: { uid: null } } }, 'office');
    await shop.until('the home zone lacks the claim', () => claimIn('aws') === undefined);
    await createClaim();
    await restartsWithAllWrites('office');
  });

  it('may be created after its Deployment, although failover is automatic', async () => {
    await shop.setPlacement({ singleWriters: 'move' });
    await shop.isProtected('AutomaticFailover');
    await shop.evacuate('aws');
    await shop.send(
      'POST',
      `${APPS}/deployments`,
      workload('files', 'files', { replicas: 1 }),
      'office',
    );
    await shop.until('a pod waits', () =>
      shop
        .view('office')
        .list('Pod', 'shop')
        .some(({ metadata }) => metadata.name.startsWith('files-')),
    );
    await shop.send('POST', CLAIMS, geoClaim('files'), 'office');
    await shop.until('it runs', () => shop.pods('office', 'files').length === 1);
  });

  it('goes with all its volumes when a user deletes it', async () => {
    await shop.send('DELETE', `${APPS}/deployments/db`, undefined, 'paris');
    await shop.send('DELETE', `${CLAIMS}/data`, undefined, 'paris');
    await shop.until('nothing is left', () =>
      ZONES.every((zone) => claimIn(zone) === undefined && shop.holders(zone).length === 0),
    );
  });
});
