// Warns of AppArmor annotations that a field has replaced. Pure.

import type { AppArmorProfile, PodTemplateSpec } from 'kubernetes-types/core/v1.d.ts';
import { APPARMOR_ANNOTATION, notedProfile } from '../pod/apparmor-annotation.ts';
import { containersOf } from './container-warnings.ts';
import type { Warnings } from './deprecated-names.ts';
import { annotationWarnings } from './deprecated-names.ts';

const isSame = (one: AppArmorProfile | undefined, other: AppArmorProfile | undefined): boolean =>
  one?.type === other?.type && one?.localhostProfile === other?.localhostProfile;

/**
 * An annotation causes no warning if the container sets the field too, or if the annotation matches the pod's field.
 */
export function appArmorWarnings({ metadata, spec }: PodTemplateSpec, path: string): Warnings {
  const annotations = metadata?.annotations;
  if (annotations === undefined) return [];
  const own = spec?.securityContext?.appArmorProfile;
  return containersOf(spec!, '').flatMap(({ container }) => {
    const name = `${APPARMOR_ANNOTATION}${container.name}`;
    const isFine =
      container.securityContext?.appArmorProfile !== undefined ||
      (own !== undefined && isSame(notedProfile(annotations[name]), own));
    const why = 'deprecated since v1.30; use the "appArmorProfile" field instead';
    return isFine ? [] : annotationWarnings(annotations, path, { [name]: why });
  });
}
