// The duty that carries out drains, reboots and removals. No peer holds it while there is no record of one.

import {
  unchangedKey,
  type Operation,
  type Store,
  type Compare,
} from '../../../consensus/index.ts';
import type { Clock, LoopDefinition, Result } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { withSurgeMark } from '../../kinds/pod/surge-mark.ts';
import { imageObstacle, type SupplyOf } from '../../objects/images/image-supply.ts';
import {
  performThroughApi,
  readThroughApi,
  type CallApi,
} from '../../objects/maintenance/maintenance-api.ts';
import type {
  ActionResult,
  ActionResults,
  ClusterFacts,
} from '../../objects/maintenance/maintenance-facts.ts';
import {
  departureRecord,
  isMaintenanceOver,
  MAINTENANCE_DUTY,
  maintenanceRecords,
  openMaintenances,
  presentMachine,
  type Maintenance,
} from '../../objects/maintenance/maintenance-record.ts';
import {
  stepMaintenance,
  type MaintenanceHost,
} from '../../objects/maintenance/maintenance-step.ts';
import { viewFacts } from '../../objects/maintenance/view-facts.ts';
import type { Objects, ObjectWrite } from '../../objects/objects.ts';
import type { TryPlacement } from '../../objects/scheduling/trial-placement.ts';
import { progressRecord } from '../../objects/upgrade/maintenance.ts';
import { lockCompare, loopWork, type DutyDefinition, type DutyLock } from '../duties/duty.ts';
import { departingBefore, otherWork } from './turns.ts';

/** How long the outcome of a maintenance can be read. */
const OUTCOME_TTL_MS = 3_600_000;
const BARRIER_TIMEOUT_MS = 2_000;
const RETRY_MS = 1_000;

export interface MaintenanceSources {
  readonly store: Pick<Store, 'view' | 'watch' | 'barrier'>;
  readonly objects: Objects;
  readonly tryPlacement: TryPlacement;
  readonly surveySupply: (pods: readonly Stored<'Pod'>[]) => Promise<SupplyOf>;
  /** The id of the present member with this name. */
  readonly peerNamed: (name: string) => string | undefined;
  readonly mayEvict: (user: Maintenance['user'], pod: Stored<'Pod'>) => boolean;
  /** Calls this peer's API as the user. */
  readonly callAs: (user: Maintenance['user']) => CallApi;
}

const resultOf = (written: Result<unknown>): ActionResult =>
  written.ok ? { type: 'ok' } : { type: 'retry', why: written.error.message };

