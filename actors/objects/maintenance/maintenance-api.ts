// The requests of a maintenance to the API, which the duty and the command line make in the same way.

import type { Stored } from '../../kinds/kinds.ts';
import { claimNamesOf } from '../storage/volume-claims.ts';
import type {
  ActionResult,
  ApiAction,
  ApiFacts,
  ClusterFacts,
  NamedObject,
  RebootStatus,
  VolumeFacts,
} from './maintenance-facts.ts';
import type { Maintenance, StrandedClaim } from './maintenance-record.ts';

const SKEIN = '/apis/skein.dev/v1';
const HOSTNAME = 'kubernetes.io/hostname';

export interface ApiCall {
  readonly method: 'GET' | 'POST' | 'DELETE';
  readonly path: string;
  readonly body?: object;
}

/** A call that gets no response has the status 503. `message` is that of an error. */
export type CallApi = (
  call: ApiCall,
) => Promise<{ readonly status: number; readonly body?: unknown; readonly message?: string }>;

/** A disruption budget answers 429. */
export function resultOfStatus(status: number, why = `status ${status}`): ActionResult {
  if (status < 300) return { type: 'ok' };
  return { type: status >= 500 || status === 409 || status === 429 ? 'retry' : 'refused', why };
}

function callOf(action: ApiAction, { spec: { gracePeriodSeconds } }: Maintenance): ApiCall {
  if ('pod' in action) {
    const { namespace, name, uid } = action.pod.metadata;
    // The uid protects a later pod of the same name.
    const deleteOptions = {
      preconditions: { uid },
      gracePeriodSeconds,
      ...(action.type === 'check-eviction' && { dryRun: ['All'] }),
    };
    const body = {
      apiVersion: 'policy/v1',
      kind: 'Eviction',
      metadata: { namespace, name },
      deleteOptions,
    };
    return { method: 'POST', path: `/api/v1/namespaces/${namespace}/pods/${name}/eviction`, body };
  }
  if ('machine' in action) {
    const name = action.machine;
    if (action.type === 'withdraw-reboot')
      return { method: 'DELETE', path: `${SKEIN}/reboots/${name}` };
    return {
      method: 'POST',
      path: `${SKEIN}/reboots`,
      body: { apiVersion: 'skein.dev/v1', kind: 'Reboot', metadata: { name } },
    };
  }
  const { namespace, name } = action.claim;
  if (action.type === 'delete-claim')
    return {
      method: 'DELETE',
      path: `/api/v1/namespaces/${namespace}/persistentvolumeclaims/${name}`,
    };
  const path = `${SKEIN}/namespaces/${namespace}/volumemoves${action.type === 'check-move' ? '?dryRun=All' : ''}`;
  return {
    method: 'POST',
    path,
    body: { apiVersion: 'skein.dev/v1', kind: 'VolumeMove', spec: { claims: [name] } },
  };
}

export async function performThroughApi(
  call: CallApi,
  action: ApiAction,
  maintenance: Maintenance,
): Promise<ActionResult> {
  const { status, message } = await call(callOf(action, maintenance));
  const isGone = status === 404 && ('pod' in action || action.type === 'delete-claim');
  return resultOfStatus(isGone ? 200 : status, message);
}

interface VolumeReport {
  readonly metadata: NamedObject;
  readonly status: {
    readonly machines: readonly string[];
    readonly isLocal: boolean;
    readonly oldVolumeOf?: string;
    readonly newVolumeOf?: string;
    readonly otherZone?: string;
  };
}

interface VolumeMove {
  readonly metadata: NamedObject;
  readonly status: {
    readonly phase: string;
    readonly claims: readonly { readonly name: string }[];
    readonly message?: string;
  };
}

/** The node to which a volume is bound, if it is only one. */
export function onlyNodeOf({ spec }: Stored<'PersistentVolume'>): string | undefined {
  const names = (spec?.nodeAffinity?.required?.nodeSelectorTerms ?? [])
    .flatMap(({ matchExpressions = [] }) => matchExpressions)
    .flatMap(({ key, values = [] }) => (key === HOSTNAME ? values : []));
  return names.length === 1 ? names[0] : undefined;
}

