// Keeps a deployment from isolating a project that has been open, if that could cut a connection.

import type { ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';
import { refused, unlessUnavailable } from '../../shell/failure.ts';
import type { ComposeModel } from '../project.ts';
import type { KubeObject } from '../translate/context.ts';
import { objectName, PROJECT_LABEL } from '../translate/names.ts';
import { isolates, isolationSetting } from '../translate/networks.ts';
import { isWorkload } from './plan.ts';
import type { ProjectObjects } from './project-objects.ts';

/** The first workload or route of somebody else that may connect to the project; undefined if there is none. */
async function findNeighbour({
  api,
  namespace,
  project,
}: ProjectObjects): Promise<string | undefined> {
  const [pods, ingresses, services] = await Promise.all([
    unlessUnavailable(api.pods('').list()),
    unlessUnavailable(api.ingresses(namespace).list()),
    unlessUnavailable(api.services(namespace).list()),
  ]);
  if (pods === undefined) return 'applications that you may not see';
  const isForeign = ({ metadata }: { readonly metadata?: ObjectMeta }): boolean =>
    metadata?.namespace !== namespace || metadata.labels?.[PROJECT_LABEL] !== objectName(project);
  const pod = pods.find((one) => isForeign(one) && one.metadata.namespace !== 'kube-system');
  if (pod !== undefined) return `the pod ${pod.metadata.namespace}/${pod.metadata.name}`;
  const published = (services ?? []).filter(({ spec }) =>
    /^(NodePort|LoadBalancer)$/.test(spec?.type ?? ''),
  );
  const route = [...(ingresses ?? []), ...published].find(isForeign);
  return route && `the visitors of ${namespace}/${route.metadata.name}`;
}

export async function checkFirstIsolation(
  objects: ProjectObjects,
  model: ComposeModel,
  deployed: readonly KubeObject[],
): Promise<void> {
  const isOpen = deployed.some(isWorkload) && !deployed.some(isolates);
  if (!isOpen || isolationSetting(model) !== undefined) return;
  const neighbour = await findNeighbour(objects);
  if (neighbour === undefined) return;
  throw refused(
    `Project ${objects.project} is open to the whole cluster, and this deployment would isolate it, also from ${neighbour}. Nothing was changed. Add one of these lines at the top of the file:
  x-skein: { isolate: true }    # only projects that share an external network with it can connect
  x-skein: { isolate: false }   # any pod of the cluster can connect`,
  );
}
