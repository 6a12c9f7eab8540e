// Names the namespaces and users that hold most of a peer's watches, once the largest is close to its share.

import type { Check } from '../examination.ts';

const NEARLY = 0.8;

export const watchCheck: Check = ({ peers }) =>
  peers.flatMap(({ name, watches }) => {
    const [first] = watches?.largest ?? [];
    if (watches === undefined || first === undefined) return [];
    const { open, limit, largest } = watches;
    // A tenant may hold half of the watches that other tenants leave unused.
    const share = (limit - open + first.watches) / 2;
    if (first.watches < share * NEARLY) return [];
    const holders = largest.map((one) => `${one.tenant} has ${one.watches}`).join(', ');
    return [
      {
        check: 'watches',
        severity: first.watches >= share ? 'fault' : 'note',
        peers: [name],
        sentence: `${name} serves ${open} of at most ${limit} watches: ${holders}`,
        remedy: `${first.tenant} gets no more than ${Math.ceil(share)}: look for a client that does not close its watches`,
      },
    ];
  });
