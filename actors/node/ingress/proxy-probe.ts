// A configuration that only tests parts of a site, each in a section of its own, so that one run of HAProxy finds many faults. Pure.

import { sectionText } from './section-text.ts';
import { scriptLines } from './proxy-script.ts';
import { patternWord } from './proxy-text.ts';
import { certificateFile, certificateMark, patternMark } from './proxy-site.ts';
import type { LoadedSite } from './proxy-update.ts';

export interface SitePart {
  /** Identifies the part in the set of rejected parts. */
  readonly mark: string;
  readonly lines: readonly string[];
}

/**
 * The parts that are not in the running site, in the order in which to test them. HAProxy reports some 50 regular
 * expressions and certificates in a run, but stops at the first rule that uses a bad expression.
 */
export function newParts(
  site: LoadedSite,
  running: LoadedSite | undefined,
): readonly (readonly SitePart[])[] {
  const known = new Set(running && partsOf(running).flatMap((all) => all.map(({ mark }) => mark)));
  return partsOf(site).map((all) => all.filter(({ mark }) => !known.has(mark) && known.add(mark)));
}

const partsOf = ({ patterns = [], certificates, sections }: LoadedSite): readonly SitePart[][] => [
  [
    ...patterns.map((pattern, i) => ({
      mark: patternMark(pattern),
      lines: [`backend pattern-${i}`, `  acl probe path -m reg ${patternWord(pattern)}`],
    })),
    ...certificates.map(({ secret, pem }, i) => ({
      mark: certificateMark(secret, pem),
      lines: [`frontend tls-${i}`, `  bind unix@probe-${i} ssl crt ${certificateFile(secret)}`],
    })),
  ],
  sections.map((section) => ({
    mark: section.name,
    lines: [...(section.userlist ?? []), ...sectionText(section)],
  })),
];

const HEAD: readonly string[] = [
  'global',
  '  httpclient.ssl.verify none',
  '  tune.ssl.default-dh-param 2048',
  'defaults',
  '  mode http',
  '  timeout connect 1s',
  '  timeout client 1s',
  '  timeout server 1s',
  'frontend probe',
  '  bind unix@probe',
];

export const probeText = (parts: readonly SitePart[]): string => {
  const lines = parts.flatMap((part) => part.lines);
  return [HEAD[0], scriptLines(lines)[0] ?? '', ...HEAD.slice(1), ...lines, ''].join('\n');
};

/** The configuration parts to which these line numbers of `probeText` belong. */
export function partsAt(parts: readonly SitePart[], numbers: readonly number[]): SitePart[] {
  let end = HEAD.length + 1;
  return parts.filter(({ lines }) => {
    const start = end;
    end += lines.length;
    return numbers.some((number) => number > start && number <= end);
  });
}

/** Tests parts. Resolves with undefined if HAProxy accepts them, otherwise with the line numbers of its alerts. */
export type Probe = (text: string) => Promise<readonly number[] | undefined>;

const PARTS_PER_RUN = 1_000;

/** The marks of the parts that HAProxy rejects. Faults without a line number are found by bisection. */
export async function findRejected(parts: readonly SitePart[], probe: Probe): Promise<string[]> {
  const rejected: string[] = [];
  let start = 0;
  let size = PARTS_PER_RUN;
  while (start < parts.length) {
    const batch = parts.slice(start, start + size);
    const numbers = await probe(probeText(batch));
    const named = partsAt(batch, numbers ?? []);
    const blamed = numbers !== undefined && batch.length === 1 ? batch : named;
    if (numbers !== undefined && blamed.length === 0) {
      // If HAProxy also rejects a configuration without any parts, no part is at fault.
      if (size === PARTS_PER_RUN && (await probe(probeText([]))) !== undefined) break;
      size = Math.ceil(batch.length / 2);
      continue;
    }
    rejected.push(...blamed.map(({ mark }) => mark));
    start += blamed.length === 0 ? batch.length : batch.indexOf(blamed.at(-1)!) + 1;
    if (blamed.length > 0) size = PARTS_PER_RUN;
  }
  return rejected;
}
