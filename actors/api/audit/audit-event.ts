// Builds audit events of `audit.k8s.io/v1` from requests and responses. Pure.

import { isObject } from '../../../runtime/index.ts';
import type { Attributes } from '../authorization/attributes.ts';
import { PROTOBUF_TYPE } from '../protobuf/messages.ts';
import type { ApiRequest, ApiResponse, User } from '../request/api-request.ts';
import { decodeValue, mediaTypeOf } from '../request/body.ts';
import type { JsonObject } from '../request/json-object.ts';
import { hideClientSecrets } from '../users/oidc/client-secrets.ts';
import type { AuditEntry } from './audit-log.ts';
import { AUDIT_VERSION, type AuditStage } from './audit-policy.ts';
import type { Recording } from './audit-level.ts';

export interface AuditEvent {
  readonly kind: 'Event';
  readonly apiVersion: typeof AUDIT_VERSION;
  readonly auditID: string;
  readonly stage: AuditStage;
  readonly [field: string]: unknown;
}

export interface Occurrence {
  readonly auditID: string;
  readonly request: ApiRequest;
  /** The request body, once it has been read. */
  readonly body: Uint8Array;
  readonly entry: AuditEntry;
  readonly asked: Attributes;
  readonly recording: Recording;
  readonly receivedMs: number;
  readonly nowMs: number;
  readonly stage: AuditStage;
  /** Absent until the response begins. */
  readonly answer?: { readonly status: number; readonly body?: unknown } | undefined;
}

/** Audit timestamps have microseconds. The clock has only milliseconds, so the last three digits are zeros. */
const microtime = (ms: number): string => new Date(ms).toISOString().replace('Z', '000Z');

export const userInfo = ({ name, uid, groups, extra }: User) => ({
  username: name,
  ...(uid === undefined ? {} : { uid }),
  groups,
  ...(extra === undefined ? {} : { extra }),
});

/** The source IPs of a request. The client may have forged all but the last address. */
function sourcesOf({ headers, from }: ApiRequest): readonly string[] {
  const forwarded = (headers['x-forwarded-for'] ?? '').split(',').map((address) => address.trim());
  return [...forwarded, headers['x-real-ip'] ?? '', from ?? ''].filter(
    (address, i, all) => address !== '' && all.indexOf(address) === i,
  );
}

/** The request body as JSON; undefined when it cannot be parsed. */
function sentObject(body: Uint8Array, contentType: string | undefined): unknown {
  if (body.length === 0) return undefined;
  const type = mediaTypeOf(contentType);
  try {
    if (type === PROTOBUF_TYPE) return decodeValue(body, type);
    return decodeValue(body, type.endsWith('yaml') ? 'application/yaml' : 'application/json');
  } catch {
    return undefined;
  }
}

function withoutManagers(value: unknown): unknown {
  if (!isObject(value)) return value;
  const { metadata, items } = value;
  const { managedFields: _left, ...retained } = isObject(metadata) ? metadata : {};
  return {
    ...value,
    ...(isObject(metadata) ? { metadata: retained } : {}),
    ...(Array.isArray(items) ? { items: items.map(withoutManagers) } : {}),
  };
}

const versionIn = (path: string): string => /^\/(?:api|apis\/[^/]+)\/([^/]+)/.exec(path)?.[1] ?? '';

function objectRef({ request, asked, answer }: Occurrence): JsonObject | undefined {
  if (asked.type === 'path') return undefined;
  const { resource, subresource, namespace, name, group } = asked;
  const made = isObject(answer?.body) && answer.status < 400 ? answer.body['metadata'] : {};
  const { uid, resourceVersion, name: madeName } = isObject(made) ? made : {};
  const fields = {
    resource,
    namespace,
    name: name === '' ? madeName : name,
    uid,
    apiGroup: group,
    apiVersion: versionIn(request.path),
    resourceVersion,
    subresource,
  };
  return Object.fromEntries(
    Object.entries(fields).filter(([, value]) => value !== '' && value !== undefined),
  );
}

function responseStatus({ status: code, body }: NonNullable<Occurrence['answer']>): JsonObject {
  if (code < 400 || !isObject(body) || body['kind'] !== 'Status') return { metadata: {}, code };
  const { status, message, reason, details } = body;
  return { metadata: {}, status, message, reason, details, code };
}

const annotationsOf = ({ decision, annotations = new Map() }: AuditEntry) =>
  decision && {
    'authorization.k8s.io/decision': decision.allowed ? 'allow' : 'forbid',
    'authorization.k8s.io/reason': decision.reason,
    ...Object.fromEntries(annotations),
  };

export function auditEvent(occurrence: Occurrence): AuditEvent {
  const { auditID, request, body, entry, asked, recording, stage, answer } = occurrence;
  const { level, omitManagedFields } = recording;
  const hasSecrets = asked.type === 'resource' && asked.resource === 'authenticationconfigurations';
  const shown = (value: unknown): unknown => {
    const safe = hasSecrets ? hideClientSecrets(value) : value;
    return omitManagedFields ? withoutManagers(safe) : safe;
  };
  const { path, query, headers } = request;
  const search = query.toString();
  const isObjects =
    asked.type === 'resource' && level !== 'Metadata' && stage !== 'RequestReceived';
  const proven = entry.impersonator ?? entry.user;
  return {
    kind: 'Event',
    apiVersion: AUDIT_VERSION,
    level,
    auditID,
    stage,
    requestURI: search === '' ? path : `${path}?${search}`,
    verb: asked.verb,
    user: proven === undefined ? {} : userInfo(proven),
    impersonatedUser:
      entry.impersonator === undefined || entry.user === undefined
        ? undefined
        : userInfo(entry.user),
    sourceIPs: sourcesOf(request),
    userAgent: headers['user-agent'],
    objectRef: objectRef(occurrence),
    responseStatus: answer && responseStatus(answer),
    requestObject: isObjects ? shown(sentObject(body, headers['content-type'])) : undefined,
    responseObject:
      isObjects && level === 'RequestResponse' && stage === 'ResponseComplete'
        ? shown(answer?.body)
        : undefined,
    requestReceivedTimestamp: microtime(occurrence.receivedMs),
    stageTimestamp: microtime(occurrence.nowMs),
    annotations: annotationsOf(entry),
  };
}

/** Whether the response is long-running, such as a watch or a stream. */
export const isLong = ({ type }: ApiResponse): boolean => type === 'watch' || type === 'stream';
