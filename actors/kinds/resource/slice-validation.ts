// Validates ResourceSlices. Pure.

import { forbidden, invalid, required, tooLong, type FieldError } from '../rules/field-errors.ts';
import { atLeast, invalidBecause, notNegative, unchanged } from '../rules/field-rules.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import { validateNodeSelectorTerms } from '../pod/affinity-validation.ts';
import { validateCapacityPolicy } from './capacity-validation.ts';
import type { Device, DeviceAttribute, DeviceReach, ResourceSlice } from './device-kinds.ts';
import {
  validateDriver,
  validateFieldName,
  validateLabelName,
  validateList,
  validatePool,
  validateSet,
  validateTaint,
  type Errors,
} from './device-rules.ts';
import { Version } from '../../cel/library/versions.ts';

const DEVICES_LIMIT = 128;
/** The limit if devices have taints or counters, which make them larger. */
const HEAVY_DEVICES_LIMIT = 64;
const FIELDS_LIMIT = 32;
const TAINTS_LIMIT = 16;
const COUNTER_SETS_LIMIT = 8;
const CONSUMED_SETS_LIMIT = 2;
const COUNTERS_LIMIT = 32;
const CONDITIONS_LIMIT = 4;
const TEXT_LENGTH = 64;

export function validateSlice({ spec }: Readonly<ResourceSlice>): Errors {
  if (spec?.pool === undefined) return [required('spec.pool')];
  const { driver, pool, devices, sharedCounters, perDeviceNodeSelection } = spec;
  const isHeavy = (devices ?? []).some(
    ({ taints = [], consumesCounters = [] }) => taints.length > 0 || consumesCounters.length > 0,
  );
  const errors: FieldError[] = [
    ...validateDriver('spec.driver', driver),
    ...validatePool('spec.pool.name', pool.name),
    ...atLeast('spec.pool.resourceSliceCount', pool.resourceSliceCount, 1),
    ...notNegative('spec.pool.generation', pool.generation),
    ...validateReach(spec, 'spec', { perDeviceNodeSelection }),
  ];
  const terms = spec.nodeSelector?.nodeSelectorTerms ?? [];
  if (terms.length > 1) {
    const detail = 'must have exactly one node selector term';
    errors.push(invalid('spec.nodeSelector.nodeSelectorTerms', terms, detail));
  }
  if (sharedCounters !== undefined && devices !== undefined) {
    errors.push(invalid('spec', '', 'only one of `sharedCounters` or `devices` is allowed'));
  }
  return [
    ...errors,
    ...validateSet(
      'spec.devices',
      devices,
      isHeavy ? HEAVY_DEVICES_LIMIT : DEVICES_LIMIT,
      ({ name }) => name,
      (device, path) => validateDevice(device, path, perDeviceNodeSelection === true),
    ),
    ...validateSet(
      'spec.sharedCounters',
      sharedCounters,
      COUNTER_SETS_LIMIT,
      ({ name }) => name,
      ({ name, counters }, path) => [
        ...validateLabelName(`${path}.name`, name),
        ...validateCounters(`${path}.counters`, counters),
      ],
    ),
  ];
}

export const validateSliceUpdate = (
  { spec }: Readonly<ResourceSlice>,
  old: Readonly<ResourceSlice>,
): Errors => [
  ...unchanged('spec.pool.name', spec?.pool?.name, old.spec?.pool?.name),
  ...unchanged('spec.driver', spec?.driver, old.spec?.driver),
  ...unchanged('spec.nodeName', spec?.nodeName, old.spec?.nodeName),
];

/** Exactly one field says on which nodes the devices can be used. */
function validateReach(
  { nodeName, nodeSelector, allNodes }: DeviceReach,
  path: string,
  also: Readonly<Record<string, boolean | undefined>>,
): Errors {
  const errors: FieldError[] = [];
  if (nodeName === '') {
    errors.push(
      invalid(`${path}.nodeName`, '', 'must be either unset or set to a non-empty string'),
    );
  } else if (nodeName !== undefined) {
    errors.push(...invalidBecause(`${path}.nodeName`, nodeName, subdomainProblems(nodeName)));
  }
  if (nodeSelector !== undefined) {
    errors.push(...validateNodeSelectorTerms(nodeSelector, `${path}.nodeSelector`));
  }
  const flags = { allNodes, ...also };
  for (const [field, value] of Object.entries(flags)) {
    if (value !== false) continue;
    errors.push(invalid(`${path}.${field}`, false, 'must be either unset or set to true'));
  }
  const specified = Object.entries({ nodeName, nodeSelector, ...flags }).flatMap(([field, value]) =>
    value === undefined || value === false || value === '' ? [] : [`\`${field}\``],
  );
  const fields = ['nodeName', 'nodeSelector', ...Object.keys(flags)].map((one) => `\`${one}\``);
  const rule = `exactly one of ${fields.join(', ')} is required`;
  if (specified.length === 0) errors.push(required(path, rule));
  if (specified.length > 1) {
    errors.push(invalid(path, `{${specified.join(', ')}}`, `${rule}, but multiple fields are set`));
  }
  return errors;
}

