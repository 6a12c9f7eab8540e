// Copies the output of containers to their logs while containerd is down. Only containerd reads their pipes, so a
// container would otherwise block in its next write once its pipe is full.

import { constants } from 'node:fs';
import { open, readdir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Logger } from '../../../../runtime/index.ts';
import type { CriStream } from '../../../objects/logs/cri-log.ts';
import type { ContainerStatus } from '../driver/container-driver.ts';
import { openLogFile } from '../keeper/log-file.ts';

const PIPE_BYTES = 65_536;
const EMPTY_PIPE_PAUSE_MS = 20;
const STREAMS: readonly CriStream[] = ['stdout', 'stderr'];
/** `log-rotation.ts` goes on rotating the logs. */
const UNLIMITED = { logFileBytes: Infinity, logFiles: 1 } as const;

/** A line that is incomplete is written too, because containerd may read its rest. */
function appendToLog(logPath: string, stream: CriStream, chunk: Buffer): void {
  const file = openLogFile(logPath, UNLIMITED);
  file.write(stream, chunk);
  file.endStream(stream);
  file.close();
}

/** Reads without blocking or buffering, so that nothing is held back when containerd returns. */
async function relayPipe(
  path: string,
  write: (chunk: Buffer) => void,
  stopped: AbortSignal,
): Promise<void> {
  const pipe = await open(path, constants.O_RDONLY | constants.O_NONBLOCK);
  const buffer = Buffer.alloc(PIPE_BYTES);
  try {
    while (!stopped.aborted) {
      const { bytesRead } = await pipe.read(buffer).catch((error: NodeJS.ErrnoException) => {
        if (error.code !== 'EAGAIN') throw error;
        return { bytesRead: 0 };
      });
      if (bytesRead > 0) write(buffer.subarray(0, bytesRead));
      else await pause(EMPTY_PIPE_PAUSE_MS);
    }
  } finally {
    await pipe.close();
  }
}

async function relayContainer(
  stateDirectory: string,
  { id, logPath }: ContainerStatus,
  stopped: AbortSignal,
): Promise<void> {
  const directory = join(stateDirectory, 'containers', id, 'io');
  const paths = await readdir(directory, { recursive: true });
  await Promise.all(
    STREAMS.flatMap((stream) =>
      paths
        .filter((path) => basename(path) === `${id}-${stream}`)
        .map((path) =>
          relayPipe(join(directory, path), (chunk) => appendToLog(logPath, stream, chunk), stopped),
        ),
    ),
  );
}

/** `stateDirectory` is that of containerd's CRI plugin. Returns a function that stops the copying. */
export function startOutputRelay(
  stateDirectory: string,
  statuses: readonly ContainerStatus[],
  log: Logger,
): () => void {
  const stop = new AbortController();
  for (const status of statuses.filter(({ state }) => state === 'running'))
    relayContainer(stateDirectory, status, stop.signal).catch((error: unknown) =>
      log.warn('cannot read the output of a container, so it may block until the engine is back', {
        container: status.name,
        pod: status.podUid,
        why: String(error),
      }),
    );
  return () => stop.abort();
}