function strandedClaims(
  volumes: readonly Stored<'PersistentVolume'>[],
  reports: readonly VolumeReport[],
  claims: readonly Stored<'PersistentVolumeClaim'>[] | undefined,
  podsOn: ClusterFacts['podsOn'],
): readonly StrandedClaim[] {
  const stranded = volumes.flatMap((volume): readonly StrandedClaim[] => {
    const { namespace = '', name, uid } = volume.spec?.claimRef ?? {};
    const node = onlyNodeOf(volume);
    if (
      node === undefined ||
      name === undefined ||
      volume.metadata.annotations?.['skein.dev/standby'] !== undefined
    )
      return [];
    const { status } =
      reports.find(({ metadata }) => metadata.namespace === namespace && metadata.name === name) ??
      {};
    // Standbys, and the old volumes of moves, are not the only copy.
    if ((status?.oldVolumeOf ?? status?.newVolumeOf ?? status?.otherZone) !== undefined) return [];
    // A volume outlives its deleted claim for a moment.
    const isGivenUp =
      uid !== undefined &&
      volume.spec?.persistentVolumeReclaimPolicy === 'Delete' &&
      claims?.every(({ metadata }) => metadata.uid !== uid) === true;
    const users = podsOn(node).filter(
      (pod) => pod.metadata.namespace === namespace && claimNamesOf(pod).includes(name),
    );
    return isGivenUp
      ? []
      : [{ namespace, name, node, pods: users.map(({ metadata }) => metadata.name) }];
  });
  return stranded.sort((a, b) =>
    `${a.namespace}/${a.name}` < `${b.namespace}/${b.name}` ? -1 : 1,
  );
}

class ListFailure extends Error {
  readonly result: ActionResult;
  constructor(result: ActionResult) {
    super('a list has failed');
    this.result = result;
  }
}

/** Undefined for an optional list that the user may not read, or that the peer does not have. */
async function list<T>(
  call: CallApi,
  path: string,
  isRequired: boolean,
): Promise<readonly T[] | undefined> {
  const { status, body, message } = await call({ method: 'GET', path });
  if (status < 300) return (body as { readonly items: readonly T[] }).items;
  if (!isRequired && (status === 403 || status === 404)) return undefined;
  throw new ListFailure(resultOfStatus(status, message));
}

async function readVolumes(
  call: CallApi,
  { spec }: Maintenance,
  podsOn: ClusterFacts['podsOn'],
): Promise<VolumeFacts> {
  const isRequired = spec.movesVolumes === true;
  // A move that ends between the two lists must not count as over while its claim is still reported here.
  const moves = isRequired ? await list<VolumeMove>(call, `${SKEIN}/volumemoves`, true) : [];
  const [reports = [], volumes = [], claims] = await Promise.all([
    list<VolumeReport>(call, `${SKEIN}/volumereports`, isRequired),
    list<Stored<'PersistentVolume'>>(call, '/api/v1/persistentvolumes', false),
    list<Stored<'PersistentVolumeClaim'>>(call, '/api/v1/persistentvolumeclaims', false),
  ]);
  const onMachines = (holds: (status: VolumeReport['status']) => boolean): VolumeFacts['old'] =>
    reports
      .filter(({ status }) => holds(status) && spec.machines.includes(status.machines.join()))
      .map(({ metadata: { namespace, name }, status }) => ({
        namespace,
        name,
        node: status.machines.join(),
      }));
  const own = volumes.filter((volume) => spec.machines.includes(onlyNodeOf(volume) ?? ''));
  return {
    movable: onMachines(({ isLocal }) => isLocal),
    old:
      spec.deletesOldVolumes === true
        ? onMachines(({ oldVolumeOf }) => oldVolumeOf !== undefined)
        : [],
    stranded: strandedClaims(own, reports, claims, podsOn),
    moves: (moves ?? []).map(({ metadata, status: { phase, claims: moved, message } }) => ({
      ...metadata,
      claims: moved.map(({ name }) => name),
      state: phase === 'done' || phase === 'failed' ? phase : 'running',
      message,
    })),
  };
}

function needsVolumes(maintenance: Maintenance): boolean {
  const { spec, phase, isRequested } = maintenance;
  if (phase === 'checking') return spec.type === 'leave' || spec.movesVolumes === true;
  if (phase === 'leaving') return spec.deletesOldVolumes === true && isRequested !== true;
  return phase === 'moving-volumes';
}

export async function readThroughApi(
  call: CallApi,
  maintenance: Maintenance,
  podsOn: ClusterFacts['podsOn'],
): Promise<ApiFacts> {
  const { spec, phase } = maintenance;
  try {
    const volumes = needsVolumes(maintenance)
      ? { volumes: await readVolumes(call, maintenance, podsOn) }
      : {};
    if (spec.type !== 'reboot' || !['checking', 'queued', 'rebooting'].includes(phase))
      return volumes;
    const all = await list<{ metadata: { name: string }; status: RebootStatus }>(
      call,
      `${SKEIN}/reboots`,
      true,
    );
    return {
      ...volumes,
      reboots: new Map(all?.map(({ metadata, status }) => [metadata.name, status])),
    };
  } catch (error) {
    if (!(error instanceof ListFailure) || error.result.type === 'ok') throw error;
    return { problem: error.result };
  }
}
