// The claims through which a pod gets devices, and which of its containers use them. Pure.

import type { Container, Pod, PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { duplicate, invalid, notFound, required, type FieldError } from '../rules/field-errors.ts';
import { optionalName, requiredName, nameIfSet } from '../rules/field-rules.ts';
import { labelProblems, subdomainProblems } from '../../values/name-rules.ts';
import { firstIndex } from '../values/first-index.ts';

/** An entry of a pod's spec.resourceClaims; the published declarations are older. */
export interface PodClaim {
  readonly name: string;
  readonly resourceClaimName?: string;
  readonly resourceClaimTemplateName?: string;
}

/** A container's reference to a claim: to the whole claim, or to one of its requests. */
interface ClaimUse {
  readonly name: string;
  readonly request?: string;
}

export const podClaims = (spec: Readonly<PodSpec> | undefined): readonly PodClaim[] =>
  spec?.resourceClaims ?? [];

/** The name of the ResourceClaim for an entry; undefined until a claim has been created from the entry's template. */
export function claimNameFor(
  { status }: Readonly<Pod>,
  { name, resourceClaimName }: PodClaim,
): string | undefined {
  if (resourceClaimName !== undefined) return resourceClaimName;
  return (status?.resourceClaimStatuses ?? []).find((one) => one.name === name)?.resourceClaimName;
}

/** The names of all ResourceClaims that the pod has already. */
export const claimNamesFor = (pod: Readonly<Pod>): readonly string[] =>
  podClaims(pod.spec).flatMap((one) => claimNameFor(pod, one) ?? []);

export const claimUses = ({ resources }: Readonly<Pick<Container, 'resources'>>) =>
  (resources?.claims ?? []) as readonly ClaimUse[];

export const validatePodClaims = (spec: Readonly<PodSpec>, path: string): readonly FieldError[] => {
  const claims = podClaims(spec);
  const names = claims.map(({ name }) => name);
  const known = new Set(names);
  const containers = [
    ...(spec.initContainers ?? []).map((one, i) => [one, `${path}.initContainers[${i}]`] as const),
    ...(spec.containers ?? []).map((one, i) => [one, `${path}.containers[${i}]`] as const),
  ];
  return [
    ...claims.flatMap((claim, i) => {
      const at = `${path}.resourceClaims[${i}]`;
      return firstIndex(names, claim.name) < i
        ? [duplicate(`${at}.name`, claim.name)]
        : validateClaim(claim, at);
    }),
    ...containers.flatMap(([one, at]) =>
      validateUses(claimUses(one), `${at}.resources.claims`, known),
    ),
  ];
};

function validateClaim(claim: PodClaim, path: string): readonly FieldError[] {
  const { name, resourceClaimName, resourceClaimTemplateName } = claim;
  const errors = [...requiredName(`${path}.name`, name, labelProblems)];
  if (resourceClaimName !== undefined && resourceClaimTemplateName !== undefined) {
    const detail =
      'at most one of `resourceClaimName` or `resourceClaimTemplateName` may be specified';
    errors.push(invalid(path, claim, detail));
  }
  if (resourceClaimName === undefined && resourceClaimTemplateName === undefined) {
    const detail = 'must specify one of: `resourceClaimName`, `resourceClaimTemplateName`';
    errors.push(invalid(path, claim, detail));
  }
  return [
    ...errors,
    ...nameIfSet(`${path}.resourceClaimName`, resourceClaimName, subdomainProblems),
    ...nameIfSet(`${path}.resourceClaimTemplateName`, resourceClaimTemplateName, subdomainProblems),
  ];
}

function validateUses(
  uses: readonly ClaimUse[],
  path: string,
  known: ReadonlySet<string>,
): readonly FieldError[] {
  /** The requests of each claim that are used so far; '' is the whole claim. */
  const used = new Map<string, Set<string>>();
  return uses.flatMap(({ name, request = '' }, i) => {
    const at = `${path}[${i}]`;
    if (name === '') return [required(at)];
    const parts = used.get(name) ?? new Set<string>();
    const isCovered = parts.has('') || parts.has(request) || (request === '' && parts.size > 0);
    used.set(name, parts.add(request));
    const errors = [...optionalName(`${at}.request`, request, labelProblems)];
    if (isCovered) {
      errors.push(duplicate(at, request === '' ? name : `${name}/${request}`));
    }
    if (!known.has(name)) errors.push(notFound(at, name));
    return errors;
  });
}
