// Logs, exec, attach and port-forward for pods on any peer: directly for local pods, and over a mesh stream for remote
// pods.

import { PassThrough, type Duplex } from 'node:stream';
import type { Member, Mesh } from '../../../../mesh/index.ts';
import {
  asSkeinError,
  failed,
  ok,
  reasonField,
  SkeinError,
  type Result,
} from '../../../../runtime/index.ts';
import type {
  ExecSession,
  PodStreams,
  PodTarget,
} from '../../../objects/containers/pod-streams.ts';
import { serveAttach, serveExec, servePlain } from './pod-stream-server.ts';
import {
  encodeFrame,
  framesOf,
  frameTypes,
  readFirstFrame,
  receiveFrames,
} from './stream-frames.ts';
import type { StreamResponse, ExitResponse } from './stream-frames.ts';

/** The mesh protocols of this file. */
export const podProtocols = {
  logs: '/skein/pod-logs/1',
  exec: '/skein/pod-exec/1',
  attach: '/skein/pod-attach/1',
  connect: '/skein/pod-connect/1',
  datagrams: '/skein/pod-datagrams/1',
} as const;

const connectProtocol = (protocol: 'TCP' | 'UDP'): string =>
  protocol === 'UDP' ? podProtocols.datagrams : podProtocols.connect;

export interface MeshPodStreamsOptions {
  /** The name of this peer's node. */
  readonly node: string;
  readonly local: PodStreams;
  readonly mesh: Pick<Mesh, 'memberNamed' | 'openStream' | 'handleStream'>;
  /** Whether a client at another peer may connect to a pod here. Older peers do not send the client's address. */
  readonly mayConnect?: (asked: ConnectionRequest) => boolean;
}

/** Another peer's request for a connection to a pod on this node. */
export interface ConnectionRequest {
  /** The id of the requesting peer. */
  readonly from: string;
  readonly client: string;
  readonly podUid: string;
  readonly port: number;
  readonly protocol: 'TCP' | 'UDP';
}

const judgedBy = (
  local: PodStreams,
  protocol: ConnectionRequest['protocol'],
  mayConnect: (asked: Omit<ConnectionRequest, 'from'>) => boolean,
): PodStreams => ({
  ...local,
  connect: async (target, port, client) =>
    client === undefined || mayConnect({ client, podUid: target.uid, port, protocol })
      ? local.connect(target, port, client, protocol)
      : failed(new SkeinError('forbidden', 'a network policy refuses the connection')),
});

/** A peer publishes its load once it accepts streams. */
const acceptsStreams = ({ facts }: Member): boolean => facts.load !== undefined;

/** Also answers other peers, until `close`. */
export function createPodStreams(
  options: MeshPodStreamsOptions,
): PodStreams & { readonly close: () => void } {
  const { node, local, mesh } = options;
  const stops = [
    mesh.handleStream(podProtocols.logs, (_from, header, stream) =>
      servePlain('logs', local, header, stream),
    ),
    ...(['TCP', 'UDP'] as const).map((protocol) =>
      mesh.handleStream(connectProtocol(protocol), (from, header, stream) => {
        const mayConnect = (asked: Omit<ConnectionRequest, 'from'>): boolean =>
          options.mayConnect?.({ ...asked, from }) ?? true;
        servePlain('connect', judgedBy(local, protocol, mayConnect), header, stream);
      }),
    ),
    mesh.handleStream(podProtocols.exec, (_from, header, stream) =>
      serveExec(local, header, stream),
    ),
    mesh.handleStream(podProtocols.attach, (_from, header, stream) =>
      serveAttach(local, header, stream),
    ),
  ];
  const open = async (
    target: PodTarget,
    protocol: string,
    header: unknown,
  ): Promise<Result<Duplex>> => {
    const member = mesh.memberNamed(target.node);
    if (member === undefined || member.status === 'dead' || member.status === 'left') {
      const state = member?.status ?? 'not a member';
      return failed(
        new SkeinError('unavailable', `node "${target.node}" cannot be reached: it is ${state}`),
      );
    }
    if (!acceptsStreams(member)) {
      return failed(new SkeinError('unavailable', `node "${target.node}" is still starting`));
    }
    const stream = await mesh.openStream(member.peer, protocol, header);
    return stream.ok ? answered(stream.value) : stream;
  };

  return {
    logs: (target, logOptions) =>
      target.node === node
        ? local.logs(target, logOptions)
        : open(target, podProtocols.logs, { target, options: logOptions }),
    connect: (target, port, client, protocol = 'TCP') =>
      target.node === node
        ? local.connect(target, port, client, protocol)
        : open(target, connectProtocol(protocol), { target, port, client }),
    exec: async (target, execOptions) => {
      if (target.node === node) return local.exec(target, execOptions);
      const header = { target, options: execOptions };
      const stream = await open(target, podProtocols.exec, header);
      const { stdin, tty } = execOptions;
      return stream.ok ? ok(remoteSession(stream.value, stdin || tty)) : stream;
    },
    attach: async (target, attachOptions) => {
      if (target.node === node) return local.attach(target, attachOptions);
      const header = { target, options: attachOptions };
      const stream = await open(target, podProtocols.attach, header);
      return stream.ok ? ok(remoteSession(stream.value, attachOptions.stdin)) : stream;
    },
    close: () => {
      for (const stop of stops) stop();
    },
  };
}

