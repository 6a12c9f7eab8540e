// Geo-replicated volumes in three simulated zones: moves, failover, restarts, and what users are told.

import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { formatBehalf } from '../../../actors/objects/store/write-origin.ts';
import { federationFindings } from '../../../actors/resources/federation/federation-findings.ts';
import { stoppingWith } from '../../../actors/zone/federation/distribution/stopping-workloads.ts';
import { APPS, CLAIMS, claimSpec, PLACEMENTS, workload } from '../zones/shop.ts';
import { ZONES } from '../zones/three-zones.ts';
import { database, geoClaim, openEmptyShop, openGeoShop, type GeoShop } from './geo-shop.ts';

const volumeCounts = ({ zones }: GeoShop): readonly number[] =>
  ZONES.map(
    (zone) =>
      zones
        .of(zone)
        .members()
        .flatMap(({ machine }) => machine.snapshots.volumes()).length,
  );

const refusal = async (shop: GeoShop, zone: string, spec: object): Promise<string> => {
  const result = await shop.settle(shop.ask(zone, 'create', spec));
  return result.ok ? 'accepted' : result.error.message;
};

describe('a database on a geo-replicated volume', () => {
  it('fails over when its zone loses power, keeps the unreplicated writes, and moves back', async () => {
    const shop = await openGeoShop(1, true, 3);
    const { checker, zones, view, peer } = shop;
    await shop.until(
      'paris knows that nothing would stop with aws',
      () => stoppingWith(view('paris'), peer('paris').store.view, 'aws').length === 0,
    );
    await zones.pass(7_000);
    shop.powerOff('aws');
    ok((await shop.writesIn('office')) < 45_000);
    const lostMs = [...checker.lost.values()];
    ok(lostMs.length > 0 && Math.max(...lostMs) - Math.min(...lostMs) <= 11_000);
    const events = view('office').list('Event', 'shop');
    match(
      events.find(({ reason }) => reason === 'FailedOver')?.message ?? '',
      /office took over from aws automatically; at most \d\d s/,
    );
    await shop.until(
      'paris sees the database ready',
      () =>
        view('paris').get('StatefulSet', 'shop', 'db')?.metadata?.annotations?.[
          'skein.dev/runs-in'
        ] === 'office' &&
        view('paris').get('StatefulSet', 'shop', 'db')?.status?.readyReplicas === 1,
    );

    shop.powerOn('aws');
    await shop.until('the lost writes are kept', () => checker.unkept().length === 0);
    await shop.isProtected('AutomaticFailover');
    const { clock } = zones.of('paris').up()[0]!.life.host;
    const findings = federationFindings(
      view('paris'),
      peer('paris').store.view,
      [],
      0,
      clock.wallMs(),
    );
    deepEqual(
      findings.map(({ check, severity }) => `${check} ${severity}`),
      ['replication note', 'takeover fault'],
    );

    const lostBefore = checker.lost.size;
    checker.longestPauseMs();
    await shop.move('aws', false, 'paris');
    await shop.writesIn('aws');
    ok(checker.longestPauseMs() < 6_000);
    await shop.isProtected('AutomaticFailover');
    deepEqual([checker.lost.size, checker.violations], [lostBefore, []]);
    deepEqual(
      ZONES.map((zone) => view(zone).list('Pod', 'shop').length),
      [1, 0, 0],
    );
    deepEqual(
      ZONES.map((zone) => view(zone).get('StatefulSet', 'shop', 'db')?.status?.readyReplicas),
      [1, 1, 1],
    );
    deepEqual(
      ZONES.map((zone) => view(zone).list('PersistentVolumeClaim', 'shop').length),
      [2, 1, 0],
    );
  });

  it('keeps running through a restart of its peer and the loss of another zone, and writes nothing to Raft', async () => {
    const shop = await openGeoShop(2, true);
    const { checker, zones } = shop;
    const [member] = zones.of('aws').members();
    checker.longestPauseMs();
    await shop.settle(zones.of('aws').stop(member!));
    await zones.pass(100_000);
    shop.powerOn('aws');
    await zones.pass(40_000);
    await shop.isProtected('AutomaticFailover');
    const revisions = () => ZONES.map((zone) => shop.peer(zone).store.view.revision());
    const before = revisions();
    await zones.pass(25_000);
    deepEqual(revisions(), before);
    shop.powerOff('office');
    await shop.isProtected('StandbyUnreachable');
    deepEqual([checker.takeovers.size, checker.longestPauseMs() < 500], [0, true]);

    shop.powerOn('office');
    await zones.pass(15_000);
    await shop.isProtected('AutomaticFailover');
    shop.isolate('aws');
    ok((await shop.writesIn('office')) < 45_000);
    deepEqual(checker.violations, []);
  });

  for (const [what, isLost, leastMs, mostMs] of [
    ['its machine is lost, but not its zone', (hasVolume: boolean) => hasVolume, 27_000, 45_000],
    ['its zone stays without a quorum', (hasVolume: boolean) => !hasVolume, 140_000, 190_000],
  ] as const) {
    it(`fails over when ${what}`, async () => {
      const shop = await openGeoShop(9, true, 3);
      const office = shop.zones.of('office');
      await shop.move('office');
      await shop.writesIn('office');
      await shop.isProtected('AutomaticFailover');
      for (const member of office.members())
        if (isLost(member.machine.snapshots.volumes().length > 0)) office.crash(member, 'power');
      const tookMs = await shop.writesIn('aws', mostMs);
      ok(tookMs > leastMs, `${tookMs} ms`);
      shop.powerOn('office');
      await shop.until('the lost writes are kept', () => shop.checker.unkept().length === 0);
      await shop.move('office', false, 'aws');
      await shop.writesIn('office');
      deepEqual(shop.checker.violations, []);
    });
  }

  it('waits for a person without automatic failover, and keeps writing while it is cut off', async () => {
    const shop = await openGeoShop(3, false);
    const { checker, zones } = shop;
    checker.longestPauseMs();
    shop.isolate('aws');
    await zones.pass(60_000);
    ok(checker.longestPauseMs() < 500);
    shop.powerOff('aws');
    zones.heal();
    match(shop.protection('paris')?.message ?? '', /skein move shop --to office --failover/);
    match(await refusal(shop, 'paris', { to: 'office' }), /aws is unreachable.*--failover/);
    match(await refusal(shop, 'paris', { to: 'paris', failover: true }), /the standby is office/);
    match(await refusal(shop, 'paris', { to: 'mars' }), /no zone "mars"/);
    await shop.move('office', true, 'paris');
    await shop.writesIn('office');
    shop.powerOn('aws');
    await shop.until('the lost writes are kept', () => checker.unkept().length === 0);
    deepEqual([checker.violations, shop.writers()?.takeover?.type], [[], 'forced']);
  });

  it('does not take over by itself from a snapshot that is older than maxDataLoss allows', async () => {
    const shop = await openGeoShop(4, true);
    shop.zones.of('aws').members()[0]!.machine.snapshots.faults.brokenSends = 1_000;
    await shop.isProtected('Lagging');
    await shop.zones.pass(10_000);
    shop.powerOff('aws');
    await shop.zones.pass(70_000);
    equal(shop.protection('office')?.reason, 'PrimaryUnreachable');
    await shop.move('office', true);
    await shop.writesIn('office');
    deepEqual(shop.checker.violations, []);
  });

  it("reports an unknown loss after a restart of the standby, whatever the primary's clock says", async () => {
    const shop = await openGeoShop(4, false);
    const { checker, zones } = shop;
    checker.setClock('aws', 3_600_000);
    await zones.pass(15_000);
    shop.powerOff('office');
    await zones.pass(10_000);
    shop.powerOff('aws');
    shop.powerOn('office');
    await zones.pass(15_000);
    const [standby] = (await shop.moveStatus('paris')).standbys;
    equal(standby?.isLagUnknown, true);
    checker.noteLag('office', standby.lagSeconds! * 1_000);
    await shop.move('office', true, 'paris');
    await shop.writesIn('office');
    ok(checker.lost.size > 0);
    deepEqual(checker.violations, []);
    match((await shop.moveStatus('office')).takeover?.message ?? '', /whose age is unknown/);
  });

  it('moves to a third zone, leaves an evacuated zone, grows, and goes with its claim', async () => {
    const shop = await openGeoShop(5, false);
    const { checker, until, view, send } = shop;
    await shop.move('paris');
    await shop.writesIn('paris');
    await until('the office has dropped its replica', () => String(volumeCounts(shop)) === '1,0,1');
    await shop.evacuate('paris');
    await shop.writesIn('aws');
    await until('the office is the standby', () => String(volumeCounts(shop)) === '1,1,0');
    deepEqual([checker.lost.size, checker.violations], [0, []]);

    const claim = view('aws').get('PersistentVolumeClaim', 'shop', 'data-db-0')!;
    const resources = { requests: { storage: '1Gi' } };
    await send('PUT', `${CLAIMS}/data-db-0`, { ...claim, spec: { ...claim.spec, resources } });
    await until(
      'the standby grows',
      () => view('office').list('PersistentVolume')[0]?.spec?.capacity?.['storage'] === '1Gi',
    );
    await send('DELETE', `${APPS}/statefulsets/db`);
    await send('DELETE', `${CLAIMS}/data-db-0`);
    await until('all volumes are gone', () => String(volumeCounts(shop)) === '0,0,0');
    await until(
      'the record is gone',
      () => shop.writers() === undefined && view('aws').list('PersistentVolume').length === 0,
    );
  });

  it('is seen by other zones at once, however often it has moved', async () => {
    const shop = await openGeoShop(10, false);
    for (const zone of ['office', 'aws', 'office', 'aws', 'office']) {
      await shop.move(zone);
      await shop.writesIn(zone);
      const reported = (): string | undefined =>
        shop.peer('paris').store.view.get(`/skein/zones/counts/${zone}/shop/claims/data-db-0`)
          ?.value;
      await shop.until(
        'paris has the report',
        () => /"hasVolume":true/.test(reported() ?? ''),
        2_000,
      );
    }
  });

  it('takes a Deployment along, starts new StatefulSets in the primary zone, and leaves with the namespace', async () => {
    const shop = await openEmptyShop(6, { singleWriters: 'move' });
    const { checker, send, zones } = shop;
    equal(shop.protection()?.reason, 'NoClaims');
    await send('POST', CLAIMS, geoClaim('files'));
    await send(
      'POST',
      `${APPS}/deployments`,
      workload('db', 'files', { strategy: { type: 'Recreate' } }),
    );
    await shop.isProtected('AutomaticFailover');
    const { zone: first, standby: second = '' } = shop.writers()!;
    await shop.writesIn(first);
    await shop.move(second);
    await shop.writesIn(second);
    await send(
      'POST',
      `${APPS}/statefulsets`,
      workload('cache', undefined, { volumeClaimTemplates: [geoClaim('data')] }),
    );
    await shop.until('the cache runs', () => shop.pods(second, 'cache').length === 1);
    await shop.isProtected('AutomaticFailover');
    shop.powerOff(second);
    await shop.writesIn(first);
    await shop.until('the cache runs again', () => shop.pods(first, 'cache').length === 1);
    shop.powerOn(second);
    await zones.pass(30_000);
    await shop.move(second);
    await shop.writesIn(second);
    await send('DELETE', `${PLACEMENTS}/placement`);
    await shop.writesIn(first);
    await shop.until(
      'the other zones have no volumes',
      () => volumeCounts(shop).reduce((a, b) => a + b) === 2,
    );
    deepEqual([checker.violations, checker.writingZone()], [[], first]);
  });

  it('does not start on a new volume while its standby has the data, until a person chooses', async () => {
    const shop = await openGeoShop(8, false);
    const { send, until, view, zones } = shop;
    const { id } = shop.writers()!.claims['data-db-0']!;
    // A restore leaves neither the volume nor its binding.
    const success = [
      'pods/shop/db-0',
      'persistentvolumeclaims/shop/data-db-0',
      `persistentvolumes/${id}`,
    ].map((key) => ({ type: 'delete', key: `/registry/${key}` }) as const);
    const onBehalfOf = formatBehalf({ type: 'leader' });
    await shop.settle(shop.peer('aws').store.transact({ compare: [], success }, { onBehalfOf }));
    await until('the pod is refused', () =>
      view('aws')
        .list('Event', 'shop')
        .some(({ message }) => message?.includes(`replaces-volume=${id}`)),
    );
    const standby = zones.of('office').members()[0]!.machine.snapshots;
    deepEqual([standby.volumes(), shop.pods('aws', 'db')], [[id], []]);
    await send('PATCH', `${CLAIMS}/data-db-0`, {
      metadata: { annotations: { 'skein.dev/replaces-volume': id } },
    });
    await until('the pod runs', () => shop.pods('aws', 'db').length === 1);
    await shop.isProtected('Replicated');
    await until(
      'the standby has the new volume only',
      () => standby.volumes().length === 1 && standby.volumes()[0] !== id,
    );
  });

  it('says why a workload cannot move or fail over, and skips a zone without Btrfs', async () => {
    const shop = await openEmptyShop(7, { singleWriters: 'move' });
    const { send, zones } = shop;
    const [office] = zones.of('office').members();
    office!.machine.snapshots.faults.unsupported = 'install btrfs-progs';
    await shop.settle(zones.of('office').stop(office!));
    shop.powerOn('office');
    await send('POST', `${APPS}/statefulsets`, database({ replicas: 2 }));
    await shop.isProtected('ManualFailover');
    match(shop.protection()?.message ?? '', /standby in paris.*StatefulSet db uses 2 claims/);
    const volumeClaimTemplates = [
      geoClaim('data'),
      { metadata: { name: 'scratch' }, spec: claimSpec },
    ];
    await send(
      'POST',
      `${APPS}/statefulsets`,
      workload('mixed', undefined, { volumeClaimTemplates }),
    );
    await shop.isProtected('CannotMove');
    match(await refusal(shop, 'aws', { to: 'paris' }), /mixed also uses the claim scratch/);
  });
});
