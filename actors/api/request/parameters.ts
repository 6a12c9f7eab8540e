// Parses the query parameters that Kubernetes' verbs share.

import { GO_DURATION, parseDurationNs } from '../../../runtime/index.ts';
import { badRequest, invalidOptions } from '../status.ts';

/** The longest selector; each is parsed once per request. */
const SELECTOR_LENGTH_LIMIT = 8_192;

/** Parses a whole number; undefined when it is missing or empty. */
export function wholeNumber(query: URLSearchParams, name: string): number | undefined {
  const given = query.get(name);
  if (given === null || given === '') return undefined;
  if (!/^\d{1,15}$/.test(given)) {
    throw badRequest(
      `invalid value ${JSON.stringify(given)} of ${name}: it must be a whole number`,
    );
  }
  return Number(given);
}

/** True for `true` and `1`; false for `false`, `0` and a missing value. */
export function flag(query: URLSearchParams, name: string): boolean {
  const given = query.get(name);
  if (given === null || given === '' || given === 'false' || given === '0') return false;
  if (given === 'true' || given === '1') return true;
  throw badRequest(`invalid value ${JSON.stringify(given)} of ${name}: it must be true or false`);
}

/**
 * Validates the `timeout` parameter, which has no other effect because responses come sooner anyway. Throws 400 for an
 * invalid duration.
 */
export function checkTimeout(query: URLSearchParams): void {
  const given = query.get('timeout') ?? '';
  if (given === '' || parseDurationNs(given, GO_DURATION) !== undefined) return;
  throw badRequest(
    `invalid timeout specified in the request URL: ${JSON.stringify(given)} must be a duration such as 30s`,
  );
}

/** User agents of programs whose output people read directly. */
const READ_BY_PEOPLE = /^(curl|Wget|Mozilla\/5\.0)/;

/** Whether to indent the response: because of the `pretty` parameter, or because of the user agent. */
export function isPretty(query: URLSearchParams, userAgent: string | undefined): boolean {
  const given = query.get('pretty') ?? '';
  if (given !== '') return ['1', 't', 'true'].includes(given.toLowerCase());
  return READ_BY_PEOPLE.test(userAgent ?? '');
}

/** The selector as it was sent; '' selects everything. */
export function selectorText(query: URLSearchParams, name: string): string {
  const given = query.get(name) ?? '';
  if (given.length > SELECTOR_LENGTH_LIMIT) {
    throw badRequest(
      `${name} has ${given.length} characters; ${SELECTOR_LENGTH_LIMIT} are allowed: use a shorter selector`,
    );
  }
  return given;
}

/** Whether the write is only a dry run. Throws 422 for any value except `All`. */
export function isDryRun(values: readonly string[], options = 'UpdateOptions'): boolean {
  const other = values.find((value) => value !== 'All');
  if (other !== undefined) {
    const message = `Unsupported value: ${JSON.stringify(other)}: supported values: "All"`;
    throw invalidOptions(options, { field: 'dryRun', reason: 'FieldValueNotSupported', message });
  }
  return values.length > 0;
}

export type FieldValidation = 'Strict' | 'Warn' | 'Ignore';

/** How to treat unknown fields; the default is Warn, as in Kubernetes. */
export function fieldValidation(query: URLSearchParams): FieldValidation {
  const given = query.get('fieldValidation') ?? '';
  if (given === '') return 'Warn';
  if (given === 'Strict' || given === 'Warn' || given === 'Ignore') return given;
  throw badRequest(
    `invalid fieldValidation ${JSON.stringify(given)}: it must be Strict, Warn or Ignore`,
  );
}

/** How resourceVersion constrains the result of a read. */
export interface VersionBound {
  /** Undefined: the newest data. 0: any data. N: at least N, or exactly N. */
  readonly revision: number | undefined;
  readonly exact: boolean;
}

const refuseMatch = (reason: string, message: string): never => {
  throw invalidOptions('ListOptions', { field: 'resourceVersionMatch', reason, message });
};

/** Parses resourceVersion and resourceVersionMatch of a get, list or watch. Throws 400 or 422. */
export function versionBound(query: URLSearchParams): VersionBound {
  const revision = wholeNumber(query, 'resourceVersion');
  const match = query.get('resourceVersionMatch') ?? '';
  if (match !== '' && match !== 'Exact' && match !== 'NotOlderThan') {
    const supported = 'supported values: "Exact", "NotOlderThan"';
    refuseMatch(
      'FieldValueNotSupported',
      `Unsupported value: ${JSON.stringify(match)}: ${supported}`,
    );
  }
  const initial = flag(query, 'sendInitialEvents');
  if (match !== '' && revision === undefined && !initial) {
    refuseMatch('FieldValueForbidden', 'Forbidden: it needs a resourceVersion');
  }
  if (match === 'Exact' && revision === 0) {
    refuseMatch(
      'FieldValueForbidden',
      'Forbidden: an exact match is not possible for resourceVersion "0"',
    );
  }
  return { revision, exact: match === 'Exact' };
}
