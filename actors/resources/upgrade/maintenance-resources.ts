// The API resources of maintenance: the upload of a release, the rolling upgrade, and reboots.

import { z } from 'zod';
import {
  failedWith,
  randomHex,
  type Clock,
  type Random,
  type Result,
} from '../../../runtime/index.ts';
import type { ExtraRequest, ExtraResource } from '../../api/extra-resources.ts';
import type { User } from '../../api/request/api-request.ts';
import type { MachineMaintenance } from '../../node/upgrade/machine-maintenance.ts';
import {
  bootOf,
  isUpgrading,
  REBOOT_TIMEOUT_MS,
  planRecord,
  rebootRecord,
  REBOOTS,
  ROLLOUTS,
  rolloutSpec,
  type RolloutPlan,
  type UpgradeReport,
} from '../../objects/upgrade/maintenance.ts';
import type { RebootStatus } from '../../objects/maintenance/maintenance-facts.ts';
import {
  awaitedWork,
  awaitedZone,
  maintainedPeers,
  progressOf,
  type RolloutSources,
} from '../../zone/upgrade/rollout-duty.ts';
import {
  inTurn,
  isFinished,
  quorumObstacle,
  waitingPeers,
} from '../../zone/upgrade/rollout-steps.ts';
import { apiVersion, refuse, reply, timeText } from '../extra-replies.ts';
import { parseSpec, writeRecords } from '../zone-settings.ts';

const CURRENT = 'current';
/** Several times the size of a release. */
const BLOB_LIMIT_BYTES = 512 << 20;

export interface MaintenanceDependencies extends RolloutSources {
  readonly blobs: MachineMaintenance['blobs'];
  readonly isAdministrator: (user: User) => boolean;
  readonly clock: Clock;
  readonly random: Random;
}

/** An object of kind UpgradeRollout in skein.dev/v1. */
export interface RolloutObject {
  readonly spec: { readonly version: string };
  readonly status: {
    readonly id: string;
    readonly by: string;
    /** `queued` behind another zone. `done` also while machines that are off have yet to catch up. */
    readonly state: 'queued' | 'running' | 'done' | 'stopped';
    /** Why it has stopped, or what it waits for. */
    readonly message?: string | undefined;
    /** It has stopped only because the peer that received the release has left the zone. */
    readonly needsUpload?: true;
    readonly peers: readonly {
      readonly name: string;
      readonly state: UpgradeReport['state'] | 'off';
      readonly why?: string | undefined;
    }[];
  };
}

/** An object of kind Reboot in skein.dev/v1. */
export interface RebootObject {
  readonly metadata: { readonly name: string };
  readonly status: RebootStatus;
}

/** Undefined if the user may start maintenance. */
function refusalFor({ isAdministrator }: MaintenanceDependencies, { user }: ExtraRequest) {
  if (!isAdministrator(user))
    return refuse(
      'forbidden',
      `only a cluster administrator may upgrade or reboot machines, and ${user.name} is none`,
    );
  return undefined;
}

const conflict = (message: string): Result<never> => failedWith('conflict', message);

const chunkSpec = z.strictObject({
  blob: rolloutSpec.shape.releases.element.shape.blob,
  offset: z.int().min(0).max(BLOB_LIMIT_BYTES).optional(),
  data: z.string().optional(),
  isLast: z.boolean().optional(),
});

export interface ReleaseUpload {
  readonly status: { readonly isComplete: boolean; readonly receivedBytes: number };
}

export type ReleaseChunk = z.infer<typeof chunkSpec>;

const uploads = (deps: MaintenanceDependencies): ExtraResource => ({
  plural: 'releaseuploads',
  singular: 'releaseupload',
  kind: 'ReleaseUpload',
  description:
    'Appends `spec.data`, in base64, to the compressed executable that this peer stores under the hash `spec.blob`. Without data it only says how much has arrived. See `skein upgrade apply`.',
  spec: chunkSpec,
  verbs: ['create'],
  handler: async (request) => {
    const spec = parseSpec(chunkSpec, request);
    const refusal = refusalFor(deps, request);
    if (refusal !== undefined) return refusal;
    if (!spec.ok) return spec;
    const { blobs } = deps;
    const { blob, offset = 0, data, isLast = false } = spec.value;
    const added =
      data === undefined ? undefined : await blobs.add(blob, offset, Buffer.from(data, 'base64'));
    if (added?.ok === false) return added;
    const finished = isLast ? await blobs.finish(blob) : undefined;
    if (finished?.ok === false) return finished;
    const size = await blobs.size(blob);
    const status: ReleaseUpload['status'] = {
      isComplete: size !== undefined,
      receivedBytes: size ?? (await blobs.begun(blob)),
    };
    return reply({ kind: 'ReleaseUpload', apiVersion, metadata: {}, status });
  },
});

