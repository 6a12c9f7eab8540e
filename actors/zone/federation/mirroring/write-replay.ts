// Replays the unreplicated writes of a former home zone at its successor, for objects that have not changed since.
//
//   unreplicated write --object unchanged at the new home zone--> replayed there, with its revision as precondition
//                      '--object changed, or write refused--> retained for users, with the reason

import type { Result } from '../../../../runtime/index.ts';
import type { KubernetesObject, ObjectKey } from '../../../kinds/kinds.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { parseStoreKey } from '../../../objects/store/object-keys.ts';
import { namespaceOf } from '../../../objects/federation/mirrored-kinds.ts';
import { readOrigin } from '../../../objects/federation/mirror-origins.ts';
import type { StoreView } from '../../../../consensus/index.ts';
import type { Change } from './change-stream.ts';
import {
  storedUnreplicatedWrites,
  unreplicatedPrefix,
  userFieldsOf,
} from './unreplicated-writes.ts';
import type { UnreplicatedWrite } from './unreplicated-writes.ts';

export interface ReplayedWrite {
  readonly home: string;
  readonly key: ObjectKey;
  /** Undefined to delete the object. */
  readonly object: KubernetesObject | undefined;
  /** The object's revision and uid in the home zone, which are the write's preconditions. */
  readonly revision: number;
  readonly uid: string;
}

/** Sends a write to a home zone. Errors: unavailable and timeout are transient; any other is the reason for refusal. */
export type ReplayWrite = (write: ReplayedWrite) => Promise<Result<void>>;

const TRANSIENT_ERRORS: readonly string[] = ['unavailable', 'timeout', 'overloaded'];

export async function replayUnreplicatedWrites(
  view: ObjectView,
  records: StoreView,
  about: { readonly namespace: string; readonly home: string },
  write: ReplayWrite,
): Promise<readonly Change[]> {
  const changes: Change[] = [];
  for (const [at, edit] of storedUnreplicatedWrites(records)) {
    const key = parseStoreKey(at);
    const isOpen = edit.why === undefined && edit.home === about.home && edit.before !== undefined;
    if (key === undefined || !isOpen || namespaceOf(key) !== about.namespace) continue;
    const why = await writeOne(view, records, at, key, edit, write);
    if (why === 'later') continue;
    const value = why === undefined ? {} : { value: JSON.stringify({ ...edit, why }) };
    changes.push({ key: unreplicatedPrefix + at, revision: 0, ...value });
  }
  return changes;
}

/** Resolves with undefined once the write is done. */
async function writeOne(
  view: ObjectView,
  records: StoreView,
  at: string,
  key: ObjectKey,
  { home, before, after }: UnreplicatedWrite,
  write: ReplayWrite,
): Promise<string | undefined> {
  const present: KubernetesObject | undefined = view.get(key.kind, key.namespace, key.name);
  const origin = readOrigin(records, at);
  if (present === undefined || origin === undefined) return `${home} has deleted it`;
  if (!sameValue(userFieldsOf(before!), userFieldsOf(present)))
    return `${home} has changed it since`;
  const uid = origin.uid ?? present.metadata?.uid ?? '';
  const done = await write({ home, key, object: after, revision: origin.revision, uid });
  if (done.ok) return undefined;
  return TRANSIENT_ERRORS.includes(done.error.code) ? 'later' : done.error.message;
}
