// Decides which pod logs to evict when the archive exceeds its budget. Pure.
//
// Eviction starts with the largest namespace, its largest workload, and that workload's oldest file. So neither a noisy
// workload nor a namespace with many workloads can push out the history of others.

export interface StoredSegment {
  readonly path: string;
  readonly namespace: string;
  /** The workload that the segment is charged to. */
  readonly holder: string;
  readonly endedMs: number;
  readonly bytes: number;
}

export interface NamespaceBytes {
  readonly namespace: string;
  readonly bytes: number;
}

/** How many namespaces `skein doctor` names. */
const NAMED_LIMIT = 3;

/** Every search and every compression run lists all files, and short-lived pods write many small ones. */
const FILES_LIMIT = 50_000;

/** The most space that a peer gives to replicas of other peers' logs. */
export const replicaBudget = (
  budgetBytes: number,
): { readonly bytes: number; readonly files: number } => ({
  bytes: budgetBytes / 3,
  files: FILES_LIMIT / 3,
});

export function beyondBudget(
  segments: readonly StoredSegment[],
  budgetBytes: number,
  filesLimit = FILES_LIMIT,
): readonly StoredSegment[] {
  const tooLarge = new Set(beyond(segments, budgetBytes, ({ bytes }) => bytes));
  const left = segments.filter((segment) => !tooLarge.has(segment));
  return [...tooLarge, ...beyond(left, filesLimit, () => 1)];
}

/** The namespaces that take most of the disk, the largest first. */
export function largestNamespaces(segments: readonly StoredSegment[]): readonly NamespaceBytes[] {
  const totals = new Map<string, number>();
  for (const { namespace, bytes } of segments)
    totals.set(namespace, (totals.get(namespace) ?? 0) + bytes);
  return [...totals]
    .sort((a, b) => b[1] - a[1])
    .slice(0, NAMED_LIMIT)
    .map(([namespace, bytes]) => ({ namespace, bytes }));
}

/**
 * Orders segments for eviction: each next segment comes from the group that is largest at that point. Keeps the order
 * within a group.
 */
function largestFirst(
  segments: readonly StoredSegment[],
  groupOf: (segment: StoredSegment) => string,
  sizeOf: (segment: StoredSegment) => number,
): readonly StoredSegment[] {
  const sizes = new Map<string, number>();
  return segments
    .toReversed()
    .map((segment) => {
      // The size of the group at the point when this segment is the next to be evicted from it.
      const size = (sizes.get(groupOf(segment)) ?? 0) + sizeOf(segment);
      sizes.set(groupOf(segment), size);
      return { piece: segment, size };
    })
    .toReversed()
    .sort((a, b) => b.size - a.size)
    .map(({ piece: segment }) => segment);
}

function beyond(
  segments: readonly StoredSegment[],
  most: number,
  sizeOf: (segment: StoredSegment) => number,
): readonly StoredSegment[] {
  let total = segments.reduce((sum, segment) => sum + sizeOf(segment), 0);
  if (total <= most) return [];
  const oldestFirst = segments.toSorted((a, b) => a.endedMs - b.endedMs);
  const byWorkload = largestFirst(oldestFirst, ({ holder }) => holder, sizeOf);
  const gone: StoredSegment[] = [];
  for (const segment of largestFirst(byWorkload, ({ namespace }) => namespace, sizeOf)) {
    if (total <= most) break;
    total -= sizeOf(segment);
    gone.push(segment);
  }
  return gone;
}
