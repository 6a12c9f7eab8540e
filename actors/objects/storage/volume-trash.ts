// The trash of volumes: the port to the data that a machine keeps after a volume was removed, and its records.

import { z } from 'zod';
import type { Result } from '../../../runtime/index.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';

const name = z.string().max(253);
const texts = z.record(z.string(), z.string());

const volumeOrigin = z.object({
  namespace: name,
  claim: name,
  className: name,
  /** The volume's capacity, as a quantity. */
  storage: name,
  accessModes: z.array(name),
  /** Absent if the node has never seen the claim, as on the standby of a StatefulSet. */
  details: z
    .object({
      createdMs: z.number(),
      labels: texts,
      annotations: texts,
      isEphemeral: z.boolean(),
    })
    .optional(),
  /** Present if the namespace was spread: its zones, or none for all zones. */
  spreadOver: z.array(name).optional(),
  /** The groups of other zones' administrators that managed the namespace. They may use its copies here. */
  administrators: z.array(z.string()).optional(),
  /** Present for a DRBD replica: whether it was current at this revision of the volume's record. */
  replica: z.object({ isCurrent: z.boolean(), revision: z.number() }).optional(),
});
/** What a volume was for. It is stored beside the data while the volume lives, because the claim is deleted first. */
export type VolumeOrigin = z.infer<typeof volumeOrigin>;
export const parseOrigin = (value: unknown): VolumeOrigin | undefined =>
  volumeOrigin.safeParse(value).data;

const volumeContent = z.object({
  /** For a geo-replicated volume: the term of its newest data. */
  term: z.number().optional(),
  /** Present if that data is a received snapshot, and no tree that pods wrote: when the snapshot was taken. */
  snapshotMs: z.number().optional(),
  /** For a DRBD replica: the least size of a volume with such a file. */
  leastBytes: z.number().optional(),
});
/** What an adapter reads from the data itself when it removes a volume. */
export type VolumeContent = z.infer<typeof volumeContent>;

export const trashRecord = volumeContent.extend({
  volume: name,
  origin: volumeOrigin.optional(),
  deletedMs: z.number(),
  /** How long peers have run since the deletion. It decides the expiry, because a wall clock may be wrong. */
  keptMs: z.number(),
  /** The volume that gets the data back. */
  undeletedAs: name.optional(),
});
export type TrashRecord = z.infer<typeof trashRecord>;

export const TRASH_ID = /^[0-9a-f]{10}$/;

export const trashEntry = trashRecord.extend({
  id: z.string().regex(TRASH_ID),
  provisioner: name,
  /** The directory with the live volumes of this provisioner. */
  directory: z.string(),
  /** False once the data has gone to `undeletedAs`. The record stays, so that an undeletion can be continued. */
  hasData: z.boolean(),
});
export type TrashEntry = z.infer<typeof trashEntry>;

export interface DiskSpace {
  /** The provisioner whose volumes and trash are on this disk. */
  readonly provisioner: string;
  /** Equal for directories on one file system. */
  readonly device: number;
  readonly capacityBytes: number;
  readonly availableBytes: number;
  /** Both 0 on a file system without a limit. */
  readonly inodes: number;
  readonly freeInodes: number;
}

export interface TrashListener {
  /** An entry was added or changed. */
  readonly changed: () => void;
  /** A volume is about to reserve this much of the trash's file system. It waits until the call resolves. */
  readonly needsSpace: (bytes: number) => Promise<void>;
}

/** The trash of one provisioner. Its adapter fills it whenever it removes data. Every call is idempotent. */
export interface VolumeTrash {
  /** Stores the origin of a live volume. Known fields of the same claim stay if `origin` lacks them. */
  readonly describe: (volume: string, origin: VolumeOrigin) => Promise<Result<void>>;
  readonly list: () => Promise<Result<readonly TrashEntry[]>>;
  readonly setKept: (id: string, keptMs: number) => Promise<Result<void>>;
  readonly usedBytes: (id: string) => Promise<Result<number>>;
  /** Resolves when the space is free. */
  readonly erase: (id: string) => Promise<Result<void>>;
  readonly space: () => Promise<Result<DiskSpace>>;
  /** Sets the only listener. Returns a function that removes it. */
  readonly listen: (listener: TrashListener) => () => void;
}

/** The resources of skein.dev that list and erase copies, and that undelete them. */
export const DELETED_VOLUMES = 'deletedvolumes';
export const VOLUME_UNDELETIONS = 'volumeundeletions';

/** The annotation of a PersistentVolume that gets its data from the trash of a node: `NODE/ID`. */
export const UNDELETED_FROM = 'skein.dev/undeleted-from';
/** On the same volume: `NAMESPACE/NAME` of the claim that its data had. */
export const UNDELETED_CLAIM = 'skein.dev/undeleted-claim';

export function undeletedFrom({
  metadata,
}: KubernetesObject): { readonly node: string; readonly id: string } | undefined {
  const [node = '', id = ''] = metadata?.annotations?.[UNDELETED_FROM]?.split('/') ?? [];
  return TRASH_ID.test(id) ? { node, id } : undefined;
}

/** The name differs from the old one, which standbys and the charter may still know. */
export const undeletedVolumeName = (id: string): string => `pvc-undeleted-${id}`;

/** The `source` of a replicated volume whose first replica comes from the trash. No volume has such a name. */
export const trashSource = (id: string): string => `trash/${id}`;
export const idOfTrashSource = (source: string): string | undefined =>
  /^trash\/(.+)$/.exec(source)?.[1];
