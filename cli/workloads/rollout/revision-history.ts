// The revision history of a workload: ReplicaSets for a Deployment, ControllerRevisions for the other kinds.

import type { Client } from '../../client/client.ts';
import { podSelectorOf } from '../../objects/pod-choice.ts';
import { type Resources } from '../../client/resources.ts';
import type { ApiObject } from '../../client/watch.ts';
import { readRevisions, type Revision } from './revision.ts';
import type { RolledKind } from './rollout-progress.ts';
import { collectionOf } from '../../client/any-kind.ts';

/** The revisions of a workload, the oldest first. */
export async function revisionsOf(
  client: Client,
  resources: Resources,
  kind: RolledKind,
  workload: ApiObject,
): Promise<readonly Revision[]> {
  const plural = kind === 'Deployment' ? 'replicasets' : 'controllerrevisions';
  const { namespace = '', uid } = workload.metadata ?? {};
  const labelSelector = podSelectorOf(workload);
  const owned = collectionOf(client, resources.named(plural), namespace);
  return readRevisions(await owned.list({ query: { labelSelector } }), uid);
}
