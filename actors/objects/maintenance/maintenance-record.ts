// The record of a maintenance, which drains machines, and may then reboot them or let them leave. Pure.
//
//   checking --> queued --> cordoning --> moving-volumes --> draining --> [leaving] --> finishing --> done
//                                               ^--------- next machine ------'             '-------> failed
//   a reboot, for each machine:  queued --> cordoning --> [moving-volumes] --> draining --> rebooting --> recovering

import { z } from 'zod';
import {
  defineRecord,
  defineRecords,
  type RecordValue,
  type StoreView,
  type TypedRecords,
} from '../../../consensus/index.ts';

export const MAINTENANCE_DUTY = 'maintenance';
export const MAINTENANCES = 'maintenances';

const flag = z.boolean().optional();

export const maintenanceSpec = z.strictObject({
  type: z.enum(['drain', 'reboot', 'leave']),
  machines: z.array(z.string().min(1).max(253)).min(1).max(5_000).readonly(),
  /** For a whole drain, or for each step of the others. Moves of volumes do not count. */
  timeoutSeconds: z.number().min(0),
  /** Also evicts pods without a controller. */
  force: flag,
  ignoresDaemonSets: flag,
  deletesEmptyDirs: flag,
  /** Leaves the pods that the three flags above do not cover where they are, instead of refusing. */
  skipsLosses: flag,
  podSelector: z.string().max(4_096).optional(),
  gracePeriodSeconds: z.int().min(0).optional(),
  movesVolumes: flag,
  /** Reboots a machine although workloads then have no running pod. */
  stopsSites: flag,
  /** Leaves although claims or images have their only data on the machine. */
  leavesData: flag,
  /** Before a machine leaves, deletes the claims that moves have left for its old volumes. */
  deletesOldVolumes: flag,
});
export type MaintenanceSpec = RecordValue<typeof maintenanceSpec>;

const requester = z.object({
  name: z.string(),
  groups: z.array(z.string()).readonly(),
  extra: z.record(z.string(), z.array(z.string()).readonly()).exactOptional(),
});

const named = { namespace: z.string(), name: z.string() };

const drainedPod = z.object({
  ...named,
  uid: z.string(),
  node: z.string(),
  /** `blocked`: its eviction is refused for now. `kept`: it stays on the machine. */
  state: z.enum(['waiting', 'blocked', 'terminating', 'evicted', 'kept']),
  why: z.string().optional(),
  /** Its replacement starts before it stops. */
  isSurged: flag,
  /** It is evicted although its replacement fits on no other machine. */
  isStuck: flag,
});
export type DrainedPod = RecordValue<typeof drainedPod>;

const strandedClaim = z.object({
  ...named,
  node: z.string(),
  pods: z.array(z.string()).readonly(),
});
export type StrandedClaim = RecordValue<typeof strandedClaim>;

const stoppingSite = z.object({
  namespace: z.string(),
  node: z.string(),
  hosts: z.array(z.string()).readonly(),
  workloads: z.array(z.string()).readonly(),
  /** All these workloads have claims, whose move may let them run elsewhere. */
  hasClaims: z.boolean(),
});
/** What a namespace would lose while a machine reboots. */
export type StoppingSite = RecordValue<typeof stoppingSite>;

const maintenanceSchema = z.object({
  id: z.string(),
  spec: z.object(maintenanceSpec.shape),
  /** Evictions, moves and reboots are requested in this user's name. */
  user: requester,
  startedAtMs: z.number(),
  phase: z.enum([
    'checking',
    'queued',
    'cordoning',
    'moving-volumes',
    'draining',
    'rebooting',
    'recovering',
    'leaving',
    'finishing',
    'done',
    'failed',
  ]),
  /** When the phase began, or a pod last moved on. */
  sinceMs: z.number(),
  deadlineMs: z.number(),
  /** How many machines are finished. The next one has its turn. */
  finished: z.int(),
  /** The machines that were cordoned before it began. */
  alreadyCordoned: z.array(z.string()).readonly().optional(),
  hasCordoned: flag,
  /** The pods that were on each machine when its drain began. */
  pods: z.array(drainedPod).readonly(),
  /** The workloads of the present machine, with their ready pods on all machines before the first has moved. */
  workloads: z.array(z.object({ ...named, kind: z.string(), ready: z.int() })).readonly(),
  /** The volume moves that it has started, by their first claim. */
  moves: z.array(z.object({ ...named, node: z.string() })).readonly(),
  /** The claims whose only data stays on a machine. */
  stranded: z.array(strandedClaim).readonly(),
  /** The boot of the present machine before its reboot. */
  boot: z.string().optional(),
  /** Whether the present machine has been asked to reboot or to leave. */
  isRequested: flag,
  /** Why a reboot was refused, if it only lacks consent. */
  stopping: z.array(stoppingSite).readonly().optional(),
  waitingFor: z.string().optional(),
  isCancelled: flag,
  failure: z
    .object({
      reason: z.enum(['Refused', 'TimedOut', 'Cancelled', 'Uncordoned']),
      message: z.string(),
    })
    .optional(),
});
export type Maintenance = RecordValue<typeof maintenanceSchema>;
export type MaintenancePhase = Maintenance['phase'];

