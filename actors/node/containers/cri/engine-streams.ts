// Exec, attach and port-forward through the engine, which returns a URL at which it speaks SPDY like a kubelet.

import { request as askHttp } from 'node:http';
import { request as askHttps } from 'node:https';
import { PassThrough, Readable, type Duplex } from 'node:stream';
import { finished } from 'node:stream/promises';
import {
  duplexOf,
  asSkeinError,
  createSystemClock,
  failed,
  ok,
  SkeinError,
  type Result,
} from '../../../../runtime/index.ts';
import type { ExecOptions, ExecSession } from '../../../objects/containers/pod-streams.ts';
import { connectSpdy, type SpdyClient } from '../../../objects/spdy/spdy-connection.ts';
import type { CommandEnd } from '../driver/container-driver.ts';
import { killChildrenAfterTimeout } from './command-children.ts';
import type { CriClient } from './cri-client.ts';

export interface EngineStreams {
  readonly exec: (containerId: string, options: ExecOptions) => Promise<Result<ExecSession>>;
  /** Runs a command to its end. If that takes too long, it is killed with its children. */
  readonly run: (
    containerId: string,
    command: readonly string[],
    limitMs: number,
  ) => Promise<Result<CommandEnd>>;
  readonly attach: (
    containerId: string,
    options: { readonly stdin: boolean; readonly tty: boolean },
  ) => Promise<Result<ExecSession>>;
  /** Connects as from inside the pod, so that servers on its loopback address can be reached. */
  readonly connect: (sandboxId: string, port: number) => Promise<Result<Duplex>>;
}

/** The engine's streaming server is on this machine, so it answers quickly. */
const UPGRADE_TIMEOUT_MS = 10_000;
/** The time in which the engine can kill a command that took too long. */
const KILL_TIMEOUT_MS = 10_000;
const COMMAND_PROTOCOL = 'v4.channel.k8s.io';
const FORWARD_PROTOCOL = 'portforward.k8s.io';
/** The maximum size of the error stream that is read after a command or a connection ends. */
const ERROR_TEXT_LIMIT_BYTES = 64 * 1024;

/** `podCgroupOf` finds the cgroup directory of a container's pod. */
export function createEngineStreams(
  client: CriClient,
  podCgroupOf: (containerId: string) => Promise<string | undefined>,
): EngineStreams {
  const clock = createSystemClock();
  /** The probes and hooks that are running, and whether an `exec` has begun in their container meanwhile. */
  const running = new Set<{ readonly containerId: string; isAmbiguous: boolean }>();
  const open = async (url: string, protocol: string): Promise<Result<SpdyClient>> => {
    const upgraded = await upgrade(url, protocol);
    return upgraded.ok ? ok(connectSpdy(upgraded.value, clock)) : upgraded;
  };
  return {
    exec: async (containerId, { command, stdin, tty }) => {
      const streams = { stdin, stdout: true, stderr: !tty, tty };
      const asked = await client.call('Exec', { containerId, cmd: command, ...streams });
      if (!asked.ok) return asked;
      const opened = await open(asked.value.url, COMMAND_PROTOCOL);
      // The engine starts the command once the streams are open.
      for (const one of running) one.isAmbiguous ||= one.containerId === containerId;
      return opened.ok ? ok(joinCommand(opened.value, streams)) : opened;
    },
    run: async (containerId, command, limitMs) => {
      const timeout = Math.ceil(limitMs / 1_000);
      const request = { containerId, cmd: command, timeout };
      const answer = client.call('ExecSync', request, timeout * 1_000 + KILL_TIMEOUT_MS);
      const own = { containerId, isAmbiguous: false };
      running.add(own);
      const timed = {
        containerId,
        argv: command,
        timeoutMs: timeout * 1_000,
        podCgroup: () => podCgroupOf(containerId),
        isAmbiguous: () => own.isAmbiguous,
      };
      const [ended] = await Promise.all([
        answer,
        killChildrenAfterTimeout(timed, answer, clock),
      ]).finally(() => running.delete(own));
      if (!ended.ok) return ended;
      const { exitCode, stdout, stderr } = ended.value;
      const output = Buffer.concat([stdout, stderr]).subarray(0, ERROR_TEXT_LIMIT_BYTES);
      return ok({ exitCode, output: output.toString() });
    },
    attach: async (containerId, { stdin, tty }) => {
      const streams = { stdin, stdout: true, stderr: !tty, tty };
      const asked = await client.call('Attach', { containerId, ...streams });
      if (!asked.ok) return asked;
      const opened = await open(asked.value.url, COMMAND_PROTOCOL);
      return opened.ok ? ok(joinCommand(opened.value, streams)) : opened;
    },
    connect: async (podSandboxId, port) => {
      const asked = await client.call('PortForward', { podSandboxId, port: [port] });
      if (!asked.ok) return asked;
      const opened = await open(asked.value.url, FORWARD_PROTOCOL);
      return opened.ok ? ok(joinPort(opened.value, port)) : opened;
    },
  };
}

