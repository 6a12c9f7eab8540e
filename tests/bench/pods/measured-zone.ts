// A zone on machines of its own, with one Deployment whose pods are counted until they run.

import type { ApiObject } from '../../../cli/client/watch.ts';
import { nodeOf, untilPods } from '../../e2e/cluster.ts';
import type { MachineZone } from '../../e2e/machine-zone.ts';

const LIMIT_MS = 300_000;
export const DEPLOYMENTS = '/apis/apps/v1/namespaces/default/deployments';
/** An image that idles, and exits at once when it is stopped. */
const IMAGE = 'pause:1';

const imageOf = (zone: MachineZone): string => zone.machineOf('peer-1').image(IMAGE);

export const isRunning = (pod: ApiObject): boolean => pod.status?.['phase'] === 'Running';

/** Milliseconds from here until so many run, as `peer` knows it, on any node but `lost`. */
export async function untilRunning(
  zone: MachineZone,
  peer: string,
  count: number,
  lost?: string,
): Promise<number> {
  const beganMs = performance.now();
  await untilPods(zone.at(peer), (pods) => {
    const here = pods.filter((pod) => nodeOf(pod) !== lost);
    return here.length === count && here.every(isRunning);
  });
  return performance.now() - beganMs;
}

export function deploymentOf(zone: MachineZone, replicas: number): object {
  const labels = { app: 'measured' };
  const container = { name: 'main', image: imageOf(zone) };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'measured' },
    spec: {
      replicas,
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: { terminationGracePeriodSeconds: 1, containers: [container] },
      },
    },
  };
}

/** Applies a Deployment of so many, and answers milliseconds until all run. */
export async function timePods(zone: MachineZone, replicas: number): Promise<number> {
  const body = deploymentOf(zone, replicas);
  const beganMs = performance.now();
  await zone.at('peer-1').json({ method: 'POST', path: DEPLOYMENTS, body });
  await untilRunning(zone, 'peer-1', replicas);
  return performance.now() - beganMs;
}

/** Removes it; resolves when nothing of it is left on any machine. */
export async function removePods(zone: MachineZone): Promise<void> {
  await zone.at('peer-1').json({ method: 'DELETE', path: `${DEPLOYMENTS}/measured` });
  await untilPods(zone.at('peer-1'), (pods) => pods.length === 0);
  await untilClean(zone);
}

export async function untilClean(zone: MachineZone): Promise<void> {
  const untilMs = performance.now() + LIMIT_MS;
  for (const name of zone.names) {
    let left = await zone.machineOf(name).leftovers();
    while (left.length > 0) {
      if (performance.now() > untilMs) throw new Error(`${name} keeps ${left.join('; ')}`);
      left = await zone.machineOf(name).leftovers();
    }
  }
}
