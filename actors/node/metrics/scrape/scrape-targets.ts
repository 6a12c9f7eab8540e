// Which pods of this node are scraped, and where: by their annotations, or because a monitor chooses them. Pure.

import type { Stored } from '../../../kinds/kinds.ts';
import { lastingContainers } from '../../../kinds/pod/lasting-containers.ts';
import { uidOfNamespace } from '../../../objects/namespace-uid.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { labelsOf, NAMESPACE_UID } from '../../../series/labels.ts';
import { monitoredPorts, monitorsIn, portOfPod } from './monitors.ts';
import type { WantedPort } from './monitors.ts';
import type { ScrapeTarget } from './scrape-target.ts';

const ASKED = 'prometheus.io/';

/** Where the ports of a pod answer on this machine. */
export interface PodPlace {
  readonly address: string;
  /** The port at that address. Undefined where the pod shares it with others, and has not declared the port. */
  readonly portFor: (containerPort: number) => number | undefined;
}

/** The port is that of the annotation, else the one named `metrics`, else the first that is declared. */
function annotatedPorts(pod: Stored<'Pod'>): readonly WantedPort[] {
  const { annotations = {}, labels = {} } = pod.metadata ?? {};
  if (annotations[`${ASKED}scrape`] !== 'true') return [];
  const containers = lastingContainers(pod.spec);
  const first = containers.flatMap(({ ports }) => ports ?? [])[0]?.containerPort;
  const named = portOfPod(pod, annotations[`${ASKED}port`] ?? 'metrics');
  const port = annotations[`${ASKED}port`] === undefined ? (named ?? first) : named;
  if (port === undefined) return [];
  return [
    {
      port,
      path: annotations[`${ASKED}path`] ?? '/metrics',
      isTls: annotations[`${ASKED}scheme`]?.toLowerCase() === 'https',
      labels: {
        job: labels['app.kubernetes.io/name'] ?? labels['app'] ?? containers[0]?.name ?? 'pods',
      },
    },
  ];
}

/** The container that declares the port, or the only one. */
function containerWith(pod: Stored<'Pod'>, port: number): string | undefined {
  const containers = lastingContainers(pod.spec);
  const declaring = containers.find(({ ports }) =>
    ports?.some(({ containerPort }) => containerPort === port),
  );
  return (declaring ?? (containers.length === 1 ? containers[0] : undefined))?.name;
}

export function scrapeTargets(
  node: string,
  view: Pick<ObjectView, 'get' | 'kinds' | 'list' | 'podsOnNode'>,
  placeOf: (podUid: string) => PodPlace | undefined,
): readonly ScrapeTarget[] {
  const monitors = monitorsIn(view);
  const targets = new Map<string, ScrapeTarget>();
  for (const pod of view.podsOnNode(node)) {
    const { uid = '', name = '', namespace = '' } = pod.metadata ?? {};
    // What a monitor wants has more labels, so it counts if both want the same.
    const wanted = [...monitoredPorts(pod, monitors, view), ...annotatedPorts(pod)];
    const place = wanted.length === 0 ? undefined : placeOf(uid);
    if (place === undefined) continue;
    for (const { port, path, isTls, labels } of wanted) {
      const key = `${uid} ${port} ${isTls ? 'https' : 'http'} ${path}`;
      const served = place.portFor(port);
      if (served === undefined || targets.has(key)) continue;
      const container = containerWith(pod, port);
      targets.set(key, {
        key,
        name: `${namespace}/${name}:${port}`,
        labels: labelsOf(
          Object.entries({
            ...labels,
            instance: `${place.address}:${port}`,
            namespace,
            [NAMESPACE_UID]: uidOfNamespace(view, namespace),
            pod: name,
            ...(container !== undefined && { container }),
            node,
          }),
        ),
        address: {
          host: place.address,
          port: served,
          path: path.startsWith('/') ? path : `/${path}`,
          isTls,
        },
      });
    }
  }
  return [...targets.values()];
}
