// Deletes objects that were applied earlier but are missing in the manifests now, as `kubectl apply --prune` does.

import type { DeleteTarget } from '../deletion.ts';
import type { Client } from '../../client/client.ts';
import { refused } from '../../shell/failure.ts';
import { type Resource, type Resources } from '../../client/resources.ts';
import type { Placed } from './apply-manifest.ts';
import { LAST_APPLIED } from './takeover.ts';
import { collectionOf } from '../../client/any-kind.ts';

/** The kinds that are pruned by default, the same as in kubectl, as GROUP/VERSION/KIND. */
const DEFAULT_KINDS = [
  'core/v1/ConfigMap',
  'core/v1/Endpoints',
  'core/v1/PersistentVolumeClaim',
  'core/v1/Pod',
  'core/v1/ReplicationController',
  'core/v1/Secret',
  'core/v1/Service',
  'core/v1/Namespace',
  'core/v1/PersistentVolume',
  'batch/v1/Job',
  'batch/v1/CronJob',
  'networking.k8s.io/v1/Ingress',
  'apps/v1/DaemonSet',
  'apps/v1/Deployment',
  'apps/v1/ReplicaSet',
  'apps/v1/StatefulSet',
];

/** The kinds that may be deleted. Refuses names of unknown kinds. */
export function prunedKinds(allowed: readonly string[], resources: Resources): readonly Resource[] {
  return (allowed.length === 0 ? DEFAULT_KINDS : allowed).map((entry) => {
    const [group = '', version = '', kind = '', ...more] = entry.split('/');
    const apiVersion = group === 'core' || group === '' ? version : `${group}/${version}`;
    const resource = more.length === 0 ? resources.ofKind(apiVersion, kind) : undefined;
    if (resource !== undefined) return resource;
    throw refused(
      `--prune-allowlist ${entry} is not a known kind: use GROUP/VERSION/KIND, such as core/v1/ConfigMap.`,
    );
  });
}

/**
 * The objects to prune: they were applied earlier, match the labels, and are in a namespace of the manifests, but in no
 * manifest.
 */
export async function objectsToPrune(
  client: Client,
  kinds: readonly Resource[],
  placed: readonly Placed[],
  labelSelector: string | undefined,
): Promise<readonly DeleteTarget[]> {
  const keyOf = ({ resource, namespace, name }: DeleteTarget): string =>
    [resource.group, resource.plural, namespace, name].join('/');
  const retained = new Set(placed.map((one) => keyOf({ ...one, name: one.manifest.name })));
  const touched = [...new Set(placed.map(({ namespace }) => namespace))].filter(Boolean);
  const found: DeleteTarget[] = [];
  for (const resource of kinds) {
    for (const namespace of resource.namespaced ? touched : ['']) {
      const objects = collectionOf(client, resource, namespace);
      for (const { metadata } of await objects.list({ query: { labelSelector } })) {
        const one = { resource, namespace, name: metadata?.name ?? '' };
        const wasApplied = metadata?.annotations?.[LAST_APPLIED] !== undefined;
        if (wasApplied && !retained.has(keyOf(one))) found.push(one);
      }
    }
  }
  return found;
}
