// The trash of volumes as API resources: the deleted volumes, their undeletion, and how long they are kept.

import { z } from 'zod';
import type { Store } from '../../../consensus/index.ts';
import type { Mesh } from '../../../mesh/index.ts';
import {
  asSkeinError,
  failed,
  mapConcurrently,
  ok,
  randomUuid,
  SkeinError,
} from '../../../runtime/index.ts';
import type { Clock, Random, Result } from '../../../runtime/index.ts';
import type { ExtraRequest, ExtraResource, ExtraResources } from '../../api/extra-resources.ts';
import { remoteAdministratorsOf } from '../../api/users/invited-roles.ts';
import { provisionedVolume } from '../../node/storage/local/local-provisioning.ts';
import type { NodeTrash } from '../../node/storage/trash/node-trash.ts';
import {
  handleTrashRequest,
  requestTrash,
  type TrashRequest,
} from '../../node/storage/trash/trash-protocol.ts';
import { spreadOf } from '../../objects/federation/charter.ts';
import { zonesWithVolume } from '../../objects/federation/claim-zones.ts';
import { memberOfNode } from '../../objects/node-member.ts';
import type { Objects } from '../../objects/objects.ts';
import { isEnding } from '../../objects/finalizers.ts';
import { GEO_PROVISIONER, isStandby } from '../../objects/storage/geo-volumes.ts';
import { isBoundTo, nodeOfLocalVolume } from '../../objects/storage/volume-claims.ts';
import { REPLICATED_PROVISIONER } from '../../objects/storage/replicated-volumes.ts';
import {
  keepSecondsOf,
  TRASH_SETTINGS,
  trashSettings,
  trashSettingsRecord,
} from '../../objects/storage/trash-settings.ts';
import {
  DELETED_VOLUMES,
  undeletedFrom,
  undeletedVolumeName,
  VOLUME_UNDELETIONS,
} from '../../objects/storage/volume-trash.ts';
import type { TrashEntry, VolumeOrigin } from '../../objects/storage/volume-trash.ts';
import { apiVersion, refuse, reply, timeText } from '../extra-replies.ts';
import { parseSpec, zoneSettings } from '../zone-settings.ts';
import { classOfEntry, planUndeletion, storageOfEntry } from './undelete-request.ts';

/** The most nodes that are asked at once. */
const REQUESTS_LIMIT = 64;
const BARRIER_TIMEOUT_MS = 5_000;

/** An object of kind DeletedVolume in skein.dev/v1: one copy on one node. Its name is `ID.NODE`. */
export interface DeletedVolume {
  readonly metadata: { readonly name: string };
  readonly status: {
    readonly id: string;
    readonly node: string;
    /** The name that the PersistentVolume had. */
    readonly volume: string;
    readonly storageClassName: string;
    readonly size: string;
    /** `volume` is the only copy of a local volume. */
    readonly role: 'volume' | 'primary' | 'standby' | 'replica' | 'outdated-replica';
    /** Of two copies of one volume, that with the higher epoch has the later data. */
    readonly epoch: number;
    readonly deletedAt: string;
    /** When the data of a standby was current. */
    readonly snapshotAt: string | undefined;
    /** How much longer the node keeps the copy, while its peer runs and its disk has space. */
    readonly remainingSeconds: number;
    /** NAMESPACE/NAME of the new claim, once an undeletion has begun. */
    readonly undeletingAs: string | undefined;
    /** False once the data has gone to the volume of that claim. */
    readonly hasData: boolean;
    /** Absent for the data of a VolumeSnapshot. */
    readonly origin: VolumeOrigin | undefined;
  };
}

export interface DeletedVolumeList {
  readonly items: readonly DeletedVolume[];
  /** The nodes whose trash is unknown. */
  readonly unknown: readonly { readonly node: string; readonly why: string }[];
  /** The volumes that have no claim in this zone, and have not reached the trash. `claim` is NAMESPACE/NAME. */
  readonly pending: readonly {
    readonly claim: string;
    readonly node: string;
    readonly isStandby: boolean;
  }[];
}

