// Tracks the CPU and memory that running containers actually have, while the manifest may already ask for other
// amounts. Pure.

import type { Container, ResourceRequirements } from 'kubernetes-types/core/v1.d.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import type { Stored } from '../../../kinds/kinds.ts';

const RESIZED = ['cpu', 'memory'] as const;

/** The resources that containers actually have, by container name. */
export type ActualResources = ReadonlyMap<string, ResourceRequirements>;

const resizable = ({ spec }: Stored<'Pod'>): readonly Container[] => [
  ...(spec?.containers ?? []),
  ...(spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always'),
];

/** The resources that the manifest asks for. */
export const desiredResources = (pod: Stored<'Pod'>): ActualResources =>
  new Map(resizable(pod).map(({ name, resources = {} }) => [name, resources]));

/** After a restart of the peer, the containers' actual resources are read from the pod's status. */
export function resourcesFromStatus(pod: Stored<'Pod'>): ActualResources {
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  const shown = [...initContainerStatuses, ...containerStatuses].filter(
    ({ state, resources }) => state?.running !== undefined && resources !== undefined,
  );
  return new Map([
    ...desiredResources(pod),
    ...shown.map((one) => [one.name, one.resources!] as const),
  ]);
}

const amounts = ({ requests, limits }: ResourceRequirements): unknown =>
  RESIZED.map((name) => [requests?.[name] ?? '', limits?.[name] ?? '']);

/** The containers whose resources differ from their manifest. */
export const resizedContainers = (
  pod: Stored<'Pod'>,
  given: ActualResources,
): readonly Container[] =>
  resizable(pod).filter(({ name, resources = {} }) => {
    const has = given.get(name);
    return has !== undefined && !sameValue(amounts(has), amounts(resources));
  });

/**
 * The pod with the resources that its containers actually have, so that a container that restarts during a pending
 * resize does not get more.
 */
export function withActualResources(pod: Stored<'Pod'>, given: ActualResources): Stored<'Pod'> {
  const changed = new Set(resizedContainers(pod, given).map(({ name }) => name));
  if (changed.size === 0) return pod;
  const back = (containers: readonly Container[]): Container[] =>
    containers.map((one) =>
      changed.has(one.name) ? { ...one, resources: given.get(one.name)! } : one,
    );
  const { containers = [], initContainers } = pod.spec ?? {};
  return {
    ...pod,
    spec: {
      ...pod.spec,
      containers: back(containers),
      ...(initContainers === undefined ? {} : { initContainers: back(initContainers) }),
    },
  };
}

/** Whether a container must restart, because its `resizePolicy` requires that for a changed resource. */
export function needsRestart(container: Container, given: ActualResources): boolean {
  const { name, resources = {} } = container;
  const policies =
    (container as { readonly resizePolicy?: readonly ResizePolicy[] }).resizePolicy ?? [];
  const has = given.get(name) ?? {};
  return policies.some(
    ({ resourceName, restartPolicy }) =>
      restartPolicy === 'RestartContainer' &&
      (has.requests?.[resourceName] !== resources.requests?.[resourceName] ||
        has.limits?.[resourceName] !== resources.limits?.[resourceName]),
  );
}

/** This field exists since Kubernetes 1.27, but not in the type declarations. */
interface ResizePolicy {
  readonly resourceName: string;
  readonly restartPolicy: string;
}
