// The port by which the API and routing reach a pod's logs, processes and ports, on whichever peer it runs.

import type { Duplex, Readable } from 'node:stream';
import type { Result } from '../../../runtime/index.ts';

export interface PodTarget {
  /** The node that the pod is bound to. */
  readonly node: string;
  readonly uid: string;
  /** For `connect`: only through the pod's address, as a Service does, and not through the engine. */
  readonly isDirect?: boolean | undefined;
}

export interface LogOptions {
  readonly container: string;
  readonly follow: boolean;
  readonly previous: boolean;
  readonly timestamps: boolean;
  readonly tailLines?: number;
  readonly limitBytes?: number;
  /** Only lines from this time on, in milliseconds since the Unix epoch. */
  readonly sinceMs?: number;
}

export interface ExecOptions {
  readonly container: string;
  readonly command: readonly string[];
  readonly stdin: boolean;
  readonly tty: boolean;
}

export interface AttachOptions {
  readonly container: string;
  /** Whether to attach standard input. This works only if the container's spec keeps stdin open. */
  readonly stdin: boolean;
}

/** A command that runs in a container, or the container's own streams. */
export interface ExecSession {
  /** Ending this stream ends the command's standard input. */
  readonly stdin: NodeJS.WritableStream;
  /** Both outputs buffer unread data, even after the command has exited. */
  readonly stdout: Readable;
  readonly stderr: Readable;
  readonly resize: (columns: number, rows: number) => void;
  /**
   * The command's exit code, or an error if it could not run. For an attached container the code is 0, because the
   * container's status shows the exit code. The promise may stay pending until the output is read, and may also resolve
   * before all output has been read.
   */
  readonly exited: Promise<Result<number>>;
  /** Ends the command, or detaches from the container. */
  readonly kill: () => void;
}

export interface PodStreams {
  /** Errors: not-found (no such pod or container), unavailable (its peer cannot be reached). */
  readonly logs: (target: PodTarget, options: LogOptions) => Promise<Result<Readable>>;
  readonly exec: (target: PodTarget, options: ExecOptions) => Promise<Result<ExecSession>>;
  /** Attaches to the running container's streams, from now on. Also fails with `invalid` if the driver cannot attach. */
  readonly attach: (target: PodTarget, options: AttachOptions) => Promise<Result<ExecSession>>;
  /**
   * Connects to a port of the pod. For UDP, the stream is framed as in `datagram-stream.ts`. `client` is the source
   * address for network policies; without it, a peer connects for itself or for an API user.
   */
  readonly connect: (
    target: PodTarget,
    port: number,
    client?: string,
    protocol?: 'TCP' | 'UDP',
  ) => Promise<Result<Duplex>>;
}
