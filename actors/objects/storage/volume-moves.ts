// The records of a volume move, which takes claims to another machine or class under the same names. Pure.
//
//   measuring --> copying --> stopping --> finishing --> switching --> starting --> done
//   \__________________________________________________________________________--> failed
//
// A duty writes the move. The machines at both ends write its progress. Until `starting`, the claims have their old
// volumes, to which a move never writes. No pod starts on an old volume from `stopping` on, so none finds a mix.

import { z } from 'zod';
import { defineRecords, type RecordValue, type TypedRecords } from '../../../consensus/index.ts';
import type { KubernetesObject, Stored } from '../../kinds/kinds.ts';
import type { ObjectView } from '../objects.ts';
import type { RecordRule } from '../store/proposed-writes.ts';

export const VOLUME_MOVES_DUTY = 'volume-moves';
/** The API resource through which moves are started and cancelled. */
export const VOLUME_MOVES = 'volumemoves';

const moveSchema = z.object({
  /** Part of the names of the move's pods and claims. */
  id: z.string(),
  /** Each claim with the volume that it had at the start, and the class of its new volume. */
  claims: z.array(
    z.object({
      name: z.string(),
      volume: z.string(),
      className: z.string(),
      /** Set if a restore fills its new volume on another machine than the move's. From format level 6 on. */
      node: z.string().optional(),
    }),
  ),
  /** The machine on which the new volumes are filled. */
  node: z.string(),
  phase: z.enum([
    'measuring',
    'copying',
    'stopping',
    'finishing',
    'switching',
    'starting',
    'done',
    'failed',
  ]),
  /** When the phase began. */
  sinceMs: z.number(),
  /** When the pods were told to stop, whether any had a node, and how many were ready. */
  stopped: z
    .object({ atMs: z.number(), hadPods: z.boolean().optional(), readyPods: z.number() })
    .optional(),
  /** Set once a pod has been bound to a node with the new volumes, and may have written to them. */
  hasWriter: z.boolean().optional(),
  /** What the move waits for, or why it has failed. */
  problem: z.object({ why: z.string(), sinceMs: z.number() }).optional(),
  isCancelled: z.boolean().optional(),
  /** Why the move fails, while it discards more copies than one transaction can. From format level 6 on. */
  abandonedFor: z.string().optional(),
  /** Present if a client fills the new volumes from a backup, instead of the machines from the old volumes. */
  restore: z
    .object({
      /** Identifies the backup. */
      source: z.string(),
      /** The size of the first claim's files, and those of the others. */
      usedBytes: z.number(),
      otherBytes: z.array(z.number()).optional(),
      /** When the client last said that it is still at work. */
      renewedMs: z.number(),
      isFilled: z.boolean().optional(),
    })
    .optional(),
  /** The user who has started it. */
  by: z.string().optional(),
});
export type VolumeMove = RecordValue<typeof moveSchema>;

const progressSchema = z.object({
  id: z.string(),
  /** The machine with the old volumes, and the disk space that the files of each claim take. */
  source: z.string().optional(),
  usedBytes: z.array(z.number()).optional(),
  /** `copied`: the copy is as recent as it gets while pods write. `verified`: it equals the data of the stopped pods. */
  state: z.enum(['measured', 'copying', 'copied', 'verified']).optional(),
  percent: z.number().optional(),
  problem: z.string().optional(),
  /** Set if a retry cannot solve the problem. */
  isPermanent: z.boolean().optional(),
});
export type MoveProgress = RecordValue<typeof progressSchema>;

/** Both are named NAMESPACE/CLAIM, after the first claim of the move. */
export const moveRecords: TypedRecords<VolumeMove> = defineRecords<VolumeMove>(
  '/skein/volume-moves/',
  moveSchema,
  { ifInvalid: 'absent' },
);
export const progressRecords: TypedRecords<MoveProgress> = defineRecords<MoveProgress>(
  '/skein/volume-progress/',
  progressSchema,
  { ifInvalid: 'absent' },
);

