// What the zone's log says of a replicated volume: where its copies are, which are current, and who may write.

import { z } from 'zod';
import { prefixEnd } from '../../../consensus/index.ts';
import type { Compare, StoreView } from '../../../consensus/index.ts';

export const COPIES_PREFIX = '/skein/copies/';

/** The most replicated volumes of a zone: each has a port of its own on the machines with its copies. */
export const REPLICATED_VOLUMES_LIMIT = 1_000;

const name = z.string().min(1).max(253);
const schema = z.object({
  /** No other volume of the zone has it. Its port and its device follow from it. */
  number: z
    .number()
    .int()
    .min(0)
    .max(REPLICATED_VOLUMES_LIMIT - 1),
  sizeBytes: z.number().int().positive(),
  /** Whoever connects to a copy proves that he knows it. */
  secret: z.string().min(16).max(64),
  /** Whether it has a file system. Until then there is no data, and any copy is as good as another. */
  isFormatted: z.boolean(),
  /** A copy that is made anew gets another id, so nobody takes an old one for it. */
  copies: z.array(z.object({ node: name, id: z.string().regex(/^[0-9a-z-]{1,36}$/) })).length(2),
  /** The nodes whose copy has all that any program was told to be safe. */
  current: z.array(name).min(1).max(2),
  /** The only node that may write. */
  writer: name.optional(),
  /** The size that it shall get, and the nodes whose copy has it already. */
  growsTo: z.number().int().positive().optional(),
  grown: z.array(name).min(1).max(2).optional(),
  /** The nodes whose disk has no room for that size. */
  full: z.array(name).min(1).max(2).optional(),
  /** The volume whose data it begins with, until the first copy has that. */
  source: name.optional(),
});

export type VolumeCopies = Readonly<z.infer<typeof schema>>;

/** What was read, and from which revision. */
export interface ReadCopies {
  readonly copies: VolumeCopies;
  readonly revision: number;
}

export const copiesKey = (volume: string): string => `${COPIES_PREFIX}${volume}`;

/** The same text for the same content, whoever writes it. */
export const encodeCopies = (copies: VolumeCopies): string => JSON.stringify(schema.parse(copies));

export function decodeCopies(value: string): VolumeCopies | undefined {
  try {
    return schema.safeParse(JSON.parse(value)).data;
  } catch {
    return undefined;
  }
}

export function readCopies(
  records: Pick<StoreView, 'get'>,
  volume: string,
): ReadCopies | undefined {
  const kv = records.get(copiesKey(volume));
  const copies = kv && decodeCopies(kv.value);
  return copies && { copies, revision: kv.modRevision };
}

/** All replicated volumes of the zone, by name. */
export const allCopies = (records: Pick<StoreView, 'range'>): ReadonlyMap<string, ReadCopies> =>
  new Map(
    records.range(COPIES_PREFIX, prefixEnd(COPIES_PREFIX)).kvs.flatMap((kv) => {
      const copies = decodeCopies(kv.value);
      const read = copies && { copies, revision: kv.modRevision };
      return read === undefined ? [] : [[kv.key.slice(COPIES_PREFIX.length), read]];
    }),
  );

/** The names of snapshots among the volumes begin so. */
export const SNAPSHOT_PREFIX = 'snapshot-';

/** Why a node must stay for snapshots, which have no PersistentVolume to say so; undefined if it need not. */
export function onlySnapshots(records: Pick<StoreView, 'range'>, node: string): string | undefined {
  const names = [...allCopies(records)]
    .filter(
      ([volume, { copies }]) =>
        volume.startsWith(SNAPSHOT_PREFIX) && copies.current.join() === node,
    )
    .map(([volume]) => volume);
  return names.length === 0
    ? undefined
    : `all data of ${names.join(', ')} is on ${node} alone, until a second copy has caught up`;
}

/** True while nobody has decided anything about the volume since it was read. */
export const unchangedCopies = (volume: string, { revision }: ReadCopies): Compare => ({
  target: 'mod',
  key: copiesKey(volume),
  is: '=',
  to: revision,
});
