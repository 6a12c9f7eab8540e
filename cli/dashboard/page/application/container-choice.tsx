// The choice of a pod and one of its containers, for the log and the terminal. The URL holds the choice.

import type { PodTemplateSpec } from 'kubernetes-types/core/v1.d.ts';
import type { VNode } from 'preact';
import type { SeenPod } from '../../workloads.ts';

export interface ChosenContainer {
  readonly pod: SeenPod;
  readonly container: string;
  /** The command-line arguments that name the container. */
  readonly target: string;
}

function containersOf({ pod }: SeenPod): readonly string[] {
  const { containers = [], initContainers = [] } = (pod as PodTemplateSpec).spec ?? {};
  return [...containers, ...initContainers].map(({ name }) => name);
}

/** By default the first pod, and in it the container that restarts, or else the default one. */
export function chooseContainer(
  pods: readonly SeenPod[],
  query: URLSearchParams,
): ChosenContainer | undefined {
  const pod = pods.find(({ name }) => name === query.get('pod')) ?? pods[0];
  if (pod === undefined) return undefined;
  const { metadata, status } = pod.pod;
  const names = containersOf(pod);
  const statuses = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  const container = [
    query.get('container'),
    statuses.find(({ ready, restartCount = 0 }) => ready !== true && restartCount > 0)?.name,
    metadata?.annotations?.['kubectl.kubernetes.io/default-container'],
    names[0],
  ].find((name) => names.includes(name ?? ''))!;
  const where = metadata?.namespace === 'default' ? '' : ` -n ${metadata?.namespace}`;
  return {
    pod,
    container,
    target: pod.name + where + (names.length > 1 ? ` -c ${container}` : ''),
  };
}

interface Props {
  readonly pods: readonly SeenPod[];
  readonly chosen: ChosenContainer;
  readonly query: URLSearchParams;
}

export function ContainerChoice({ pods, chosen, query }: Props): VNode {
  const select = (key: string, label: string, value: string, all: readonly string[]): VNode => (
    <select
      aria-label={label}
      value={value}
      onChange={({ currentTarget }) => {
        const next = new URLSearchParams(query);
        next.set(key, currentTarget.value);
        location.replace(`${location.hash.split('?')[0]}?${next.toString()}`);
      }}
    >
      {all.map((name) => (
        <option key={name}>{name}</option>
      ))}
    </select>
  );
  const names = pods.map(({ name }) => name);
  const containers = containersOf(chosen.pod);
  return (
    <>
      {select('pod', 'Pod', chosen.pod.name, names)}
      {containers.length > 1 && select('container', 'Container', chosen.container, containers)}
    </>
  );
}
