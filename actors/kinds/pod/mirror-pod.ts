// Static pods, which a peer runs from its own manifests, and their mirror pods in the API. Pure.

import type { Container, Pod } from 'kubernetes-types/core/v1.d.ts';
import { hash64 } from '../values/stable-hash.ts';

/** By this annotation, clients such as `kubectl drain` know that deleting the pod does not stop it. */
export const MIRROR_ANNOTATION = 'kubernetes.io/config.mirror';

/**
 * A static pod's uid. It is the same for the same manifest on the same node, so a restarted peer recognises its pods; a
 * changed manifest gets a new uid. It is a version 8 UUID, which only static pods have.
 */
export function staticUid(text: string): string {
  const digits = hash64(text) + hash64(`${text}\n`);
  const parts = [digits.slice(0, 8), digits.slice(8, 12), `8${digits.slice(13, 16)}`];
  return [...parts, `8${digits.slice(17, 20)}`, digits.slice(20)].join('-');
}

export const isStaticUid = (uid: string): boolean => uid[14] === '8';

export const isMirror = ({ metadata }: Readonly<Pod>): boolean => isStaticUid(metadata?.uid ?? '');

const OWN_VOLUMES = ['name', 'emptyDir', 'hostPath', 'downwardAPI'];
const OWN_VALUES = ['fieldRef', 'resourceFieldRef'];

/**
 * Finds a reference that a static pod may not have. Such a pod must not depend on objects in the zone, and a peer that
 * could write references to secrets could read any of them.
 */
export function foreignReference({ spec }: Readonly<Pod>): string | undefined {
  if ((spec?.serviceAccountName ?? '') !== '') return 'serviceAccountName';
  if ((spec?.imagePullSecrets ?? []).length > 0) return 'imagePullSecrets';
  const volume = (spec?.volumes ?? []).find((one) => !hasOnly(one, OWN_VOLUMES));
  if (volume !== undefined) return `volume ${volume.name}`;
  const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])];
  return containers.map(foreignVariable).find((name) => name !== undefined);
}

function foreignVariable({
  env = [],
  envFrom = [],
  name,
}: Readonly<Container>): string | undefined {
  if (envFrom.length > 0) return `envFrom of container ${name}`;
  const variable = env.find(({ valueFrom }) => !hasOnly(valueFrom ?? {}, OWN_VALUES));
  return variable === undefined ? undefined : `variable ${variable.name}`;
}

const hasOnly = (object: object, names: readonly string[]): boolean =>
  Object.keys(object).every((name) => names.includes(name));
