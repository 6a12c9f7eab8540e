// The store's record of a replicated volume: where its replicas are, which are current, and which node may write.

import { z } from 'zod';
import { orUndefined } from '../../../runtime/index.ts';
import { atRevision, prefixEnd, type Compare, type StoreView } from '../../../consensus/index.ts';

export const VOLUME_REPLICAS_PREFIX = '/skein/copies/';

/** The maximum number of replicated volumes in a zone: each has its own port on the machines with its replicas. */
export const REPLICATED_VOLUMES_LIMIT = 1_000;
/** The replication port of the first volume; each further volume uses the next port. */
export const FIRST_REPLICATION_PORT = 17_800;
export const REPLICATION_PORTS = `${FIRST_REPLICATION_PORT}-${FIRST_REPLICATION_PORT + REPLICATED_VOLUMES_LIMIT - 1}`;

const name = z.string().min(1).max(253);
const schema = z.object({
  /** Unique among the zone's volumes. The volume's port and device are derived from it. */
  number: z
    .number()
    .int()
    .min(0)
    .max(REPLICATED_VOLUMES_LIMIT - 1),
  sizeBytes: z.number().int().positive(),
  /** The shared secret that authenticates connections to a replica. */
  secret: z.string().min(16).max(64),
  /** Whether the volume has a file system. Until then there is no data, and all replicas are equivalent. */
  isFormatted: z.boolean(),
  /** A recreated replica gets a new id, so that an old one is never mistaken for it. */
  copies: z.array(z.object({ node: name, id: z.string().regex(/^[0-9a-z-]{1,36}$/) })).length(2),
  /** The nodes whose replica has every write that was acknowledged as durable. */
  current: z.array(name).min(1).max(2),
  /** The only node that may write. */
  writer: name.optional(),
  /** The target size of an expansion, and the nodes whose replica already has it. */
  growsTo: z.number().int().positive().optional(),
  grown: z.array(name).min(1).max(2).optional(),
  /** The nodes whose disk has no space for the size in `growsTo`. */
  full: z.array(name).min(1).max(2).optional(),
  /** The volume to clone the initial data from, until the first replica has that data. */
  source: name.optional(),
});

export type VolumeReplicas = Readonly<z.infer<typeof schema>>;

/** The record, with the revision at which it was read. */
export interface ReadVolumeReplicas {
  readonly replicas: VolumeReplicas;
  readonly revision: number;
}

export const volumeReplicasKey = (volume: string): string => `${VOLUME_REPLICAS_PREFIX}${volume}`;

/** Canonical encoding: the same content gives the same text, whichever peer writes it. */
export const encodeVolumeReplicas = (replicas: VolumeReplicas): string =>
  JSON.stringify(schema.parse(replicas));

export const decodeVolumeReplicas = (value: string): VolumeReplicas | undefined =>
  orUndefined(() => schema.safeParse(JSON.parse(value)).data);

export function readVolumeReplicas(
  records: Pick<StoreView, 'get'>,
  volume: string,
): ReadVolumeReplicas | undefined {
  const kv = records.get(volumeReplicasKey(volume));
  const replicas = kv && decodeVolumeReplicas(kv.value);
  return replicas && { replicas, revision: kv.modRevision };
}

/** All replicated volumes of the zone, by name. */
export const allVolumeReplicas = (
  records: Pick<StoreView, 'range'>,
): ReadonlyMap<string, ReadVolumeReplicas> =>
  new Map(
    records.range(VOLUME_REPLICAS_PREFIX, prefixEnd(VOLUME_REPLICAS_PREFIX)).kvs.flatMap((kv) => {
      const replicas = decodeVolumeReplicas(kv.value);
      const read = replicas && { replicas, revision: kv.modRevision };
      return read === undefined ? [] : [[kv.key.slice(VOLUME_REPLICAS_PREFIX.length), read]];
    }),
  );

/** The prefix of the volume names of snapshots. */
export const SNAPSHOT_PREFIX = 'snapshot-';

/** Why a node must stay for its snapshots, which have no PersistentVolume to show that; undefined if it need not. */
export function soleSnapshotRefusal(
  records: Pick<StoreView, 'range'>,
  node: string,
): string | undefined {
  const names = [...allVolumeReplicas(records)]
    .filter(
      ([volume, { replicas }]) =>
        volume.startsWith(SNAPSHOT_PREFIX) && replicas.current.join() === node,
    )
    .map(([volume]) => volume);
  return names.length === 0
    ? undefined
    : `${node} has the only current replica of ${names.join(', ')} until a second replica has caught up`;
}

/** A comparison that holds as long as the volume's record is unchanged since it was read. */
export const unchangedVolumeReplicas = (
  volume: string,
  { revision }: ReadVolumeReplicas,
): Compare => atRevision(volumeReplicasKey(volume), revision);
