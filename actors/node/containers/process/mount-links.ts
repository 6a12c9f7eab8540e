// Replaces mounts for pods that see the machine's own files: links in a tree of their own, named by SKEIN_ROOT.
//
//   $SKEIN_ROOT/etc/config -> the volume        SKEIN_ROOT is unset in containers with real mounts,
//                                               so "$SKEIN_ROOT/etc/config" works in both cases

import { mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { Mount } from '../driver/container-config.ts';

export const ROOT_VARIABLE = 'SKEIN_ROOT';

/** The target of each link, by its path below the root. */
export type MountLinks = ReadonlyMap<string, string>;

/** Pure. Errors: invalid and unsupported, for mounts that links cannot replace. */
export function mountLinks(mounts: readonly Mount[]): Result<MountLinks> {
  const links = new Map<string, string>();
  for (const { containerPath, hostPath, isDevice = false } of mounts) {
    if (isDevice) {
      const why = `pods that run as processes cannot use block devices, such as ${containerPath}: run a container engine on this node`;
      return failed(new SkeinError('unsupported', why));
    }
    const path = normalize(`/${containerPath}`).replace(/\/$/, '');
    const other = [...links.keys()].find((one) => isWithin(one, path) || isWithin(path, one));
    if (path === '' || other !== undefined) {
      const what = other === undefined ? 'a mount on /' : `nested mounts (${other} and ${path})`;
      const message = `this peer runs pods as processes, with symbolic links for mounts, and does not support ${what}; choose mount paths that do not contain each other`;
      return failed(new SkeinError('invalid', message));
    }
    links.set(path, hostPath);
  }
  return ok(links);
}

const isWithin = (outer: string, path: string): boolean =>
  path === outer || path.startsWith(`${outer}/`);

/**
 * Translates a container's directory to its path below SKEIN_ROOT if it is inside a mount, because the machine has no
 * such directory, or a different one.
 */
export function linkedDirectory(links: MountLinks, root: string, directory: string): string {
  const path = normalize(`/${directory}`);
  return [...links.keys()].some((one) => isWithin(one, path)) ? join(root, path) : directory;
}

/** Creates the links again. Everybody can read them, and only the peer can change them. */
export function makeLinks(root: string, links: MountLinks): void {
  rmSync(root, { recursive: true, force: true });
  for (const [path, target] of links) {
    const at = join(root, path);
    mkdirSync(dirname(at), { recursive: true, mode: 0o755 });
    symlinkSync(target, at);
  }
}
