// A pod's `hostnameOverride`: the hostname inside its containers, which does not change its DNS records.

import type { PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import { forbidden, tooLong, type FieldError } from '../rules/field-errors.ts';
import { nameIfSet } from '../rules/field-rules.ts';

/** The longest hostname that the kernel accepts. */
export const HOSTNAME_LIMIT = 64;

/** The type declarations lack this field. */
export const hostnameOverrideOf = (spec: Readonly<PodSpec> | undefined): string | undefined =>
  (spec as { readonly hostnameOverride?: string } | undefined)?.hostnameOverride;

export function validateHostnameOverride(
  spec: Readonly<PodSpec>,
  specPath: string,
): readonly FieldError[] {
  const name = hostnameOverrideOf(spec);
  if (name === undefined) return [];
  const path = `${specPath}.hostnameOverride`;
  return [
    ...(['setHostnameAsFQDN', 'hostNetwork'] as const)
      .filter((field) => spec[field] === true)
      .map((field) => forbidden(path, `may not be specified when ${field} is true`)),
    ...(name.length > HOSTNAME_LIMIT ? [tooLong(path, HOSTNAME_LIMIT)] : []),
    ...nameIfSet(path, name, subdomainProblems),
  ];
}
