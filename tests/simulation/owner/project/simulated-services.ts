// The project's programs in the simulator, and their running containers, as the simulated machines know them.

import type { PodStatus } from 'kubernetes-types/core/v1.d.ts';
import { findCondition } from '../../../../actors/kinds/meta/conditions.ts';
import { NODE_NOT_READY } from '../../../../actors/kinds/pod/pod-status.ts';
import { NAMESPACE } from '../applications.ts';
import type { SimulatedRegistry } from '../operations/simulated-registry.ts';
import type { Machine, OwnerWorld } from '../world.ts';
import { serviceOfPod, type ProjectPrograms } from './project-files.ts';
import type { RunningServices, SiteMachine } from './site.ts';

const WORKING = 'simulate polite stop=1500';
const CRASHING = 'simulate exit=1 after=10';
const WORKING_IMAGE = 'registry.test/working:1';
const CRASHING_IMAGE = 'registry.test/crashing:1';

export const SIMULATED_PROGRAMS: ProjectPrograms = {
  db: { image: WORKING_IMAGE },
  crashingDb: { image: CRASHING_IMAGE },
  web: {
    healthcheck: { test: ['CMD', 'warm-up', '5000'], start_period: '30s', start_interval: '2s' },
  },
  agent: { image: WORKING_IMAGE },
  dockerfile: (version, crashes) => `# ${version}\nCMD ${crashes ? CRASHING : WORKING}\n`,
};

export function publishImages(registry: SimulatedRegistry): void {
  registry.publish(WORKING_IMAGE, { Cmd: WORKING.split(' ') });
  registry.publish(CRASHING_IMAGE, { Cmd: CRASHING.split(' ') });
}

/** The zone marks the ready pods of a peer that restarts. They keep serving, unless other replicas are ready. */
function isReady(status: PodStatus | undefined): boolean {
  const ready = findCondition(status?.conditions, 'Ready');
  return ready?.status === 'True' || ready?.reason === NODE_NOT_READY;
}

/** Whether the machine has a pod of `web` that is ready, and not being deleted. */
const hasReadyWeb = ({ cluster, name }: Machine): boolean =>
  cluster
    .up()
    .slice(0, 1)
    .some(({ life }) =>
      life.peer.objects.view
        .list('Pod', NAMESPACE)
        .some(
          ({ metadata, spec, status }) =>
            serviceOfPod(metadata.name) === 'web' &&
            spec?.nodeName === name &&
            metadata.deletionTimestamp === undefined &&
            isReady(status),
        ),
    );

export function watchServices(
  { machines }: OwnerWorld,
  asSiteMachine: (machine: Machine) => SiteMachine,
): RunningServices {
  const running = new Map<string, { readonly service: string; readonly machine: Machine }>();
  const listeners: (() => void)[] = [];
  for (const machine of machines) {
    machine.cluster.onContainer((machineName, { id, state }, pod) => {
      const service = serviceOfPod(pod.name);
      if (machineName !== machine.name || service === undefined) return;
      const key = `${machineName}/${id}`;
      if (state === 'running') running.set(key, { service, machine });
      else if (running.delete(key)) for (const listener of listeners) listener();
    });
  }
  const machinesOf = (service: string): readonly Machine[] =>
    [...running.values()]
      .filter((container) => container.service === service)
      .map(({ machine }) => machine);
  return {
    machinesOf: (service) => machinesOf(service).map(asSiteMachine),
    servingMachines: () => machinesOf('web').filter(hasReadyWeb).map(asSiteMachine),
    onStop: (listener) => void listeners.push(listener),
  };
}
