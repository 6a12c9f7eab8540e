// Filters rows by the user's text: all words must match, and words after a minus must not.

import type { Workload } from './workloads.ts';

export function matchesFilter(fields: readonly string[], typed: string): boolean {
  const text = fields.join(' ').toLowerCase();
  return typed
    .toLowerCase()
    .split(/\s+/)
    .every((part) => (/^-./.test(part) ? !text.includes(part.slice(1)) : text.includes(part)));
}

export const isFound = (
  { namespace, kind, name, word, images }: Workload,
  typed: string,
): boolean => matchesFilter([namespace, kind, name, word, ...images], typed);
