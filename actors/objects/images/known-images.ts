// The zone's record of known images: the digest to which a registry last resolved each name, and for which credentials.
//
// Only names that pods use are recorded, once per change, and the oldest records are evicted for new ones.

import { z } from 'zod';
import {
  defineRecords,
  prefixEnd,
  type RecordValue,
  type StoreView,
  type Transaction,
  type TypedRecord,
} from '../../../consensus/index.ts';
import { fullImageName } from '../../kinds/values/image-reference.ts';
import { podImages } from '../../kinds/pod/pod-images.ts';
import type { RecordRule } from '../store/proposed-writes.ts';
import { isDigest } from './engine-content.ts';

const PREFIX = '/skein/images/names/';
const NAMES_LIMIT = 2_048;
/**
 * The maximum number of pull secrets recorded per image. Each namespace has its own copy of a pull secret, so with a
 * low limit the copies would evict each other forever.
 */
const SOURCES_LIMIT = 64;
/** The `openTo` entry that opens an image to all pods, with or without a pull secret. */
const EVERYBODY = '';

const schema = z.object({
  digest: z.string().refine(isDigest),
  /**
   * The pull secrets, each with its revision, that the registry accepted; an empty string if the registry required no
   * credentials.
   */
  openTo: z.array(z.string().max(128)).max(SOURCES_LIMIT),
});
export type KnownImage = RecordValue<typeof schema>;
const imageRecords = defineRecords<KnownImage>(PREFIX, schema, { ifInvalid: 'absent' });

/** Machines whose engine selects other servers for a registry have their own records, under that `via`. */
const recordOf = (image: string, via?: string): TypedRecord<KnownImage> =>
  imageRecords.at(`${fullImageName(image)}${via === undefined ? '' : `#${via}`}`);

export const knownImage = (
  records: Pick<StoreView, 'get'>,
  image: string,
  via?: string,
): KnownImage | undefined => recordOf(image, via).read(records);

/** `source` is the pod's pull secret; undefined if it has none. */
export const isOpenTo = ({ openTo }: KnownImage, source: string | undefined): boolean =>
  openTo.includes(EVERYBODY) || (source !== undefined && openTo.includes(source));

/** Returns the write that records an image's digest; undefined if the record would not change. */
export function rememberImage(
  records: Pick<StoreView, 'get' | 'range' | 'count'>,
  image: string,
  digest: string,
  sources: readonly (string | undefined)[],
  via?: string,
): Transaction | undefined {
  const known = knownImage(records, image, via);
  const before = known?.digest === digest ? known.openTo : [];
  const added = sources.map((one) => one ?? EVERYBODY).filter((one) => !before.includes(one));
  if (known?.digest === digest && added.length === 0) return undefined;

  const value: KnownImage = { digest, openTo: [...added, ...before].slice(0, SOURCES_LIMIT) };
  const isNew = known === undefined;
  const oldest = isNew && isFull(records) ? oldestOf(records) : undefined;
  const { compare, success } = recordOf(image, via).swap(records, value);
  return {
    compare,
    success: oldest === undefined ? success : [...success, { type: 'delete', key: oldest }],
  };
}

const isFull = (records: Pick<StoreView, 'count'>): boolean =>
  records.count(PREFIX, prefixEnd(PREFIX)) >= NAMES_LIMIT;

function oldestOf(records: Pick<StoreView, 'range'>): string | undefined {
  const { kvs } = records.range(PREFIX, prefixEnd(PREFIX));
  return kvs.toSorted((a, b) => a.modRevision - b.modRevision)[0]?.key;
}

/** A node may record only the names that its own pods use, and may delete records only to make room. */
export const knownImagesRule = (records: Pick<StoreView, 'range' | 'count'>): RecordRule => ({
  prefix: PREFIX,
  refuse: ({ key, value }, { behalf, node, view }) => {
    if (behalf !== undefined || node === undefined) return 'only nodes may record image digests';
    if (value === undefined) {
      return isFull(records) && key === oldestOf(records)
        ? undefined
        : 'only the oldest record may be deleted, and only when the limit is reached';
    }
    if (imageRecords.parse(value) === undefined) return 'the value is not a valid image record';
    const isUsed = view
      .podsOnNode(node)
      .some((pod) =>
        podImages(pod).some((image) => recordOf(image).key === key.replace(/#[0-9a-f]{16}$/, '')),
      );
    return isUsed ? undefined : `no pod on ${node} uses this image`;
  },
});
