// The requests of a drain, what its evictions lose, and how far the zone has come with it.

import type { RemedyRequest } from '../../actors/objects/health/finding.ts';
import { ownerOf, type Pod } from './objects.ts';
import { hasEnded } from './pod-state.ts';
import { mergePatch } from './requests.ts';

export const cordonRequest = (machine: string, isCordoned: boolean): RemedyRequest =>
  mergePatch(isCordoned ? 'Cordon' : 'Uncordon', `/api/v1/nodes/${machine}`, {
    metadata: { annotations: { 'skein.dev/cordoned-for': null } },
    spec: { unschedulable: isCordoned ? true : null },
  });

export const MAINTENANCES_PATH = '/apis/skein.dev/v1/maintenances';
const DRAIN_TIMEOUT_SECONDS = 3_600;

/** The part of a Maintenance that the page shows. */
export interface MaintenanceObject {
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly type: 'drain' | 'reboot' | 'leave';
    readonly machines: readonly string[];
  };
  readonly status: {
    readonly phase: string;
    readonly finished: number;
    readonly by: string;
    readonly waitingFor?: string;
    readonly failure?: { readonly reason: string; readonly message: string };
    readonly pods: readonly {
      readonly uid: string;
      readonly namespace: string;
      readonly name: string;
      readonly node: string;
      readonly state: 'waiting' | 'blocked' | 'terminating' | 'evicted' | 'kept';
      readonly why?: string;
    }[];
  };
}

export const drainRequest = (machine: string, acceptsLoss: boolean): RemedyRequest => ({
  label: 'Drain',
  method: 'POST',
  path: MAINTENANCES_PATH,
  body: {
    spec: {
      type: 'drain',
      machines: [machine],
      timeoutSeconds: DRAIN_TIMEOUT_SECONDS,
      skipsLosses: true,
      force: acceptsLoss,
      deletesEmptyDirs: acceptsLoss,
    },
  },
});

export const cancelRequest = ({ metadata }: MaintenanceObject): RemedyRequest => ({
  label: 'Stop',
  method: 'DELETE',
  path: `${MAINTENANCES_PATH}/${metadata.name}`,
});

/** The pods of DaemonSets stay, because their controller ignores the cordon. */
export const isDrained = (pod: Pod): boolean => ownerOf(pod)?.kind !== 'DaemonSet';

/** What is lost if the pod is evicted. Undefined if nothing is. */
export function lossOf(pod: Pod): string | undefined {
  if (hasEnded(pod)) return undefined;
  if (ownerOf(pod) === undefined) return 'has no controller, so nothing replaces it';
  const hasData = pod.spec?.volumes?.some(({ emptyDir }) => emptyDir !== undefined) === true;
  return hasData ? 'loses the data of its emptyDir volume' : undefined;
}

export const isUnderWay = ({ status: { phase } }: MaintenanceObject): boolean =>
  phase !== 'done' && phase !== 'failed';

/** The one that is under way, or else the latest. `all` has the oldest first. */
export function lastMaintenanceOf(
  all: readonly MaintenanceObject[],
  machine: string,
): MaintenanceObject | undefined {
  const own = all.filter(({ spec }) => spec.machines.includes(machine));
  return own.find(isUnderWay) ?? own.at(-1);
}

/** Undefined unless it is the machine's turn. */
export function activityOf(all: readonly MaintenanceObject[], machine: string): string | undefined {
  const found = all.find(
    (one) => isUnderWay(one) && one.spec.machines[one.status.finished] === machine,
  );
  const { phase = 'queued' } = found?.status ?? {};
  if (phase === 'queued' || phase === 'checking') return undefined;
  return phase === 'rebooting' || phase === 'leaving' ? phase : 'draining';
}

export function progressTitle(maintenance: MaintenanceObject, machine: string): string {
  const { spec, status } = maintenance;
  const noun = spec.type === 'leave' ? 'removal' : spec.type;
  if (isUnderWay(maintenance))
    return `${{ drain: 'Draining', reboot: 'Rebooting', leave: 'Removing' }[spec.type]} ${machine}`;
  if (status.phase === 'failed') return `The ${noun} has stopped`;
  if (spec.type === 'reboot') return `${machine} has rebooted`;
  const hasKept = status.pods.some(({ node, state }) => node === machine && state === 'kept');
  return `${machine} is ${hasKept ? 'partly ' : ''}drained`;
}
