// A cached table of this peer's containers in an engine. It reports changes, and also answers while the engine is down.
//
// A state only moves forward (created -> running -> exited), so an old answer that arrives late changes nothing. If
// the engine does not know a container's state, it counts as running, and is ended before an exit is reported.

import { createSingleFlight, ok, type Result } from '../../../../runtime/index.ts';
import type { ContainerStatus } from '../driver/container-driver.ts';
import { exitAtDeadline } from '../driver/graceful-stop.ts';
import { isTerminal, stopSignalOf } from './container-request.ts';
import { requestStop } from './container-stop.ts';
import type { CriClient } from './cri-client.ts';
import { stateOf, statusOf, vanished } from './engine-status.ts';
import { killContained } from './fence/pod-processes.ts';
import type { Container } from './messages.generated.ts';
import type { PodFences } from './pod-fences.ts';
import type { PodCgroups } from './pod-groups.ts';
import { LABEL } from './sandbox-config.ts';
import { queryEach } from './concurrent-queries.ts';
import { createSandboxTable, type SandboxTable } from './sandbox-table.ts';

export interface HeldContainer {
  readonly status: ContainerStatus;
  readonly sandboxId: string;
  readonly isTerminal: boolean;
  readonly stopSignal?: string | undefined;
}

export interface EngineTable {
  readonly sandboxes: SandboxTable;
  /** Lists all sandboxes and containers of this peer, and queries the details of those that changed. */
  readonly refresh: () => Promise<Result<void>>;
  /** Refreshes the table if the engine has a sandbox of this pod that the table lacks. */
  readonly discoverPod: (uid: string) => Promise<Result<void>>;
  /** Refreshes the entry of one container; undefined when the engine does not have the container. */
  readonly inspect: (id: string) => Promise<Result<HeldContainer | undefined>>;
  readonly container: (id: string) => HeldContainer | undefined;
  /** Sorted by name, then by attempt. */
  readonly containers: () => readonly HeldContainer[];
  /** The requests to stop a container that are under way, by its id. Each ends with a query for its status. */
  readonly stops: Map<string, Promise<unknown>>;
  /** Adds a container that this peer has just created. */
  readonly add: (held: HeldContainer) => void;
  readonly forgetContainer: (id: string) => void;
  readonly forgetPod: (uid: string) => void;
  readonly watch: (changed: (status: ContainerStatus) => void) => () => void;
}

export interface EngineTableOptions {
  readonly client: CriClient;
  readonly owner: string;
  /** The address of pods that share the machine's network. */
  readonly nodeAddress: () => string;
  readonly fences: Pick<PodFences, 'didStop'>;
  readonly groups: Pick<PodCgroups, 'ranOutOfMemory'>;
}

const SIGKILL = 9;
const RANK = { created: 0, running: 1, exited: 2 } as const;

