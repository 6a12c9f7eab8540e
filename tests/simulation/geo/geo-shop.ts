// Three simulated zones with a database on a geo-replicated volume, which writes numbered records while it runs.

import assert from 'node:assert/strict';
import { charterOf, type PrimaryRecord } from '../../../actors/objects/federation/charter.ts';
import { protectionOf } from '../../../actors/objects/federation/writer-status.ts';
import { primaryIn } from '../../../actors/objects/federation/primary-record.ts';
import { GEO_CLASS } from '../../../actors/objects/storage/geo-volumes.ts';
import { moveResource } from '../../../actors/resources/federation/move-resource.ts';
import type { ExtraReply, ExtraRequest } from '../../../actors/api/extra-resources.ts';
import type { Move } from '../../../cli/commands/move.ts';
import { unwrap } from '../../../runtime/index.ts';
import { APPS, claimSpec, PLACEMENTS, workload } from '../zones/shop.ts';
import { openThreeZones, ZONES } from '../zones/three-zones.ts';
import { checkWrites } from './write-checker.ts';

export const geoClaim = (name: string) => ({
  metadata: { name },
  spec: { ...claimSpec, storageClassName: GEO_CLASS },
});

/** It ignores the stop signal, so it writes until it is killed. */
export function database(spec: object = {}) {
  const set = workload('db', undefined, { volumeClaimTemplates: [geoClaim('data')], ...spec });
  const containers = [{ name: 'main', image: 'none', command: ['simulate', 'stubborn'] }];
  Object.assign(set.spec.template.spec, { containers, terminationGracePeriodSeconds: 3 });
  return set;
}

export type GeoShop = Awaited<ReturnType<typeof openEmptyShop>>;

/** The office has so many peers. No workload runs yet. */
export async function openEmptyShop(seed: number, spec: object, officePeers = 1) {
  const shop = await openThreeZones(seed, spec, officePeers, true);
  const { zones, peer, until, settle, view } = shop;
  const upZones = (): readonly string[] => ZONES.filter((zone) => zones.of(zone).up().length > 0);
  /** The record in the newest charter that any running peer knows. */
  const primary = (): PrimaryRecord | undefined => {
    const charters = upZones().map((zone) => charterOf(peer(zone).store.view)!);
    return primaryIn(charters.sort((a, b) => b.version - a.version)[0], 'shop');
  };
  const checker = checkWrites(zones, primary, (zone, pod) => {
    const { volumes = [] } = view(zone).get('Pod', 'shop', pod)!.spec!;
    const { claimName } = volumes.flatMap((one) => one.persistentVolumeClaim ?? [])[0]!;
    return view(zone).get('PersistentVolumeClaim', 'shop', claimName)!.spec!.volumeName!;
  });
  const protection = (zone = primary()?.zone ?? 'aws') =>
    protectionOf(view(zone), peer(zone).store.view, 'shop');
  /** Simulated peers have no HTTP server for their own resources, so this calls the handler. */
  const ask = (zone: string, verb: 'get' | 'create', spec?: object) => {
    const { host, peer: one } = zones.of(zone).up()[0]!.life;
    const request = { verb, name: 'shop', body: { metadata: { name: 'shop' }, spec } };
    return moveResource(one, host.clock).handler(request as unknown as ExtraRequest);
  };
  await until('the class exists', () =>
    ZONES.every((zone) => shop.view(zone).get('StorageClass', '', GEO_CLASS) !== undefined),
  );
  return {
    ...shop,
    checker,
    writers: primary,
    protection,
    upZones,
    ask,
    /** The status that `skein move` shows in this zone. */
    moveStatus: async (zone: string): Promise<Move['status']> =>
      ((unwrap(await settle(ask(zone, 'get'))) as ExtraReply).body as Move).status,
    isolate: (zone: string) =>
      ZONES.filter((one) => one !== zone).forEach((one) => zones.cut(zone, one)),
    setPlacement: (change: object) =>
      shop.send('PATCH', `${PLACEMENTS}/placement`, { spec: change }),
    move: async (to: string, failover = false, from = to): Promise<void> => {
      const started = await settle(ask(from, 'create', { to, failover }));
      assert.ok(started.ok, started.ok ? '' : started.error.message);
    },
    /** Resolves with the time until the database writes in this zone. */
    writesIn: (zone: string, limitMs?: number) =>
      until(`the database writes in ${zone}`, () => checker.writingZone() === zone, limitMs),
    isProtected: (reason: string, limitMs?: number) =>
      until(`the protection is ${reason}`, () => protection()?.reason === reason, limitMs).catch(
        (error: Error) => assert.fail(`${error.message}, but ${protection()?.message}`),
      ),
  };
}

/** The database runs in aws, and its standby is the office. */
export async function openGeoShop(
  seed: number,
  isAutomatic: boolean,
  officePeers = 1,
): Promise<GeoShop> {
  const shop = await openEmptyShop(seed, isAutomatic ? { singleWriters: 'move' } : {}, officePeers);
  await shop.send('POST', `${APPS}/statefulsets`, database());
  await shop.writesIn('aws');
  await shop.isProtected(isAutomatic ? 'AutomaticFailover' : 'Replicated');
  return shop;
}
