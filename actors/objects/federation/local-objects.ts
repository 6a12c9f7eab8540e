// The objects of a spread namespace that exist or run in one zone only: the warning about each, and a zone's report. Pure.

import { z } from 'zod';
import type { StatefulSet } from 'kubernetes-types/apps/v1.d.ts';
import type { Secret } from 'kubernetes-types/core/v1.d.ts';
import type { StoreView } from '../../../consensus/index.ts';
import { isCustom, type KindId, type KubernetesObject, type ObjectKey } from '../../kinds/kinds.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import { GEO_CLASS } from '../storage/geo-volumes.ts';
import { objectKey, storeKey } from '../store/object-keys.ts';
import { spreadOf } from './charter.ts';
import { readOrigin, runsElsewhere } from './mirror-origins.ts';
import { isMirrorable, isOptionalKind, isTokenSecret, RUNS_ONCE } from './mirrored-kinds.ts';
import { namespaceReport, reportedName, type NamespaceReport } from './namespace-reports.ts';
import { MIRROR_ANNOTATION, mirrorModeIn } from './optional-kinds.ts';
import { spreadRowOf } from './spread-kinds.ts';
import { primaryOfWorkload } from './primary-record.ts';
import { isAssignable } from './job-assignments.ts';
import type { ObjectView } from '../objects.ts';
import { expectedClassOf } from '../storage/survival-goal.ts';

type Records = Pick<StoreView, 'get'>;

const localObjects = z.record(
  reportedName,
  z.object({ names: z.array(reportedName).max(16).readonly(), count: z.int().positive() }),
);

/** By kind: some names, and the number of objects. */
export type LocalObjects = z.infer<typeof localObjects>;
export const localReport: NamespaceReport<LocalObjects> = namespaceReport('local', localObjects);

type View = Pick<ObjectView, 'get'>;

/** Whether objects of this kind can stay in one zone although a user wrote them. */
export const mayStay = (kind: KindId): boolean =>
  isOptionalKind(kind) || spreadRowOf(kind)?.consequence !== undefined;

/** Such a StatefulSet can move with its data. The class name tells so before the charter lists the StatefulSet. */
const usesGeoClaims = (
  view: View,
  records: Records,
  key: ObjectKey,
  object: KubernetesObject,
): boolean =>
  primaryOfWorkload(records, key) !== undefined ||
  ((object as StatefulSet).spec?.volumeClaimTemplates ?? []).some(
    ({ spec = {} }) =>
      expectedClassOf(view, { metadata: { namespace: key.namespace }, spec }) === GEO_CLASS,
  );

/** Whether an object of a spread namespace exists or runs only here. Objects with a controller share its fate. */
export function staysHere(
  view: View,
  records: Records,
  kind: KindId,
  object: KubernetesObject,
): boolean {
  const key = objectKey(kind, object);
  if (!mayStay(kind) || controllerOf(object) !== undefined) return false;
  if (RUNS_ONCE.has(kind))
    return (
      !runsElsewhere(records, key) &&
      !usesGeoClaims(view, records, key, object) &&
      !isAssignable(records, kind, object)
    );
  if (kind === 'Secret') return isTokenSecret(object as Secret);
  if (!isOptionalKind(kind)) return true;
  // The Endpoints that controllers write are no user's concern.
  if (!isCustom(kind) && !isMirrorable(kind, object)) return false;
  const isPublished =
    spreadOf(records, key.namespace)?.isHome === true &&
    mirrorModeIn(records, kind, key.namespace) !== 'own';
  return !isPublished && readOrigin(records, storeKey(key)) === undefined;
}

/** The warning for a user who writes an object that stays in this zone. */
export function stayingWarnings(
  view: View,
  records: Records,
  kind: KindId,
  object: KubernetesObject,
): readonly string[] {
  const { namespace, name } = objectKey(kind, object);
  const spread = spreadOf(records, namespace);
  if (spread === undefined || spread.among.length < 2 || !staysHere(view, records, kind, object))
    return [];
  const optIn = `other zones forward requests for it there. To mirror its kind, install the definition in each zone, with the annotation ${MIRROR_ANNOTATION}=true`;
  const consequence = spreadRowOf(kind)?.consequence ?? optIn;
  return [
    `namespace ${namespace} is spread, but ${object.kind ?? kind} ${name} stays in zone ${spread.self}: ${consequence}`,
  ];
}
