// The interface for resources outside the kind table, such as peers, tokens and usage.

import type { Readable } from 'node:stream';
import type { z } from 'zod';
import type { Result } from '../../runtime/index.ts';
import { SKEIN_GROUP } from '../kinds/skein/placement.ts';
import type { Behalf, UserAction } from '../objects/store/write-origin.ts';
import type { User } from './request/api-request.ts';
import type { JsonObject } from './request/json-object.ts';

export const SKEIN_VERSION = 'v1';

export type ExtraVerb = 'get' | 'list' | 'create' | 'update' | 'delete';

export interface ExtraRequest {
  readonly verb: ExtraVerb;
  /** Empty for all namespaces, and for resources without namespaces. */
  readonly namespace: string;
  /** Empty for the collection. */
  readonly name: string;
  readonly query: URLSearchParams;
  /** The body of create and update; an empty object when there was none. */
  readonly body: JsonObject;
  readonly user: User;
  /** Whether the requesting user is also authorized for this further action. */
  readonly may: (action: UserAction) => boolean;
  /** The user on whose behalf the handler writes to the store. */
  readonly behalf: Behalf;
}

export interface ExtraReply {
  /** Default 200, or 201 for create. */
  readonly status?: number;
  /** An object with kind and apiVersion. */
  readonly body: unknown;
}

/** Bytes that are produced while they are sent. */
export interface ExtraStream {
  readonly stream: Readable;
  /** By default the content is sent as arbitrary binary data. */
  readonly contentType?: string;
}

/** A redirect to another peer that can serve this request. */
export interface ExtraReferral {
  /** The URL of the other peer's API. */
  readonly redirectTo: string;
}

/** A `kubectl get` column of a resource outside the kind table. */
export interface ExtraColumn {
  readonly name: string;
  readonly type: 'string' | 'integer' | 'boolean';
  readonly cell: (object: JsonObject) => string | number | boolean;
}

/** A resource under /apis/skein.dev/v1/, unless it names another group. */
export interface ExtraResource {
  readonly group?: string;
  readonly version?: string;
  /** Default false. */
  readonly namespaced?: boolean;
  readonly plural: string;
  readonly singular: string;
  readonly kind: string;
  /** The resource's purpose, in Markdown. docs/reference/api.md is generated from this field and from `spec`. */
  readonly description?: string;
  /** The schema of `spec` in a create. */
  readonly spec?: z.ZodType;
  readonly shortNames?: readonly string[];
  readonly verbs: readonly ExtraVerb[];
  /** It is about the peer that receives the request, so a light peer does not forward it. */
  readonly isOfPeer?: true;
  /** Left out of discovery, because it has no objects. Default: false. */
  readonly isUnlisted?: boolean;
  /** The columns of tables; without them clients show only basic ones. */
  readonly columns?: readonly ExtraColumn[];
  readonly handler: (
    request: ExtraRequest,
  ) => Promise<Result<ExtraReply | ExtraStream | ExtraReferral>>;
}

/** All resources outside the kind table; group and plural together are unique. */
export type ExtraResources = readonly ExtraResource[];

/** The group and version of a resource. */
export const extraGroupVersion = ({
  group = SKEIN_GROUP,
  version = SKEIN_VERSION,
}: ExtraResource) => ({
  group,
  version,
});
