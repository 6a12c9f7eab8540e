// Adapter: connects to the unix socket in a pod's directory, however long the directory's path is.

import { closeSync, mkdtempSync, openSync, rmSync, symlinkSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { join, resolve } from 'node:path';
import { asSkeinError, failed, ok, type Result } from '../../../../runtime/index.ts';
import { KEEPER_SOCKET } from '../keeper/pod-files.ts';

/** The longest path of a unix socket that every system accepts (sun_path has 104 to 108 bytes). */
const SOCKET_PATH_BYTES = 100;

/** A short path to a directory. */
interface Alias {
  readonly path: string;
  readonly release: () => void;
}

function aliasOf(podPath: string): Alias {
  if (Buffer.byteLength(join(podPath, KEEPER_SOCKET)) <= SOCKET_PATH_BYTES) {
    return { path: podPath, release: () => undefined };
  }
  if (process.platform === 'linux') {
    const descriptor = openSync(podPath, 'r');
    return { path: `/proc/self/fd/${descriptor}`, release: () => closeSync(descriptor) };
  }
  // Not in TMPDIR, whose path is long on macOS. Only this user can enter the new directory.
  const directory = mkdtempSync('/tmp/skein-socket-');
  const path = join(directory, 'pod');
  symlinkSync(resolve(podPath), path);
  return { path, release: () => rmSync(directory, { recursive: true, force: true }) };
}

/** Returns a socket that is still connecting. Errors: those of the file system. */
export function openKeeperSocket(podPath: string): Result<Socket> {
  try {
    const { path, release } = aliasOf(podPath);
    const socket = connect(join(path, KEEPER_SOCKET));
    const settled = (): void => {
      socket.off('connect', settled).off('close', settled);
      release();
    };
    return ok(socket.on('connect', settled).on('close', settled));
  } catch (error) {
    return failed(asSkeinError(error));
  }
}
