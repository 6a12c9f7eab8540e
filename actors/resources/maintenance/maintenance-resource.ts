// Maintenances as an API resource: start a drain, a reboot or a removal, follow it, and cancel it.

import type { Store } from '../../../consensus/index.ts';
import { failed, randomHex, SkeinError, type Clock, type Random } from '../../../runtime/index.ts';
import type { Authorization } from '../../api/authorization/authorizer.ts';
import type { ExtraRequest, ExtraResource } from '../../api/extra-resources.ts';
import type { User } from '../../api/request/api-request.ts';
import { sameJson } from '../../kinds/values/canonical-json.ts';
import {
  isMaintenanceOver,
  maintenanceRecords,
  MAINTENANCES,
  maintenanceSpec,
  maintenanceStatus,
  newMaintenance,
  openMaintenances,
  remainingMachines,
  type Maintenance,
  type MaintenanceSpec,
  type MaintenanceStatus,
} from '../../objects/maintenance/maintenance-record.ts';
import { apiVersion, refuse, reply, timeText } from '../extra-replies.ts';
import { parseSpec, writeRecords } from '../zone-settings.ts';
import { isAllowed, requesterOf, whyNotMaintain } from './maintenance-rights.ts';

const kind = 'Maintenance';
const CANCEL_ATTEMPTS_LIMIT = 20;
const OPEN_LIMIT = 100;
const BARRIER_TIMEOUT_MS = 3_000;

/** An object of kind Maintenance in skein.dev/v1. */
export interface MaintenanceObject {
  readonly metadata: { readonly name: string; readonly creationTimestamp: string };
  readonly spec: MaintenanceSpec;
  readonly status: MaintenanceStatus & {
    readonly by: string;
    /** Whether the requesting user has started it. */
    readonly isOwn: boolean;
  };
}

export interface MaintenanceResourceDependencies {
  readonly store: Pick<Store, 'view' | 'transact' | 'barrier'>;
  readonly authorization: Authorization;
  readonly peerNamed: (name: string) => string | undefined;
  readonly clock: Clock;
  readonly random: Random;
}

function objectOf(maintenance: Maintenance, user: User): MaintenanceObject {
  const {
    id,
    spec,
    startedAtMs,
    user: { name: by },
  } = maintenance;
  const object = {
    kind,
    apiVersion,
    metadata: { name: id, creationTimestamp: timeText(startedAtMs) },
  };
  return {
    ...object,
    spec,
    status: { ...maintenanceStatus(maintenance), by, isOwn: by === user.name },
  };
}

/** Whether the maintenance does what `spec` asks for, as when a command is repeated. */
function covers(maintenance: Maintenance, spec: MaintenanceSpec): boolean {
  if (maintenance.isCancelled === true || maintenance.failure !== undefined) return false;
  const optionsOf = ({
    machines: _machines,
    timeoutSeconds: _timeout,
    stopsSites: _consent,
    ...options
  }: MaintenanceSpec): object =>
    Object.fromEntries(Object.entries(options).filter(([, value]) => value !== false));
  const all = new Set(maintenance.spec.machines);
  const remaining = new Set(remainingMachines(maintenance));
  const isSameSet =
    new Set(spec.machines).size === all.size && spec.machines.every((name) => all.has(name));
  // A reboot asks about the volumes only after its first request.
  const isUndecided =
    spec.type === 'reboot' && (spec.movesVolumes ?? spec.stopsSites) === undefined;
  const running = isUndecided ? { ...maintenance.spec, movesVolumes: false } : maintenance.spec;
  return (
    sameJson(optionsOf(spec), optionsOf(running)) &&
    (isSameSet || spec.machines.every((name) => remaining.has(name)))
  );
}

