// The warning for users of a deprecated version.

import type { CustomResourceDefinition } from 'kubernetes-types/apiextensions/v1.d.ts';
import { compareVersions } from '../rules/version-order.ts';

type Spec = Readonly<CustomResourceDefinition['spec']>;

/** Undefined for a version that is not deprecated. */
export function deprecationOfVersion(
  { group, names, versions }: Spec,
  version: Readonly<Spec['versions'][number]>,
): string | undefined {
  if (version.deprecated !== true) return undefined;
  if (version.deprecationWarning !== undefined) return version.deprecationWarning;
  const [better] = versions
    .filter(({ served, deprecated }) => served && deprecated !== true)
    .map(({ name }) => name)
    .filter((name) => compareVersions(name, version.name) < 0)
    .toSorted(compareVersions);
  const old = `${group}/${version.name} ${names.kind} is deprecated`;
  return better === undefined ? old : `${old}; use ${group}/${better} ${names.kind}`;
}
