// The typed requests for the objects of one resource.

import type { Request } from '../api-transport.ts';
import { unlessMissing } from '../../shell/failure.ts';

export const JSON_PATCH = 'application/json-patch+json';
export const APPLY_PATCH = 'application/apply-patch+yaml';

export type SendJson = <T>(request: Request) => Promise<T>;

/** Some fields of an object, for a create or a merge patch. In a patch, `null` removes a field. */
export type Fields<T> = T extends readonly (infer Item)[]
  ? readonly Fields<Item>[]
  : T extends object
    ? { readonly [Key in keyof T]?: Fields<T[Key]> | null | undefined }
    : T;

export interface ListOf<T> {
  readonly metadata?: { readonly resourceVersion?: string; readonly continue?: string };
  readonly items: readonly T[];
}

export type Query = Readonly<Record<string, string | number | boolean | undefined>>;

export interface RequestOptions extends Pick<
  Request,
  'timeoutMs' | 'isOfOwnZone' | 'isOfAllZones' | 'isQuiet' | 'onStatus'
> {
  /** Such as `labelSelector` or `dryRun`. */
  readonly query?: Query;
  readonly subresource?: string | undefined;
}

export interface DeleteOptions extends RequestOptions {
  readonly body?: object;
}

export interface ResourceNames {
  readonly apiVersion: string;
  readonly kind: string;
  readonly plural: string;
}

/** `New` is what a create takes, without `apiVersion` and `kind`. All requests throw a CommandFailure. */
export interface Collection<
  T,
  New = Fields<T>,
  List extends ListOf<T> = ListOf<T>,
> extends ResourceNames {
  /** For streams and watches. Without a name, the path of the collection. */
  readonly path: (name?: string, options?: RequestOptions) => string;
  readonly get: (name: string, options?: RequestOptions) => Promise<T>;
  /** Undefined if the object does not exist, or if the peer lacks the resource. */
  readonly find: (name: string, options?: RequestOptions) => Promise<T | undefined>;
  readonly list: (options?: RequestOptions) => Promise<readonly T[]>;
  /** The whole response of a list. */
  readonly listing: (options?: RequestOptions) => Promise<List>;
  readonly create: <Created = T>(object: New, options?: RequestOptions) => Promise<Created>;
  /** A JSON merge patch. */
  readonly patch: (name: string, patch: Fields<T>, options?: RequestOptions) => Promise<T>;
  /** A patch in another format, which `contentType` names. */
  readonly patchAs: (
    contentType: string,
    name: string,
    patch: object,
    options?: RequestOptions,
  ) => Promise<T>;
  /** Server-side apply, which takes the fields over from other managers. */
  readonly apply: (name: string, fields: Fields<T>, options?: RequestOptions) => Promise<T>;
  readonly delete: <Deleted = T>(name: string, options?: DeleteOptions) => Promise<Deleted>;
  readonly deleteIfPresent: (name: string, options?: DeleteOptions) => Promise<void>;
}

/** The path with the query; empty values are omitted. */
export function withQuery(path: string, query: Query): string {
  const pairs = Object.entries(query).filter(([, value]) => value !== undefined && value !== '');
  const texts = pairs.map(([key, value]): [string, string] => [key, String(value)]);
  const text = new URLSearchParams(texts).toString();
  return text === '' ? path : `${path}?${text}`;
}

/** An empty namespace means all namespaces, or a resource without them. */
export function createCollection<T, New = Fields<T>, List extends ListOf<T> = ListOf<T>>(
  send: SendJson,
  { apiVersion, kind, plural }: ResourceNames,
  namespace: string = '',
): Collection<T, New, List> {
  const root = apiVersion.includes('/') ? '/apis' : '/api';
  const within = namespace === '' ? [] : ['namespaces', encodeURIComponent(namespace)];
  const path = (name?: string, { query = {}, subresource }: RequestOptions = {}): string => {
    const below = [name === undefined ? undefined : encodeURIComponent(name), subresource].filter(
      (segment) => segment !== undefined,
    );
    return withQuery([root, apiVersion, ...within, plural, ...below].join('/'), query);
  };
  const request = <Response>(
    name: string | undefined,
    options: RequestOptions = {},
    more: Omit<Request, 'path'> = {},
  ): Promise<Response> => {
    const { query: _query, subresource: _subresource, ...settings } = options;
    return send({ ...settings, ...more, path: path(name, options) });
  };
  const remove = <Deleted>(name: string, options?: DeleteOptions): Promise<Deleted> =>
    request(name, options, { method: 'DELETE' });
  const patchAs = (
    contentType: string,
    name: string,
    body: unknown,
    options?: RequestOptions,
  ): Promise<T> => request(name, options, { method: 'PATCH', contentType, body });
  return {
    apiVersion,
    kind,
    plural,
    path,
    get: (name, options) => request(name, options),
    find: (name, options) => unlessMissing(request<T>(name, options)),
    list: async (options) => (await request<List>(undefined, options)).items,
    listing: (options) => request(undefined, options),
    create: (object, options) =>
      request(undefined, options, { method: 'POST', body: { apiVersion, kind, ...object } }),
    patch: (name, body, options) => patchAs('application/merge-patch+json', name, body, options),
    patchAs,
    apply: (name, fields, options) => {
      const { metadata } = fields as { readonly metadata?: object };
      const body = { apiVersion, kind, ...fields, metadata: { ...metadata, name } };
      const query = { fieldManager: 'skein', force: true, ...options?.query };
      return patchAs(APPLY_PATCH, name, body, { ...options, query });
    },
    delete: remove,
    deleteIfPresent: async (name, options) => void (await unlessMissing(remove(name, options))),
  };
}

/** The name of the one object of each settings resource. */
export const ZONE_SETTINGS = 'zone';

/** A resource of skein.dev/v1. */
export const skeinCollection = <T, New = Fields<T>, List extends ListOf<T> = ListOf<T>>(
  send: SendJson,
  kind: string,
  plural: string,
  namespace: string = '',
): Collection<T, New, List> =>
  createCollection(send, { apiVersion: 'skein.dev/v1', kind, plural }, namespace);
