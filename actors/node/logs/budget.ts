// Decides which pod logs to evict when the archive exceeds its budget. Pure.
//
// Eviction starts with the largest namespace, its largest workload, and that workload's oldest file. So neither a noisy
// workload nor a namespace with many workloads can push out the history of others.

export interface StoredSegment {
  readonly path: string;
  readonly namespace: string;
  /** The workload. */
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
  pieces: readonly StoredSegment[],
  budgetBytes: number,
  filesLimit = FILES_LIMIT,
): readonly StoredSegment[] {
  const tooLarge = new Set(beyond(pieces, budgetBytes, ({ bytes }) => bytes));
  const left = pieces.filter((piece) => !tooLarge.has(piece));
  return [...tooLarge, ...beyond(left, filesLimit, () => 1)];
}

/** The namespaces that take most of the disk, the largest first. */
export function largestNamespaces(pieces: readonly StoredSegment[]): readonly NamespaceBytes[] {
  const totals = new Map<string, number>();
  for (const { namespace, bytes } of pieces)
    totals.set(namespace, (totals.get(namespace) ?? 0) + bytes);
  return [...totals]
    .sort((a, b) => b[1] - a[1])
    .slice(0, NAMED_LIMIT)
    .map(([namespace, bytes]) => ({ namespace, bytes }));
}

/** Orders segments so that each next one is from the group that is then the largest. Keeps the order within a group. */
function largestFirst(
  pieces: readonly StoredSegment[],
  groupOf: (piece: StoredSegment) => string,
  sizeOf: (piece: StoredSegment) => number,
): readonly StoredSegment[] {
  const sizes = new Map<string, number>();
  return pieces
    .toReversed()
    .map((piece) => {
      // The size of the group when this segment is its next one.
      const size = (sizes.get(groupOf(piece)) ?? 0) + sizeOf(piece);
      sizes.set(groupOf(piece), size);
      return { piece, size };
    })
    .toReversed()
    .sort((a, b) => b.size - a.size)
    .map(({ piece }) => piece);
}

function beyond(
  pieces: readonly StoredSegment[],
  most: number,
  sizeOf: (piece: StoredSegment) => number,
): readonly StoredSegment[] {
  let total = pieces.reduce((sum, piece) => sum + sizeOf(piece), 0);
  if (total <= most) return [];
  const oldestFirst = pieces.toSorted((a, b) => a.endedMs - b.endedMs);
  const byWorkload = largestFirst(oldestFirst, ({ holder }) => holder, sizeOf);
  const gone: StoredSegment[] = [];
  for (const piece of largestFirst(byWorkload, ({ namespace }) => namespace, sizeOf)) {
    if (total <= most) break;
    total -= sizeOf(piece);
    gone.push(piece);
  }
  return gone;
}
