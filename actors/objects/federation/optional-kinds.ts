// Optional kinds: those that are mirrored only between two zones that have both reported them. Pure.
//
// A zone reports the optional kinds of the table, and each custom kind whose
// definition in that zone opts in. So no operator gets objects from another zone unless its own zone has asked for them.

import { z } from 'zod';
import type { StoreView } from '../../../consensus/index.ts';
import { isCustom, type KindId } from '../../kinds/kinds.ts';
import type { ObjectView } from '../objects.ts';
import { spreadOf } from './charter.ts';
import { isOptionalKind, mirrorModeOf, type MirrorMode } from './mirrored-kinds.ts';
import { namespaceReport, reportedName, type NamespaceReport } from './namespace-reports.ts';
import { kindsHandled, spreadRowOf } from './spread-kinds.ts';

type Records = Pick<StoreView, 'get'>;

/** The annotation by which a CustomResourceDefinition opts in, with the value `true`. */
export const MIRROR_ANNOTATION = 'skein.dev/mirror';

export const kindsReport: NamespaceReport<readonly string[]> = namespaceReport(
  'kinds',
  z.array(reportedName),
);

/** The optional kinds that this zone can mirror now. */
export function supportedKinds(
  view: Pick<ObjectView, 'kinds' | 'definitionHeads'>,
): readonly KindId[] {
  const optedIn = view
    .definitionHeads()
    .filter(({ metadata }) => metadata.annotations?.[MIRROR_ANNOTATION] === 'true')
    .map(({ metadata }) => metadata.name as KindId)
    .filter((kind) => spreadRowOf(kind) === undefined);
  return [...kindsHandled('optional'), ...optedIn].filter(
    (kind) => !isCustom(kind) || view.kinds().stored(kind)?.names.namespaced === true,
  );
}

/** The optional kinds that all these zones have reported for the namespace. */
export function kindsAgreedBy(
  records: Records,
  namespace: string,
  zones: readonly string[],
): readonly KindId[] {
  const [first = [], ...others] = zones.map(
    (zone) => kindsReport.read(records, zone, namespace) ?? [],
  );
  return (first as readonly KindId[]).filter(
    (kind) => isOptionalKind(kind) && others.every((kinds) => kinds.includes(kind)),
  );
}

/** How this zone treats a kind in a namespace; `own` if the namespace is not spread. */
export function mirrorModeIn(records: Records, kind: KindId, namespace: string): MirrorMode {
  const spread = spreadOf(records, namespace);
  if (spread === undefined) return 'own';
  if (!isOptionalKind(kind)) return mirrorModeOf(kind);
  const { self, home, isHome, among } = spread;
  const supports = (zone: string): boolean =>
    kindsReport.read(records, zone, namespace)?.includes(kind) === true;
  const isAgreed =
    supports(self) && (isHome ? among.filter((zone) => zone !== self) : [home]).some(supports);
  return isAgreed ? 'everywhere' : 'own';
}
