// Applies one manifest. The server merges it, and knows from the field managers which fields to remove.
//
//   GET --404--> apply (created)
//    └--found--> take over from client-side apply --> apply (configured, unchanged)
//                                └--409--> GET again

import { isDeepStrictEqual } from 'node:util';
import type { Client } from '../../client/client.ts';
import { zoneOf } from '../../client/zones/zone-choice.ts';
import { isConflict, isForbidden, refused } from '../../shell/failure.ts';
import type { Resource, Resources } from '../../client/resources.ts';
import type { ApiObject } from '../../client/watch.ts';
import type { Manifest } from './manifests.ts';
import { LAST_APPLIED, MANAGER, takeOver } from './takeover.ts';
import { APPLY_PATCH, type Collection } from '../../client/api/collection.ts';
import { collectionOf } from '../../client/any-kind.ts';

const TRIES_LIMIT = 5;

export type Outcome = 'created' | 'configured' | 'unchanged';

type Fields = Readonly<Record<string, unknown>>;

/** A manifest, with its kind and its namespace. */
export interface Placed {
  readonly manifest: Manifest;
  readonly resource: Resource;
  readonly namespace: string;
}

export interface ManifestPlace {
  readonly resources: Resources;
  readonly namespace: string;
  /** Whether a flag names the namespace. If so, manifests must not name a different namespace. */
  readonly isNamespaceGiven: boolean;
  /** Accepts objects with `generateName` and no name, which is possible only for new objects. */
  readonly mayLackName?: boolean;
}

/** Finds the kind and the namespace of a manifest. Refuses an unknown kind and a contradictory namespace. */
export function placeManifest(
  manifest: Manifest,
  { resources, namespace, isNamespaceGiven, mayLackName = false }: ManifestPlace,
): Placed {
  const { apiVersion, kind, source } = manifest;
  const resource = resources.ofKind(apiVersion, kind);
  if (resource === undefined) {
    throw refused(
      `${source}: the cluster has no kind ${JSON.stringify(kind)} in version ${JSON.stringify(apiVersion)}. ` +
        'Check apiVersion and kind.',
    );
  }
  if (manifest.name === '' && !mayLackName) {
    throw refused(
      `${source}: ${kind} has metadata.generateName and no name. Use \`skein create\` to generate a name.`,
    );
  }
  if (!resource.namespaced) return { manifest, resource, namespace: '' };
  if (isNamespaceGiven && manifest.namespace !== '' && manifest.namespace !== namespace) {
    throw refused(
      `${source}: the namespace ${JSON.stringify(manifest.namespace)} does not match ` +
        `--namespace ${namespace}. Change one of them.`,
    );
  }
  return { manifest, resource, namespace: manifest.namespace || namespace };
}

/** Finds the kind and the namespace of each manifest. If one manifest is refused, all are. */
export const placeManifests = (
  manifests: readonly Manifest[],
  scope: ManifestPlace,
): readonly Placed[] => manifests.map((manifest) => placeManifest(manifest, scope));

/** Removes null fields: in a manifest, null means that the field should be absent. */
function withoutNulls(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutNulls);
  if (typeof value !== 'object' || value === null) return value;
  const given = Object.entries(value).filter(([, inner]) => inner !== null);
  return Object.fromEntries(given.map(([key, inner]) => [key, withoutNulls(inner)]));
}

/** Only the server sets these fields, but exported manifests contain them. */
const SERVERS = ['creationTimestamp', 'generation', 'managedFields', 'selfLink', 'uid'];

/** The object to apply. Its resourceVersion only counts if the object already exists. */
function wantedOf({ manifest, namespace }: Placed, isThere: boolean): Fields {
  const { status: _, ...object } = withoutNulls(manifest.object) as Fields;
  const { annotations, ...metadata } = (object['metadata'] ?? {}) as Fields;
  const dropped = isThere ? SERVERS : [...SERVERS, 'resourceVersion'];
  const retained = Object.entries(metadata).filter(([name]) => !dropped.includes(name));
  return {
    ...object,
    metadata: {
      ...Object.fromEntries(retained),
      ...(namespace === '' ? {} : { namespace }),
      // The server fills in this annotation, for kubectl's client-side apply and for --prune.
      annotations: { ...(annotations as Fields | undefined), [LAST_APPLIED]: '' },
    },
  };
}

