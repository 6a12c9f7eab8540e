// Finds machines with too little memory or disk for a peer and its zone's data.

import type { Check, Finding } from '../finding.ts';

const mebibyte = 1 << 20;
/** A peer without pods takes some 130 MB, and the system and the container engine about as much. */
const LEAST_MEMORY = 480 * mebibyte;
/** For the Raft log, its snapshots, and a temporary copy while one is written. */
const LEAST_DISK = 2_048 * mebibyte;
/** With less, the next snapshot may not fit, and the peer cannot take part in writes. */
const LAST_DISK = 512 * mebibyte;

const inMebibytes = (bytes: number): string => `${Math.floor(bytes / mebibyte)} MiB`;

export const roomCheck: Check = ({ peers }) =>
  peers.flatMap(({ name, machine }): readonly Finding[] => {
    const { memoryBytes = LEAST_MEMORY, freeBytes = LEAST_DISK } = machine ?? {};
    const note = (sentence: string, remedy: string): Finding => ({
      check: 'room',
      severity: 'note',
      peers: [name],
      sentence,
      remedy,
    });
    return [
      ...(memoryBytes < LEAST_MEMORY
        ? [
            note(
              `${name} has ${inMebibytes(memoryBytes)} of memory: the smallest peer limits what the zone can hold`,
              `give it ${inMebibytes(LEAST_MEMORY)} or more`,
            ),
          ]
        : []),
      ...(freeBytes < LEAST_DISK
        ? [
            {
              ...note(
                `the disk with the data of ${name} has ${inMebibytes(freeBytes)} left, and the zone's log may need ${inMebibytes(LEAST_DISK)}`,
                'make room there, or choose another disk with --data DIR',
              ),
              ...(freeBytes < LAST_DISK && { severity: 'fault' as const }),
            },
          ]
        : []),
    ];
  });
