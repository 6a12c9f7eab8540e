// The resource names, minor numbers, ports and command options for DRBD 8.4. Pure.

import type { LocalReplica } from './replica-devices.ts';
import {
  FIRST_REPLICATION_PORT,
  REPLICATED_VOLUMES_LIMIT,
} from '../../../objects/storage/volume-replicas.ts';

/** Other programs use low minor numbers. `FENCE_PROGRAM` relies on ours. */
const FIRST_MINOR = 500;

type Numbered = Pick<LocalReplica, 'number'>;

export const minorOf = ({ number }: Numbered): number => FIRST_MINOR + number;

/** Undefined for a device that is not Skein's. */
export function numberOf(minor: number): number | undefined {
  const number = minor - FIRST_MINOR;
  return number >= 0 && number < REPLICATED_VOLUMES_LIMIT ? number : undefined;
}

export const resourceOf = ({ number }: Numbered): string => `skein-${number}`;

/**
 * The suffix of the marker file, beside the fence handler, that allows a resource to continue without the other
 * replica.
 */
export const ALLOWED = '.alone';
/** The suffix of the file that records a replica's size before it began to grow. */
export const GROWING = '.grows';

/**
 * DRBD's `fence-peer` handler. The kernel calls it, and waits, to ask whether a replica that has lost the other replica
 * may continue; exit code 7 means yes. The Skein peer grants this permission only briefly, after the decision is
 * committed to the Raft log. If the Skein peer is killed meanwhile, the permission expires after a minute. The Skein
 * peer detects suspended I/O itself. The kernel calls the handler for other events too, and aborts the operation unless
 * the handler exits with 0.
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

/** DRBD stores its metadata at the end of the file: a bitmap with one bit per 4 KiB, and an activity log. */
export function fileBytes(sizeBytes: number): number {
  const mebibyte = 2 ** 20;
  const metadataBytes = Math.ceil(sizeBytes / 32_768) + mebibyte;
  return Math.ceil((sizeBytes + metadataBytes) / mebibyte) * mebibyte;
}

/** A size for which `fileBytes` gives a file of this size, and that is at most a few bytes above the least one. */
export const leastSizeBytes = (bytesOfFile: number): number =>
  Math.ceil(((bytesOfFile - 2 * 2 ** 20) * 32_768) / 32_769) + 1;

export const portOf = ({ number }: Numbered): number => FIRST_REPLICATION_PORT + number;

export const endpoint = (address: string, replica: Numbered): string =>
  address.includes(':')
    ? `ipv6:[${address}]:${portOf(replica)}`
    : `ipv4:${address}:${portOf(replica)}`;

export interface ConnectionEnds {
  readonly from: string;
  readonly to: string;
}

/** The addresses of this machine and of the other one in what `drbdsetup show` prints. */
export function connectionIn(shown: string): ConnectionEnds | undefined {
  const [from, to] = ['this', 'remote'].map(
    (host) =>
      new RegExp(
        String.raw`_${host}_host\s*\{[^]*?address\s+ipv[46]\s+\[?([^\s;\]]+?)\]?:\d+;`,
      ).exec(shown)?.[1],
  );
  return from === undefined || to === undefined ? undefined : { from, to };
}

export const DISK_OPTIONS: readonly string[] = [
  '--fencing=resource-and-stonith',
  '--on-io-error=detach',
  // While a pod writes, DRBD would throttle a resync to 250 KB/s, and the data would be on only one machine for hours.
  // This rate still leaves the pod most of a gigabit link.
  '--c-min-rate=20M',
  '--resync-rate=20M',
  '--c-fill-target=1M',
];

/** The targets of the connections that start at this address. One from a previous address must be made again. */
export const connectionsFrom = (
  address: string,
  all: ReadonlyMap<number, ConnectionEnds>,
): ReadonlyMap<number, string> =>
  new Map(
    [...all].filter(([, { from }]) => from === address).map(([number, { to }]) => [number, to]),
  );
