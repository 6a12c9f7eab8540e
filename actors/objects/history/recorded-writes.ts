// Which writes of users the change history has, and what it says about each. Pure.

import { isCustom, type KindId, type KubernetesObject } from '../../kinds/kinds.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import { COMPOSE_PROJECT_LABEL } from '../../kinds/pod/compose-pod.ts';
import type { ObjectView } from '../objects.ts';
import type { RecordedChange } from './change.ts';
import { fieldChanges, type FieldChange } from './field-changes.ts';
import { isTemporary } from '../../kinds/meta/temporary-objects.ts';

const FIELDS_LIMIT = 8;
const TEXT_LIMIT = 120;

/** Programs write these all the time, and they configure nothing. */
const UNRECORDED: readonly string[] = ['Event', 'Lease', 'ControllerRevision'];
/** Annotations configure the proxy and the load balancer, and selectors match labels. */
const WITH_ANNOTATIONS: readonly string[] = ['Ingress', 'IngressClass', 'Service'];
const WITH_LABELS: readonly string[] = ['Pod', 'Node', 'Namespace'];

export const isRecorded = (kind: KindId, subresource: string): boolean =>
  !UNRECORDED.includes(kind) && subresource !== 'status' && subresource !== 'binding';

/** A write that the API has committed for a user. */
export interface UserWrite {
  readonly kind: KindId;
  readonly user: string;
  /** Undefined for a new object. */
  readonly before: KubernetesObject | undefined;
  readonly after: KubernetesObject;
  readonly isDeletion: boolean;
}

type Data = Readonly<Record<string, string>>;
type View = Pick<ObjectView, 'get'>;

function changedKeys(
  before: KubernetesObject,
  after: KubernetesObject,
  noun = 'key',
): readonly FieldChange[] {
  const [old, next] = [before, after].map((object) => {
    const { data, binaryData } = object as { readonly data?: Data; readonly binaryData?: Data };
    return new Map(Object.entries({ ...data, ...binaryData }));
  }) as [Map<string, string>, Map<string, string>];
  return [...new Set([...next.keys(), ...old.keys()])]
    .filter((key) => old.get(key) !== next.get(key))
    .map((key) => ({
      field: `${noun} ${key}${!next.has(key) ? ' removed' : old.has(key) ? '' : ' added'}`,
    }));
}

const REFERENCE = /\.(?:(secret)(?:Ref\.name|\.secretName)|configMap(?:Ref)?\.name)$/;
const withoutHash = (name: string): string => name.replace(/-[a-z\d]{8,}$/, '');

/** Compose projects and Kustomize name a Secret by its content. Its keys say more than its new name. */
function resolveReference(
  change: FieldChange,
  namespace: string,
  view: View,
): readonly FieldChange[] {
  const { field, before = '', after = '' } = change;
  const [isReference, secret] = REFERENCE.exec(field) ?? [];
  if (isReference === undefined || withoutHash(before) !== withoutHash(after)) return [change];
  const [old, next] = [before, after].map((name) =>
    view.get(secret === undefined ? 'ConfigMap' : 'Secret', namespace, name),
  );
  const keys =
    old && next && changedKeys(old, next, field.includes('.envFrom.') ? 'variable' : 'file');
  return keys?.length ? keys.map((key) => ({ ...key, sources: { before, after } })) : [change];
}

function settingsOf(kind: KindId, object: KubernetesObject): object {
  const parts = object as KubernetesObject & { readonly spec?: object; readonly status?: object };
  const { apiVersion: _version, kind: _kind, status: _status, metadata, spec, ...others } = parts;
  return {
    ...others,
    ...spec,
    ...(WITH_ANNOTATIONS.includes(kind) && { annotations: metadata?.annotations }),
    ...(WITH_LABELS.includes(kind) && { labels: metadata?.labels }),
  };
}

/** Other custom resources and receivers of alerts may contain credentials, which must not outlive their rotation. */
const recordsValues = (kind: KindId): boolean =>
  isCustom(kind) ? kind.endsWith('.networking.k8s.io') : kind !== 'AlertReceiver';

function changedFields(write: UserWrite, view: View): readonly FieldChange[] {
  const { kind, before, after, isDeletion } = write;
  if (before === undefined || isDeletion) return [];
  if (kind === 'Secret' || kind === 'ConfigMap') return changedKeys(before, after);
  return fieldChanges(settingsOf(kind, before), settingsOf(kind, after)).flatMap((change) =>
    recordsValues(kind)
      ? resolveReference(change, after.metadata?.namespace ?? '', view)
      : { field: change.field },
  );
}

function shortened(value: string): string {
  const brief = value.replace(/(@sha256:\w{12})\w+/, '$1');
  return brief.length > TEXT_LIMIT
    ? `${brief.slice(0, TEXT_LIMIT - 1).replace(/[\ud800-\udbff]$/, '')}…`
    : brief;
}

/**
 * Undefined for a write that changes no setting, for a controller's new pod, for a command's temporary objects, and
 * for the records that Helm and `skein deploy` keep.
 */
export function changeOf(write: UserWrite, timeMs: number, view: View): RecordedChange | undefined {
  const { kind, user, before, after, isDeletion } = write;
  const { name = '', labels = {} } = after.metadata ?? {};
  if (labels['owner'] === 'helm' || 'skein.dev/compose-record' in labels) return undefined;
  if (isTemporary(after)) return undefined;
  const action = isDeletion ? 'deleted' : before === undefined ? 'created' : 'changed';
  if (action === 'created' && kind === 'Pod' && controllerOf(after) !== undefined) return undefined;
  // `skein deploy` sets this field while it checks a new version.
  const fields = changedFields(write, view).filter(
    ({ field }) => field !== 'minReadySeconds' || !(COMPOSE_PROJECT_LABEL in labels),
  );
  if (action === 'changed' && fields.length === 0) return undefined;
  return {
    time: new Date(timeMs).toISOString(),
    user: shortened(user),
    action,
    kind: isCustom(kind) ? (after.kind ?? kind) : kind,
    name,
    ...(isCustom(kind) && { resource: kind }),
    project: labels[COMPOSE_PROJECT_LABEL],
    fields: fields.slice(0, FIELDS_LIMIT).map((one) => ({
      field: shortened(one.field),
      before: one.before && shortened(one.before),
      after: one.after && shortened(one.after),
      ...(one.sources && { sources: one.sources }),
    })),
    moreFields: Math.max(0, fields.length - FIELDS_LIMIT),
  };
}
