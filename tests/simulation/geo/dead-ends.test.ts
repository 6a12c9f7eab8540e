// Geo-replicated volumes in the states that need a way out: no snapshot, an unfit standby, and a move that fails.

import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict';
import { APPS, CLAIMS } from '../zones/shop.ts';
import { ZONES } from '../zones/three-zones.ts';
import { openEmptyShop, openGeoShop, UNCOPIED_CLAIM } from './geo-shop.ts';

const RBAC = 'rbac.authorization.k8s.io';

describe('a namespace with geo-replicated volumes', () => {
  it('fails over without a new claim, whose pods stay stopped until a person accepts an empty volume', async () => {
    const shop = await openGeoShop(1, true);
    await shop.addUncopiedClaim();
    await shop.isProtected('FirstTransfer');
    shop.powerOff('aws');
    await shop.writesIn('office', 45_000);
    await shop.isProtected('NoData');
    await shop.zones.pass(30_000);
    deepEqual(
      [shop.pods('office', 'uploads'), (await shop.moveStatus('paris')).withoutData],
      [[], [UNCOPIED_CLAIM]],
    );

    const accepted = await shop.settle(
      shop.ask('paris', 'create', { to: 'office', acceptEmpty: [UNCOPIED_CLAIM] }),
    );
    ok(accepted.ok);
    await shop.until('the uploads run', () => shop.pods('office', 'uploads').length === 1);
    shop.powerOn('aws');
    await shop.isProtected('AutomaticFailover');
    deepEqual(shop.checker.violations, []);
  });

  it('refuses a move to a cordoned standby before anything stops', async () => {
    const shop = await openGeoShop(2, false);
    shop.checker.longestPauseMs();
    await shop.cordon('office');
    const started = await shop.settle(shop.ask('aws', 'create', { to: 'office' }));
    match(started.ok ? 'accepted' : started.error.message, /office is not ready.*is cordoned/);
    await shop.isProtected('CannotRun');
    equal(shop.writers()?.move, undefined);
    ok(shop.checker.longestPauseMs() < 500);
  });

  it('moves back if no writer starts in the target', async () => {
    const shop = await openGeoShop(3, false);
    await shop.move('office');
    await shop.until('the writers stop', () => shop.writers()?.move?.stoppedAt !== undefined);
    await shop.cordon('office');
    await shop.until('the office is the primary', () => shop.writers()?.zone === 'office');
    await shop.writesIn('aws');
    deepEqual(
      [shop.writers()?.takeover?.isReturn, shop.checker.lost.size, shop.checker.violations],
      [true, 0, []],
    );
  });

  it('gets no harmful advice from the doctor after a takeover', async () => {
    const shop = await openEmptyShop(4, {}, 3);
    await shop.startDatabase({ isAutomatic: true, primary: 'office' });
    const spec = { selector: { app: 'web' }, ports: [{ port: 80 }] };
    await shop.send('POST', '/api/v1/namespaces/shop/services', {
      metadata: { name: 'web' },
      spec,
    });
    const [dead] = shop.holders('office');
    shop.zones.of('office').crash(dead!, 'power');
    await shop.writesIn('aws');
    await shop.isProtected('CannotRun');
    await shop.until(
      'office has removed the pod of its lost machine',
      () => shop.view('office').get('Pod', 'shop', 'db-0') === undefined,
    );
    for (const zone of ZONES) {
      const findings = JSON.stringify(await shop.doctor(zone));
      match(findings, /aws took over from office/);
      match(findings, /selects no pod/);
      doesNotMatch(findings, /--force|is not replaced|Select the pods|delete pvc/);
    }
  });

  for (const zone of ['office', 'aws']) {
    it(`loses both copies of a StatefulSet's claim that is deleted in the ${zone === 'aws' ? 'standby' : 'primary'} zone`, async () => {
      const shop = await openGeoShop(5, false);
      // As `skein spread` does it.
      await shop.send('POST', `/apis/${RBAC}/v1/namespaces/shop/rolebindings`, {
        metadata: { name: 'zone-administrators' },
        roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: 'admin' },
        subjects: ZONES.map((one) => ({
          apiGroup: RBAC,
          kind: 'Group',
          name: `zone:${one}:system:masters`,
        })),
      });
      await shop.move('office');
      await shop.writesIn('office');
      await shop.isProtected('Replicated');
      await shop.send('DELETE', `${APPS}/statefulsets/db`, undefined, zone);
      await shop.send('DELETE', `${CLAIMS}/data-db-0`, undefined, zone);
      await shop.until('all volumes are gone', () => ZONES.flatMap(shop.holders).length === 0);
      deepEqual(
        ZONES.flatMap((one) => shop.view(one).list('PersistentVolumeClaim', 'shop')),
        [],
      );
    });
  }
});