function rolloutOf(deps: MaintenanceDependencies, plan: RolloutPlan): RolloutObject {
  const { id, by, version, releases, startedAtMs } = plan;
  const { batch, stopped } = progressOf(deps, plan);
  const peers = maintainedPeers(deps, plan);
  const [next] = waitingPeers(peers);
  const isBusy = batch.length > 0 || peers.some((peer) => peer.isAlive && !isFinished(peer));
  const awaited = awaitedZone(deps, plan);
  const hasHolderLeft = !peers.some((peer) => peer.id === plan.holder);
  const isOnlyWaiting = peers
    .filter((peer) => batch.includes(peer.id) || peer.report?.state === 'failed')
    .every((peer) => peer.isAlive && ['waiting', 'done'].includes(peer.report?.state ?? ''));
  const object = {
    kind: 'UpgradeRollout',
    apiVersion,
    metadata: { name: CURRENT, creationTimestamp: timeText(startedAtMs) },
    spec: { version, releases },
    status: {
      id,
      by,
      state:
        awaited !== undefined
          ? 'queued'
          : stopped !== undefined
            ? 'stopped'
            : isBusy
              ? 'running'
              : 'done',
      message:
        (awaited && `zone ${awaited} goes first`) ??
        stopped ??
        (batch.length === 0 && next !== undefined
          ? (quorumObstacle(next, peers) ?? awaitedWork(deps.store.view))
          : undefined),
      ...(stopped !== undefined &&
        hasHolderLeft &&
        isOnlyWaiting && { needsUpload: true as const }),
      peers: inTurn(peers).map(
        ({ id: peer, name, isAlive, report }): RolloutObject['status']['peers'][number] => ({
          name,
          state:
            isAlive || report?.state === 'done'
              ? (report?.state ?? 'waiting')
              : batch.includes(peer)
                ? 'installing'
                : 'off',
          why: report?.why,
        }),
      ),
    },
  } as const;
  return object;
}

async function startRollout(deps: MaintenanceDependencies, request: ExtraRequest) {
  const { store, mesh, blobs, clock, random } = deps;
  const spec = parseSpec(rolloutSpec, request);
  if (!spec.ok) return spec;
  const before = planRecord.read(store.view);
  const running = before && rolloutOf(deps, before).status.state === 'running' ? before : undefined;
  if (running !== undefined) {
    const digestsOf = ({ releases }: typeof spec.value): string =>
      releases
        .map(({ digest }) => digest)
        .toSorted()
        .join();
    if (digestsOf(running) !== digestsOf(spec.value))
      return conflict(
        `the upgrade to ${running.version} is still running: wait for it, or run \`skein upgrade cancel\``,
      );
    if (mesh.member(running.holder)?.status === 'alive') return reply(rolloutOf(deps, running));
  }
  for (const { blob } of spec.value.releases)
    if ((await blobs.size(blob)) === undefined)
      return refuse('invalid', `this peer does not have ${blob}: upload it first`);
  // A running upgrade whose holder is unreachable goes on with this peer's copy.
  const begun = running ?? {
    ...spec.value,
    id: randomHex(random, 8),
    by: request.user.name,
    startedAtMs: clock.wallMs(),
  };
  const plan = { ...begun, releases: spec.value.releases, holder: mesh.self };
  const written = await writeRecords(store, [planRecord.put(plan)], request.behalf, 'the upgrade');
  return written.ok ? reply(rolloutOf(deps, plan)) : written;
}