/** The first frame from the other peer says whether it can answer the request. */
async function answered(stream: Duplex): Promise<Result<Duplex>> {
  try {
    const { payload } = await readFirstFrame(stream);
    const response = JSON.parse(payload.toString('utf8')) as StreamResponse;
    if (response.ok) return ok(stream);
    stream.destroy();
    return failed(new SkeinError(response.code, response.message, reasonField(response.reason)));
  } catch (error) {
    stream.destroy();
    return failed(asSkeinError(error));
  }
}

function remoteSession(stream: Duplex, hasInput: boolean): ExecSession {
  const stdin = new PassThrough();
  const stdout = new PassThrough();
  const stderr = new PassThrough();
  // If a peer sends data after the end, only these streams break.
  for (const one of [stdin, stdout, stderr]) one.on('error', () => undefined);
  const exited = new Promise<Result<number>>((resolve) => {
    const hungUp = (): void => {
      stdout.end();
      stderr.end();
      resolve(failed(new SkeinError('unavailable', "the connection to the pod's peer was lost")));
    };
    stream.once('close', () => {
      stdin.destroy();
      hungUp();
    });
    stream.once('error', hungUp);
    // Without an exit frame before it, even an orderly end is a failure.
    stream.once('end', () => {
      hungUp();
      stream.end();
    });
    receiveFrames(stream, ({ type, payload }) => {
      switch (type) {
        case frameTypes.stdout:
          return stdout.write(payload) ? undefined : stdout;
        case frameTypes.stderr:
          return stderr.write(payload) ? undefined : stderr;
        case frameTypes.stdoutEnd:
          stdout.end();
          return undefined;
        case frameTypes.stderrEnd:
          stderr.end();
          return undefined;
        case frameTypes.exit: {
          const exit = JSON.parse(payload.toString('utf8')) as ExitResponse;
          stdout.end();
          stderr.end();
          if ('code' in exit) resolve(ok(exit.code));
          else resolve(failed(new SkeinError(exit.errorCode, exit.error)));
          stream.end();
          return undefined;
        }
        default:
          return undefined;
      }
    });
  });
  let wasWritten = false;
  stdin.on('data', (chunk: Buffer) => {
    wasWritten = true;
    let isFull = false;
    for (const frame of framesOf(frameTypes.stdin, chunk)) isFull = !stream.write(frame);
    if (!isFull) return;
    stdin.pause();
    stream.once('drain', () => stdin.resume());
  });
  stdin.once('end', () => send(frameTypes.stdinEnd, ''));
  if (!hasInput) stdin.end();
  function send(type: number, text: string): void {
    if (!stream.destroyed && stream.writable) stream.write(encodeFrame(type, Buffer.from(text)));
  }
  return {
    stdin,
    stdout,
    stderr,
    exited,
    resize: (columns, rows) => send(frameTypes.resize, JSON.stringify({ columns, rows })),
    kill: () => {
      // Closes the stream, because a frame could be stuck behind input that the command does not read.
      if (wasWritten) stream.destroy();
      else send(frameTypes.kill, '');
      // The last frames would be stuck behind output that nobody reads any more.
      stdout.resume();
      stderr.resume();
    },
  };
}
