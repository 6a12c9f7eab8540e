// Decides which writes belong to another zone: those of objects in a spread namespace with a remote home zone.

import { isObject } from '../../../runtime/index.ts';
import {
  unchangedKey,
  type Compare,
  type Operation,
  type StoreView,
} from '../../../consensus/index.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import { objectKey, storeKey } from '../../objects/store/object-keys.ts';
import {
  isMirrorable,
  isOptionalKind,
  mirrorModeOf,
  RUNS_ONCE,
} from '../../objects/federation/mirrored-kinds.ts';
import { charterKey, ownZone, spreadOf, type Spread } from '../../objects/federation/charter.ts';
import { handoverKey, holdsHome } from '../../objects/federation/home-zone.ts';
import { isRunOfFollowingCronJob } from '../../objects/federation/job-assignments.ts';
import {
  formatOrigin,
  originKey,
  originOf,
  readOrigin,
} from '../../objects/federation/mirror-origins.ts';
import { areWritersStopped } from '../../objects/federation/move-phases.ts';
import { isEnding } from '../../objects/finalizers.ts';
import { mirrorModeIn } from '../../objects/federation/optional-kinds.ts';
import type { ObjectWrite } from '../../objects/objects.ts';
import type { Exchange } from '../exchange.ts';
import type { ApiOptions } from '../options.ts';
import { decodeObject } from '../request/body.ts';
import type { ResourceRoute, Route, Verb } from '../request/route.ts';
import { StatusError, unavailable } from '../status.ts';
import type { RemoteOrigin } from './remote-identifiers.ts';
import { isPerson } from './remote-user.ts';
import { primaryOf, replicatedClaim } from '../../objects/federation/primary-record.ts';
import { hasOriginals } from '../../objects/federation/originals.ts';

const READS: ReadonlySet<Verb> = new Set<Verb>(['get', 'list', 'watch']);

/** The mirror of a namespace outlasts this zone's part in it for a moment. A write would be removed with the mirror. */
const isBeingLeft = (records: StoreView, name: string): boolean =>
  readOrigin(records, storeKey({ kind: 'Namespace', namespace: '', name })) !== undefined;

/**
 * How this zone shares what the request writes; undefined for reads, and for objects that are local to each zone.
 * Throws 503 while the namespace is being handed over to another zone.
 */
function spreadOfWrite(
  { store, objects }: Pick<ApiOptions, 'objects' | 'store'>,
  { verb, group, version, plural, namespace, name, subresource }: ResourceRoute,
): Spread | undefined {
  if (READS.has(verb)) return undefined;
  const kind = objects.view.kinds().at(group, version, plural)?.id;
  const shared = kind === 'Namespace' ? name : namespace;
  // Each zone has a status of its own, and signs its own tokens.
  if (kind === undefined || (subresource !== '' && subresource !== 'scale')) return undefined;
  const spread = spreadOf(store.view, shared);
  const isLeft = spread === undefined && isBeingLeft(store.view, shared);
  if (isLeft && mirrorModeOf(kind) !== 'own' && !verb.startsWith('delete'))
    throw unavailable(
      `this zone is leaving namespace ${shared}: nothing was changed, use its home zone`,
    );
  if (mirrorModeIn(store.view, kind, shared) === 'own') return undefined;
  if (spread?.isHome === true && holdsHome(store.view, shared) === 'no') {
    throw unavailable(
      `namespace ${shared} is moving to another zone: nothing was changed, try again`,
    );
  }
  return spread;
}

/**
 * The primary zone, for the deletion of a replicated claim that a StatefulSet has created. Each zone has its own object
 * for such a claim, and only the primary's stands for the data.
 */
function primaryOfDeletion(
  { store, objects }: Pick<ApiOptions, 'objects' | 'store'>,
  { verb, group, plural, namespace, name }: ResourceRoute,
): string | undefined {
  if (verb !== 'delete' || group !== '' || plural !== 'persistentvolumeclaims') return undefined;
  const primary = primaryOf(store.view, namespace);
  const id = replicatedClaim(primary, name)?.id;
  const claim = objects.view.get('PersistentVolumeClaim', namespace, name);
  // After a restore, a claim may have another volume than the replicated one.
  const isOther =
    claim !== undefined &&
    (isMirrorable('PersistentVolumeClaim', claim) || (claim.spec?.volumeName ?? id) !== id);
  return id === undefined || isOther ? undefined : primary!.zone;
}

