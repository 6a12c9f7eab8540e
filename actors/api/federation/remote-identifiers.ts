// Translates the resourceVersion and uid in a remote user's request. The user knows only the mirror in their own zone.

import { isObject } from '../../../runtime/index.ts';
import type { KindId, KubernetesObject } from '../../kinds/kinds.ts';
import type { JsonObject } from '../request/json-object.ts';

interface IdentifierPair {
  readonly here: string;
  readonly there: string;
}

/** The origin of a write that another zone forwarded. */
export interface RemoteOrigin {
  readonly zone: string;
  /**
   * The identifier of the mirrored object in the forwarding zone (`here`), and of the original in this zone (`there`).
   */
  readonly version?: IdentifierPair | undefined;
  readonly uid?: IdentifierPair | undefined;
  /** Whether that zone already runs the workload that the request creates. */
  readonly isStarted?: boolean | undefined;
}

/** The prefix for a resourceVersion of this zone that the remote user's zone has not mirrored yet. */
const UNSEEN = 'unseen:';
/** A value that matches no resourceVersion and that no client sends. */
const OUTDATED = 'outdated';

/**
 * Translates a remote client's resourceVersion. A version that is outdated in the client's zone matches no local
 * version.
 */
export function meantVersion(remote: RemoteOrigin | undefined, given: unknown): unknown {
  if (remote === undefined) return given;
  const { version } = remote;
  if (version !== undefined && given === version.here) return version.there;
  return String(given).startsWith(UNSEEN) ? String(given).slice(UNSEEN.length) : OUTDATED;
}

export function meantUid(remote: RemoteOrigin | undefined, given: unknown): unknown {
  const uid = remote?.uid;
  return uid !== undefined && given === uid.here ? uid.there : given;
}

/** An object of this zone as a remote user's patch sees it: with the version and uid that they know. */
export function asRemoteUserSees(
  remote: RemoteOrigin | undefined,
  object: KubernetesObject,
): KubernetesObject {
  if (remote === undefined) return object;
  const { resourceVersion = '', uid = '' } = object.metadata ?? {};
  const { version } = remote;
  const metadata = {
    ...object.metadata,
    resourceVersion:
      resourceVersion === version?.there ? version.here : `${UNSEEN}${resourceVersion}`,
    uid: uid === remote.uid?.there ? remote.uid.here : uid,
  };
  return { ...object, metadata };
}

/** A remote user's object with the values that this zone assigned to `own`, the local object that it refers to. */
export function inOwnTerms(
  remote: RemoteOrigin | undefined,
  kind: KindId,
  object: JsonObject,
  own: KubernetesObject,
): JsonObject {
  if (remote === undefined) return object;
  const { resourceVersion = '', uid = '' } = own.metadata ?? {};
  const metadata = { ...(object['metadata'] as JsonObject), resourceVersion, uid };
  return withOwnFields(kind, { ...object, metadata }, own);
}

/** The spec fields that each zone fills in independently. */
const FILLED: Partial<Record<KindId, readonly string[]>> = {
  Service: ['clusterIP', 'clusterIPs'],
  PersistentVolumeClaim: ['volumeName'],
};

/** An object from another zone with the fields that this zone has filled in `own`. */
export function withOwnFields(kind: KindId, object: JsonObject, own: KubernetesObject): JsonObject {
  const spec = object['spec'];
  const filled = (own as JsonObject)['spec'];
  if (!isObject(spec) || !isObject(filled)) return object;
  const isHeadless = spec['clusterIP'] === 'None' || filled['clusterIP'] === 'None';
  const fields = isHeadless ? [] : (FILLED[kind] ?? []);
  const retained = fields.flatMap((field) => (field in filled ? [[field, filled[field]]] : []));
  return { ...object, spec: { ...spec, ...(Object.fromEntries(retained) as JsonObject) } };
}
