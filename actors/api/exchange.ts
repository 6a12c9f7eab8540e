// The type of one request for objects of a kind, with all that the stages of its handling share.

import type { TakeTurns } from '../../runtime/index.ts';
import { apiVersionOf } from '../kinds/kind-table.ts';
import type { KubernetesObject } from '../kinds/kinds.ts';
import type { ServedKind } from '../kinds/served-kinds.ts';
import type { Authorization } from './authorization/authorizer.ts';
import type { WriteGate } from './flow/write-gate.ts';
import type { ApiOptions } from './options.ts';
import type { EncodedCache } from './protobuf/encoded-cache.ts';
import { formOf } from './request/accept.ts';
import { json, type ApiRequest, type ApiResponse, type User } from './request/api-request.ts';
import type { ResourceRoute } from './request/route.ts';
import { includeObject, presentObject, type Presentation } from './reads/shapes.ts';
import { warningHeader } from './reads/revisions.ts';
import type { Named } from './status.ts';
import { apiWarning, type ApiWarning, type ApiWarningCode } from './warning-codes.ts';

/** A kind in the version that was requested. */
export type AnyDefinition = ServedKind;

export interface Exchange {
  readonly gateway: ApiOptions;
  readonly request: ApiRequest;
  readonly route: ResourceRoute;
  readonly definition: AnyDefinition;
  readonly user: User;
  readonly authorization: Authorization;
  readonly takeTurns: TakeTurns;
  readonly writeGate: WriteGate;
  readonly encodedItems: EncodedCache;
  /** The texts for Warning headers, collected while the request is handled. */
  readonly warnings: ApiWarning[];
  /** The store revision of the admission webhooks and policies that apply to this request. */
  readonly admittedAt: number;
  /** The audit annotations that admission webhooks and policies add. */
  readonly annotations: Map<string, string>;
  /** Releases the flow control seat while this request waits for an external service. */
  readonly releaseSeat: () => void;
  /** For a large write: lets other work run between its stages. */
  readonly pause?: (() => Promise<void>) | undefined;
  /** Whether validation is deferred, because webhooks or policies may still mutate the object. */
  readonly isDraft?: boolean;
}

/** The most warnings in one answer. */
const WARNINGS_LIMIT = 32;
/** If all warnings together are longer than this, each is shortened, as in Kubernetes. Clients limit header sizes. */
const WARNINGS_LENGTH_LIMIT = 8_192;
const SHORT_WARNING_LENGTH = 256;

/** Adds any number of warnings to the response. */
export function addWarnings(
  { warnings }: Pick<Exchange, 'warnings'>,
  code: ApiWarningCode,
  texts: readonly string[],
): void {
  warnings.push(
    ...[...new Set(texts)].slice(0, WARNINGS_LIMIT).map((text) => apiWarning(code, text)),
  );
}

export const namesOf = ({ definition }: Exchange): Named => definition.names;

/** The form in which the client accepts objects. Throws 406. */
export const presentationOf = ({
  request,
  route,
  gateway,
  definition: { names },
}: Exchange): Presentation => ({
  ...formOf(
    request.headers['accept'],
    { apiVersion: apiVersionOf(names), kind: names.kind },
    route.verb === 'watch',
  ),
  include: includeObject(request.query),
  nowMs: gateway.clock.wallMs(),
});

/** The headers with the warnings. */
export function warningHeaders({ warnings }: Exchange): Record<string, readonly string[]> {
  if (warnings.length === 0) return {};
  const texts = [...new Set(warnings)].slice(0, WARNINGS_LIMIT);
  const isLong = texts.reduce((sum, text) => sum + text.length, 0) > WARNINGS_LENGTH_LIMIT;
  const sent = isLong ? texts.map((text) => text.slice(0, SHORT_WARNING_LENGTH)) : texts;
  return { warning: sent.map(warningHeader) };
}

/** An answer with the collected warnings. */
export const answer = (exchange: Exchange, body: unknown, status = 200): ApiResponse =>
  json(body, status, warningHeaders(exchange));

/** An answer with one object in the form that the client accepts. */
export const answerObject = (
  exchange: Exchange,
  object: KubernetesObject,
  status = 200,
): ApiResponse =>
  answer(exchange, presentObject(exchange.definition, object, presentationOf(exchange)), status);
