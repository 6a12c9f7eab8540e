// What a guest's request means here: it knows an object by the copy that its own zone has.

import type { KindId, KubernetesObject } from '../../kinds/kinds.ts';
import { isObject } from '../request/body.ts';
import type { JsonObject } from '../request/json-object.ts';

interface Said {
  readonly here: string;
  readonly there: string;
}

/** Where a write comes from that another zone passed on. */
export interface Guest {
  readonly zone: string;
  /** What the copy is called in that zone (`here`), and the object in this one (`there`). */
  readonly version?: Said | undefined;
  readonly uid?: Said | undefined;
}

/** How a version of this zone is called to a guest whose zone does not show it. */
const UNSEEN = 'unseen:';
/** No version is called so, and no client says it. */
const OUTDATED = 'outdated';

/** The version that the client means. One that its zone does not show any more matches none here. */
export function meantVersion(guest: Guest | undefined, said: unknown): unknown {
  if (guest === undefined) return said;
  const { version } = guest;
  if (version !== undefined && said === version.here) return version.there;
  return String(said).startsWith(UNSEEN) ? String(said).slice(UNSEEN.length) : OUTDATED;
}

export function meantUid(guest: Guest | undefined, said: unknown): unknown {
  const uid = guest?.uid;
  return uid !== undefined && said === uid.here ? uid.there : said;
}

/** An object of this zone as a patch of the guest finds it: with the version and uid that he knows. */
export function asGuestSees(guest: Guest | undefined, object: KubernetesObject): KubernetesObject {
  if (guest === undefined) return object;
  const { resourceVersion = '', uid = '' } = object.metadata ?? {};
  const { version } = guest;
  const metadata = {
    ...object.metadata,
    resourceVersion:
      resourceVersion === version?.there ? version.here : `${UNSEEN}${resourceVersion}`,
    uid: uid === guest.uid?.there ? guest.uid.here : uid,
  };
  return { ...object, metadata };
}

/** What a guest wrote, once it is clear that he means `own`: with what this zone has given to that. */
export function inOwnTerms(
  guest: Guest | undefined,
  kind: KindId,
  object: JsonObject,
  own: KubernetesObject,
): JsonObject {
  if (guest === undefined) return object;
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
  const kept = fields.flatMap((field) => (field in filled ? [[field, filled[field]]] : []));
  return { ...object, spec: { ...spec, ...(Object.fromEntries(kept) as JsonObject) } };
}