/** An object of kind VolumeUndeletion in skein.dev/v1. It has the name of its claim. */
export interface VolumeUndeletion {
  readonly status: {
    readonly volume: string | undefined;
    /** The zones that have a volume for the claim, as far as this zone knows. None unless the namespace is spread. */
    readonly zones: readonly string[];
  };
}

export interface TrashDependencies {
  readonly mesh: Pick<Mesh, 'self' | 'member' | 'memberNamed' | 'openStream'>;
  readonly store: Pick<Store, 'view' | 'transact' | 'barrier'>;
  readonly objects: Pick<Objects, 'view' | 'write'>;
  /** Undefined on a witness and in safe mode. */
  readonly trash: NodeTrash | undefined;
  readonly clock: Clock;
  readonly random: Random;
}

const isBeforeTrash = (version: string | undefined): boolean => /^0\.[0-4]\./.test(version ?? '');

async function askNode(
  { mesh, objects, trash, clock }: TrashDependencies,
  node: string,
  request: TrashRequest = {},
): Promise<Result<readonly TrashEntry[]>> {
  const unknown = (why: string): Result<never> => failed(new SkeinError('unavailable', why));
  const member = memberOfNode(objects.view, mesh, node);
  if (member === undefined || member.status === 'dead' || member.status === 'left')
    return unknown('it is unreachable');
  const { peer, facts } = member;
  const asked =
    peer === mesh.self && trash !== undefined
      ? handleTrashRequest(trash, request)
      : requestTrash(mesh, clock, peer, request);
  return asked.then(ok, (error: unknown) =>
    unknown(
      isBeforeTrash(facts.version)
        ? `it runs release ${facts.version}, which has no trash`
        : asSkeinError(error).message,
    ),
  );
}

const ANYTHING = { verb: '*', group: '*', resource: '*', subresource: '', namespace: '', name: '' };

/** Anybody else who gets here is an administrator of another zone. */
const isOwnAdministrator = ({ may }: ExtraRequest): boolean => may(ANYTHING);

const mayCreateClaims = ({ may }: ExtraRequest, namespace: string): boolean =>
  may({ ...ANYTHING, verb: 'create', group: '', resource: 'persistentvolumeclaims', namespace });

const mayUse = (request: ExtraRequest, { origin }: TrashEntry): boolean =>
  isOwnAdministrator(request) ||
  origin?.administrators?.includes(remoteAdministratorsOf(request.user) ?? '') === true;

function pendingVolumes(
  view: Objects['view'],
  request: ExtraRequest,
): DeletedVolumeList['pending'] {
  return view.list('PersistentVolume').flatMap((volume) => {
    const node = nodeOfLocalVolume(volume);
    const { namespace = '', name = '' } = volume.spec?.claimRef ?? {};
    const claim = view.get('PersistentVolumeClaim', namespace, name);
    const hasClaim = claim !== undefined && isBoundTo(volume, claim) && !isEnding(claim);
    const isAwaitingClaim = volume.status?.phase === 'Available' && undeletedFrom(volume);
    const stays = volume.spec?.persistentVolumeReclaimPolicy !== 'Delete' || isAwaitingClaim;
    if (node === undefined || hasClaim || stays || !mayCreateClaims(request, namespace)) return [];
    return { claim: `${namespace}/${name}`, node, isStandby: isStandby(volume) };
  });
}

/** `name` is that of a DeletedVolume. */
async function findCopy(
  deps: TrashDependencies,
  request: ExtraRequest,
  name: string,
): Promise<Result<{ readonly node: string; readonly entry: TrashEntry }>> {
  const [, id, node = ''] = /^([^.]+)\.(.+)$/.exec(name) ?? [];
  const missing = failed(
    new SkeinError('not-found', `the trash has no copy "${name}": skein volumes trash lists them`),
  );
  if (deps.objects.view.get('Node', '', node) === undefined) return missing;
  const entries = await askNode(deps, node);
  if (!entries.ok)
    return failed(
      new SkeinError('unavailable', `the trash of ${node} is unknown: ${entries.error.message}`),
    );
  const entry = entries.value.find((one) => one.id === id && mayUse(request, one));
  return entry === undefined ? missing : ok({ node, entry });
}

