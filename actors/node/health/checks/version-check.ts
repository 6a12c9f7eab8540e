// Finds peers of different versions, which is fine during an upgrade but not for long.

import type { Check } from '../examination.ts';

export const versionCheck: Check = ({ peers }) => {
  const byVersion = new Map<string, string[]>();
  for (const { version, name } of peers) {
    byVersion.set(version, [...(byVersion.get(version) ?? []), name]);
  }
  if (byVersion.size < 2) return [];
  const groups = [...byVersion]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(
      ([version, names]) =>
        `${version} (${names.slice(0, 10).join(', ')}${names.length > 10 ? ` and ${names.length - 10} more` : ''})`,
    );
  return [
    {
      check: 'versions',
      severity: 'fault',
      peers: peers.map(({ name }) => name),
      sentence: `peers run different versions: ${groups.join('; ')}`,
      remedy: 'upgrade all peers to the newest version, one at a time',
    },
  ];
};