export function maintenances(deps: MaintenanceResourceDependencies): ExtraResource {
  const { store, authorization, peerNamed, clock, random } = deps;
  const write = async (
    maintenance: Maintenance,
    { behalf, user }: ExtraRequest,
  ): ReturnType<typeof reply> => {
    const put = maintenanceRecords.at(maintenance.id).put(maintenance);
    const written = await writeRecords(store, [put], behalf, 'the maintenance');
    return written.ok ? reply(objectOf(maintenance, user)) : written;
  };

  const start = async (request: ExtraRequest): ReturnType<typeof reply> => {
    const parsed = parseSpec(maintenanceSpec, request);
    if (!parsed.ok) return parsed;
    const spec = parsed.value;
    const why = whyNotMaintain(authorization, request.user, spec);
    if (why !== undefined) return refuse('forbidden', why);
    const synced = await store.barrier(BARRIER_TIMEOUT_MS);
    if (!synced.ok)
      return failed(
        new SkeinError(
          'unavailable',
          `this peer cannot reach a quorum of its zone, nothing was changed: ${synced.error.message}`,
        ),
      );
    const open = openMaintenances(store.view);
    const same = open.find((other) => covers(other, spec));
    if (same !== undefined) return reply(objectOf(same, request.user));
    const stranger =
      spec.type === 'leave'
        ? spec.machines.find((name) => peerNamed(name) === undefined)
        : undefined;
    if (stranger !== undefined)
      return refuse('invalid', `no peer is named "${stranger}": \`skein peers\` lists them`);
    if (open.length >= OPEN_LIMIT)
      return refuse(
        'overloaded',
        `the zone has ${OPEN_LIMIT} maintenances under way: try again later`,
      );
    return write(
      newMaintenance(randomHex(random, 4), spec, requesterOf(request.user), clock.wallMs()),
      request,
    );
  };

  /** The duty may change the record at any moment, so the write is repeated. */
  const cancel = async (
    found: Maintenance,
    request: ExtraRequest,
    attempts = CANCEL_ATTEMPTS_LIMIT,
  ): ReturnType<typeof reply> => {
    if (isMaintenanceOver(found) || found.isCancelled === true)
      return reply(objectOf(found, request.user));
    const why = whyNotMaintain(authorization, request.user, found.spec);
    if (why !== undefined) return refuse('forbidden', why);
    const written = await write({ ...found, isCancelled: true }, request);
    if (written.ok || attempts === 1) return written;
    await store.barrier(BARRIER_TIMEOUT_MS);
    const present = maintenanceRecords.at(found.id).read(store.view) ?? found;
    return sameJson(present, found) ? written : cancel(present, request, attempts - 1);
  };

  const mayRead = (user: User, maintenance: Maintenance): boolean =>
    maintenance.user.name === user.name ||
    whyNotMaintain(authorization, user, maintenance.spec) === undefined ||
    ['nodes', 'pods'].every((resource) =>
      isAllowed(authorization, user, { verb: 'list', resource }),
    );

  return {
    plural: MAINTENANCES,
    singular: 'maintenance',
    kind,
    description:
      'Drains machines, and with `spec.type` `reboot` or `leave` then reboots them or ends their membership. A create ' +
      'needs the rights for these steps, and returns the maintenance that is doing the same, if there is one. A get shows ' +
      'the progress, and for an hour the outcome. A delete cancels it.',
    spec: maintenanceSpec,
    verbs: ['get', 'list', 'create', 'delete'],
    handler: async (request) => {
      const { verb, name, user } = request;
      if (verb === 'create') return start(request);
      if (verb === 'list') {
        const all = [...maintenanceRecords.list(store.view).values()].sort(
          (a, b) => a.startedAtMs - b.startedAtMs,
        );
        const items = all.filter((one) => mayRead(user, one)).map((one) => objectOf(one, user));
        return reply({ kind: `${kind}List`, apiVersion, metadata: {}, items });
      }
      // Another peer may have created it just now.
      if (maintenanceRecords.at(name).read(store.view) === undefined) {
        const synced = await store.barrier(BARRIER_TIMEOUT_MS);
        if (!synced.ok) return synced;
      }
      const found = maintenanceRecords.at(name).read(store.view);
      if (found === undefined || !mayRead(user, found))
        return refuse('not-found', `there is no maintenance "${name}"`);
      return verb === 'get' ? reply(objectOf(found, user)) : cancel(found, request);
    },
  };
}
