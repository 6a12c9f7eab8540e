// The folders of this computer that `compose run -v` mounts: copied into the pod before the command, and back after it.

import { mkdirSync } from 'node:fs';
import { posix } from 'node:path';
import type { Headers } from 'tar-fs';
import type { OperationContext } from '../client/session.ts';
import type { PodCommand } from '../client/streams/pod-command.ts';
import { download, expectTar, upload, type ContainerPath } from '../workloads/file-copy.ts';

export interface RunFolder {
  /** An absolute path of this computer. */
  readonly source: string;
  readonly target: string;
  readonly isReadOnly: boolean;
}

/** An archive has times in whole seconds. */
const versionOf = ({ type, size, mtime }: Headers): string =>
  type === 'file' ? `${size} ${Math.floor(mtime.getTime() / 1_000)}` : type;

/** Only what the command has written comes back, so a file that was edited here meanwhile stays. */
export function withFolders(
  context: OperationContext,
  pod: Omit<ContainerPath, 'path'>,
  folders: readonly RunFolder[],
): NonNullable<PodCommand<object>['around']> {
  return async (execute) => {
    // Without `tar`, the command's files would be lost after it has run.
    await expectTar(context, { ...pod, path: '/' });
    const sent = new Map<string, string>();
    const keyOf = ({ target }: RunFolder, { name }: Headers): string =>
      posix.join(target, name, '.');
    for (const folder of folders) {
      mkdirSync(folder.source, { recursive: true });
      // With an earlier time, a file that the command rewrites within the same second differs too.
      const onEntry = (header: Headers): void => {
        header.mtime = new Date(
          Math.min(header.mtime.getTime(), context.client.clock.wallMs() - 2_000),
        );
        sent.set(keyOf(folder, header), versionOf(header));
      };
      await upload(
        context,
        folder.source,
        { ...pod, path: folder.target },
        { tarFlags: [], isContent: true, onEntry },
      );
    }
    const exitCode = await execute();
    for (const folder of folders.filter(({ isReadOnly }) => !isReadOnly)) {
      const isSkipped = (header: Headers): boolean =>
        keyOf(folder, header) === posix.join(folder.target, '.') ||
        sent.get(keyOf(folder, header)) === versionOf(header);
      await download(context, { ...pod, path: folder.target }, folder.source, {
        isWhole: true,
        isSkipped,
      });
    }
    return exitCode;
  };
}
