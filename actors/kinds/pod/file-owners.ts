// The annotation that gives the files of a Secret's volume to a user, so that they can keep a private mode. Pure.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';

/** `VOLUME=UID`, separated by commas. */
export const FILE_OWNERS = 'skein.dev/file-owners';

export function fileOwnerOf({ metadata }: Readonly<Pod>, volume: string): number | undefined {
  const entries = metadata?.annotations?.[FILE_OWNERS]?.split(',') ?? [];
  const uid = entries
    .map((entry) => /^(.+)=(\d{1,9})$/.exec(entry.trim()))
    .find((match) => match?.[1] === volume)?.[2];
  return uid === undefined ? undefined : Number(uid);
}
