// DELETE of one object, or of all objects that match a selector.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { KindId, KubernetesObject } from '../../kinds/kinds.ts';
import { meantUid, meantVersion } from '../federation/remote-identifiers.ts';
import { inAskedVersion } from '../conversion.ts';
import { apiVersionOf } from '../../kinds/kind-table.ts';
import { answer, answerObject, namesOf, presentationOf, type Exchange } from '../exchange.ts';
import type { ApiResponse } from '../request/api-request.ts';
import { presentList } from '../reads/shapes.ts';
import { selectionOf } from '../reads/selection.ts';
import { conflict, forbidden, StatusError, success } from '../status.ts';
import { change, type Changed, type ChangeOptions, type Decide } from './change.ts';
import { catchUp } from './commit.ts';
import { markDeleted, warningOfHaste, type DeleteOptions } from './deletion.ts';
import { parseDeleteOptions } from './delete-options.ts';
import { apiWarning } from '../warning-codes.ts';

/** How many objects a deletecollection deletes at once. */
const CONCURRENT_DELETES = 16;

/** For these kinds the response contains the deleted object; for other kinds only a success Status. */
const SHOWN_WHEN_GONE: ReadonlySet<KindId> = new Set([
  ...(['Pod', 'PodTemplate', 'Service', 'ServiceAccount', 'ResourceQuota'] as const),
  ...(['PersistentVolume', 'PersistentVolumeClaim', 'StorageClass', 'VolumeAttachment'] as const),
  ...(['CSIDriver', 'CSINode', 'VolumeAttributesClass'] as const),
  ...(['DeviceClass', 'ResourceSlice', 'ResourceClaim', 'ResourceClaimTemplate'] as const),
]);

/** Namespaces that cannot be deleted. */
const PROTECTED_NAMESPACES: ReadonlySet<string> = new Set(['default', 'kube-system']);

function checkPreconditions(
  exchange: Exchange,
  object: KubernetesObject,
  options: DeleteOptions,
): void {
  const { metadata } = object;
  const { remoteOrigin } = exchange.request;
  const name = metadata?.name ?? '';
  if (options.uid !== undefined && meantUid(remoteOrigin, options.uid) !== metadata?.uid) {
    throw conflict(
      namesOf(exchange),
      name,
      `the UID in the precondition (${options.uid}) does not match the UID in record (${metadata?.uid}). ` +
        'The object might have been deleted and then recreated',
    );
  }
  const wanted = options.resourceVersion;
  if (wanted !== undefined && meantVersion(remoteOrigin, wanted) !== metadata?.resourceVersion) {
    throw conflict(
      namesOf(exchange),
      name,
      `the ResourceVersion in the precondition (${wanted}) does not match the ResourceVersion in record ` +
        `(${metadata?.resourceVersion}). The object might have been modified`,
    );
  }
}

export interface Removal {
  /** Adds further writes, or refuses. */
  readonly alongside?: ChangeOptions['alongside'];
  /** Records the reason for the deletion in the object. */
  readonly explain?: (object: KubernetesObject) => KubernetesObject;
  /** Whether admission has already run for this deletion. */
  readonly isAdmitted?: boolean;
}

/** Deletes the requested object. */
export async function remove(
  exchange: Exchange,
  options: DeleteOptions,
  { alongside, explain = (object) => object, isAdmitted = false }: Removal = {},
): Promise<Changed> {
  const { gateway, definition, route } = exchange;
  const { id: kind } = definition;
  if (kind === 'Namespace' && PROTECTED_NAMESPACES.has(route.name)) {
    throw forbidden(namesOf(exchange), route.name, 'this namespace may not be deleted');
  }
  const decide: Decide = (old) => {
    checkPreconditions(exchange, old, options);
    return markDeleted(kind, explain(old), options, gateway.clock.wallMs());
  };
  const retries = options.resourceVersion === undefined;
  const changed = await change(exchange, decide, {
    retries,
    isRemoval: true,
    dryRun: options.dryRun,
    ...(!isAdmitted && { seen: { operation: 'DELETE' } }),
    ...(alongside === undefined ? {} : { alongside }),
  });
  // The warning also applies while a finalizer keeps the pod: once the finalizer is removed, nothing waits for the
  // node.
  const isHasty = kind === 'Pod' && changed.object.metadata?.deletionGracePeriodSeconds === 0;
  const warning = isHasty ? warningOfHaste(changed.object as Pod) : undefined;
  if (warning !== undefined) exchange.warnings.push(apiWarning('forced-deletion', warning));
  return changed;
}

