// The rules that open the peer's ports in plain iptables, in the kernel and in the file that is loaded at boot. Pure.

import type { PortOpening } from '../../../actors/index.ts';

/** The peer maintains the rules with the comment `skein`, and would remove any other rule that has it. */
const OURS = '-m comment --comment skein-ports -j ACCEPT';
const CATCH_ALL = /^-A INPUT -j (DROP|REJECT)\b/;

/** As `iptables -S` prints them. */
export const openingRules = (openings: readonly PortOpening[]): readonly string[] =>
  openings.map(
    ({ ports, protocol }) =>
      `-A INPUT -p ${protocol} -m ${protocol} --dport ${ports.replace('-', ':')} ${OURS}`,
  );

export const isOpeningRule = (line: string): boolean => line.endsWith(OURS);

/** A saved rule may begin with its counters. */
const withoutCounters = (line: string): string => line.replace(/^\[\d+:\d+\] /, '');

/** The arguments of the iptables commands that add the missing rules: after the user's, and before one that denies all. */
export function insertions(
  listed: string,
  rules: readonly string[],
): readonly (readonly string[])[] {
  const present = listed.split('\n').filter((line) => line.startsWith('-A INPUT '));
  const catchAll = present.findIndex((line) => CATCH_ALL.test(line));
  if (catchAll < 0 && !/^-P INPUT DROP$/m.test(listed)) return [];
  const before = catchAll < 0 ? present : present.slice(0, catchAll);
  return rules
    .filter((rule) => !before.includes(rule))
    .map((rule, index) => [
      '-I',
      'INPUT',
      `${before.length + index + 1}`,
      ...rule.split(' ').slice(2),
    ]);
}

/** A file in the format of iptables-save, with exactly these rules of Skein. All other lines stay as they are. */
export function withRules(saved: string, rules: readonly string[]): string {
  const lines = saved.split('\n').filter((line) => !isOpeningRule(line));
  const start = lines.findIndex((line) => line.trim() === '*filter');
  const end = lines.findIndex(
    (line, index) =>
      index > start && (CATCH_ALL.test(withoutCounters(line)) || line.trim() === 'COMMIT'),
  );
  return (start < 0 || end < 0 ? lines : lines.toSpliced(end, 0, ...rules)).join('\n');
}
