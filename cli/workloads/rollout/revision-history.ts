// The revision history of a workload: ReplicaSets for a Deployment, ControllerRevisions for the other kinds.

import type { Client } from '../../client/client.ts';
import { podSelectorOf } from '../../objects/pod-choice.ts';
import { pathOf, type Resources } from '../../client/resources.ts';
import type { ApiList, ApiObject } from '../../client/watch.ts';
import { readRevisions, type Revision } from './revision.ts';
import type { RolledKind } from './rollout-progress.ts';
import { withQuery } from '../../client/api/collection.ts';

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
  const path = withQuery(pathOf(resources.named(plural), namespace), { labelSelector });
  const { items } = await client.json<ApiList>({ path });
  return readRevisions(items, uid);
}
