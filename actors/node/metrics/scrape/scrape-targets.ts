// Scrape target discovery: selects pods of this node by their annotations or by a monitor. Pure.

import type { Stored } from '../../../kinds/kinds.ts';
import { lastingContainers } from '../../../kinds/pod/lasting-containers.ts';
import { uidOfNamespace } from '../../../objects/namespace-uid.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { labelsOf, NAMESPACE_UID } from '../../../promql/labels.ts';
import { monitoredPorts, monitorsIn, portOfPod } from './monitors.ts';
import type { Monitors, WantedPort } from './monitors.ts';
import { PATH_LIMIT, type ScrapePlan, type ScrapeTarget } from './scrape-target.ts';

const ASKED = 'prometheus.io/';
const POD_TARGETS_LIMIT = 50;
/** How many monitors, pairs of a monitor and a Service, and endpoints are tried for one pod. */
const POD_STEPS_LIMIT = 2_000;

/** Where the ports of a pod are reachable on this machine. */
export interface PodScrapeAddress {
  readonly address: string;
  /**
   * Maps a container port to the port at the pod's address. Undefined if the pod shares its address with other pods and
   * has not declared the port.
   */
  readonly portFor: (containerPort: number) => number | undefined;
}

/** The port is that of the annotation, else the one named `metrics`, else the first that is declared. */
function annotatedPorts(pod: Stored<'Pod'>): readonly WantedPort[] {
  const { annotations = {}, labels = {} } = pod.metadata;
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

/** The ports to scrape, keyed by port, scheme and path. `report` is called for targets that are left out. */
function wantedPorts(
  pod: Stored<'Pod'>,
  monitors: Monitors,
  view: Pick<ObjectView, 'list'>,
  report: (why: string) => void,
): ReadonlyMap<string, WantedPort> {
  const ports = new Map<string, WantedPort>();
  const add = (one: WantedPort): void => {
    const key = `${one.port} ${one.isTls ? 'https' : 'http'} ${one.path}`;
    if (!ports.has(key)) ports.set(key, one);
  };
  let steps = 0;
  // A monitor's target has more labels, so it wins over an annotation for the same port.
  for (const one of monitoredPorts(pod, monitors, view)) {
    if (++steps > POD_STEPS_LIMIT) {
      report(`too many monitors and endpoints apply to it, the limit is ${POD_STEPS_LIMIT}`);
      break;
    }
    if (one !== undefined) add(one);
    if (ports.size > POD_TARGETS_LIMIT) break;
  }
  for (const one of annotatedPorts(pod)) {
    if (one.path.length <= PATH_LIMIT) add(one);
    else report(`its path is too long, the limit is ${PATH_LIMIT} characters`);
  }
  if (ports.size > POD_TARGETS_LIMIT) {
    report(`it has too many targets, the limit is ${POD_TARGETS_LIMIT}`);
  }
  return new Map([...ports].slice(0, POD_TARGETS_LIMIT));
}

export function scrapeTargets(
  node: string,
  view: Pick<ObjectView, 'get' | 'kinds' | 'list' | 'podsOnNode'>,
  addressOf: (podUid: string) => PodScrapeAddress | undefined,
): ScrapePlan {
  const monitors = monitorsIn(view);
  const targets: ScrapeTarget[] = [];
  const problems = [...monitors.problems];
  for (const pod of view.podsOnNode(node)) {
    const { uid, name, namespace } = pod.metadata;
    const wanted = wantedPorts(pod, monitors, view, (why) =>
      problems.push({
        namespace,
        sentence: `pod ${namespace}/${name} is not fully scraped: ${why}`,
      }),
    );
    const address = wanted.size === 0 ? undefined : addressOf(uid);
    if (address === undefined) continue;
    for (const [key, { port, path, isTls, labels }] of wanted) {
      const served = address.portFor(port);
      if (served === undefined) continue;
      const container = containerWith(pod, port);
      targets.push({
        key: `${uid} ${key}`,
        name: `${namespace}/${name}:${port}`,
        labels: labelsOf(
          Object.entries({
            ...labels,
            instance: `${address.address}:${port}`,
            namespace,
            [NAMESPACE_UID]: uidOfNamespace(view, namespace),
            pod: name,
            ...(container !== undefined && { container }),
            node,
          }),
        ),
        address: {
          host: address.address,
          port: served,
          path: path.startsWith('/') ? path : `/${path}`,
          isTls,
        },
      });
    }
  }
  return { targets, problems };
}
