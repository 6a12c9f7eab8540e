// The annotation that gives the files of a Secret's or a ConfigMap's volume to a user, so that they can keep a private mode. Pure.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';

/** `VOLUME=UID` or `VOLUME=UID:GID`, separated by commas. */
export const FILE_OWNERS = 'skein.dev/file-owners';

export function fileOwnerOf(
  { metadata }: Readonly<Pod>,
  volume: string,
): { readonly user?: number; readonly group?: number } {
  const entries = metadata?.annotations?.[FILE_OWNERS]?.split(',') ?? [];
  const [, , uid, gid] =
    entries
      .map((entry) => /^(.+)=(\d{1,9})(?::(\d{1,9}))?$/.exec(entry.trim()))
      .find((match) => match?.[1] === volume) ?? [];
  return { ...(uid && { user: Number(uid) }), ...(gid && { group: Number(gid) }) };
}
