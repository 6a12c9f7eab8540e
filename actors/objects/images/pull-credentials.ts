// Finds the registry credentials of a pod: its pull secrets and those of its ServiceAccount. Pure.

import type { ObjectView } from '../objects.ts';
import type { Stored } from '../../kinds/kinds.ts';
import type { RegistryCredentials } from './image-store.ts';
import { credentialsIn } from './registry-secrets.ts';

export function pullSecrets(
  pod: Stored<'Pod'>,
  objects: Pick<ObjectView, 'get'>,
): readonly Stored<'Secret'>[] {
  const namespace = pod.metadata.namespace;
  const account = objects.get(
    'ServiceAccount',
    namespace,
    pod.spec?.serviceAccountName ?? 'default',
  );
  const named = [...(pod.spec?.imagePullSecrets ?? []), ...(account?.imagePullSecrets ?? [])];
  return named.flatMap(({ name = '' }) => objects.get('Secret', namespace, name) ?? []);
}

/** The credentials for an image, the most specific first, without duplicates. */
export const pullCredentials = (
  pod: Stored<'Pod'>,
  image: string,
  objects: Pick<ObjectView, 'get'>,
): readonly RegistryCredentials[] => credentialsIn(pullSecrets(pod, objects), image);

/** The names of the pod's missing pull secrets. */
export const missingPullSecrets = (
  pod: Stored<'Pod'>,
  objects: Pick<ObjectView, 'get'>,
): readonly string[] =>
  (pod.spec?.imagePullSecrets ?? [])
    .map(({ name = '' }) => name)
    .filter((name) => objects.get('Secret', pod.metadata.namespace, name) === undefined);
