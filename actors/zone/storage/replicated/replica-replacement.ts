// Gives a volume or a snapshot a third machine after a loss that lasts. Pure.

import type { StoreView } from '../../../../consensus/index.ts';
import type { Random } from '../../../../runtime/index.ts';
import { isNodeReady } from '../../../kinds/core/node-status.ts';
import { findCondition } from '../../../kinds/meta/conditions.ts';
import { parseTimestamp } from '../../../kinds/meta/meta.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import {
  copiesKey,
  encodeCopies,
  unchangedCopies,
} from '../../../objects/storage/volume-replicas.ts';
import type { ReadCopies, VolumeCopies } from '../../../objects/storage/volume-replicas.ts';
import type { Moment, Plan } from '../../duties/controller.ts';
import { copyPlaces } from './replica-placement.ts';
import { copyId } from './new-record.ts';

/** Most machines are back within this time, and need only what is new. */
const LOSS_MS = 10 * 60_000;
/** Without data, nothing is lost by another choice. */
const EMPTY_LOSS_MS = 30_000;
const LOOK_AGAIN_MS = 60_000;

/** The same copies if none is given up now. Then `requeueAfterMs` says when that may be, if one is lost. */
export function replaceLost(
  view: ObjectView,
  records: StoreView,
  copies: VolumeCopies,
  { nowMs, random }: Moment,
): { readonly copies: VolumeCopies; readonly requeueAfterMs?: number } {
  const lost = lostCopy(view, copies, nowMs);
  if (lost === undefined) return { copies };
  if (lost.inMs > 0) return { copies, requeueAfterMs: lost.inMs };
  const moved = elsewhere(view, records, copies, lost.node, random);
  return moved === undefined ? { copies, requeueAfterMs: LOOK_AGAIN_MS } : { copies: moved };
}

/** Writes the record, unless it is the one that was read. */
export const recording = (name: string, read: ReadCopies, copies: VolumeCopies): Plan['also'] =>
  copies === read.copies
    ? undefined
    : {
        compare: [unchangedCopies(name, read)],
        success: [{ type: 'put', key: copiesKey(name), value: encodeCopies(copies) }],
      };

/** A copy whose machine is away while the other one is current, and in how many ms it is given up. */
function lostCopy(
  view: ObjectView,
  { copies, current, isFormatted }: VolumeCopies,
  nowMs: number,
): { readonly node: string; readonly inMs: number } | undefined {
  const limitMs = isFormatted ? LOSS_MS : EMPTY_LOSS_MS;
  const lost = copies.flatMap(({ node }) => {
    const machine = view.get('Node', '', node);
    if (machine !== undefined && isNodeReady(machine)) return [];
    const since = findCondition(machine?.status?.conditions, 'Ready')?.lastTransitionTime;
    const goneMs = machine === undefined ? limitMs : nowMs - (parseTimestamp(since) ?? nowMs);
    return [{ node, inMs: Math.max(0, limitMs - goneMs) }];
  });
  const [one] = lost;
  const isKept = one !== undefined && current.some((node) => node !== one.node);
  return lost.length === 1 && isKept ? one : undefined;
}

/** Undefined when no other machine can have a copy. */
function elsewhere(
  view: ObjectView,
  records: StoreView,
  before: VolumeCopies,
  lost: string,
  random: Random,
): VolumeCopies | undefined {
  // The new copy has the size that all have.
  const { writer, grown: _grown, full: _full, ...rest } = before;
  const kept = before.copies.find(({ node }) => node !== lost)!;
  const place = copyPlaces(view, records, before.sizeBytes, kept.node).nodes.find(
    (node) => node !== lost,
  );
  if (place === undefined) return undefined;
  return {
    ...rest,
    copies: [kept, { node: place, id: copyId(random) }],
    current: [kept.node],
    ...(writer !== undefined && writer !== lost && { writer }),
  };
}
