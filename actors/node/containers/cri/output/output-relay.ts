// Copies the output of containers to their logs while containerd is down. Only containerd reads their pipes, so a
// container would otherwise block in its next write once its pipe is full.

import { constants } from 'node:fs';
import { open, readdir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { CriStream } from '../../../../objects/logs/cri-log.ts';
import { openLogFile } from '../../keeper/log-file.ts';

const PIPE_BYTES = 65_536;
const EMPTY_PIPE_PAUSE_MS = 20;
const STREAMS: readonly CriStream[] = ['stdout', 'stderr'];
/** `log-rotation.ts` goes on rotating the logs. */
const UNLIMITED = { logFileBytes: Infinity, logFiles: 1 } as const;

export interface RelayedContainer {
  readonly id: string;
  readonly logPath: string;
}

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

/** Exists from the container's creation until containerd has seen its exit. */
export const pipeDirectory = (stateDirectory: string, id: string): string =>
  join(stateDirectory, 'containers', id, 'io');

async function relayContainer(
  stateDirectory: string,
  { id, logPath }: RelayedContainer,
  stopped: AbortSignal,
): Promise<void> {
  const directory = pipeDirectory(stateDirectory, id);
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
  containers: readonly RelayedContainer[],
  onError: (error: Error) => void,
): () => void {
  const stop = new AbortController();
  for (const container of containers)
    relayContainer(stateDirectory, container, stop.signal).catch(onError);
  return () => stop.abort();
}
