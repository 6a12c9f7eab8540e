// Connects the pages of the kubelet's API to this peer's machine, driver and mesh.

import type { ContainerDriver } from '../../node/containers/driver/container-driver.ts';
import { createKubeletPages } from '../../node/metrics/kubelet/kubelet-pages.ts';
import { openKubeletPages } from '../../node/metrics/kubelet/mesh-kubelet-pages.ts';
import type { StartedContainer } from '../../node/metrics/kubelet/node-sample.ts';
import { createUsageCollection } from '../../node/metrics/telemetry/usage-collection.ts';
import { quantityMillis } from '../../values/quantity.ts';
import type { OpenedParts, NodeParts } from '../../resources/peer-parts.ts';
import type { PeerPorts } from '../peer-ports.ts';
import { withClaimedSizes } from '../../node/metrics/telemetry/exporters/own-exports.ts';

/** An engine may still report the usage of a container that has just exited. */
async function runningContainers(driver: ContainerDriver): Promise<readonly StartedContainer[]> {
  const [usage, statuses] = await Promise.all([driver.usage(), driver.containers()]);
  if (!statuses.ok) throw statuses.error;
  const running = statuses.value.filter(({ state }) => state === 'running');
  const starts = new Map(running.map((one) => [`${one.podUid}/${one.name}`, one.startedAtMs]));
  return usage.flatMap((one) => {
    const key = `${one.podUid}/${one.name}`;
    const startedAtMs = starts.get(key);
    // Prometheus refuses a series that occurs twice.
    starts.delete(key);
    return startedAtMs === undefined ? [] : [{ ...one, startedAtMs }];
  });
}

export function openKubelet(
  node: string,
  { clock, machine, metrics }: PeerPorts,
  { system, mesh, objects }: OpenedParts,
  work: NodeParts | undefined,
): ReturnType<typeof openKubeletPages> {
  const print =
    work &&
    createKubeletPages({
      node,
      cores: quantityMillis(machine.description.capacity.cpu) / 1_000,
      view: objects.view,
      readMachine: machine.createReader(work.driver),
      readContainers: () => runningContainers(work.driver),
      measureClaims: async () =>
        (await metrics?.measureClaims(
          withClaimedSizes(objects.view, work.volumes.claimsInUse()),
        )) ?? [],
      usage: createUsageCollection({ system, mesh, clock }),
      sinceBootMs: machine.sinceBootMs,
      clock,
    });
  return openKubeletPages({ node, print, mesh, clock });
}
