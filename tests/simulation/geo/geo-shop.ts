// Three simulated zones with a database on a geo-replicated volume, which writes numbered records while it runs.

import assert from 'node:assert/strict';
import { charterOf, type PrimaryRecord } from '../../../actors/objects/federation/charter.ts';
import { protectionOf } from '../../../actors/objects/federation/writer-status.ts';
import { primaryIn } from '../../../actors/objects/federation/primary-record.ts';
import { GEO_CLASS } from '../../../actors/objects/storage/geo-volumes.ts';
import { zoneChanges } from '../../../actors/resources/federation/zone-change-resource.ts';
import type { ExtraReply, ExtraRequest, ExtraVerb } from '../../../actors/api/extra-resources.ts';
import type { Diagnosis } from '../../../actors/node/health/diagnosis.ts';
import type { CheckResult } from '../../../actors/objects/health/finding.ts';
import { unwrap } from '../../../runtime/index.ts';
import type { Member } from '../cluster.ts';
import { APPS, CLAIMS, claimSpec, PLACEMENTS, workload } from '../zones/shop.ts';
import { openThreeZones, ZONES } from '../zones/three-zones.ts';
import { checkWrites } from './write-checker.ts';
import type { Move } from '../../../actors/index.ts';

export const UNCOPIED_CLAIM = 'data-uploads-0';

export const geoClaim = (name: string) => ({
  metadata: { name },
  spec: { ...claimSpec, storageClassName: GEO_CLASS },
});

/** A StatefulSet's claim belongs to one zone. A Deployment's claim, as Compose creates it, is mirrored to all. */
export type WorkloadShape = 'StatefulSet' | 'Deployment';

/** Storms alternate between the shapes. */
const shapeOfSeed = (seed: number): WorkloadShape =>
  seed % 2 === 1 ? 'StatefulSet' : 'Deployment';

/** It ignores the stop signal, so it writes until it is killed. */
export function database(spec: object = {}, shape: WorkloadShape = 'StatefulSet') {
  const set =
    shape === 'StatefulSet'
      ? workload('db', undefined, { volumeClaimTemplates: [geoClaim('data')], ...spec })
      : workload('db', 'data', { strategy: { type: 'Recreate' }, ...spec });
  const resources = { requests: { cpu: '200m' } };
  const containers = [
    { name: 'main', image: 'none', command: ['simulate', 'stubborn'], resources },
  ];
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
  const handle = async (
    zone: string,
    plural: string,
    verb: ExtraVerb,
    name: string,
    spec?: object,
  ) => {
    const resources = [...peer(zone).resources, zoneChanges(peer(zone))];
    const body = { metadata: { name }, spec };
    const request = { verb, name, body, query: new URLSearchParams(), may: () => true };
    return resources
      .find((one) => one.plural === plural)!
      .handler(request as unknown as ExtraRequest);
  };
  const ask = (zone: string, verb: 'get' | 'create', spec?: object) =>
    handle(zone, 'moves', verb, 'shop', spec);
  const statusOf = async <T>(zone: string, plural: string, name: string): Promise<T> => {
    const { body } = unwrap(await settle(handle(zone, plural, 'get', name))) as ExtraReply;
    return (body as { readonly status: T }).status;
  };
  await until('the class exists', () =>
    ZONES.every((zone) => shop.view(zone).get('StorageClass', '', GEO_CLASS) !== undefined),
  );
  const steps = {
    ...shop,
    checker,
    writers: primary,
    protection,
    upZones,
    ask,
    /** The status that `skein move` shows in this zone. */
    moveStatus: (zone: string) => statusOf<Move['status']>(zone, 'moves', 'shop'),
    handle,
    statusOf,
    /** The findings of `skein doctor` in this zone. */
    doctor: async (zone: string): Promise<readonly CheckResult[]> =>
      (await statusOf<Diagnosis>(zone, 'diagnoses', 'cluster')).findings.filter(
        // Simulated peers have no membership records, so every machine with the only copy of a claim seems removed.
        ({ sentence, peers }) =>
          !sentence.includes('which was removed') ||
          (sentence.includes('data-db-0') &&
            !zones
              .of(zone)
              .up()
              .some(({ name }) => peers.includes(name))),
      ),
    /** The machines of the zone that have a geo-replicated volume. */
    holders: (zone: string): readonly Member[] =>
      zones
        .of(zone)
        .members()
        .filter(({ machine }) => machine.snapshots.volumes().length > 0),
    /** Cordons all nodes of the zone. */
    cordon: async (zone: string): Promise<void> => {
      for (const { metadata } of view(zone).list('Node'))
        await shop.send(
          'PATCH',
          `/api/v1/nodes/${metadata.name}`,
          { spec: { unschedulable: true } },
          zone,
        );
    },
    /** Adds the StatefulSet `uploads`, whose claim's first transfer never ends. */
    addUncopiedClaim: async (): Promise<void> => {
      const { zone } = primary()!;
      for (const { machine } of zones.of(zone).members())
        machine.snapshots.faults.breaksFullSends = true;
      const uploads = workload('uploads', undefined, { volumeClaimTemplates: [geoClaim('data')] });
      await shop.send('POST', `${APPS}/statefulsets`, uploads);
      await until(
        'the uploads run on a listed claim',
        () => shop.pods(zone, 'uploads').length === 1 && UNCOPIED_CLAIM in primary()!.claims,
      );
    },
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
  return {
    ...steps,
    /** Resolves once the database writes in the zone and has a standby. */
    startDatabase: async (wanted: {
      readonly isAutomatic: boolean;
      readonly primary: string;
    }): Promise<void> => {
      const reason = wanted.isAutomatic ? 'AutomaticFailover' : 'Replicated';
      if (wanted.isAutomatic) await steps.setPlacement({ singleWriters: 'move' });
      await shop.send('POST', `${APPS}/statefulsets`, database());
      await steps.isProtected(reason);
      if (wanted.primary !== 'aws') await steps.move(wanted.primary);
      await steps.writesIn(wanted.primary);
      await steps.isProtected(reason);
    },
  };
}

/** The shop of a storm, with automatic failover. */
export const openStormShop = (seed: number, shape = shapeOfSeed(seed)): Promise<GeoShop> =>
  openGeoShop(seed, true, 1, shape);

/** Whether the database's claim exists in the primary zone, and is not Terminating. */
export function hasClaim(shop: GeoShop): boolean {
  const { zone = '', claims = {} } = shop.writers() ?? {};
  const [name = ''] = Object.keys(claims);
  const claim = shop.view(zone).get('PersistentVolumeClaim', 'shop', name);
  return claim !== undefined && claim.metadata.deletionTimestamp === undefined;
}

/** The database runs in aws, and its standby is the office. */
export async function openGeoShop(
  seed: number,
  isAutomatic: boolean,
  officePeers = 1,
  shape: WorkloadShape = 'StatefulSet',
): Promise<GeoShop> {
  const shop = await openEmptyShop(seed, isAutomatic ? { singleWriters: 'move' } : {}, officePeers);
  if (shape === 'Deployment') await shop.send('POST', CLAIMS, geoClaim('data'));
  await shop.send('POST', `${APPS}/${shape.toLowerCase()}s`, database({}, shape));
  await shop.writesIn('aws');
  await shop.isProtected(isAutomatic ? 'AutomaticFailover' : 'Replicated');
  return shop;
}