function roleOf({ provisioner, origin, snapshotMs }: TrashEntry): DeletedVolume['status']['role'] {
  if (provisioner === GEO_PROVISIONER) return snapshotMs === undefined ? 'primary' : 'standby';
  if (provisioner !== REPLICATED_PROVISIONER) return 'volume';
  return origin?.replica?.isCurrent === false ? 'outdated-replica' : 'replica';
}

function deletedVolumes(deps: TrashDependencies): ExtraResource {
  const kind = 'DeletedVolume';
  const objectOf = (node: string, entry: TrashEntry): DeletedVolume => {
    const { id, volume, origin } = entry;
    const leftSeconds = keepSecondsOf(deps.store.view) - Math.floor(entry.keptMs / 1_000);
    const ref = deps.objects.view.get('PersistentVolume', '', undeletedVolumeName(id))?.spec
      ?.claimRef;
    const object = { kind, apiVersion, metadata: { name: `${id}.${node}` } };
    return {
      ...object,
      status: {
        id,
        node,
        volume,
        storageClassName: classOfEntry(entry),
        size: storageOfEntry(entry),
        role: roleOf(entry),
        epoch: entry.term ?? origin?.replica?.revision ?? 0,
        deletedAt: new Date(entry.deletedMs).toISOString(),
        snapshotAt: timeText(entry.snapshotMs),
        remainingSeconds: Math.max(0, leftSeconds),
        undeletingAs: ref && `${ref.namespace}/${ref.name}`,
        hasData: entry.hasData,
        origin,
      },
    };
  };
  const list = async (request: ExtraRequest): Promise<DeletedVolumeList> => {
    // Read first: a volume is deleted after its data has reached the trash, so it is in one of the two lists.
    const pending = pendingVolumes(deps.objects.view, request);
    const nodes = deps.objects.view.list('Node').map(({ metadata }) => metadata.name);
    const responses = await mapConcurrently(nodes, REQUESTS_LIMIT, async (node) => ({
      node,
      entries: await askNode(deps, node),
    }));
    const found = responses.flatMap(({ node, entries }) =>
      (entries.ok ? entries.value : [])
        .filter((entry) => mayUse(request, entry))
        .map((entry) => objectOf(node, entry)),
    );
    return {
      items: found.filter(({ status }) => status.hasData || status.undeletingAs !== undefined),
      pending,
      unknown: responses.flatMap(({ node, entries }) =>
        entries.ok ? [] : [{ node, why: entries.error.message }],
      ),
    };
  };
  return {
    plural: DELETED_VOLUMES,
    singular: 'deletedvolume',
    kind,
    description:
      'The copies of deleted volumes that the nodes keep in their trash, each named `ID.NODE`. A list also has ' +
      '`unknown`, the nodes that did not respond, and `pending`, the volumes without a claim that are not in the ' +
      'trash. A delete erases the copy. Only for administrators; those of another zone get the copies of the ' +
      'namespaces that they managed.',
    verbs: ['get', 'list', 'delete'],
    handler: async (request) => {
      const { verb, name, query } = request;
      if (verb === 'list')
        return reply({ kind: `${kind}List`, apiVersion, metadata: {}, ...(await list(request)) });
      const found = await findCopy(deps, request, name);
      if (!found.ok) return found;
      const { node, entry } = found.value;
      if (verb === 'get' || query.has('dryRun')) return reply(objectOf(node, entry));
      const volume = undeletedVolumeName(entry.id);
      if (entry.hasData && deps.objects.view.get('PersistentVolume', '', volume) !== undefined)
        return refuse('invalid', `copy ${entry.id} is being undeleted: delete ${volume} first`);
      const erased = await askNode(deps, node, { erase: entry.id });
      return erased.ok ? reply(objectOf(node, entry)) : erased;
    },
  };
}

const undeletionSpec = z.object({
  copy: z.string().max(300),
  claim: z
    .string()
    .max(253)
    .regex(/^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/, 'must have only a-z, 0-9, "-" and "."'),
});

