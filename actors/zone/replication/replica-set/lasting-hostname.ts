// The host name that a lone writer keeps in all its pods. Programs such as RabbitMQ name their data after it. Pure.

import type { ReplicaSet } from 'kubernetes-types/apps/v1.d.ts';
import type { StoreView } from '../../../../consensus/index.ts';
import { isLoneWriter } from '../../../kinds/apps/lone-writer.ts';
import type { KubernetesObject, Stored } from '../../../kinds/kinds.ts';
import { COMPOSE_SERVICE_LABEL } from '../../../kinds/pod/compose-pod.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { Migration } from '../../../objects/upgrade/migration.ts';
import { convertObjects, storedObjects } from '../../../objects/upgrade/stored-objects.ts';
import { claimNamesOf } from '../../../objects/storage/volume-claims.ts';
import { controllerOf } from '../../../kinds/meta/meta.ts';
import { isPodActive } from '../../../kinds/pod/pod-status.ts';

/**
 * `SERVICE=HOSTNAME`, separated by commas: the name of the pod that ran a service before host names lasted. It is on the
 * Deployment, on the claims, which outlast `down`, and on the volumes, which no other zone overwrites.
 */
const EARLIER_HOSTNAMES = 'skein.dev/compose-hostnames';

const entriesOn = (object: KubernetesObject | undefined): readonly string[] =>
  object?.metadata?.annotations?.[EARLIER_HOSTNAMES]?.split(',') ?? [];

const serviceOf = ({ metadata }: KubernetesObject): string =>
  metadata?.labels?.[COMPOSE_SERVICE_LABEL] ?? '';

const HOSTNAME = /^[a-z\d]([-a-z\d]{0,61}[a-z\d])?$/;

/** The name of the service, unless it has had another. Undefined for any other workload. */
export function lastingHostname(view: ObjectView, set: ReplicaSet): string | undefined {
  const deployment = view.getByUid('Deployment', controllerOf(set)?.uid ?? '');
  if (deployment === undefined || !isLoneWriter(deployment)) return undefined;
  const template = set.spec?.template ?? {};
  const service = serviceOf(template);
  const holders = claimNamesOf(template).flatMap((name) => {
    const claim = view.get('PersistentVolumeClaim', deployment.metadata.namespace, name);
    return [claim, view.get('PersistentVolume', '', claim?.spec?.volumeName ?? '')];
  });
  const earlier = [deployment, ...holders]
    .flatMap(entriesOn)
    .flatMap((entry) => (entry.startsWith(`${service}=`) ? entry.slice(service.length + 1) : []));
  return [...earlier, service].find((name) => HOSTNAME.test(name));
}

/** The pods of lone writers that have their own names as host names. */
function namedPods(view: StoreView): readonly Stored<'Pod'>[] {
  const lone = new Set(
    storedObjects(view, 'Deployment')
      .filter(isLoneWriter)
      .map((one) => `${one.metadata.namespace}/${serviceOf(one)}`),
  );
  return storedObjects(view, 'Pod').filter(
    (pod) =>
      controllerOf(pod)?.kind === 'ReplicaSet' &&
      isPodActive(pod) &&
      pod.spec?.hostname === undefined &&
      lone.has(`${pod.metadata.namespace}/${serviceOf(pod)}`),
  );
}

function withNames<T extends KubernetesObject>(object: T, pods: readonly Stored<'Pod'>[]): T {
  const known = entriesOn(object);
  const added = pods
    .filter((pod) => !known.some((entry) => entry.startsWith(`${serviceOf(pod)}=`)))
    .map((pod) => `${serviceOf(pod)}=${pod.metadata.name}`);
  if (added.length === 0) return object;
  const annotations = {
    ...object.metadata?.annotations,
    [EARLIER_HOSTNAMES]: [...known, ...added].join(),
  };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

export const hostnamesMigration: Migration = {
  name: 'compose-hostnames',
  description:
    'A Compose service that is the only writer of a volume keeps the host name that it has now.',
  plan: (view) => {
    const byNamespace = Map.groupBy(namedPods(view), ({ metadata }) => metadata.namespace);
    const usersOf = (namespace = '', claim = ''): readonly Stored<'Pod'>[] =>
      byNamespace.get(namespace)?.filter((pod) => claimNamesOf(pod).includes(claim)) ?? [];
    return [
      ...convertObjects(view, 'Deployment', (deployment, isMirror) => {
        const pods = byNamespace.get(deployment.metadata.namespace) ?? [];
        const own = pods.filter((pod) => serviceOf(pod) === serviceOf(deployment));
        return isMirror ? deployment : withNames(deployment, own);
      }),
      ...convertObjects(view, 'PersistentVolumeClaim', (claim, isMirror) =>
        isMirror ? claim : withNames(claim, usersOf(claim.metadata.namespace, claim.metadata.name)),
      ),
      ...convertObjects(view, 'PersistentVolume', (volume) =>
        withNames(volume, usersOf(volume.spec?.claimRef?.namespace, volume.spec?.claimRef?.name)),
      ),
    ];
  },
};
