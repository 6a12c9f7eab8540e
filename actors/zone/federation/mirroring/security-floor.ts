// The Pod Security floor: a zone's own namespace that joins a spread never gets a lower level than it had. Pure.

import type { ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';
import { isStricter, PREFIX, type Level } from '../../../admission/pod-security/security-levels.ts';
import type { KubernetesObject } from '../../../kinds/kinds.ts';
import { SHARE_WITH } from '../../../objects/federation/private-namespaces.ts';
import { enforcedLevel, ENFORCE_LABEL } from '../../../admission/machine-access/default-level.ts';

/** The annotation with the level that this zone enforces at least. Each zone has its own. */
export const SECURITY_FLOOR = 'skein.dev/pod-security-floor';

const ENFORCE_VERSION = `${PREFIX}enforce-version`;

/** A mirror without a label gets one, since a zone that is being upgraded enforces no default. */
const levelOf = (label = 'privileged'): Level =>
  enforcedLevel({ metadata: { labels: { [ENFORCE_LABEL]: label } } });

/** This zone's own Namespace, with its present level as the floor, as it is about to become a mirror of `original`. */
export function withSecurityFloor(
  own: KubernetesObject,
  original: KubernetesObject,
): KubernetesObject {
  const { uid, annotations: before = {} } = own.metadata ?? {};
  // A zone that returns to the federation has its labels from the home zone.
  if (uid === original.metadata?.uid && before[SHARE_WITH] === undefined) return own;
  const { [SECURITY_FLOOR]: _outdated, ...annotations } = before;
  const level = enforcedLevel(own);
  if (level !== 'privileged') annotations[SECURITY_FLOOR] = level;
  return { ...own, metadata: { ...own.metadata, annotations } };
}

/** The metadata of a mirrored Namespace, raised to its floor. The version stays, since an older one has fewer checks. */
export function raiseToFloor(mirrored: ObjectMeta, here: ObjectMeta): ObjectMeta {
  const floor = here.annotations?.[SECURITY_FLOOR];
  if (floor === undefined) return mirrored;
  const { [ENFORCE_VERSION]: _theirs, ...labels } = mirrored.labels ?? {};
  if (isStricter(levelOf(floor), levelOf(labels[ENFORCE_LABEL])))
    labels[ENFORCE_LABEL] = levelOf(floor);
  const version = here.labels?.[ENFORCE_VERSION];
  if (version !== undefined) labels[ENFORCE_VERSION] = version;
  return { ...mirrored, labels };
}
