// The running containers of the project's services, as the simulated machines know them.

import { appOfPod } from '../applications.ts';
import type { Machine, OwnerWorld } from '../world.ts';
import { SERVICES } from './project-files.ts';

export interface RunningServices {
  /** One entry for each running container of the service. */
  readonly machinesOf: (service: string) => readonly Machine[];
  /** Called after a container has stopped. */
  readonly onStop: (listener: () => void) => void;
}

/** The service's own pods are named `SERVICE-HASH-SUFFIX`, or `SERVICE-SUFFIX` for a DaemonSet. */
export function serviceOfPod(name: string): string | undefined {
  const service = SERVICES.find((known) => known === appOfPod(name));
  return /-(pull|copy|run)-/.test(name) ? undefined : service;
}

export function watchServices({ machines }: OwnerWorld): RunningServices {
  const running = new Map<string, { readonly service: string; readonly machine: Machine }>();
  const listeners: (() => void)[] = [];
  for (const machine of machines) {
    machine.cluster.onContainer((machineName, { id, state }, pod) => {
      const service = serviceOfPod(pod.name);
      if (machineName !== machine.member.name || service === undefined) return;
      const key = `${machineName}/${id}`;
      if (state === 'running') running.set(key, { service, machine });
      else if (running.delete(key)) for (const listener of listeners) listener();
    });
  }
  return {
    machinesOf: (service) =>
      [...running.values()]
        .filter((container) => container.service === service)
        .map(({ machine }) => machine),
    onStop: (listener) => void listeners.push(listener),
  };
}
