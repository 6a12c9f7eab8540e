// Runs the plan of a maintenance in the command line: for peers of releases up to 0.4.0, and for a user who may not
// evict in all namespaces.

import {
  belongsTo,
  CORDON_OWNER,
  onlyNodeOf,
  performThroughApi,
  readThroughApi,
  resultOfStatus,
  type ActionResult,
  type CallApi,
  type ClusterFacts,
  type Maintenance,
  type MaintenanceAction,
  type MaintenanceHost,
  type Stored,
} from '../../../actors/index.ts';
import type { Client } from '../../client/client.ts';
import { asFailure, isForbidden, unlessUnavailable } from '../../shell/failure.ts';

const OWN_ZONE = { isOfOwnZone: true };

type Pod = Stored<'Pod'>;

/** Resolves when the peer has left. */
export type RequestLeave = (machine: string) => Promise<void>;

const callThrough =
  (client: Client): CallApi =>
  (call) =>
    client.json({ ...call, ...OWN_ZONE }).then(
      (body) => ({ status: 200, body }),
      (error: unknown) => {
        const { status, message } = asFailure(error);
        return { status: status?.code ?? 503, message };
      },
    );

async function attempt(request: Promise<unknown>): Promise<ActionResult> {
  try {
    await request;
    return { type: 'ok' };
  } catch (error) {
    const { status, message } = asFailure(error);
    return resultOfStatus(status?.code ?? 503, message);
  }
}

/** A user who may drain a node need not be allowed to list the others. */
async function listNodes(
  { api }: Client,
  names: readonly string[],
): Promise<readonly Stored<'Node'>[]> {
  try {
    return await api.nodes.list(OWN_ZONE);
  } catch (error) {
    if (!isForbidden(error)) throw error;
    return (await Promise.all(names.map((name) => api.nodes.find(name)))).flatMap(
      (node) => node ?? [],
    );
  }
}

async function readCluster(client: Client, { spec, phase }: Maintenance): Promise<ClusterFacts> {
  const { api } = client;
  const isDraining = phase === 'draining';
  const optional = async <T>(list: () => Promise<readonly T[]>): Promise<readonly T[]> =>
    (isDraining ? await unlessUnavailable(list()) : undefined) ?? [];
  const [nodes, pods, deployments, claims, volumes] = await Promise.all([
    listNodes(client, spec.machines),
    api.pods('').list(OWN_ZONE),
    optional(() => api.deployments('').list(OWN_ZONE)),
    optional(() => api.persistentVolumeClaims('').list(OWN_ZONE)),
    optional(() => api.persistentVolumes.list(OWN_ZONE)),
  ]);
  const named =
    <T extends Stored<'Deployment' | 'PersistentVolumeClaim'>>(all: readonly T[]) =>
    ({ namespace, name }: { readonly namespace: string; readonly name: string }): T | undefined =>
      all.find(({ metadata }) => metadata.namespace === namespace && metadata.name === name);
  const hasLocalVolume = ({ metadata: { namespace }, spec: own }: Pod): boolean =>
    (own?.volumes ?? []).some(({ persistentVolumeClaim }) => {
      const claim = named(claims)({ namespace, name: persistentVolumeClaim?.claimName ?? '' });
      const volume = volumes.find(({ metadata }) => metadata.name === claim?.spec?.volumeName);
      return volume !== undefined && onlyNodeOf(volume) !== undefined;
    });
  return {
    nodes,
    podsOn: (node) => pods.filter((pod) => pod.spec?.nodeName === node),
    podsOf: (workload) => pods.filter((pod) => belongsTo(pod, workload)),
    deployment: named(deployments),
    claim: named(claims),
    unplaceable: (some) => some.filter(hasLocalVolume),
    surge: 'rollout',
  };
}

export function createLocalHost(
  client: Client,
  requestLeave: RequestLeave | undefined,
): MaintenanceHost {
  const { api, clock } = client;
  const call = callThrough(client);
  const departures = new Map<string, NonNullable<ClusterFacts['departure']>>();

  const perform = async (
    action: MaintenanceAction,
    maintenance: Maintenance,
  ): Promise<ActionResult> => {
    switch (action.type) {
      case 'update-node': {
        const { metadata, spec } = action.node;
        const annotations = { [CORDON_OWNER]: metadata.annotations?.[CORDON_OWNER] ?? null };
        return attempt(
          api.nodes.patch(metadata.name, {
            metadata: { resourceVersion: metadata.resourceVersion, annotations },
            spec: { unschedulable: spec?.unschedulable ?? null, taints: spec?.taints ?? null },
          }),
        );
      }
      case 'restart': {
        const { namespace, name } = action.deployment;
        const annotations = {
          'kubectl.kubernetes.io/restartedAt': new Date(clock.wallMs()).toISOString(),
        };
        const result = await attempt(
          api
            .deployments(namespace)
            .patch(name, { spec: { template: { metadata: { annotations } } } }),
        );
        // The plan notices that no further pod starts, and evicts the pods in turn.
        if (result.type !== 'ok')
          client.note(
            `Warning: Deployment ${namespace}/${name} gets no further pod first: ${result.why}`,
          );
        return { type: 'ok' };
      }
      case 'mark':
      case 'unmark':
        return { type: 'refused', why: 'only the zone marks pods' };
      case 'leave': {
        const failure = await requestLeave?.(action.machine).catch(
          (error: unknown) => asFailure(error).message,
        );
        departures.set(action.machine, {
          hasLeft: failure === undefined,
          failure: failure ?? undefined,
        });
        return { type: 'ok' };
      }
      default:
        return performThroughApi(call, action, maintenance);
    }
  };

  let last: ClusterFacts | undefined;
  const observe: MaintenanceHost['observe'] = async (maintenance) => {
    const { spec, finished, phase } = maintenance;
    const departure = departures.get(spec.machines[Math.min(finished, spec.machines.length - 1)]!);
    // The peer that has left may be the only one that this client knows.
    if (
      last !== undefined &&
      departure?.hasLeft === true &&
      (phase === 'leaving' || finished === spec.machines.length)
    )
      return { ...last, nodes: [], departure };
    last = await readCluster(client, maintenance);
    return {
      ...last,
      ...(await readThroughApi(call, maintenance, last.podsOn)),
      ...(departure && { departure }),
    };
  };

  return { nowMs: () => clock.wallMs(), observe, perform };
}
