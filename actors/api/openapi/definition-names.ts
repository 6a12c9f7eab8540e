// The names of OpenAPI definitions: `apps.v1.Deployment` internally, `io.k8s.api.apps.v1.Deployment` when published.

import type { GroupVersionKind } from '../../admission/admission-request.ts';
import { SKEIN_GROUP } from '../../kinds/skein/placement.ts';

/** Scalar types that Kubernetes publishes as definitions of their own. */
const SCALAR_NAMES: Readonly<Record<string, string>> = {
  time: 'io.k8s.apimachinery.pkg.apis.meta.v1.Time',
  microtime: 'io.k8s.apimachinery.pkg.apis.meta.v1.MicroTime',
  quantity: 'io.k8s.apimachinery.pkg.api.resource.Quantity',
  'int-or-string': 'io.k8s.apimachinery.pkg.util.intstr.IntOrString',
};

/** The published name of a definition or scalar; undefined for scalars without a definition. */
export function publishedName(type: string): string | undefined {
  if (SCALAR_NAMES[type] !== undefined) return SCALAR_NAMES[type];
  if (!type.includes('.')) return undefined;
  if (type.startsWith('meta.')) return `io.k8s.apimachinery.pkg.apis.${type}`;
  if (type.startsWith('metrics.')) return `io.k8s.metrics.pkg.apis.${type}`;
  const [group, name] = type.split('/', 2);
  if (name === undefined) return `io.k8s.api.${type}`;
  return `${group!.split('.').toReversed().join('.')}.${name}`;
}

/**
 * The name of a kind's definition, even if its schema is unknown. The names of custom kinds include their whole group.
 */
export function definitionOf(
  { group, version, kind }: GroupVersionKind,
  isCustom = group === SKEIN_GROUP,
): string {
  if (isCustom) return `${group}/${version}.${kind}`;
  return `${group === '' ? 'core' : group.split('.', 1)[0]}.${version}.${kind}`;
}
