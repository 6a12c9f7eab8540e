// The objects and records that a transaction would write, as the checks of write permission see them.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { KeyValue } from '../../../consensus/index.ts';
import type { Behalf } from './write-origin.ts';
import type { KindId, KubernetesObject, ObjectKey } from '../../kinds/kinds.ts';
import { SINGLE_WRITER } from '../../kinds/pod/single-writer.ts';
import { sameValue } from '../../kinds/rules/field-rules.ts';
import type { ObjectView } from '../objects.ts';

/** An object that would be written. If the transaction succeeds, `before` is exactly the state that it replaces. */
export interface ProposedObject {
  readonly type: 'create' | 'update' | 'delete';
  readonly key: ObjectKey;
  /** The present state; undefined for a new object. */
  readonly before: () => KubernetesObject | undefined;
  /** The state after the write, exactly as the writer sent it; undefined for a deletion. */
  readonly after: () => KubernetesObject | undefined;
  /**
   * Whether only the status would change. This can usually be seen from the JSON text, which is much faster than
   * comparing objects.
   */
  readonly isOfStatus: () => boolean;
}

/** A key that contains no object. */
export interface ProposedRecord {
  readonly key: string;
  /** The present value. */
  readonly before: KeyValue | undefined;
  /** Whether the transaction fails if the value changes meanwhile. */
  readonly isPinned: boolean;
  /** Undefined for a deletion. */
  readonly value: string | undefined;
}

export interface ProposedWrites {
  /** The peer that proposes the transaction, as authenticated by its mesh connection. */
  readonly peer: string;
  /** The name of the proposing peer and of its Node; undefined if the peer is no longer a member. */
  readonly node: string | undefined;
  /** On whose behalf the peer writes; undefined if the peer writes for itself. */
  readonly behalf: Behalf | undefined;
  readonly objects: readonly ProposedObject[];
  readonly records: readonly ProposedRecord[];
  readonly view: ObjectView;
}

/** The write permissions for records with a prefix, defined by the feature that owns them. */
export interface RecordRule {
  readonly prefix: string;
  /** Returns the reason for a refusal; undefined when the write is allowed. */
  readonly refuse: (record: ProposedRecord, among: ProposedWrites) => string | undefined;
}

/** Metadata fields that only the server decides. */
const KEPT_BY_SERVER = { resourceVersion: '', generation: 0, managedFields: [] };

/** Whether two states are equal, apart from fields that only the server decides. */
export const isSameBut = (next: KubernetesObject, expected: KubernetesObject): boolean =>
  sameValue(
    { ...next, metadata: { ...next.metadata, ...KEPT_BY_SERVER } },
    { ...expected, metadata: { ...expected.metadata, ...KEPT_BY_SERVER } },
  );

/** The object `old` with the status of `next`, or without a status if `next` has none. */
export function withStatusOf(old: KubernetesObject, next: KubernetesObject): KubernetesObject {
  const { status } = next as { readonly status?: unknown };
  return { ...old, status } as KubernetesObject;
}

/** Whether the transaction writes an object of this kind with this uid. */
export const writesUid = ({ objects }: ProposedWrites, kind: KindId, uid: string): boolean =>
  objects.some(
    ({ key, before, after }) => key.kind === kind && (before() ?? after())?.metadata?.uid === uid,
  );

/** The object `old` with the deletion metadata of `next`. A deletion writes this while a finalizer keeps the object. */
export function markedAs(next: KubernetesObject, old: KubernetesObject): KubernetesObject {
  const { deletionTimestamp, deletionGracePeriodSeconds } = next.metadata ?? {};
  if (deletionTimestamp === undefined) return old;
  const marks = {
    deletionTimestamp,
    ...(deletionGracePeriodSeconds === undefined ? {} : { deletionGracePeriodSeconds }),
  };
  return { ...old, metadata: { ...old.metadata, ...marks } };
}

const nodeNameOf = (pod: KubernetesObject): string => (pod as Pod).spec?.nodeName ?? '';

/** Whether the write binds a pod to a node. */
export const isBinding = (old: KubernetesObject, next: KubernetesObject): boolean =>
  nodeNameOf(old) === '' && nodeNameOf(next) !== '';

/** The pod `old`, bound to the node of `next`. A binding may mark it as a single writer. */
export function boundAs(next: KubernetesObject, old: KubernetesObject): KubernetesObject {
  const pod = old as Pod;
  const spec = { containers: [], ...pod.spec, nodeName: nodeNameOf(next) };
  const mark = next.metadata?.annotations?.[SINGLE_WRITER] === 'true' && {
    [SINGLE_WRITER]: 'true',
  };
  const metadata = mark
    ? { ...pod.metadata, annotations: { ...mark, ...pod.metadata?.annotations } }
    : pod.metadata;
  return { ...pod, metadata, spec } as KubernetesObject;
}