function validateDevice(device: Device, path: string, hasOwnReach: boolean): Errors {
  const { attributes = {}, capacity = {}, nodeName, nodeSelector, allNodes } = device;
  const errors = [...validateLabelName(`${path}.name`, device.name)];
  const fields = Object.keys(attributes).length + Object.keys(capacity).length;
  if (fields > FIELDS_LIMIT) {
    const detail = `the total number of attributes and capacities must not exceed ${FIELDS_LIMIT}`;
    errors.push(invalid(path, fields, detail));
  }
  for (const [name, attribute] of Object.entries(attributes)) {
    const at = `${path}.attributes[${name}]`;
    errors.push(...validateFieldName(at, name), ...validateAttribute(attribute, at));
  }
  for (const [name, { value, requestPolicy }] of Object.entries(capacity)) {
    const at = `${path}.capacity[${name}]`;
    errors.push(...validateFieldName(at, name));
    if (value === undefined) errors.push(required(`${at}.value`));
    if (value === undefined || requestPolicy === undefined) continue;
    errors.push(
      ...(device.allowMultipleAllocations === true
        ? validateCapacityPolicy(value, requestPolicy, `${at}.requestPolicy`)
        : [forbidden(`${at}.requestPolicy`, 'allowMultipleAllocations must be true')]),
    );
  }
  if (hasOwnReach) errors.push(...validateReach(device, path, {}));
  else if (nodeName !== undefined || nodeSelector !== undefined || allNodes !== undefined) {
    const detail =
      '`nodeName`, `nodeSelector` and `allNodes` can only be set if `perDeviceNodeSelection` is set to true in the ResourceSlice spec';
    errors.push(invalid(path, null, detail));
  }
  return [
    ...errors,
    ...validateList(`${path}.taints`, device.taints, TAINTS_LIMIT, validateTaint),
    ...validateSet(
      `${path}.consumesCounters`,
      device.consumesCounters,
      CONSUMED_SETS_LIMIT,
      ({ counterSet }) => counterSet,
      ({ counterSet, counters }, at) => [
        ...validateLabelName(`${at}.counterSet`, counterSet),
        ...validateCounters(`${at}.counters`, counters),
      ],
    ),
    ...validateList(
      `${path}.bindingConditions`,
      device.bindingConditions,
      CONDITIONS_LIMIT,
      () => [],
    ),
    ...validateList(
      `${path}.bindingFailureConditions`,
      device.bindingFailureConditions,
      CONDITIONS_LIMIT,
      () => [],
    ),
  ];
}

function validateCounters(path: string, counters: Readonly<Record<string, unknown>>): Errors {
  const names = Object.keys(counters ?? {});
  if (names.length === 0) return [required(path)];
  return validateList(path, names, COUNTERS_LIMIT, (name) =>
    validateLabelName(`${path}[${name}]`, name),
  );
}

function validateAttribute(attribute: DeviceAttribute, path: string): Errors {
  const errors: FieldError[] = [];
  if (Object.keys(attribute).length !== 1) {
    const shown = Object.keys(attribute).length === 0 ? '' : attribute;
    errors.push(invalid(path, shown, 'exactly one value must be specified'));
  }
  const { version } = attribute;
  if (version !== undefined && !Version.isOne(version)) {
    const detail = 'must be a string compatible with semver.org spec 2.0.0';
    errors.push(invalid(`${path}.version`, version, detail));
  }
  for (const field of ['string', 'version'] as const) {
    if ((attribute[field] ?? '').length > TEXT_LENGTH) {
      errors.push(tooLong(`${path}.${field}`, TEXT_LENGTH));
    }
  }
  return errors;
}