function volumeUndeletions(deps: TrashDependencies): ExtraResource {
  const { store, objects, mesh, clock, random } = deps;
  const { view } = objects;
  const kind = 'VolumeUndeletion';
  const show = (namespace: string, name: string, status: VolumeUndeletion['status']) =>
    reply({ kind, apiVersion, metadata: { namespace, name }, status });

  const undelete: ExtraResource['handler'] = async (request) => {
    const spec = parseSpec(undeletionSpec, request);
    if (!spec.ok) return spec;
    const found = await findCopy(deps, request, spec.value.copy);
    if (!found.ok) return found;
    const current = await store.barrier(BARRIER_TIMEOUT_MS);
    if (!current.ok) return current;
    const { namespace, query } = request;
    const { claim } = spec.value;
    const { entry } = found.value;
    // The controller of replicated volumes may run on any peer, and an earlier one would delete the new volume.
    const outdated = view
      .list('Node')
      .find(({ metadata }) =>
        isBeforeTrash(memberOfNode(view, mesh, metadata.name)?.facts.version),
      );
    if (entry.provisioner === REPLICATED_PROVISIONER && outdated !== undefined)
      return refuse(
        'invalid',
        `${outdated.metadata.name} runs a release that cannot undelete replicated volumes: upgrade all machines first`,
      );
    const planned = planUndeletion(view, store.view, { ...found.value, namespace, claim });
    if (!planned.ok) return planned;
    if (planned.value !== undefined && !query.has('dryRun')) {
      const stamp = { nowMs: clock.wallMs(), uid: randomUuid(random) };
      const object = provisionedVolume(planned.value, stamp);
      if ('refusal' in object) return refuse('invalid', object.refusal);
      const write = { type: 'create', kind: 'PersistentVolume', object } as const;
      const written = await objects.write([write], undefined, creatingVolume(request));
      if (!written.ok) return written;
    }
    const zones = [spreadOf(store.view, namespace)?.self ?? []].flat();
    return show(namespace, claim, { volume: undeletedVolumeName(entry.id), zones });
  };

  return {
    namespaced: true,
    plural: VOLUME_UNDELETIONS,
    singular: 'volumeundeletion',
    kind,
    description:
      'A create makes a PersistentVolume that gets the data of the DeletedVolume `copy`, and is reserved for the ' +
      'claim `claim`, which the client then creates. A get with the name of the claim shows its volume, and the ' +
      'zones that have one. Only for administrators.',
    spec: undeletionSpec,
    verbs: ['get', 'create'],
    handler: (request) => {
      const { verb, namespace, name } = request;
      if (!mayCreateClaims(request, namespace))
        return refuse('forbidden', `you may not create claims in namespace ${namespace}`);
      if (verb === 'create') return undelete(request);
      const claim = view.get('PersistentVolumeClaim', namespace, name);
      if (claim === undefined)
        return refuse('not-found', `namespace ${namespace} has no claim "${name}"`);
      const zones = spreadOf(store.view, namespace) ? zonesWithVolume(store.view, claim) : [];
      return show(namespace, name, { volume: claim.spec?.volumeName, zones });
    },
  };
}

/** A leader of an earlier release does not know that an undeletion creates a volume, but lets an administrator do so. */
function creatingVolume(request: ExtraRequest): ExtraRequest['behalf'] {
  const { behalf } = request;
  if (behalf.type !== 'user' || !isOwnAdministrator(request)) return behalf;
  const action = { ...behalf.action, group: '', resource: 'persistentvolumes', namespace: '' };
  return { ...behalf, action };
}

export const trashResources = (deps: TrashDependencies): ExtraResources => [
  deletedVolumes(deps),
  volumeUndeletions(deps),
  zoneSettings(deps.store, {
    plural: TRASH_SETTINGS,
    singular: 'trashsetting',
    kind: 'TrashSettings',
    description:
      'How long the nodes of the zone keep deleted volumes; one object, named `zone`. With `keepSeconds` 0 they ' +
      'keep none. Only for administrators.',
    record: trashSettingsRecord,
    spec: trashSettings,
    show: () => ({ spec: { keepSeconds: keepSecondsOf(deps.store.view) } }),
    change: ok,
  }),
];
