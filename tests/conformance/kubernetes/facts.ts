// The parts of a response that are compared: the code, the reason, the rejected fields, and the object.

import { isObject } from '../../../runtime/index.ts';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import type { Question, Reply } from './question.ts';

export interface Facts {
  readonly code: number;
  readonly reason?: string;
  /** The rejected fields, each with its reason. Messages are left out, because they differ between releases. */
  readonly causes?: Readonly<Record<string, readonly string[]>>;
  readonly object?: unknown;
}

interface StatusBody {
  readonly reason?: string;
  readonly details?: { readonly causes?: readonly Cause[] };
}

interface Cause {
  readonly reason: string;
  readonly field?: string;
}

export function factsOf({ code, body }: Reply, { managers }: Pick<Question, 'managers'>): Facts {
  if (!isObject(body)) return { code, object: body };
  if (body['kind'] !== 'Status' || body['status'] === 'Success') {
    return { code, object: managers === true ? managersOf(body) : plain(body) };
  }
  const { reason, details } = body as StatusBody;
  const causes = new Map<string, string[]>();
  for (const { reason: why, field = '' } of details?.causes ?? []) {
    const found = causes.get(field) ?? [];
    if (!found.includes(why)) causes.set(field, [...found, why].sort());
  }
  return {
    code,
    ...(reason === undefined ? {} : { reason }),
    ...(causes.size === 0 ? {} : { causes: Object.fromEntries(causes) }),
  };
}

/** Server-specific fields, which cannot be compared. */
const own = new Set(['uid', 'resourceVersion', 'creationTimestamp', 'selfLink', 'managedFields']);

/**
 * Values that servers allocate or read from a clock. Requests name no time after 2020, and ask for no other ports and
 * addresses than these.
 */
const chosen: readonly (readonly [RegExp, string])[] = [
  [/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, 'UID'],
  [/^20[2-9][1-9]-\d\d-\d\dT[\d:.]+Z$/, 'NOW'],
  [/\b10\.(9[6-9]|10\d|11[01])\.\d+\.\d+\b/g, 'ADDRESS'],
  [/^\d+s$/, 'AGE'],
  [/\b(\d+):3\d{4}\//g, '$1:PORT/'],
];

/** Removes nulls, which carry no information, and server-specific values such as column descriptions. */
function plain(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value === 'string')
    return chosen.reduce((text, [what, word]) => text.replace(what, word), value);
  if (!isObject(value)) return value;
  const copy: JsonObject = {};
  for (const [name, inner] of Object.entries(value)) {
    if (inner === null || (name === 'description' && 'format' in value)) continue;
    if (name === 'metadata' && isObject(inner)) copy[name] = plainMetadata(inner);
    else copy[name] = /^(healthCheckN|n)odePort$/.test(name) && inner !== 0 ? 'PORT' : plain(inner);
  }
  return copy;
}

function plainMetadata(metadata: JsonObject): unknown {
  const { continue: more, generateName, name } = metadata;
  const rest = Object.entries(metadata).filter(
    ([field]) => !own.has(field) && field !== 'continue',
  );
  const isGenerated =
    typeof generateName === 'string' && typeof name === 'string' && name.startsWith(generateName);
  return plain({
    ...Object.fromEntries(rest),
    ...((more ?? '') === '' ? {} : { continue: 'MORE' }),
    ...(isGenerated ? { name: 'GENERATED' } : {}),
  });
}

interface Managed {
  readonly managedFields?: readonly {
    readonly manager: string;
    readonly operation: string;
    readonly fieldsV1: unknown;
  }[];
}

/** The fields of each manager, by manager name and operation. */
const managersOf = ({ metadata }: JsonObject): unknown =>
  Object.fromEntries(
    ((metadata as Managed).managedFields ?? []).map(({ manager, operation, fieldsV1 }) => [
      `${manager} ${operation}`,
      fieldsV1,
    ]),
  );
