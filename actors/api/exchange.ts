// The type of one request for objects of a kind, with all that the stages of its handling share.

import type { TakeTurns } from '../../runtime/index.ts';
import { apiVersionOf } from '../kinds/kind-table.ts';
import type { KubernetesObject } from '../kinds/kinds.ts';
import type { ServedKind } from '../kinds/served-kinds.ts';
import type { Authorization } from './authorization/authorizer.ts';
import type { GatewayOptions } from './options.ts';
import type { KeptItems } from './protobuf/kept-items.ts';
import { formOf } from './request/accept.ts';
import type { ApiRequest, ApiResponse, User } from './request/api-request.ts';
import { json } from './request/api-request.ts';
import type { ResourceRoute } from './request/route.ts';
import type { Presentation } from './reads/shapes.ts';
import { includeObject, presentObject } from './reads/shapes.ts';
import { warningHeader } from './reads/revisions.ts';
import type { Named } from './status.ts';

/** A kind in the version that was requested. */
export type AnyDefinition = ServedKind;

export interface Exchange {
  readonly gateway: GatewayOptions;
  readonly request: ApiRequest;
  readonly route: ResourceRoute;
  readonly definition: AnyDefinition;
  readonly user: User;
  readonly authorization: Authorization;
  readonly takeTurns: TakeTurns;
  readonly keptItems: KeptItems;
  /** The texts for Warning headers, collected while the request is handled. */
  readonly warnings: string[];
  /** The revision of the webhooks and policies by which the request is handled. */
  readonly admittedAt: number;
  /** What webhooks and policies leave for the audit log. */
  readonly annotations: Map<string, string>;
  /** Makes room for others while this request waits for somebody outside. */
  readonly leaveSeat: () => void;
  /** Whether rules are judged later, since others may still change the object. */
  readonly isDraft?: boolean;
}

/** The most warnings in one answer. */
const WARNINGS_LIMIT = 32;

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
export const warningHeaders = ({ warnings }: Exchange): Record<string, readonly string[]> =>
  warnings.length === 0
    ? {}
    : { warning: [...new Set(warnings)].slice(0, WARNINGS_LIMIT).map(warningHeader) };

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
