// Merges the search results of several peers, which arrive newest first, until there are enough lines.

import type { ResultEnd, FoundLine } from './found-line.ts';

/** The answer of one peer, line by line. */
export interface PeerResults {
  readonly node: string;
  /** The next line or the end. Rejects when the peer does not answer any more. */
  readonly next: () => Promise<FoundLine | ResultEnd>;
}

export interface NodeLine extends FoundLine {
  readonly node: string;
}

export interface MergedResults {
  /** The merged lines, oldest first. */
  readonly lines: readonly NodeLine[];
  /** Whether older matching lines exist beyond the limit. */
  readonly isCut: boolean;
  readonly unreachable: readonly { readonly node: string; readonly why: string }[];
  /** Peers whose search timed out, and how far back they got. */
  readonly late: readonly { readonly node: string; readonly searchedToMs: number }[];
}

/** The maximum amount of text in one result. */
const TEXT_LIMIT = 8 * 1024 * 1024;

interface Head {
  readonly answer: PeerResults;
  readonly line: FoundLine;
}

/**
 * Deduplication: several responses for the same node come from replicas, and may overlap. `taken` are the lines so far
 * with their responses, newest first.
 */
function isDuplicate({ answer, line }: Head, taken: readonly Head[]): boolean {
  for (let at = taken.length - 1; at >= 0 && taken[at]!.line.atMs === line.atMs; at--) {
    const other = taken[at]!;
    if (other.answer === answer || other.answer.node !== answer.node) continue;
    const fields = ['time', 'podUid', 'container', 'text'] as const;
    if (fields.every((field) => other.line[field] === line[field])) return true;
  }
  return false;
}

export const NO_RESULTS: MergedResults = { lines: [], isCut: false, unreachable: [], late: [] };

/** Merges further responses into an earlier result. If that was cut, they must have no lines older than its own. */
export async function mergeInto(
  earlier: MergedResults,
  results: readonly PeerResults[],
  limit: number,
): Promise<MergedResults> {
  const linesOf = new Map<string, NodeLine[]>(earlier.lines.map(({ node }) => [node, []]));
  for (const line of earlier.lines) linesOf.get(line.node)!.push(line);
  const replayed = [...linesOf].map(([node, lines]): PeerResults => ({
    node,
    next: () => Promise.resolve(lines.pop() ?? { end: true, isCut: false }),
  }));
  const merged = await mergeResults([...replayed, ...results], limit);
  return {
    lines: merged.lines,
    isCut: earlier.isCut || merged.isCut,
    unreachable: [...earlier.unreachable, ...merged.unreachable],
    late: [...earlier.late, ...merged.late],
  };
}

export async function mergeResults(
  results: readonly PeerResults[],
  limit: number,
): Promise<MergedResults> {
  const unreachable: { node: string; why: string }[] = [];
  const late: { node: string; searchedToMs: number }[] = [];
  let isCut = false;
  /** Whether lines with the oldest timestamp may be missing. */
  let isSplit = false;
  const advance = async (peerResults: PeerResults): Promise<Head | undefined> => {
    const { node } = peerResults;
    try {
      const part = await peerResults.next();
      if (!('end' in part)) return { answer: peerResults, line: part };
      const { searchedToMs } = part;
      if (searchedToMs !== undefined) late.push({ node, searchedToMs });
      // Older lines from other peers would hide that this peer's lines are missing in between.
      if (part.isCut) isCut = isSplit = true;
    } catch (error) {
      unreachable.push({ node, why: (error as Error).message });
    }
    return undefined;
  };
  const isHead = (head: Head | undefined): head is Head => head !== undefined;
  const heads = (await Promise.all(results.map(advance))).filter(isHead);
  const lines: NodeLine[] = [];
  const taken: Head[] = [];
  const nodes = results.map(({ node }) => node);
  const hasOthers = new Set(nodes.filter((node, index) => nodes.indexOf(node) !== index));
  let found = 0;
  let length = 0;
  while (heads.length > 0 && !isCut) {
    const newest = heads.reduce((a, b) => (b.line.atMs > a.line.atMs ? b : a));
    const { node } = newest.answer;
    if (!hasOthers.has(node) || !isDuplicate(newest, taken)) {
      if (newest.line.isContext !== true) found++;
      length += newest.line.text.length + (newest.line.bytes?.length ?? 0);
      if (found > limit || length > TEXT_LIMIT) {
        isCut = true;
        isSplit = newest.line.atMs === lines.at(-1)?.atMs;
        break;
      }
      lines.push({ ...newest.line, node });
      if (hasOthers.has(node)) taken.push(newest);
    }
    const next = await advance(newest.answer);
    heads.splice(heads.indexOf(newest), 1, ...(next === undefined ? [] : [next]));
  }
  return {
    lines: (isSplit ? dropOldestTimestamp(lines) : lines).toReversed(),
    isCut,
    unreachable,
    late,
  };
}

/** Drops the lines with the oldest timestamp. The query for the next page returns all of them. */
function dropOldestTimestamp(lines: readonly NodeLine[]): readonly NodeLine[] {
  const oldest = lines.at(-1)?.atMs;
  const whole = lines.filter(({ atMs }) => atMs !== oldest);
  return whole.length === 0 ? lines : whole;
}
