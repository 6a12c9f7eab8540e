// Parses the Accept header: in which encoding, and whether as whole objects, a Table, or metadata only.

import type { TypeMeta } from '../protobuf/frames.ts';
import { memoized } from '../../values/bounded-cache.ts';
import { messageOfKind, PROTOBUF_TYPE } from '../protobuf/messages.ts';
import { notAcceptable } from '../status.ts';

/** The form of objects in an answer. */
export type Shape = 'object' | 'table' | 'partial-metadata';

/** One media type in an Accept header. */
export interface MediaRange {
  readonly mediaType: string;
  readonly parameters: Readonly<Record<string, string>>;
  /** The kind in the `as` parameter, without `List`; empty for the objects' own kind. */
  readonly as: string;
  readonly quality: number;
}

/** The most media types that are read from an Accept header; the rest are ignored. */
const RANGES_LIMIT = 32;

/** The media types of an Accept header, the preferred ones first. Without a header, everything is accepted. */
export const parseAccept = (header: string | undefined): readonly MediaRange[] =>
  offersOf(header ?? '');

const singular = (kind: string): string => kind.replace(/List$/, '');

/** Results are remembered, since clients always send the same header. */
const offersOf = memoized((header: string): readonly MediaRange[] => {
  if (header.trim() === '') return [{ mediaType: '*/*', parameters: {}, as: '', quality: 1 }];
  const ranges = header.split(',', RANGES_LIMIT).map((offer): MediaRange => {
    const [mediaType = '', ...pairs] = offer.split(';').map((part) => part.trim());
    const parameters = Object.fromEntries(
      pairs.map((pair) => {
        const at = pair.indexOf('=');
        return at < 0 ? [pair, ''] : [pair.slice(0, at), pair.slice(at + 1)];
      }),
    ) as Record<string, string>;
    const quality = Number(parameters['q'] ?? '1');
    return {
      mediaType: mediaType.toLowerCase(),
      parameters,
      as: singular(parameters['as'] ?? ''),
      quality: Number.isFinite(quality) ? quality : 0,
    };
  });
  return ranges.filter((range) => range.quality > 0).sort((a, b) => b.quality - a.quality);
});

/** The encoding of a response. */
export type Encoding = 'json' | 'yaml' | 'protobuf';

export const CONTENT_TYPES: Readonly<Record<Encoding, string>> = {
  json: 'application/json',
  yaml: 'application/yaml',
  protobuf: PROTOBUF_TYPE,
};

const ENCODINGS: Readonly<Record<string, Encoding>> = {
  '*/*': 'json',
  'application/*': 'json',
  [CONTENT_TYPES.json]: 'json',
  [CONTENT_TYPES.yaml]: 'yaml',
  [CONTENT_TYPES.protobuf]: 'protobuf',
};

/** Whether the server supports the media type, directly or as a wildcard that includes JSON. */
export const isKnown = ({ mediaType }: MediaRange): boolean => ENCODINGS[mediaType] !== undefined;

/** Whether the media type includes JSON. */
export const acceptsJson = ({ mediaType }: MediaRange): boolean => ENCODINGS[mediaType] === 'json';

const hasMessage = ({ apiVersion, kind }: TypeMeta): boolean =>
  messageOfKind(apiVersion, kind) !== undefined;

/** The encoding that the media type requests; undefined if this response is not available in that encoding. */
function encodingIn({ mediaType }: MediaRange, answered: TypeMeta): Encoding | undefined {
  const encoding = ENCODINGS[mediaType];
  return encoding === 'protobuf' && !hasMessage(answered) ? undefined : encoding;
}

const META = 'meta.k8s.io/v1';
const TABLE: TypeMeta = { apiVersion: META, kind: 'Table' };
const METADATA: TypeMeta = { apiVersion: META, kind: 'PartialObjectMetadata' };

const isMetaV1 = ({ parameters: { g, v = '' } }: MediaRange): boolean =>
  g === 'meta.k8s.io' && ['v1', 'v1beta1'].includes(v);

function shapeIn(range: MediaRange): Shape | undefined {
  if (range.as === '') return 'object';
  if (!isMetaV1(range)) return undefined;
  if (range.as === TABLE.kind) return 'table';
  return range.as === METADATA.kind ? 'partial-metadata' : undefined;
}

const refused = (answered: TypeMeta, isWatch = false): Error =>
  notAcceptable(
    [
      CONTENT_TYPES.json,
      ...(isWatch ? [] : [CONTENT_TYPES.yaml]),
      ...(hasMessage(answered) ? [CONTENT_TYPES.protobuf] : []),
    ].join(', '),
  );

/** The form in which a client gets objects. */
export interface Form {
  readonly shape: Shape;
  readonly encoding: Encoding;
}

/**
 * The first accepted form that is available for this kind. Throws 406 if none is. Protobuf is available for the
 * metadata of custom kinds, but not for their objects, nor for tables. A watch cannot be YAML.
 */
export function formOf(header: string | undefined, object: TypeMeta, isWatch = false): Form {
  for (const range of parseAccept(header)) {
    const shape = shapeIn(range);
    if (shape === undefined) continue;
    const answered = { object, table: TABLE, 'partial-metadata': METADATA }[shape];
    const encoding = encodingIn(range, answered);
    if (encoding === undefined || (isWatch && encoding === 'yaml')) continue;
    return { shape, encoding };
  }
  throw refused(object, isWatch);
}

/** The client's preferred encoding for this response; undefined if the client accepts no available encoding. */
export function encodingOf(header: string | undefined, answered: TypeMeta): Encoding | undefined {
  const kind = singular(answered.kind);
  const asked = answered.apiVersion === META ? kind : '';
  for (const range of parseAccept(header)) {
    const encoding = [asked, kind].includes(range.as) ? encodingIn(range, answered) : undefined;
    if (encoding !== undefined) return encoding;
  }
  return undefined;
}

/** Throws 406 unless the client accepts this response. For responses that have neither a Table nor a metadata form. */
export function requireAccepted(header: string | undefined, answered: TypeMeta): void {
  if (encodingOf(header, answered) === undefined) throw refused(answered);
}
