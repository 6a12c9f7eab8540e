// Translates the resourceVersion and uid in a remote user's request, who knows the object only by the mirror in their
// own zone.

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
  /** The identifier of the mirrored object in that zone (`here`), and of the original in this zone (`there`). */
  readonly version?: IdentifierPair | undefined;
  readonly uid?: IdentifierPair | undefined;
}

/** Marks a version of this zone for a remote user whose zone has not mirrored it. */
const UNSEEN = 'unseen:';
/** A value that no version has and no client sends. */
const OUTDATED = 'outdated';

/** The version that the client means. A version that the client's zone no longer shows matches none here. */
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

/** A remote user's object, once it is known to refer to `own`: with the values that this zone has assigned to `own`. */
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

/** Fields of the spec that each zone fills by itself. */
const FILLED: Partial<Record<KindId, readonly string[]>> = {
  Service: ['clusterIP', 'clusterIPs'],
  PersistentVolumeClaim: ['volumeName'],
};

/** An object from another zone with the fields that this zone has filled in `own`. */
export function withOwnFields(kind: KindId, object: JsonObject, own: KubernetesObject): JsonObject {
  const [spec, filled] = [object['spec'], (own as JsonObject)['spec']];
  if (!isObject(spec) || !isObject(filled)) return object;
  const isHeadless = spec['clusterIP'] === 'None' || filled['clusterIP'] === 'None';
  const fields = isHeadless ? [] : (FILLED[kind] ?? []);
  const retained = fields.flatMap((field) => (field in filled ? [[field, filled[field]]] : []));
  return { ...object, spec: { ...spec, ...(Object.fromEntries(retained) as JsonObject) } };
}
