// Validates the spec of a ResourceClaim. Pure.

import { forbidden, invalid, notSupported, required } from '../rules/field-errors.ts';
import type { FieldError } from '../rules/field-errors.ts';
import { requiredName } from '../rules/field-rules.ts';
import { labelProblems, subdomainProblems } from '../../values/name-rules.ts';
import type {
  DeviceConstraint,
  DeviceRequest,
  DeviceRequestOption,
  ResourceClaimSpec,
} from './device-kinds.ts';
import {
  validateFullName,
  validateLabelName,
  validateList,
  validateSelectors,
  validateSet,
  validateSettings,
  validateTolerations,
  type Errors,
} from './device-rules.ts';

export const REQUESTS_LIMIT = 32;
const ALTERNATIVES_LIMIT = 8;
const LIST_LIMIT = 32;

export function setClaimDefaults(spec: ResourceClaimSpec | undefined): void {
  for (const { exactly, firstAvailable = [] } of spec?.devices?.requests ?? []) {
    for (const option of [...(exactly === undefined ? [] : [exactly]), ...firstAvailable]) {
      option.allocationMode ??= 'ExactCount';
      if (option.allocationMode === 'ExactCount') option.count ??= 1;
      for (const toleration of option.tolerations ?? []) toleration.operator ??= 'Equal';
    }
  }
}

/** The names of all requests and, after a slash, of their alternatives. */
export const requestNames = (spec: ResourceClaimSpec | undefined): ReadonlySet<string> =>
  new Set(
    (spec?.devices?.requests ?? []).flatMap(({ name, firstAvailable = [] }) => [
      name,
      ...firstAvailable.map((one) => `${name}/${one.name}`),
    ]),
  );

export const validateRequestNames = (
  path: string,
  names: readonly string[] | undefined,
  known: ReadonlySet<string>,
): Errors =>
  validateSet(path, names, REQUESTS_LIMIT, String, (name, at) =>
    known.has(name)
      ? []
      : [
          invalid(
            at,
            name,
            "must be the name of a request in the claim or the name of a request and a subrequest separated by '/'",
          ),
        ],
  );

export function validateClaimSpec(spec: ResourceClaimSpec | undefined, path: string): Errors {
  const { requests, constraints, config } = spec?.devices ?? {};
  const at = `${path}.devices`;
  const names = requestNames(spec);
  return [
    ...validateSet(`${at}.requests`, requests, REQUESTS_LIMIT, ({ name }) => name, validateRequest),
    ...validateList(`${at}.constraints`, constraints, LIST_LIMIT, (one, where) =>
      validateConstraint(one, where, names),
    ),
    ...validateList(`${at}.config`, config, LIST_LIMIT, (one, where) => [
      ...validateRequestNames(`${where}.requests`, one.requests, names),
      ...validateSettings(where, one.opaque),
    ]),
  ];
}

const ONE_FORM = 'exactly one of `exactly` or `firstAvailable` is required';

function validateRequest(
  { name, exactly, firstAvailable = [] }: DeviceRequest,
  path: string,
): Errors {
  const errors = [...requiredName(`${path}.name`, name, labelProblems)];
  if (exactly === undefined && firstAvailable.length === 0)
    return [...errors, required(path, ONE_FORM)];
  if (exactly !== undefined && firstAvailable.length > 0) {
    return [...errors, invalid(path, null, `${ONE_FORM}, but multiple fields are set`)];
  }
  if (exactly !== undefined)
    return [...errors, ...validateRequestOption(exactly, `${path}.exactly`)];
  return [
    ...errors,
    ...validateSet(
      `${path}.firstAvailable`,
      firstAvailable,
      ALTERNATIVES_LIMIT,
      (one) => one.name,
      (one, at) => [
        ...validateLabelName(`${at}.name`, one.name),
        ...validateRequestOption(one, at),
      ],
    ),
  ];
}

function validateRequestOption(option: DeviceRequestOption, path: string): Errors {
  const { allocationMode = '', count = 0 } = option;
  const errors: FieldError[] = [
    ...requiredName(`${path}.deviceClassName`, option.deviceClassName, subdomainProblems),
    ...validateSelectors(`${path}.selectors`, option.selectors),
  ];
  if (allocationMode === 'All') {
    if (count !== 0) {
      const detail = "must not be specified when allocationMode is 'All'";
      errors.push(invalid(`${path}.count`, count, detail));
    }
  } else if (allocationMode !== 'ExactCount') {
    errors.push(notSupported(`${path}.allocationMode`, allocationMode, ['All', 'ExactCount']));
  } else if (count <= 0) {
    errors.push(invalid(`${path}.count`, count, 'must be greater than zero'));
  }
  return [...errors, ...validateTolerations(`${path}.tolerations`, option.tolerations)];
}

function validateConstraint(
  { requests, matchAttribute, distinctAttribute }: DeviceConstraint,
  path: string,
  names: ReadonlySet<string>,
): Errors {
  const errors = [...validateRequestNames(`${path}.requests`, requests, names)];
  if (matchAttribute !== undefined && distinctAttribute !== undefined) {
    const detail = 'may not be specified together with `matchAttribute`';
    errors.push(forbidden(`${path}.distinctAttribute`, detail));
  }
  if (matchAttribute !== undefined) {
    errors.push(...validateFullName(`${path}.matchAttribute`, matchAttribute));
  } else if (distinctAttribute !== undefined) {
    errors.push(...validateFullName(`${path}.distinctAttribute`, distinctAttribute));
  } else {
    errors.push(required(`${path}.matchAttribute`));
  }
  return errors;
}