function upgrade(url: string, protocol: string): Promise<Result<Duplex>> {
  return new Promise((resolve) => {
    const fail = (why: string): void =>
      resolve(
        failed(
          new SkeinError(
            'unavailable',
            `cannot open the container engine's stream at ${url}: ${why}`,
          ),
        ),
      );
    if (!URL.canParse(url)) return fail('invalid URL');
    const ask = url.startsWith('https:') ? askHttps : askHttp;
    const asking = ask(url, {
      method: 'POST',
      // Engines use a self-signed certificate. The address is trusted because it came over the engine's own socket.
      rejectUnauthorized: false,
      timeout: UPGRADE_TIMEOUT_MS,
      headers: {
        Connection: 'Upgrade',
        Upgrade: 'SPDY/3.1',
        'X-Stream-Protocol-Version': protocol,
      },
    });
    asking.on('upgrade', (_response, socket, head) => {
      socket.setTimeout(0);
      socket.setNoDelay(true);
      if (head.length > 0) socket.unshift(head);
      resolve(ok(socket));
    });
    asking.on('response', (response) => {
      response.resume();
      fail(`HTTP ${response.statusCode} instead of SPDY`);
    });
    asking.on('timeout', () =>
      asking.destroy(new Error(`no response within ${UPGRADE_TIMEOUT_MS} ms`)),
    );
    asking.on('error', ({ message }) => fail(message));
    asking.end();
  });
}

interface CommandStreams {
  readonly stdin: boolean;
  readonly stderr: boolean;
  readonly tty: boolean;
}

function joinCommand(spdy: SpdyClient, { stdin, stderr, tty }: CommandStreams): ExecSession {
  const errors = spdy.open({ streamtype: 'error' });
  const input = stdin ? spdy.open({ streamtype: 'stdin' }) : undefined;
  const output = spdy.open({ streamtype: 'stdout' });
  const stderrStream = stderr ? spdy.open({ streamtype: 'stderr' }) : undefined;
  const sizes = tty ? spdy.open({ streamtype: 'resize' }) : undefined;
  // The engine sends no data on these streams, but they must be read to notice their end.
  input?.resume();
  sizes?.resume();
  // The error stream ends with a Status.
  const exited = textOf(errors).then(exitCodeOf);
  void exited.then(() => spdy.close());
  return {
    stdin: input ?? new PassThrough().resume(),
    stdout: output,
    stderr: stderrStream ?? new PassThrough().end(),
    resize: (columns, rows) => {
      if (sizes?.writable === true) sizes.write(JSON.stringify({ Width: columns, Height: rows }));
    },
    exited,
    kill: () => spdy.close(),
  };
}

/** Reads all text until the stream or the connection ends. */
async function textOf(stream: Duplex): Promise<string> {
  const output: Buffer[] = [];
  let length = 0;
  stream.on('data', (chunk: Buffer) => {
    output.push(chunk);
    length += chunk.length;
    if (length > ERROR_TEXT_LIMIT_BYTES) stream.destroy();
  });
  await finished(stream, { writable: false }).catch(() => undefined);
  return Buffer.concat(output).toString();
}

interface EngineStatus {
  readonly status?: string;
  readonly message?: string;
  readonly details?: { readonly causes?: readonly { reason?: string; message?: string }[] };
}

export function exitCodeOf(text: string): Result<number> {
  if (text === '')
    return failed(
      new SkeinError(
        'unavailable',
        'the container engine closed the streams without an exit status',
      ),
    );
  try {
    const { status, message = '', details } = JSON.parse(text) as EngineStatus;
    if (status === 'Success') return ok(0);
    const code = details?.causes?.find(({ reason }) => reason === 'ExitCode')?.message;
    if (code !== undefined) return ok(Number(code));
    const isMissing = /executable file not found|no such file or directory/.test(message);
    return failed(new SkeinError(isMissing ? 'invalid' : 'unavailable', message));
  } catch (error) {
    return failed(asSkeinError(error));
  }
}

/**
 * Makes one connection. An error, such as a closed port, is reported on a stream of its own, and only after the data
 * stream has ended.
 */
function joinPort(spdy: SpdyClient, port: number): Duplex {
  const headers = { port: String(port), requestid: '0' };
  const errors = spdy.open({ ...headers, streamtype: 'error' });
  const data = spdy.open({ ...headers, streamtype: 'data' });
  errors.end();
  const errorText = textOf(errors);
  async function* received(): AsyncGenerator<Buffer> {
    let hasAnswered = false;
    for await (const chunk of data.iterator({ destroyOnReturn: false })) {
      hasAnswered = true;
      yield chunk as Buffer;
    }
    const why = hasAnswered ? '' : (await errorText).trim();
    if (why !== '') throw new SkeinError('unavailable', `port ${port}: ${why}`);
  }
  const connection = duplexOf({
    readable: Readable.from(received(), { objectMode: false }),
    writable: data,
  });
  // The connection may break before its user listens for errors.
  connection.on('error', () => undefined).once('close', () => spdy.close());
  return connection;
}
