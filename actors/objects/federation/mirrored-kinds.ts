// Which kinds and objects of a spread namespace are written in its home zone and mirrored by the other zones.

import type { Endpoints, PersistentVolumeClaim, Secret } from 'kubernetes-types/core/v1.d.ts';
import type { EndpointSlice } from 'kubernetes-types/discovery/v1.d.ts';
import { isCustom, type KindId, type KubernetesObject, type ObjectKey } from '../../kinds/kinds.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import { ACME_MARK } from '../ingress/acme-challenges.ts';
import { API_SERVICE } from '../routing/cluster-addresses.ts';
import { isEnding } from '../finalizers.ts';
import { kindsHandled, spreadRowOf, type SpreadHandling } from './spread-kinds.ts';

export type MirrorMode = Extract<SpreadHandling, 'everywhere' | 'home'> | 'own';

/** How all zones treat a kind. Optional kinds count as `own`: `mirrorModeIn` says how a namespace treats them. */
export function mirrorModeOf(kind: KindId): MirrorMode {
  const handling = spreadRowOf(kind)?.handling;
  return handling === 'everywhere' || handling === 'home' ? handling : 'own';
}

/** Whether zones mirror the kind if they agree on it. That includes all kinds that users define. */
export function isOptionalKind(kind: KindId): boolean {
  const handling = spreadRowOf(kind)?.handling;
  return handling === undefined ? isCustom(kind) : handling === 'optional';
}

export const canBeMirrored = (kind: KindId): boolean =>
  mirrorModeOf(kind) !== 'own' || isOptionalKind(kind);

/** Run-once kinds: a workload that a home zone has started stays there when another zone becomes the home zone. */
export const RUNS_ONCE: ReadonlySet<KindId> = new Set([
  'ReplicaSet',
  'ReplicationController',
  'StatefulSet',
  'Job',
  'CronJob',
]);

/** The kinds that all zones mirror, with the dependencies of pods first. */
export const mirroredKinds: readonly KindId[] = kindsHandled('everywhere', 'home');

/** The object's namespace, or its name if it is a Namespace. */
export const namespaceOf = ({ kind, namespace, name }: ObjectKey): string =>
  kind === 'Namespace' ? name : namespace;

/**
 * Whether a mirror replaces this local object without asking, because Skein created it: each zone creates some objects in
 * every namespace, and a zone may have ordered a certificate before the namespace was spread. A zone's own Namespace
 * gets this far only if it is not private.
 */
export const yieldsToMirror = (
  { kind, name }: ObjectKey,
  { metadata }: KubernetesObject,
): boolean =>
  kind === 'Namespace' ||
  (kind === 'ServiceAccount' && name === 'default') ||
  (kind === 'Secret' && metadata?.labels?.[ACME_MARK] !== undefined);

/** The annotation that names the CronJob of a Job which is mirrored although it has a controller. */
export const CRON_JOB = 'skein.dev/cron-job';
export const cronJobOf = ({ metadata }: KubernetesObject): string | undefined =>
  metadata?.annotations?.[CRON_JOB];

/** Whether a controller of this zone owns the object, so that each zone has its own. */
export const isDerived = (kind: KindId, object: KubernetesObject): boolean =>
  controllerOf(object) !== undefined && !(kind === 'Job' && cronJobOf(object) !== undefined);

/** Whether zones that mirror the kind mirror this object. An object that is being deleted counts as gone. */
export function isMirrorable(kind: KindId, object: KubernetesObject): boolean {
  if (!canBeMirrored(kind) || isDerived(kind, object) || isEnding(object)) return false;
  switch (kind) {
    case 'ConfigMap':
      return object.metadata?.name !== 'kube-root-ca.crt';
    case 'Secret':
      return !isTokenSecret(object as Secret);
    case 'Endpoints':
    case 'EndpointSlice':
      return isHandMade(object);
    case 'Service':
      return !isOfApi(object);
    case 'PersistentVolumeClaim':
      return isWrittenByClient(object as PersistentVolumeClaim);
    default:
      return true;
  }
}

/** A ServiceAccount token is accepted only by the zone that signed it. */
export const isTokenSecret = ({ type }: Secret): boolean =>
  type === 'kubernetes.io/service-account-token';

/** Whether a client wrote these endpoints for servers outside the cluster. Pods and locks belong to one zone. */
function isHandMade({
  metadata,
  subsets = [],
  endpoints = [],
}: Pick<Endpoints, 'subsets'> &
  Partial<Pick<EndpointSlice, 'endpoints'>> &
  KubernetesObject): boolean {
  const { managedFields = [], labels = {}, annotations = {} } = metadata ?? {};
  const targets = [
    ...subsets.flatMap((subset) => [
      ...(subset.addresses ?? []),
      ...(subset.notReadyAddresses ?? []),
    ]),
    ...endpoints,
  ];
  return (
    managedFields.length > 0 &&
    labels['endpoints.kubernetes.io/managed-by'] !== 'endpoint-controller' &&
    annotations['control-plane.alpha.kubernetes.io/leader'] === undefined &&
    targets.every(({ targetRef }) => targetRef === undefined)
  );
}

/** Whether this is the Service `kubernetes`. It is not mirrored, because each zone has its own API. */
const isOfApi = ({ metadata }: KubernetesObject): boolean =>
  metadata?.name === API_SERVICE.name && metadata.namespace === API_SERVICE.namespace;

/** Whether a client wrote the claim. The claims that controllers create for StatefulSet pods have no managed fields. */
const isWrittenByClient = ({ metadata }: PersistentVolumeClaim): boolean =>
  (metadata?.managedFields ?? []).some(
    ({ fieldsV1 }) => fieldsV1 !== undefined && 'f:spec' in fieldsV1,
  );
