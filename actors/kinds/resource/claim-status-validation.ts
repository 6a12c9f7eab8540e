// Validates what the scheduler and drivers write into the status of a claim. Pure.

import { forbidden, invalid, required, type FieldError } from '../rules/field-errors.ts';
import { oneOf, sameValue, unchanged } from '../rules/field-rules.ts';
import { validateNodeSelectorTerms } from '../pod/affinity-validation.ts';
import { requestNames, REQUESTS_LIMIT, validateRequestNames } from './claim-validation.ts';
import type {
  AllocatedDevice,
  AllocationResult,
  ClaimConsumer,
  DeviceStatus,
  ResourceClaim,
} from './device-kinds.ts';
import {
  validateDriver,
  validateLabelName,
  validateList,
  validatePool,
  validateRawObject,
  validateSet,
  validateSettings,
  type Errors,
} from './device-rules.ts';

const CONSUMERS_LIMIT = 256;
const SETTINGS_LIMIT = 64;
const CONDITIONS_LIMIT = 8;
const ADDRESSES_LIMIT = 16;

/** Names a device in the whole cluster: `driver/pool/device`. */
export const deviceKey = ({
  driver,
  pool,
  device,
}: Pick<AllocatedDevice, 'driver' | 'pool' | 'device'>): string => `${driver}/${pool}/${device}`;

const keyOf = (one: AllocatedDevice | DeviceStatus): string =>
  one.shareID === undefined ? deviceKey(one) : `${deviceKey(one)}/${one.shareID}`;

export function validateClaimStatus(
  next: Readonly<ResourceClaim>,
  old: Readonly<ResourceClaim>,
): Errors {
  const { allocation, devices, reservedFor = [] } = next.status ?? {};
  const before = old.status ?? {};
  const given = new Set((allocation?.devices?.results ?? []).map(keyOf));
  const errors: FieldError[] = [
    ...validateSet(
      'status.reservedFor',
      reservedFor,
      CONSUMERS_LIMIT,
      ({ uid }) => uid,
      validateConsumer,
    ),
    ...validateSet('status.devices', devices, Infinity, keyOf, (one, path) =>
      validateDeviceStatus(one, path, given),
    ),
  ];
  if (reservedFor.length > 0 && allocation === undefined) {
    const detail = 'may not be specified when `allocated` is not set';
    errors.push(forbidden('status.reservedFor', detail));
  }
  const known = new Map(before.reservedFor?.map((one) => [one.uid, one]));
  const isNew = (one: ClaimConsumer): boolean => !sameValue(one, known.get(one.uid));
  if (next.metadata?.deletionTimestamp !== undefined && reservedFor.some(isNew)) {
    const detail =
      'new entries may not be added while `deallocationRequested` or `deletionTimestamp` are set';
    errors.push(forbidden('status.reservedFor', detail));
  }
  if (allocation === undefined) return errors;
  return before.allocation === undefined
    ? [...errors, ...validateAllocation(allocation, requestNames(next.spec))]
    : [...errors, ...unchanged('status.allocation', allocation, before.allocation)];
}

const validateConsumer = ({ resource, name, uid }: ClaimConsumer, path: string): Errors =>
  Object.entries({ resource, name, uid }).flatMap(([field, value]) =>
    value === '' ? [required(`${path}.${field}`)] : [],
  );

const validateDevice = (one: AllocatedDevice | DeviceStatus, path: string): Errors => [
  ...validateDriver(`${path}.driver`, one.driver),
  ...validatePool(`${path}.pool`, one.pool),
  ...validateLabelName(`${path}.device`, one.device),
];

function validateDeviceStatus(one: DeviceStatus, path: string, given: ReadonlySet<string>): Errors {
  const errors = [...validateDevice(one, path)];
  if (!given.has(keyOf(one))) {
    errors.push(invalid(path, keyOf(one), 'must be an allocated device in the claim'));
  }
  return [
    ...errors,
    ...validateList(`${path}.conditions`, one.conditions, CONDITIONS_LIMIT, () => []),
    ...(one.data === undefined ? [] : validateRawObject(`${path}.data`, one.data)),
    ...validateSet(
      `${path}.networkData.ips`,
      one.networkData?.ips,
      ADDRESSES_LIMIT,
      String,
      () => [],
    ),
  ];
}

function validateAllocation(
  { devices, nodeSelector }: AllocationResult,
  names: ReadonlySet<string>,
): Errors {
  const path = 'status.allocation';
  return [
    ...validateList(`${path}.devices.results`, devices?.results, REQUESTS_LIMIT, (one, at) => [
      ...validateRequestNames(`${at}.request`, [one.request], names),
      ...validateDevice(one, at),
    ]),
    ...validateList(`${path}.devices.config`, devices?.config, SETTINGS_LIMIT, (one, at) => [
      ...oneOf(`${at}.source`, one.source, ['FromClaim', 'FromClass']),
      ...validateRequestNames(`${at}.requests`, one.requests, names),
      ...validateSettings(at, one.opaque),
    ]),
    ...(nodeSelector === undefined
      ? []
      : validateNodeSelectorTerms(nodeSelector, `${path}.nodeSelector`)),
  ];
}
