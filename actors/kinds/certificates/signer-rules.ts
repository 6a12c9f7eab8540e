// Validates a signer's name, and the options that a pod passes to a signer.

import { invalid, required, tooLong, type FieldError } from '../rules/field-errors.ts';
import { invalidBecause } from '../rules/field-rules.ts';
import { ANNOTATIONS_LIMIT_BYTES } from '../rules/meta-validation.ts';
import { qualifiedNameProblems, subdomainProblems } from '../../values/name-rules.ts';

type Errors = readonly FieldError[];

export const SHORTEST_LIFETIME_SECONDS = 3_600;
export const DEFAULT_LIFETIME_SECONDS = 24 * 3_600;

/** The maximum lifetime of a pod's certificate. Signers under Kubernetes' own domain allow one day at most. */
export const longestLifetimeSeconds = (signer: string): number =>
  /^([^/]*\.)?kubernetes\.io\//.test(signer)
    ? DEFAULT_LIFETIME_SECONDS
    : 91 * DEFAULT_LIFETIME_SECONDS;

export function validateSignerName(name: string, path: string): Errors {
  if (name === '') return [required(path)];
  const slash = name.indexOf('/');
  const domain = name.slice(0, slash);
  const rest = name.slice(slash + 1);
  if (slash < 0 || rest === '' || rest.includes('/')) {
    const detail =
      "must be a fully qualified domain and path of the form 'example.com/signer-name'";
    return [invalid(path, name, detail)];
  }
  const problems = [...subdomainProblems(domain), ...subdomainProblems(rest)];
  if (!domain.includes('.'))
    problems.push('should be a domain with at least two segments separated by dots');
  return invalidBecause(path, name, problems);
}

/** Validates the annotations that a pod passes to its signer. */
export function validateSignerNotes(
  annotations: Readonly<Record<string, string>> | undefined,
  path: string,
): Errors {
  const entries = Object.entries(annotations ?? {});
  if (Buffer.byteLength(entries.flat().join('')) > ANNOTATIONS_LIMIT_BYTES) {
    return [tooLong(path, ANNOTATIONS_LIMIT_BYTES)];
  }
  return entries.flatMap(([key]) =>
    key.includes('/')
      ? invalidBecause(path, key, qualifiedNameProblems(key.toLowerCase()))
      : [invalid(path, key, 'must be a domain-prefixed key (such as "acme.io/foo")')],
  );
}