export function createEngineTable(options: EngineTableOptions): EngineTable {
  const { client, owner, fences, groups } = options;
  const filter = { labelSelector: { [LABEL.owner]: owner } };
  const sandboxes = createSandboxTable(client, options.nodeAddress);
  const containers = new Map<string, HeldContainer>();
  const watchers = new Set<(status: ContainerStatus) => void>();
  const ending = createSingleFlight<void>();

  const notify = (status: ContainerStatus): void => {
    for (const changed of watchers) changed(status);
  };
  /** The engine may report only that the container was killed. */
  const explain = async (status: ContainerStatus): Promise<ContainerStatus> => {
    const { exit, podUid } = status;
    if (exit !== undefined && fences.didStop(podUid, exit)) {
      return { ...status, exit: exitAtDeadline(exit) };
    }
    if (exit?.signal !== SIGKILL) return status;
    const group = sandboxes.of(podUid).at(-1)?.sandbox.config.cgroupParent;
    // Called for every exit, so that an earlier OOM kill is not taken as the reason for the next exit.
    const ranOut = await groups.ranOutOfMemory(group);
    return ranOut ? { ...status, exit: { ...exit, reason: 'OOMKilled' } } : status;
  };
  const enter = (next: HeldContainer): HeldContainer => {
    const { status } = next;
    const before = containers.get(status.id);
    if (before !== undefined && RANK[before.status.state] >= RANK[status.state]) return before;
    containers.set(status.id, next);
    if (before === undefined) return next;
    const ranUnseen = before.status.state === 'created' && status.state === 'exited';
    if (ranUnseen && status.exit?.reason !== 'StartError') {
      const { exit: _exit, ...running } = status;
      notify({ ...running, state: 'running' });
    }
    notify(status);
    return next;
  };
  const miss = async (id: string): Promise<void> => {
    const known = containers.get(id);
    if (known === undefined) return;
    if (known.status.state === 'exited') {
      containers.delete(id);
      return;
    }
    // If a running container was removed from the engine's records, its processes may remain. They must end before the
    // next instance starts.
    if (known.status.state === 'running') await killContained([id]);
    enter({ ...known, status: vanished(known.status, Date.now()) });
  };
  /** Stops the container as at the end of its pod: with its signal, and by force after the pod's grace period. */
  const endUnseen = async (id: string, podUid: string): Promise<void> => {
    const graceMs = sandboxes.of(podUid).at(-1)?.sandbox.config.graceMs ?? 0;
    const stopped = await requestStop(client, id, graceMs);
    // If this fails, the next complete listing finds the container again.
    if (stopped.ok) await inspect(id);
  };
  const inspect = async (
    id: string,
    sandboxId = containers.get(id)?.sandboxId ?? '',
  ): Promise<Result<HeldContainer | undefined>> => {
    const response = await client.call('ContainerStatus', { containerId: id });
    if (!response.ok) {
      if (response.error.code !== 'not-found') return response;
      await miss(id);
      return ok(undefined);
    }
    const { status } = response.value;
    const known = containers.get(id);
    if (status?.state === 'CONTAINER_UNKNOWN') {
      void ending(id, () => endUnseen(id, status.labels[LABEL.podUid] ?? ''));
    }
    if (status === null || known?.status.state === 'exited') return ok(known);
    const explained = await explain(statusOf(status));
    const { annotations } = status;
    return ok(
      enter({
        status: explained,
        sandboxId,
        isTerminal: isTerminal(annotations),
        stopSignal: stopSignalOf(annotations),
      }),
    );
  };
  const takeContainers = async (
    listed: readonly Container[],
    before: ReadonlySet<string>,
  ): Promise<Result<void>> => {
    const ids = new Set(listed.map(({ id }) => id));
    for (const id of before) if (!ids.has(id)) await miss(id);
    const updates = listed.filter(({ id, state }) => {
      const known = containers.get(id);
      if (known === undefined || state === 'CONTAINER_UNKNOWN') return true;
      return RANK[known.status.state] < RANK[stateOf(state)];
    });
    return queryEach(updates, ({ id, podSandboxId }) => inspect(id, podSandboxId));
  };
  const refresh = async (): Promise<Result<void>> => {
    // Containers that are created after the list request are missing from its response, but still exist.
    const before = {
      sandboxes: sandboxes.ids(),
      containers: new Set(containers.keys()),
    };
    const [pods, instances] = await Promise.all([
      client.call('ListPodSandbox', { filter }),
      client.call('ListContainers', { filter }),
    ]);
    if (!pods.ok) return pods;
    if (!instances.ok) return instances;
    const taken = await sandboxes.take(pods.value.items, before.sandboxes);
    return taken.ok ? takeContainers(instances.value.containers, before.containers) : taken;
  };

  return {
    sandboxes,
    stops: new Map(),
    inspect: (id) => inspect(id),
    refresh,
    discoverPod: async (uid) => {
      const labelSelector = { ...filter.labelSelector, [LABEL.podUid]: uid };
      const listed = await client.call('ListPodSandbox', { filter: { labelSelector } });
      if (!listed.ok) return listed;
      return listed.value.items.every(({ id }) => sandboxes.get(id) !== undefined)
        ? ok(undefined)
        : refresh();
    },
    container: (id) => containers.get(id),
    containers: () => [...containers.values()].sort(byAttempt),
    add: enter,
    forgetContainer: (id) => containers.delete(id),
    forgetPod: (uid) => {
      for (const { id } of sandboxes.of(uid)) sandboxes.forget(id);
      for (const [id, { status }] of containers) if (status.podUid === uid) containers.delete(id);
    },
    watch: (changed) => {
      watchers.add(changed);
      return () => watchers.delete(changed);
    },
  };
}

function byAttempt({ status: a }: HeldContainer, { status: b }: HeldContainer): number {
  return a.name === b.name ? a.attempt - b.attempt : a.name < b.name ? -1 : 1;
}
