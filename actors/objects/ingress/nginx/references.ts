// Follows the references of annotations to Secrets and ConfigMaps. Pure.

import type { Stored } from '../../../kinds/kinds.ts';
import type { ObjectView } from '../../objects.ts';
import type { ValueReader } from './value-reader.ts';

export interface AnnotationContext {
  readonly reader: ValueReader;
  readonly view: Pick<ObjectView, 'get'>;
  /** The namespace of the Ingress. */
  readonly namespace: string;
  /** Whether the value comes from the zone's settings, which may refer to any namespace. */
  readonly isOfZone: (name: string) => boolean;
  /** Reports that a part of a value has no effect. */
  readonly note: (message: string) => void;
}

/** The object that an annotation names as NAME or NAMESPACE/NAME. A missing object makes the annotation invalid. */
export function referredObject<K extends 'Secret' | 'ConfigMap'>(
  { reader, view, namespace, isOfZone }: AnnotationContext,
  kind: K,
  annotation: string,
): Stored<K> | undefined {
  const reference = reader.matching(annotation, /^([a-z\d-]+\/)?[a-z\d.-]+$/);
  if (reference === undefined) return undefined;
  const [name = '', named = namespace] = reference.split('/').toReversed();
  if (named !== namespace && !isOfZone(annotation)) {
    return reader.reject(annotation, `names ${reference}: copy that ${kind} into ${namespace}`);
  }
  return (
    view.get(kind, named, name) ??
    reader.reject(annotation, `names the ${kind} ${reference}, which does not exist`)
  );
}

export const decodeValue = (base64 = ''): string => Buffer.from(base64, 'base64').toString();