/** Field managers and the last-applied annotation may differ although the object is the same. */
function isSame(one: ApiObject, other: ApiObject): boolean {
  const plain = ({ metadata, ...object }: ApiObject): unknown => {
    const { [LAST_APPLIED]: record, ...annotations } = metadata?.annotations ?? {};
    const { managedFields: _m, resourceVersion: _r, ...rest } = { managedFields: [], ...metadata };
    return { ...object, metadata: { ...rest, annotations }, isRecorded: record !== undefined };
  };
  return isDeepStrictEqual(plain(one), plain(other));
}

type ApplyQuery = Readonly<Record<string, string | boolean | undefined>>;

export interface ApplyOptions {
  /** Asks the server to check the request without changing anything. */
  readonly isDryRun: boolean;
  /** Refuses to change fields of other managers. By default such fields are taken over, as in client-side apply. */
  readonly keepsOthers?: boolean;
  /** Accepts an object that is being deleted. By default that is refused, since it disappears after all. */
  readonly acceptsEnding?: boolean;
  /** The object, if the caller has just read it. That saves a request. */
  readonly known?: ApiObject | undefined;
}

/** Whether the object is being deleted, unless the manifest has removed a finalizer to let that happen. */
function isDoomed(live: ApiObject | undefined, { metadata }: ApiObject): boolean {
  const [before = 0, after = 0] = [live?.metadata, metadata].map((one) => one?.finalizers?.length);
  return metadata?.deletionTimestamp !== undefined && after >= before;
}

/**
 * Creates an object for a user who may create but not patch. Sets the last-applied annotation, as client-side apply
 * does.
 */
function create(
  objects: Collection<ApiObject, object>,
  placed: Placed,
  query: ApplyQuery,
): Promise<ApiObject> {
  const { metadata, ...object } = wantedOf(placed, false);
  const applied = `${JSON.stringify(placed.manifest.object)}\n`;
  const annotations = {
    ...(metadata as ApiObject['metadata'])?.annotations,
    [LAST_APPLIED]: applied,
  };
  const body = { ...object, metadata: { ...(metadata as Fields), annotations } };
  return objects.create(body, { query: { ...query, force: undefined } });
}

/** Applies one manifest. Throws the API's error. */
export async function applyManifest(
  client: Client,
  placed: Placed,
  { isDryRun, keepsOthers = false, acceptsEnding = false, known }: ApplyOptions,
): Promise<Outcome> {
  const objects = collectionOf(client, placed.resource, placed.namespace);
  const { name } = placed.manifest;
  const query = {
    fieldManager: MANAGER,
    force: !keepsOthers,
    fieldValidation: 'Strict',
    dryRun: isDryRun ? 'All' : undefined,
  };
  for (let attempt = 1; ; attempt++) {
    const found = (attempt === 1 ? known : undefined) ?? (await objects.find(name));
    try {
      const live =
        found === undefined || isDryRun ? found : await takeOver(client, objects.path(name), found);
      const wanted = wantedOf(placed, live !== undefined);
      let status = 0;
      const onStatus = (code: number): void => void (status = code);
      const applied = await objects.patchAs(APPLY_PATCH, name, wanted, { query, onStatus });
      if (!acceptsEnding && isDoomed(live, applied))
        throw refused('it is being deleted, and will disappear. Try again when it is gone.');
      // The home zone may have an object that this zone has not mirrored, or the other way round.
      if (status === 201) return 'created';
      if (live === undefined) return 'configured';
      if (isSame(live, applied)) return 'unchanged';
      const isCurrent =
        zoneOf(live) === '' && live.metadata?.resourceVersion === applied.metadata?.resourceVersion;
      if (!isDryRun || isCurrent) return 'configured';
      // The status may have changed since the object was read. Or the home zone has answered the dry run, and its object
      // differs from a mirror in status, volume and addresses.
      const original = await objects.patch(name, {}, { query: { dryRun: 'All' }, isQuiet: true });
      return isSame(original, applied) ? 'unchanged' : 'configured';
    } catch (error) {
      if (found === undefined && isForbidden(error)) {
        await create(objects, placed, query);
        return 'created';
      }
      if (!isConflict(error) || attempt === TRIES_LIMIT) throw error;
    }
  }
}

/**
 * The outcome of a client-side dry run, which does not send the manifest. As in kubectl, it is unknown whether anything
 * would change.
 */
export async function foreseenOutcome(client: Client, placed: Placed): Promise<Outcome> {
  const objects = collectionOf(client, placed.resource, placed.namespace);
  return (await objects.find(placed.manifest.name)) === undefined ? 'created' : 'configured';
}