/** By id. */
export const maintenanceRecords: TypedRecords<Maintenance> = defineRecords<Maintenance>(
  '/skein/maintenances/',
  maintenanceSchema,
  { ifInvalid: 'absent' },
);

/** Asks a drained peer to leave. There is one record for the zone, so peers leave one after the other. */
export const departureRecord = defineRecord(
  '/skein/maintenance/departure',
  z.object({
    maintenance: z.string(),
    peer: z.string(),
    name: z.string(),
    user: requester,
    leavesData: z.boolean(),
    /** Written by the peer. */
    failure: z.string().optional(),
  }),
);

/** Even an empty machine needs a moment. */
const SHORTEST_TIMEOUT_MS = 2_000;

export const timeoutMsOf = ({ timeoutSeconds }: MaintenanceSpec): number =>
  Math.max(SHORTEST_TIMEOUT_MS, timeoutSeconds * 1_000);

export const newMaintenance = (
  id: string,
  spec: MaintenanceSpec,
  user: Maintenance['user'],
  nowMs: number,
): Maintenance => ({
  id,
  spec: { ...spec, machines: [...new Set(spec.machines)] },
  user,
  startedAtMs: nowMs,
  phase: 'checking',
  sinceMs: nowMs,
  deadlineMs: nowMs + timeoutMsOf(spec),
  finished: 0,
  pods: [],
  workloads: [],
  moves: [],
  stranded: [],
});

export const isMaintenanceOver = ({ phase }: Pick<Maintenance, 'phase'>): boolean =>
  phase === 'done' || phase === 'failed';

/** Whether it is working on its machines, so that other work must wait. */
export const hasTurn = (maintenance: Maintenance): boolean =>
  !isMaintenanceOver(maintenance) && !['checking', 'queued'].includes(maintenance.phase);

export const presentMachine = ({ spec, finished }: Maintenance): string =>
  spec.machines[finished] ?? '';

export const remainingMachines = ({ spec, finished }: Maintenance): readonly string[] =>
  spec.machines.slice(finished);

/** The oldest first. */
export const openMaintenances = (records: Pick<StoreView, 'range'>): readonly Maintenance[] =>
  [...maintenanceRecords.list(records).values()]
    .filter((maintenance) => !isMaintenanceOver(maintenance))
    .sort((a, b) => a.startedAtMs - b.startedAtMs || (a.id < b.id ? -1 : 1));

const NOUNS = { drain: 'drain', reboot: 'reboot', leave: 'removal' } as const;
const NAMED_MACHINES_LIMIT = 5;

/** Such as `reboot of m1, m2`. */
export function maintenanceTitle({ type, machines }: MaintenanceSpec): string {
  const more = machines.length - NAMED_MACHINES_LIMIT;
  const names = machines.slice(0, NAMED_MACHINES_LIMIT).join(', ');
  return `${NOUNS[type]} of ${names}${more > 0 ? ` and ${more} more` : ''}`;
}

/** What clients see of a maintenance. */
export type MaintenanceStatus = Pick<
  Maintenance,
  | 'phase'
  | 'finished'
  | 'alreadyCordoned'
  | 'hasCordoned'
  | 'pods'
  | 'workloads'
  | 'moves'
  | 'stranded'
  | 'stopping'
  | 'waitingFor'
  | 'failure'
>;

export function maintenanceStatus(maintenance: Maintenance): MaintenanceStatus {
  const { phase, finished, alreadyCordoned, hasCordoned, pods, workloads, moves } = maintenance;
  const { stranded, stopping, waitingFor, failure } = maintenance;
  return {
    phase,
    finished,
    alreadyCordoned,
    hasCordoned,
    pods,
    workloads,
    moves,
    stranded,
    stopping,
    waitingFor,
    failure,
  };
}
