// Finds peers that are close to their limit of open files and connections.

import type { Check } from '../examination.ts';

const FULL = 0.8;
/** Enough for the links, watches and Services of a medium cluster. */
const MIN_OPEN_FILES = 4_096;

export const openFilesCheck: Check = ({ peers }) =>
  peers.flatMap(({ name, machine }) => {
    const { used, most } = machine?.openFiles ?? { used: 0, most: MIN_OPEN_FILES };
    const isFull = used > most * FULL;
    if (!isFull && most >= MIN_OPEN_FILES) return [];
    return [
      {
        check: 'open files',
        severity: isFull ? 'fault' : 'note',
        peers: [name],
        sentence: `${name} has ${used} open files and connections, and its limit is ${most}`,
        remedy: 'raise the limit: LimitNOFILE=1048576 in its service, or ulimit -n',
      },
    ];
  });
