// Serves /openapi/v2 and /openapi/v3/…: documents are built in small steps on first request, and cached.

import { createPace, type Clock } from '../../../runtime/index.ts';
import { createBoundedCache } from '../../values/bounded-cache.ts';
import { hash64 } from '../../kinds/values/stable-hash.ts';
import type { ExtensionEntry } from '../aggregation/extension-catalog.ts';
import type { PresentCatalog } from '../discovery/current-catalog.ts';
import { groupVersionName, type GroupVersion } from '../discovery/catalog.ts';
import { acceptsJson, parseAccept } from '../request/accept.ts';
import { json, type ApiRequest, type ApiResponse, type Headers } from '../request/api-request.ts';
import { methodNotAllowed, noSuchPath, notAcceptable } from '../status.ts';
import type { Document } from './assembly.ts';
import { buildV3, JSON_V2, PROTOBUF_V2, type FormV2, type Piece } from './builders.ts';
import { withoutKnown } from './foreign-contents.ts';

export interface PublicationOptions {
  readonly catalog: PresentCatalog;
  /** The groups of extension API servers, some of which have their own document. */
  readonly offers?: () => readonly ExtensionEntry[];
  /** The version of this program. */
  readonly version: string;
  readonly clock: Clock;
}

export interface Publication {
  /** Answers a path that begins with /openapi. Throws 404, 405 and 406. */
  readonly answer: (request: ApiRequest, path: string) => Promise<ApiResponse>;
}

/**
 * Clients ask for `…spec.v2@v1.0+protobuf`. The answer needs another spelling, because `@` is invalid in a media type
 * and clients in Go could not parse it.
 */
const PROTOBUF_ASKED = /^application\/com\.github\.proto-openapi\.spec\.v2[@.]v1\.0\+protobuf$/;
const PROTOBUF_ANSWERED = 'application/com.github.proto-openapi.spec.v2.v1.0+protobuf';

/** The document's hash is part of its URL, so the content at that URL never changes. */
const FOR_EVER = 'public, max-age=31536000, immutable';

const nameOf = ({ group, version }: GroupVersion): string =>
  `${group === '' ? 'api' : 'apis'}/${groupVersionName(group, version)}`;

function wantsProtobuf(accept: string | undefined): boolean {
  for (const range of parseAccept(accept)) {
    if (PROTOBUF_ASKED.test(range.mediaType)) return true;
    if (acceptsJson(range)) return false;
  }
  throw notAcceptable(`application/json, ${PROTOBUF_ANSWERED}`);
}

/** Returns the document, or 304 when the client has it already. */
function answerDocument(
  request: ApiRequest,
  { bytes, hash }: Document,
  headers: Record<string, string>,
): ApiResponse {
  const etag = `"${hash}"`;
  const all: Headers = { etag, vary: 'Accept', ...headers };
  const known = (request.headers['if-none-match'] ?? '').split(',').map((tag) => tag.trim());
  const isKnown = known.some((tag) => tag === etag || tag === `W/${etag}` || tag === '*');
  return isKnown
    ? { type: 'bytes', status: 304, headers: all, bytes: new Uint8Array() }
    : { type: 'bytes', status: 200, headers: all, bytes };
}

/** The memory limit for the cached documents of custom kinds. */
const CUSTOM_LIMIT_BYTES = 16 * 1024 * 1024;

const hasCustomKinds = ({ resources }: GroupVersion): boolean =>
  resources.some(({ customSchema }) => customSchema !== undefined);

/** A cache key that changes when the CustomResourceDefinitions of these kinds change. */
const revisionOf = ({ resources }: GroupVersion): string =>
  resources.map(({ plural, customSchema }) => `${plural}@${customSchema?.revision}`).join();

interface BuildCache<T> {
  readonly get: (key: string) => T | undefined;
  readonly set: (key: string, value: T) => void;
}

/** Builds each item once. Concurrent requests wait for the same build. */
function createCachedBuilder<T>(
  cache: BuildCache<T>,
): (key: string, build: () => Promise<T>) => Promise<T> {
  const underway = new Map<string, Promise<T>>();
  return async (key, build) => {
    const known = cache.get(key) ?? underway.get(key);
    if (known !== undefined) return known;
    const building = build();
    underway.set(key, building);
    try {
      const made = await building;
      cache.set(key, made);
      return made;
    } finally {
      underway.delete(key);
    }
  };
}