/** The object as it was before the deletion. Only pods keep their deletion timestamp and grace period. */
function asGone(kind: KindId, object: KubernetesObject): KubernetesObject {
  if (kind === 'Pod' || object.metadata === undefined) return object;
  const {
    deletionTimestamp: _at,
    deletionGracePeriodSeconds: _grace,
    ...metadata
  } = object.metadata;
  // Marking the object as deleted incremented its generation; undo that.
  if (metadata.generation !== undefined) metadata.generation -= 1;
  return { ...object, metadata };
}

/** The deleted object in the requested version. If the conversion fails, only its metadata is returned. */
async function shownAfter(exchange: Exchange, object: KubernetesObject): Promise<KubernetesObject> {
  try {
    const [shown] = await inAskedVersion(exchange, [object]);
    return shown!;
  } catch {
    const { kind, metadata } = object;
    return {
      kind: kind!,
      apiVersion: apiVersionOf(exchange.definition.names),
      metadata: metadata!,
    };
  }
}

/** Answers a delete: with the object while finalizers keep it, otherwise with a success message. */
export async function deleteObject(exchange: Exchange): Promise<ApiResponse> {
  const { object, removed } = await remove(exchange, parseDeleteOptions(exchange.request));
  const { id: kind } = exchange.definition;
  if (!removed) return answerObject(exchange, await shownAfter(exchange, object));
  if (SHOWN_WHEN_GONE.has(kind)) return answerObject(exchange, asGone(kind, object));
  const { name = '', uid } = object.metadata ?? {};
  return answer(exchange, success(namesOf(exchange), name, uid));
}

/** Answers a deletecollection with the deleted objects. */
export async function deleteCollection(exchange: Exchange): Promise<ApiResponse> {
  const { gateway, definition, route, request } = exchange;
  const options = parseDeleteOptions(request);
  const presentation = presentationOf(exchange);
  const { matches, needsAskedVersion } = selectionOf(exchange);
  await catchUp(exchange);
  const { id: kind } = definition;
  const all = gateway.objects.view.list(kind, route.namespace) as readonly KubernetesObject[];
  const shown = needsAskedVersion ? await inAskedVersion(exchange, all) : all;
  const found = all.filter((_, index) => matches(shown[index]!));
  const waiting = found.entries();
  /** The results keep the order of the list, whichever deletion finishes first. */
  const deleted: (KubernetesObject | undefined)[] = found.map(() => undefined);
  const work = async (): Promise<void> => {
    for (const [at, { metadata = {} }] of waiting) {
      const { name = '', namespace = '', uid = '' } = metadata;
      const one = { ...exchange, route: { ...route, name, namespace } };
      deleted[at] = await removeIfThere(one, { ...options, uid });
    }
  };
  await Promise.all(Array.from({ length: CONCURRENT_DELETES }, work));
  const gone = deleted.filter((object) => object !== undefined);
  const metadata = { resourceVersion: String(gateway.objects.view.revision()) };
  return answer(exchange, presentList(definition, gone, metadata, presentation));
}

/** Undefined if another request deleted the object first. */
async function removeIfThere(
  exchange: Exchange,
  options: DeleteOptions,
): Promise<KubernetesObject | undefined> {
  try {
    const { object, removed } = await remove(exchange, options);
    return removed ? asGone(exchange.definition.id, object) : object;
  } catch (error) {
    const isGone = error instanceof StatusError && [404, 409].includes(error.status.code);
    if (isGone) return undefined;
    throw error;
  }
}
