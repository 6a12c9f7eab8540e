// The words of DRBD 8.4: names, numbers and options of its commands. Pure.

import type { CopyPlace } from './replica-devices.ts';
import { REPLICATED_VOLUMES_LIMIT } from '../../../objects/storage/volume-replicas.ts';

/** Other programs use low numbers. The program below knows ours. */
const FIRST_MINOR = 500;
/** Copies of the first volume talk over this port, those of the next one over the next. */
const FIRST_PORT = 17_800;

type Numbered = Pick<CopyPlace, 'number'>;

export const minorOf = ({ number }: Numbered): number => FIRST_MINOR + number;

/** Undefined for a device of somebody else. */
export function numberOf(minor: number): number | undefined {
  const number = minor - FIRST_MINOR;
  return number >= 0 && number < REPLICATED_VOLUMES_LIMIT ? number : undefined;
}

export const resourceOf = ({ number }: Numbered): string => `skein-${number}`;

/** Ends the name of the file beside the program that allows a resource to go on alone. */
export const ALLOWED = '.alone';
/** Ends the name of the file with the size that a copy had before it began to grow. */
export const GROWING = '.grows';

/**
 * Called by the kernel, which waits for its end: may a copy that has lost the other one go on? 7 says yes. The peer
 * allows it for moments in which the log has decided so. If it is killed in one of them, that ends after a minute.
 * Writes that stop are seen by the peer itself. The kernel tells of other events, too, and gives up what it does if the
 * answer is not 0.
 */
export const FENCE_PROGRAM = `#!/bin/sh
# The kernel asks whether a copy may go on alone. Only Skein's volumes are answered here.
case "$1 $2" in
  "fence-peer skein-"*)
    [ -n "$(find "\${0%/*}/$2${ALLOWED}" -mmin -1 2>/dev/null)" ] && exit 7
    exit 1 ;;
  *" skein-"* | *" minor-"[5-9]?? | *" minor-1"[0-4]??) exit 0 ;;
esac
[ -x /sbin/drbdadm ] && exec /sbin/drbdadm "$@"
exit 0
`;

/** DRBD keeps its own notes at the end of the file: a bit for each 4 KiB, and a log. */
export function fileBytes(sizeBytes: number): number {
  const mebibyte = 2 ** 20;
  const notes = Math.ceil(sizeBytes / 32_768) + mebibyte;
  return Math.ceil((sizeBytes + notes) / mebibyte) * mebibyte;
}

export const portOf = ({ number }: Numbered): number => FIRST_PORT + number;

export const endpoint = (address: string, place: Numbered): string =>
  address.includes(':') ? `ipv6:[${address}]:${portOf(place)}` : `ipv4:${address}:${portOf(place)}`;

/** The address of the other machine in what `drbdsetup show` prints. */
export const otherAddressIn = (shown: string): string | undefined =>
  /_remote_host\s*\{[^}]*address\s+ipv[46]\s+\[?([^\s;\]]+?)\]?:\d+;/.exec(shown)?.[1];

export const DISK_OPTIONS: readonly string[] = [
  '--fencing=resource-and-stonith',
  '--on-io-error=detach',
  // While a pod writes, DRBD would let a copy catch up at 250 KB a second, and the data would be on one machine for hours.
  // This leaves the pod most of a line of one gigabit.
  '--c-min-rate=20M',
  '--resync-rate=20M',
  '--c-fill-target=1M',
];
