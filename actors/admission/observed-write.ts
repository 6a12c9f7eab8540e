// Describes a write of a controller or a peer as the equivalent API request. Pure.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { StatusSubresource } from '../kinds/kind-definition.ts';
import type { KubernetesObject } from '../kinds/kinds.ts';
import { isEnding } from '../objects/finalizers.ts';
import type { ObjectView, ObjectWrite } from '../objects/objects.ts';
import { isBinding, isSameBut, withStatusOf } from '../objects/store/proposed-writes.ts';
import type { AdmissionRequest } from './admission-request.ts';

export interface SeenWrite extends Pick<
  AdmissionRequest,
  'object' | 'old' | 'operation' | 'subresource'
> {
  readonly other?: NonNullable<AdmissionRequest['other']>;
  readonly part?: StatusSubresource;
}

const BINDING = { group: '', version: 'v1', kind: 'Binding' };

function bindingOf(pod: Pod): KubernetesObject {
  const { name = '', namespace = '', uid = '' } = pod.metadata ?? {};
  const target = { kind: 'Node', name: pod.spec?.nodeName ?? '' };
  const binding = { apiVersion: 'v1', kind: 'Binding', metadata: { name, namespace, uid }, target };
  return binding;
}

/**
 * Describes the write as an API request. Returns undefined for the last step of a deletion, which was admitted when the
 * deletion began, and for a write that will fail anyway.
 */
export function seenWrite(
  { type, kind, object }: ObjectWrite,
  view: Pick<ObjectView, 'get'>,
): SeenWrite | undefined {
  const { namespace = '', name = '', resourceVersion } = object.metadata ?? {};
  if (type === 'create') return { operation: 'CREATE', subresource: '', object, old: undefined };
  const old: KubernetesObject | undefined = view.get(kind, namespace, name);
  if (old === undefined || old.metadata?.resourceVersion !== resourceVersion) return undefined;
  const ends = type === 'delete' || isEnding(object);
  if (ends && !isEnding(old)) {
    return { operation: 'DELETE', subresource: '', object: undefined, old };
  }
  if (type === 'delete') return undefined;
  if (kind === 'Pod' && isBinding(old, object)) {
    const bound = { object: bindingOf(object as Pod), old: undefined, other: BINDING };
    return { operation: 'CREATE', subresource: 'binding', ...bound };
  }
  return isSameBut(object, withStatusOf(old, object))
    ? { operation: 'UPDATE', subresource: 'status', object, old, part: 'status' }
    : { operation: 'UPDATE', subresource: '', object, old };
}