/** Refuses to delete a StatefulSet's claim in its primary zone, if that would leave its volume behind. */
function checkClaimDeletion(
  { store, objects }: ApiOptions,
  { namespace, name }: ResourceRoute,
): void {
  const primary = primaryOf(store.view, namespace)!;
  const listed = replicatedClaim(primary, name)!;
  const claim = objects.view.get('PersistentVolumeClaim', namespace, name);
  if (claim !== undefined && !isEnding(claim) && areWritersStopped(primary))
    throw unavailable(
      `the volumes of namespace ${namespace} are moving to another zone: nothing was changed, try again`,
    );
  const { claimRef } = objects.view.get('PersistentVolume', '', listed.id)?.spec ?? {};
  const isReserved = claimRef !== undefined && claimRef.uid === undefined;
  if (claim !== undefined || !isReserved || listed.claimUid !== undefined) return;
  const why = `claim ${name} has had no pod since its data moved to zone ${primary.zone}. To delete the data, start its pod first, or run: skein delete pv ${listed.id} --zone ${primary.zone}`;
  throw new StatusError(409, 'Conflict', why, {});
}

/** The remote zone that must perform this write, usually the home zone; undefined if the local zone performs it. */
export function homeOfWrite(exchange: Exchange): string | undefined {
  const { gateway, route, request } = exchange;
  if (gateway.federation === undefined) return undefined;
  const primary = primaryOfDeletion(gateway, route);
  const isPrimary = primary !== undefined && primary === ownZone(gateway.store.view);
  if (isPrimary) checkClaimDeletion(gateway, route);
  if (isPrimary || request.remoteOrigin !== undefined) return undefined;
  if (primary !== undefined) return primary;
  const spread = spreadOfWrite(gateway, route);
  if (spread === undefined || spread.isHome) return undefined;
  return isOwn(exchange) ? undefined : spread.home;
}

/** Refuses forwarded writes, except those of shared objects whose home zone is this zone. Throws 403. */
export function checkRemoteWrite(gateway: ApiOptions, route: Route, { zone }: RemoteOrigin): void {
  const spread = route.type === 'resource' ? spreadOfWrite(gateway, route) : undefined;
  const isPrimary = route.type === 'resource' && primaryOfDeletion(gateway, route) === spread?.self;
  if (spread !== undefined && (spread.isHome || isPrimary) && spread.among.includes(zone)) return;
  const why = `this zone does not accept this write from zone ${zone}: the namespace has another home zone now, or is not spread to that zone`;
  throw new StatusError(403, 'Forbidden', why, {});
}

/**
 * The comparisons that a write needs: this zone must still be the namespace's home zone. A write after a handover would
 * be lost. Throws 503.
 */
export function heldHome(exchange: Exchange): readonly Compare[] {
  const { view } = exchange.gateway.store;
  const spread = spreadOfWrite(exchange.gateway, exchange.route);
  if (spread === undefined) return [];
  if (!spread.isHome) {
    if (isOwn(exchange) || primaryOfDeletion(exchange.gateway, exchange.route) === spread.self)
      return [];
    throw unavailable(`the home zone is now ${spread.home}: nothing was changed, try again`);
  }
  return [charterKey, handoverKey].map((key) => unchangedKey(view, key));
}

/** Records that another zone runs the workload whose creation that zone replays. */
export function remoteStart(
  { request }: Exchange,
  [first]: readonly ObjectWrite[],
): readonly Operation[] {
  const { zone = '', isStarted } = request.remoteOrigin ?? {};
  if (isStarted !== true || first?.type !== 'create' || !RUNS_ONCE.has(first.kind)) return [];
  const key = originKey(storeKey(objectKey(first.kind, first.object)));
  return [{ type: 'put', key, value: formatOrigin({ revision: 0, home: zone }) }];
}

/**
 * Whether the object is local although its kind is mirrored, because a controller of this zone created it. Operators
 * create objects of optional kinds without naming a controller, too.
 */
function isOwn({ gateway, definition, route, request, user }: Exchange): boolean {
  const { id: kind } = definition;
  const { namespace, name, verb } = route;
  const isOfOperator = isOptionalKind(kind) && !isPerson(user);
  if (verb === 'create') {
    const { metadata } = decodeObject(request.body, request.headers['content-type']);
    if (
      kind === 'Job' &&
      isObject(metadata) &&
      isRunOfFollowingCronJob(gateway.store.view, namespace, { metadata })
    )
      return false;
    return isOfOperator || (isObject(metadata) && controllerOf({ metadata }) !== undefined);
  }
  if (name === '') return false;
  const object = gateway.objects.view.get(kind, namespace, name);
  if (object === undefined) return isOfOperator;
  // A former home zone's shared objects become mirrors only when it hears from its successor.
  const isFormerOriginal =
    isMirrorable(kind, object) &&
    hasOriginals(gateway.store.view, kind === 'Namespace' ? name : namespace);
  if (isFormerOriginal && !isOfOperator) return false;
  return originOf(gateway.store.view, storeKey({ kind, namespace, name })) === undefined;
}