const rollouts = (deps: MaintenanceDependencies): ExtraResource => ({
  plural: ROLLOUTS,
  singular: 'upgraderollout',
  kind: 'UpgradeRollout',
  description: `The rolling upgrade of the zone's peers, whose only name is \`${CURRENT}\`. Its blobs must have been uploaded to the peer that creates it. A delete cancels it, and peers that are installing finish.`,
  spec: rolloutSpec,
  verbs: ['get', 'create', 'delete'],
  handler: async (request) => {
    const refusal = request.verb === 'get' ? undefined : refusalFor(deps, request);
    if (refusal !== undefined) return refusal;
    if (request.verb === 'create') return startRollout(deps, request);
    const plan = planRecord.read(deps.store.view);
    if (plan === undefined || request.name !== CURRENT)
      return refuse('not-found', 'no upgrade has been started with `skein upgrade apply`');
    const object = rolloutOf(deps, plan);
    if (request.verb === 'get') return reply(object);
    const written = await writeRecords(
      deps.store,
      [{ type: 'delete', key: planRecord.key }],
      request.behalf,
      'the upgrade',
    );
    return written.ok ? reply(object) : written;
  },
});

/** In the order in which they are best rebooted. */
function rebootObjects(
  deps: MaintenanceDependencies,
): readonly (RebootObject & { readonly id: string })[] {
  const { store, mesh, clock } = deps;
  const last = rebootRecord.read(store.view);
  const isRebooting = (id: string): boolean =>
    last?.peer === id &&
    bootOf(mesh.member(id))?.id === last.boot &&
    clock.wallMs() < (last.untilMs ?? Infinity);
  const peers = maintainedPeers(deps).map((peer) => ({
    ...peer,
    isAlive: peer.isAlive && !isRebooting(peer.id),
  }));
  return inTurn(peers).map((peer) => {
    const { id, name, isAlive } = peer;
    const boot = bootOf(mesh.member(id));
    const obstacle = !isAlive
      ? 'it is unreachable, or is rebooting'
      : isUpgrading(store.view)
        ? 'an upgrade is running'
        : boot === undefined
          ? 'its peer cannot reboot it'
          : (boot.refusal ?? quorumObstacle(peer, peers));
    const failure = last?.peer === id ? last.failure : undefined;
    const inhibitor = isRebooting(id) ? last?.inhibitor : undefined;
    return {
      id,
      metadata: { name },
      status: { isAlive, boot: boot?.id, obstacle, failure, inhibitor },
    };
  });
}

const reboots = (deps: MaintenanceDependencies): ExtraResource => ({
  plural: REBOOTS,
  singular: 'reboot',
  kind: 'Reboot',
  description:
    'A list says for each peer whether its machine may be rebooted now. A create reboots the machine `metadata.name` at once, unless the zone would lose its quorum. The request expires after five minutes, and a delete withdraws it. A Maintenance also moves the pods first.',
  verbs: ['list', 'create', 'delete'],
  handler: async (request) => {
    const refusal = refusalFor(deps, request);
    if (refusal !== undefined) return refusal;
    const all = rebootObjects(deps);
    const shown = ({ metadata, status }: RebootObject): object => ({
      kind: 'Reboot',
      apiVersion,
      metadata,
      status,
    });
    if (request.verb === 'list')
      return reply({ kind: 'RebootList', apiVersion, metadata: {}, items: all.map(shown) });
    const { name = request.name } = Object(request.body['metadata']) as { readonly name?: unknown };
    const found = all.find(({ metadata }) => metadata.name === name);
    if (found === undefined) return refuse('not-found', `no peer is named ${JSON.stringify(name)}`);
    if (request.verb === 'delete') {
      const isAsked = rebootRecord.read(deps.store.view)?.peer === found.id;
      const removal = [{ type: 'delete', key: rebootRecord.key } as const];
      const withdrawn = isAsked
        ? await writeRecords(deps.store, removal, request.behalf, 'the reboot')
        : undefined;
      return withdrawn?.ok === false ? withdrawn : reply(shown(found));
    }
    const { obstacle, boot } = found.status;
    if (obstacle !== undefined)
      return conflict(`${found.metadata.name} cannot be rebooted: ${obstacle}`);
    const untilMs = deps.clock.wallMs() + REBOOT_TIMEOUT_MS;
    const put = rebootRecord.put({ peer: found.id, boot: boot!, by: request.user.name, untilMs });
    const written = await writeRecords(deps.store, [put], request.behalf, 'the reboot');
    return written.ok ? reply(shown(found)) : written;
  },
});

export const maintenanceResources = (deps: MaintenanceDependencies): readonly ExtraResource[] => [
  uploads(deps),
  rollouts(deps),
  reboots(deps),
];
