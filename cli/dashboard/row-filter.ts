// Filters workloads by the user's text: all words must match, and words after a minus must not.

import type { Workload } from './workloads.ts';

export function isFound(workload: Workload, typed: string): boolean {
  const { namespace, kind, name, word, images } = workload;
  const text = [namespace, kind, name, word, ...images].join(' ').toLowerCase();
  return typed
    .toLowerCase()
    .split(/\s+/)
    .every((part) => (/^-./.test(part) ? !text.includes(part.slice(1)) : text.includes(part)));
}