/** Serves the documents for all served resources. */
export function createPublication(options: PublicationOptions): Publication {
  const { catalog, version, clock } = options;
  const pace = createPace(clock);
  // Built-in kinds never change, and all clients ask for them.
  const document = createCachedBuilder(new Map<string, Document>());
  const piece = createCachedBuilder(new Map<string, Piece>());
  const customDocument = createCachedBuilder(
    createBoundedCache<Document>(CUSTOM_LIMIT_BYTES, ({ bytes }) => bytes.length),
  );
  const customPiece = createCachedBuilder(
    createBoundedCache<Piece>(
      CUSTOM_LIMIT_BYTES,
      ({ paths, definitions }) => paths.bytes.length + definitions.bytes.length,
    ),
  );

  /** The hash of an OpenAPI v3 document. For custom kinds the hash is computed without building the document. */
  const hashOf = async (entry: GroupVersion): Promise<string> =>
    hasCustomKinds(entry)
      ? hash64(`${version} ${nameOf(entry)} ${revisionOf(entry)}`)
      : (await documentV3(entry)).hash;

  const documentV3 = (entry: GroupVersion): Promise<Document> => {
    const build = (): Promise<Document> => buildV3([entry], version, pace);
    if (!hasCustomKinds(entry)) return document(nameOf(entry), build);
    return customDocument(`${nameOf(entry)} ${revisionOf(entry)}`, async () => ({
      ...(await build()),
      hash: await hashOf(entry),
    }));
  };

  const documentV2 = async (name: string, form: FormV2): Promise<Document> => {
    const all = catalog();
    const common = all.filter((entry) => !hasCustomKinds(entry));
    const pieces = [await piece(name, () => form.piece(common, false, pace))];
    for (const entry of all.filter(hasCustomKinds)) {
      const key = `${name} ${nameOf(entry)} ${revisionOf(entry)}`;
      pieces.push(await customPiece(key, () => form.piece([entry], true, pace)));
    }
    for (const { contents } of options.offers?.() ?? []) {
      const names = new Set(pieces.flatMap((one) => one.names));
      const rest = contents && withoutKnown(contents, names);
      if (rest !== undefined) pieces.push(await form.foreign(rest, pace));
    }
    return form.whole(version, pieces);
  };

  const index = async (): Promise<ApiResponse> => {
    const paths: Record<string, unknown> = {};
    for (const entry of catalog()) {
      const name = nameOf(entry);
      const hash = await hashOf(entry);
      paths[name] = { serverRelativeURL: `/openapi/v3/${name}?hash=${hash}` };
    }
    for (const entry of options.offers?.() ?? []) {
      const { document } = entry;
      if (document === undefined) delete paths[nameOf(entry)];
      else paths[nameOf(entry)] = { serverRelativeURL: document };
    }
    return json({ paths });
  };

  const answerV3 = async (request: ApiRequest, name: string): Promise<ApiResponse> => {
    const entry = catalog().find((candidate) => nameOf(candidate) === name);
    if (entry === undefined) throw noSuchPath();
    if (!parseAccept(request.headers['accept']).some(acceptsJson)) {
      throw notAcceptable('application/json');
    }
    const document = await documentV3(entry);
    const asked = request.query.get('hash') ?? '';
    if (asked !== '' && asked !== document.hash) {
      const location = `/openapi/v3/${name}?hash=${document.hash}`;
      return { type: 'bytes', status: 301, headers: { location }, bytes: new Uint8Array() };
    }
    const caching: Record<string, string> = asked === '' ? {} : { 'cache-control': FOR_EVER };
    return answerDocument(request, document, { 'content-type': 'application/json', ...caching });
  };

  const answerV2 = async (request: ApiRequest): Promise<ApiResponse> => {
    if (!wantsProtobuf(request.headers['accept'])) {
      const document = await documentV2('json', JSON_V2);
      return answerDocument(request, document, { 'content-type': 'application/json' });
    }
    const document = await documentV2('protobuf', PROTOBUF_V2);
    return answerDocument(request, document, { 'content-type': PROTOBUF_ANSWERED });
  };

  return {
    answer: async (request, path) => {
      if (request.method !== 'GET' && request.method !== 'HEAD') throw methodNotAllowed();
      if (path === '/openapi/v2') return answerV2(request);
      if (path === '/openapi/v3') return index();
      const prefix = '/openapi/v3/';
      if (path.startsWith(prefix)) return answerV3(request, path.slice(prefix.length));
      throw noSuchPath();
    },
  };
}
