// A three-way merge of lines, as git does it: applies a user's edits to a text that has changed meanwhile.

import { diff } from '@codemirror/merge';

const MINE = '<<<<<<< yours';
const BETWEEN = '=======';
const THEIRS = '>>>>>>> in the cluster';
/** Each distinct line is compared as one character, and this many characters are below the surrogates. */
const DISTINCT_LINES_LIMIT = 0xd800;

/** Replaces the lines `from` to `to` of the base, without `to`. */
interface Hunk {
  readonly from: number;
  readonly to: number;
  readonly lines: readonly string[];
  readonly isMine: boolean;
}

function hunksOf(base: readonly string[], changed: readonly string[], isMine: boolean): Hunk[] {
  const ids = new Map([...new Set([...base, ...changed])].map((line, id) => [line, id]));
  if (ids.size > DISTINCT_LINES_LIMIT)
    return [{ from: 0, to: base.length, lines: changed, isMine }];
  const encode = (lines: readonly string[]): string =>
    lines.map((line) => String.fromCharCode(ids.get(line)!)).join('');
  return diff(encode(base), encode(changed)).map(({ fromA, toA, fromB, toB }) => ({
    from: fromA,
    to: toA,
    lines: changed.slice(fromB, toB),
    isMine,
  }));
}

/** Groups the hunks that overlap. An insertion next to another hunk counts too, since their order would be a guess. */
function groupsOf(hunks: readonly Hunk[]): readonly (readonly Hunk[])[] {
  const groups: Hunk[][] = [];
  for (const hunk of hunks.toSorted((a, b) => a.from - b.from || a.to - b.to)) {
    const overlaps = ({ from, to }: Hunk): boolean =>
      hunk.from < to || (hunk.from === to && (from === to || hunk.from === hunk.to));
    if (groups.at(-1)?.some(overlaps) === true) groups.at(-1)!.push(hunk);
    else groups.push([hunk]);
  }
  return groups;
}

/** Where both sides changed the same lines differently, the result has both versions between conflict markers. */
export function mergeLines(baseText: string, mine: string, theirs: string): string {
  const base = baseText.split('\n');
  const hunks = [
    ...hunksOf(base, mine.split('\n'), true),
    ...hunksOf(base, theirs.split('\n'), false),
  ];
  const parts: (readonly string[])[] = [];
  let done = 0;
  for (const group of groupsOf(hunks)) {
    const from = group[0]!.from;
    const to = Math.max(...group.map((hunk) => hunk.to));
    const version = (isMine: boolean): readonly string[] => {
      const own = group.filter((hunk) => hunk.isMine === isMine);
      return [
        ...own.flatMap((hunk, at) => [
          ...base.slice(own[at - 1]?.to ?? from, hunk.from),
          ...hunk.lines,
        ]),
        ...base.slice(own.at(-1)?.to ?? from, to),
      ];
    };
    const ours = version(true);
    const others = version(false);
    const isAgreed = group.length === 1 || JSON.stringify(ours) === JSON.stringify(others);
    parts.push(
      base.slice(done, from),
      isAgreed ? version(group[0]!.isMine) : [MINE, ...ours, BETWEEN, ...others, THEIRS],
    );
    done = to;
  }
  return [...parts.flat(), ...base.slice(done)].join('\n');
}

/** The number of the first line that is a conflict marker; undefined if there is none. */
export function findConflict(text: string): number | undefined {
  const at = text.split('\n').findIndex((line) => [MINE, BETWEEN, THEIRS].includes(line));
  return at < 0 ? undefined : at + 1;
}
