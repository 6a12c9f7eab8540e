// AppArmor profiles in annotations, which older manifests have instead of the field. Pure.

import type { AppArmorProfile } from 'kubernetes-types/core/v1.d.ts';

/** The annotation's prefix, which is followed by the container's name. */
export const APPARMOR_ANNOTATION = 'container.apparmor.security.beta.kubernetes.io/';

/** Parses `runtime/default`, `unconfined` and `localhost/NAME`. */
export function notedProfile(noted: string | undefined): AppArmorProfile | undefined {
  if (noted === 'runtime/default') return { type: 'RuntimeDefault' };
  if (noted === 'unconfined') return { type: 'Unconfined' };
  const [, localhostProfile] = /^localhost\/(.+)$/.exec(noted ?? '') ?? [];
  return localhostProfile === undefined ? undefined : { type: 'Localhost', localhostProfile };
}
