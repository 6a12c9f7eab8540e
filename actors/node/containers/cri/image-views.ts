// Mounts containerd's images as read-only directories, for pods with image volumes.
//
//   DIRECTORY/POD/IMAGE   is a mount of a view: a read-only containerd snapshot that shares the image's layers
//
// A view keeps its layers even if the image is removed. Its directory is made before it and removed after it, so a peer
// that starts again finds all views by their directories.

import { mkdir, readdir, realpath, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import {
  asSkeinError,
  createSingleFlight,
  failed,
  ok,
  SkeinError,
  unwrap,
  type Result,
} from '../../../../runtime/index.ts';
import type { ImageMount } from '../driver/container-config.ts';
import { mountsBelow, unmountBelow } from '../volumes/disk/mount-table.ts';
import type { ContainerdClient } from './containerd-client.ts';
import type { CriClient } from './cri-client.ts';
import { mountSnapshot, type SnapshotMount } from './snapshot-mount.ts';

/** Without this label, containerd soon garbage-collects a snapshot that no container uses. */
const GC_ROOT_LABEL = { 'containerd.io/gc.root': 'skein' };

export interface ImageViews {
  /** Resolves with the host path that has the content for the mount. Idempotent. */
  readonly open: (podUid: string, mount: ImageMount) => Promise<Result<string>>;
  /** Removes the views of a pod in which nothing runs. */
  readonly close: (podUid: string) => Promise<Result<void>>;
  /** The uids of the pods that have views. */
  readonly pods: () => Promise<readonly string[]>;
}

export interface ImageViewOptions {
  readonly client: Pick<CriClient, 'call'>;
  readonly containerd: Pick<ContainerdClient, 'call'>;
  readonly owner: string;
  readonly directory: string;
}

export function createImageViews(options: ImageViewOptions): ImageViews {
  const { client, containerd, owner, directory } = options;
  const showing = createSingleFlight<string>();
  const closing = createSingleFlight<Result<void>>();
  const snapshotOf = async (podUid: string, name: string) => ({
    snapshotter: await snapshotterOf(client),
    key: `skein/${owner}/${podUid}/${name}`,
  });

  const show = async (podUid: string, image: string): Promise<string> => {
    const name = image.replace(':', '-');
    // The snapshot name is resolved first, because a view whose snapshot name is unknown could never be closed.
    const snapshot = await snapshotOf(podUid, name);
    // Other users of the machine must not reach an image's setuid-root programs.
    await mkdir(join(directory, podUid, name), { recursive: true, mode: 0o700 });
    const root = await realpath(join(directory, podUid, name));
    if ((await mountsBelow(root)).includes(root)) return root;
    const parent = await layersOf(client, image);
    const made = await containerd.call('view', { ...snapshot, parent, labels: GC_ROOT_LABEL });
    const isKnown = !made.ok && made.error.code === 'already-exists';
    const view = unwrap(isKnown ? await containerd.call('mounts', snapshot) : made);
    await mountSnapshot((view as { readonly mounts: readonly SnapshotMount[] }).mounts, root);
    return root;
  };
  const close = async (podUid: string): Promise<void> => {
    const pod = await realpath(join(directory, podUid)).catch(ignoreMissing);
    if (pod === undefined) return;
    await unmountBelow(pod);
    for (const name of await readdir(pod)) {
      const removed = await containerd.call('removeSnapshot', await snapshotOf(podUid, name));
      if (!removed.ok && removed.error.code !== 'not-found') throw removed.error;
      await rmdir(join(pod, name));
    }
    await rmdir(pod);
  };

  return {
    open: async (podUid, { image, imageName, subPath }) => {
      try {
        const root = await showing(`${podUid}/${image}`, () => show(podUid, image));
        return ok(await partOf(root, subPath));
      } catch (error) {
        const { code, message } = asSkeinError(error);
        const why = `image "${imageName}" cannot be mounted as a volume: ${message.trim()}`;
        return failed(new SkeinError(code, why));
      }
    },
    close: (podUid) =>
      closing(podUid, () => close(podUid).then(ok, (error) => failed(asSkeinError(error)))),
    pods: () => readdir(directory).catch(() => []),
  };
}

/** The image is immutable, so the path cannot change after it was checked. */
async function partOf(root: string, subPath: string): Promise<string> {
  const found = await realpath(join(root, subPath)).catch(() => '');
  if (found === root || found.startsWith(`${root}/`)) return found;
  // A missing path and a path outside the image give the same error, so that the error does not reveal which files the
  // machine has.
  throw new SkeinError(
    'invalid',
    `its subPath "${subPath}" does not exist, or is a link that points outside the image`,
  );
}

/** The snapshotter that unpacks pulled images. Its name is taken from the name of its directory. */
async function snapshotterOf({ call }: Pick<CriClient, 'call'>): Promise<string> {
  const [first] = unwrap(await call('ImageFsInfo', {})).imageFilesystems;
  const path = first?.fsId?.mountpoint ?? '';
  const [, name] = /io\.containerd\.snapshotter\.v1\.([^/]+)$/.exec(path) ?? [];
  if (name !== undefined) return name;
  const why = `cannot determine which snapshotter stores its files in ${path}: use containerd 2.2 or later`;
  throw new SkeinError('unsupported', why);
}

/** The name of the snapshot that has all layers of an image. */
async function layersOf({ call }: Pick<CriClient, 'call'>, image: string): Promise<string> {
  const response = unwrap(await call('ImageStatus', { image: { image }, verbose: true }));
  if (response.image === null) throw new SkeinError('not-found', 'it has been removed');
  const { chainID = '' } = JSON.parse(response.info['info'] ?? '{}') as {
    readonly chainID?: string;
  };
  if (chainID === '') throw new SkeinError('invalid', 'it has no file system layers');
  return chainID;
}

function ignoreMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error;
}