function createHost(
  sources: MaintenanceSources,
  lock: DutyLock,
  clock: Clock,
): MaintenanceHost & {
  readonly write: (success: readonly Operation[]) => Promise<Result<unknown>>;
} {
  const { store, objects, tryPlacement, peerNamed, callAs, mayEvict } = sources;
  const records = store.view;
  const commit = (
    writes: readonly ObjectWrite[],
    success: readonly Operation[] = [],
    compare: readonly Compare[] = [],
  ): Promise<Result<unknown>> =>
    objects.write(
      writes,
      { compare: [lockCompare(lock), ...compare], success },
      { type: 'duty', duty: MAINTENANCE_DUTY },
    );

  const departureOf = (maintenance: Maintenance): NonNullable<ClusterFacts['departure']> => {
    const name = presentMachine(maintenance);
    const request = departureRecord.read(records);
    const isOwn = request?.maintenance === maintenance.id && request.name === name;
    return { hasLeft: peerNamed(name) === undefined, failure: isOwn ? request.failure : undefined };
  };

  /** Only the phases from which a drain begins need the images. */
  const imageFacts = async (maintenance: Maintenance): Promise<Partial<ClusterFacts>> => {
    const { phase, spec } = maintenance;
    if (!['checking', 'cordoning', 'moving-volumes'].includes(phase)) return {};
    const { view } = objects;
    const names = phase === 'checking' ? spec.machines : [presentMachine(maintenance)];
    const supplyOf = await sources.surveySupply(names.flatMap((name) => view.podsOnNode(name)));
    const facts = { view, records, tryPlacement, supplyOf };
    const fate = spec.type === 'leave' ? 'leaves' : 'stays';
    return {
      imageObstacle: (pod, machines) => imageObstacle(facts, pod, { machines, fate }),
    };
  };

  const requestDeparture = async (
    { id, user, spec }: Maintenance,
    name: string,
  ): Promise<ActionResult> => {
    const present = departureRecord.read(records);
    if (present?.maintenance === id && present.name === name) return { type: 'ok' };
    if (present !== undefined) return { type: 'retry', why: `${present.name} is leaving first` };
    const request = {
      maintenance: id,
      peer: peerNamed(name) ?? '',
      name,
      user,
      leavesData: spec.leavesData === true,
    };
    return resultOf(
      await commit(
        [],
        [departureRecord.put(request)],
        [unchangedKey(records, departureRecord.key)],
      ),
    );
  };

  return {
    nowMs: () => clock.wallMs(),
    write: (success) => commit([], success),
    observe: async (maintenance) => {
      const images = await imageFacts(maintenance);
      const api = await readThroughApi(
        callAs(maintenance.user),
        maintenance,
        objects.view.podsOnNode,
      );
      return {
        ...api,
        ...images,
        ...viewFacts(objects.view),
        // A mark is written with the rights of the duty, and evictions with those of the user.
        mayMark: (pod) => maintenance.spec.type === 'leave' || mayEvict(maintenance.user, pod),
        unplaceable: (pods, own) =>
          tryPlacement({ pods, isUsable: (name) => name !== own }).flatMap(({ pod, node }) =>
            node === undefined ? pod : [],
          ),
        otherWork: otherWork(records, maintenance),
        departing: departingBefore(records, maintenance),
        departure: departureOf(maintenance),
      };
    },
    save: async (before, next) => {
      const record = maintenanceRecords.at(before.id);
      // A user may have cancelled it meanwhile.
      if (record.read(records) !== before) return false;
      const ownsDeparture = departureRecord.read(records)?.maintenance === before.id;
      const success = [
        ...record.update(records, next),
        ...(ownsDeparture && next.phase !== 'leaving'
          ? departureRecord.update(records, undefined)
          : []),
      ];
      // An upgrade must not take its turn in the same moment.
      const keys = before.phase === 'queued' ? [record.key, progressRecord.key] : [record.key];
      return (
        success.length === 0 ||
        (
          await commit(
            [],
            success,
            keys.map((key) => unchangedKey(records, key)),
          )
        ).ok
      );
    },
    perform: async (action, maintenance) => {
      switch (action.type) {
        case 'update-node':
          return resultOf(await commit([{ type: 'update', kind: 'Node', object: action.node }]));
        case 'mark':
        case 'unmark': {
          const object = withSurgeMark(
            action.pod,
            action.type === 'mark' ? maintenance.id : undefined,
          );
          return resultOf(await commit([{ type: 'update', kind: 'Pod', object }]));
        }
        case 'leave':
          return requestDeparture(maintenance, action.machine);
        default: {
          // The right to let a peer leave includes the eviction of its pods.
          const isOfNode = maintenance.spec.type === 'leave' && 'pod' in action;
          const node = {
            name: `system:node:${presentMachine(maintenance)}`,
            groups: ['system:nodes'],
          };
          return performThroughApi(callAs(isOfNode ? node : maintenance.user), action, maintenance);
        }
      }
    },
  };
}

function maintenanceLoop(sources: MaintenanceSources, lock: DutyLock): LoopDefinition {
  const { store } = sources;
  let due = new Map<string, { readonly atMs: number; readonly results: ActionResults }>();
  return {
    watch: ({ wake }) => [maintenanceRecords.watch(store, wake)],
    step: async ({ clock }) => {
      const host = createHost(sources, lock, clock);
      const ended = [...maintenanceRecords.list(store.view).values()].filter(isMaintenanceOver);
      const expired = ended.find(
        ({ sinceMs }) => Math.abs(clock.wallMs() - sinceMs) > OUTCOME_TTL_MS,
      );
      if (expired !== undefined)
        await host.write(maintenanceRecords.at(expired.id).update(store.view, undefined));
      if (openMaintenances(store.view).length === 0)
        return expired === undefined ? OUTCOME_TTL_MS : RETRY_MS;
      // Requests to the API are not fenced, so they are made only from the newest state.
      const isFresh = (await store.barrier(BARRIER_TIMEOUT_MS)).ok;
      if (!isFresh || store.view.get(lock.key)?.createRevision !== lock.createRevision)
        return RETRY_MS;
      const next: typeof due = new Map();
      for (const { id } of openMaintenances(store.view)) {
        const maintenance = maintenanceRecords.at(id).read(store.view);
        const last = due.get(id);
        if (maintenance === undefined) continue;
        if (last !== undefined && last.atMs > clock.monotonicMs()) next.set(id, last);
        else {
          const { results, delayMs } = await stepMaintenance(host, maintenance, last?.results);
          next.set(id, { atMs: clock.monotonicMs() + delayMs, results });
        }
      }
      due = next;
      return Math.max(
        0,
        Math.min(
          OUTCOME_TTL_MS,
          ...[...due.values()].map(({ atMs }) => atMs - clock.monotonicMs()),
        ),
      );
    },
  };
}

export const maintenanceDuty = (sources: MaintenanceSources): DutyDefinition => ({
  name: MAINTENANCE_DUTY,
  writes: { Node: ['update'], Pod: ['update-metadata'] },
  isForWitnesses: true,
  need: {
    exists: () => maintenanceRecords.list(sources.store.view).size > 0,
    watch: (changed) => maintenanceRecords.watch(sources.store, changed),
  },
  spawn: loopWork(MAINTENANCE_DUTY, (lock) => maintenanceLoop(sources, lock)),
});
