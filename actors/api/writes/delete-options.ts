// Parses DeleteOptions from the query and the body.

import { isObject } from '../../../runtime/index.ts';
import type { ApiRequest } from '../request/api-request.ts';
import type { JsonObject } from '../request/json-object.ts';
import { decodeObject } from '../request/body.ts';
import { isDryRun, wholeNumber } from '../request/parameters.ts';
import { badRequest, invalidOptions } from '../status.ts';
import type { DeleteOptions, PropagationPolicy } from './deletion.ts';

const POLICIES: ReadonlySet<unknown> = new Set(['Background', 'Foreground', 'Orphan']);

const refuse = (reason: string, message: string): never => {
  throw invalidOptions('DeleteOptions', { field: 'propagationPolicy', reason, message });
};

function policyOf(query: URLSearchParams, body: JsonObject): PropagationPolicy | undefined {
  const given = body['propagationPolicy'] ?? query.get('propagationPolicy') ?? undefined;
  const orphans = body['orphanDependents'] ?? query.get('orphanDependents') ?? undefined;
  if (given === undefined || given === '') {
    if (orphans === undefined || orphans === '') return undefined;
    return orphans === true || orphans === 'true' ? 'Orphan' : 'Background';
  }
  if (orphans !== undefined && orphans !== null) {
    const why = 'it cannot be given together with orphanDependents';
    refuse('FieldValueInvalid', `Invalid value: ${JSON.stringify(given)}: ${why}`);
  }
  if (!POLICIES.has(given)) {
    const supported = 'supported values: "Background", "Foreground", "Orphan"';
    refuse('FieldValueNotSupported', `Unsupported value: ${JSON.stringify(given)}: ${supported}`);
  }
  return given as PropagationPolicy;
}

function graceOf(query: URLSearchParams, body: JsonObject): number | undefined {
  const given = body['gracePeriodSeconds'];
  if (given === undefined || given === null) return wholeNumber(query, 'gracePeriodSeconds');
  if (!Number.isSafeInteger(given)) {
    throw badRequest(
      `invalid gracePeriodSeconds ${JSON.stringify(given)}: a whole number is needed`,
    );
  }
  // As in Kubernetes, a negative grace period means one second.
  return Number(given) < 0 ? 1 : Number(given);
}

function preconditionsOf(body: JsonObject): Pick<DeleteOptions, 'uid' | 'resourceVersion'> {
  const given = body['preconditions'];
  if (given === undefined || given === null) return {};
  if (!isObject(given)) throw badRequest('preconditions must be an object');
  const { uid, resourceVersion } = given;
  for (const value of [uid, resourceVersion]) {
    if (value !== undefined && value !== null && typeof value !== 'string') {
      throw badRequest('preconditions.uid and preconditions.resourceVersion must be strings');
    }
  }
  return {
    ...(typeof uid === 'string' ? { uid } : {}),
    ...(typeof resourceVersion === 'string' ? { resourceVersion } : {}),
  };
}

/** Parses decoded options; the body takes precedence over the query. Throws 400. */
export function deleteOptionsOf(query: URLSearchParams, body: JsonObject): DeleteOptions {
  const gracePeriodSeconds = graceOf(query, body);
  const propagationPolicy = policyOf(query, body);
  const given = body['dryRun'] ?? [];
  if (!Array.isArray(given)) throw badRequest('dryRun must be a list');
  return {
    ...(gracePeriodSeconds === undefined ? {} : { gracePeriodSeconds }),
    ...(propagationPolicy === undefined ? {} : { propagationPolicy }),
    ...preconditionsOf(body),
    dryRun: isDryRun(
      [...query.getAll('dryRun'), ...given.map((value) => JSON.stringify(value).slice(1, -1))],
      'DeleteOptions',
    ),
  };
}

/** The options of a DELETE request, whose body may be empty. */
export function parseDeleteOptions({ query, body, headers }: ApiRequest): DeleteOptions {
  return deleteOptionsOf(
    query,
    body.length === 0 ? {} : decodeObject(body, headers['content-type']),
  );
}