export const hasEnded = ({ phase }: VolumeMove): boolean => phase === 'done' || phase === 'failed';

/** The label of the holder pods, which keep the old and the new volumes mounted. */
export const MOVE_LABEL = 'skein.dev/volume-move';
export type MoveEnd = 'source' | 'target';

/** The machines on which the new volumes are filled. Each has a holder pod. */
export const targetNodes = ({
  node,
  claims,
}: Pick<VolumeMove, 'node' | 'claims'>): readonly string[] => [
  ...new Set([node, ...claims.map((claim) => claim.node ?? node)]),
];

export function holderName(move: VolumeMove, end: MoveEnd, targetNode = move.node): string {
  const name = `skein-move-${move.id}-${end}`;
  return targetNode === move.node ? name : `${name}-${targetNodes(move).indexOf(targetNode)}`;
}

/** The annotation of a claim that a move fills. Its value is the name of the claim that moves. */
export const NEW_VOLUME_OF = 'skein.dev/new-volume-of';
/** The annotation of the claim that keeps the old volume after a move. */
export const OLD_VOLUME_OF = 'skein.dev/old-volume-of';
/** The annotation of a PersistentVolume on which no pod may start, because its last changes are being copied. */
export const MOVING = 'skein.dev/moving';

export const auxiliaryClaimName = (
  { id }: Pick<VolumeMove, 'id'>,
  claim: string,
  role: 'new' | 'old',
): string => `${claim.slice(0, 230).replace(/[-.]+$/, '')}-${role}-${id}`;

/** Whether a move has created the claim. Such claims are neither replicated, protected nor backed up. */
export const isAuxiliaryClaim = (claim: KubernetesObject | undefined): boolean =>
  (claim?.metadata?.annotations?.[NEW_VOLUME_OF] ??
    claim?.metadata?.annotations?.[OLD_VOLUME_OF]) !== undefined;

export function isAuxiliaryVolume(
  view: Pick<ObjectView, 'get'>,
  { spec }: Stored<'PersistentVolume'>,
): boolean {
  const { namespace = '', name = '' } = spec?.claimRef ?? {};
  return isAuxiliaryClaim(view.get('PersistentVolumeClaim', namespace, name));
}

/** Why the pod may not start on this volume now; undefined if it may. */
export const moveRefusal = (
  { metadata, spec }: Stored<'PersistentVolume'>,
  pod: Stored<'Pod'>,
): string | undefined =>
  metadata.annotations?.[MOVING] === undefined || pod.metadata.labels?.[MOVE_LABEL] !== undefined
    ? undefined
    : `persistentvolumeclaim "${spec?.claimRef?.name}" is moving to another volume`;

export const volumeMoveRules: readonly RecordRule[] = [
  {
    prefix: moveRecords.prefix,
    refuse: ({ key }, { behalf }) => {
      const isRequest =
        behalf?.type === 'user' &&
        behalf.action.resource === VOLUME_MOVES &&
        key.startsWith(`${moveRecords.prefix}${behalf.action.namespace}/`);
      const isDuty = behalf?.type === 'duty' && behalf.duty === VOLUME_MOVES_DUTY;
      return isRequest || isDuty ? undefined : `volumes are moved only through ${VOLUME_MOVES}`;
    },
  },
  {
    prefix: progressRecords.prefix,
    refuse: ({ key, value }, { behalf, node, view }) => {
      if (behalf?.type === 'duty' && behalf.duty === VOLUME_MOVES_DUTY) return undefined;
      const [namespace = ''] = key.slice(progressRecords.prefix.length).split('/');
      const id = progressRecords.parse(value ?? '')?.id;
      const isEnd = view
        .podsOnNode(node ?? '')
        .some(
          ({ metadata }) =>
            metadata.namespace === namespace &&
            id !== undefined &&
            metadata.labels?.[MOVE_LABEL] === id,
        );
      return behalf === undefined && isEnd
        ? undefined
        : 'only the machines of a move report its progress';
    },
  },
];
