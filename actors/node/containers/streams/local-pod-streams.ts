// Logs, exec, attach and port-forward for the pods on this peer.

import { connect } from 'node:net';
import { Readable, type Duplex } from 'node:stream';
import { asSkeinError, failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { LogOptions, PodStreams, PodTarget } from '../../../objects/containers/pod-streams.ts';
import type { ContainerDriver, ContainerStatus } from '../driver/container-driver.ts';
import { dialDatagrams } from './dial-datagrams.ts';
import { createLogOutput } from './log-output.ts';
import { readLogLines } from './log-reader.ts';

/** The timeout for a new connection. */
const CONNECT_TIMEOUT_MS = 5_000;

/** The PodStreams of one node; `target.node` must be this node. */
export function createLocalPodStreams(driver: ContainerDriver): PodStreams {
  const instances = async (
    { uid }: PodTarget,
    container: string,
  ): Promise<Result<readonly ContainerStatus[]>> => {
    const listed = await driver.containers(uid);
    if (!listed.ok) return listed;
    const begun = listed.value.filter(({ state }) => state !== 'created');
    const names = new Set(begun.map(({ name }) => name));
    if (container === '' && names.size > 1) {
      const choice = [...names].join(', ');
      return failed(new SkeinError('invalid', `name one of the pod's containers: ${choice}`));
    }
    const found = begun.filter(({ name }) => container === '' || name === container);
    if (found.length > 0) return ok(found);
    return failed(
      new SkeinError(
        'not-found',
        container === ''
          ? `pod ${uid} has no container that has started on this peer`
          : `container "${container}" of pod ${uid} has not started on this peer`,
      ),
    );
  };

  const running = async (
    target: PodTarget,
    container: string,
  ): Promise<Result<ContainerStatus>> => {
    const found = await instances(target, container);
    if (!found.ok) return found;
    const status = found.value.findLast(({ state }) => state === 'running');
    if (status !== undefined) return ok(status);
    const { name } = found.value[0]!;
    return failed(new SkeinError('not-found', `container "${name}" is not running`));
  };

  return {
    logs: async (target, options) => {
      const found = await instances(target, options.container);
      if (!found.ok) return found;
      const status = options.previous ? found.value.at(-2) : found.value.at(-1);
      if (status === undefined) {
        const { name } = found.value[0]!;
        return failed(
          new SkeinError(
            'not-found',
            `container "${name}" has no previous instance: it never restarted`,
          ),
        );
      }
      const ending = new AbortController();
      return ok(readableOf(logBytes(driver, status, options, ending.signal), ending));
    },
    exec: async (target, options) => {
      const found = await running(target, options.container);
      return found.ok ? driver.exec(found.value.id, options) : found;
    },
    attach: async (target, { container, stdin }) => {
      const found = await running(target, container);
      return found.ok ? driver.attach(found.value.id, stdin) : found;
    },
    connect: async ({ uid, isDirect = false }, port, _client, protocol = 'TCP') => {
      const pods = await driver.pods();
      if (!pods.ok) return pods;
      const sandbox = pods.value.find(({ config }) => config.uid === uid);
      if (sandbox?.state !== 'ready') {
        return failed(new SkeinError('not-found', `pod ${uid} is not running on this peer`));
      }
      const mapped = sandbox.ports.find(({ containerPort }) => containerPort === port);
      if (mapped === undefined && driver.capabilities.addresses === 'mapped') {
        const why = `pod ${uid} declares no port ${port}, and on this machine only declared ports are mapped`;
        return failed(new SkeinError('not-found', why, { reason: 'port-closed' }));
      }
      const servedPort = mapped?.servedPort ?? port;
      if (protocol === 'UDP') return dialDatagrams(sandbox.address, servedPort);
      const dialled = await dial(sandbox.address, servedPort);
      return dialled.ok || isDirect || driver.connect === undefined
        ? dialled
        : driver.connect(uid, port);
    },
  };
}

async function* logBytes(
  driver: ContainerDriver,
  status: ContainerStatus,
  options: LogOptions,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  const output = createLogOutput(options);
  const lines = readLogLines(status.logPath, {
    tailLines: options.tailLines,
    isEnded: options.follow ? () => hasEnded(driver, status) : undefined,
    signal,
  });
  for await (const line of lines) {
    const bytes = output.take(line);
    if (bytes === undefined) return;
    if (bytes.length > 0) yield bytes;
  }
}

/** Readable.from would wait for the next line before it closes, so a quiet log would be followed for ever. */
function readableOf(bytes: AsyncGenerator<Buffer>, ending: AbortController): Readable {
  const readable = new Readable({
    read: () => {
      bytes.next().then(
        ({ done, value }) => readable.push(done === true ? null : value),
        (error: unknown) => readable.destroy(asSkeinError(error)),
      );
    },
    destroy: (error, done) => {
      ending.abort();
      // Ends the generator, which would otherwise wait for a line and keep its file open.
      bytes.return(undefined).catch(() => undefined);
      done(error);
    },
  });
  // Like a socket, the stream may fail before its reader listens for errors.
  return readable.on('error', () => undefined);
}

async function hasEnded(
  driver: ContainerDriver,
  { id, podUid }: ContainerStatus,
): Promise<boolean> {
  const listed = await driver.containers(podUid);
  if (!listed.ok) return false;
  const now = listed.value.find((one) => one.id === id);
  return now === undefined || now.state === 'exited';
}

export function dial(host: string, port: number): Promise<Result<Duplex>> {
  return new Promise((resolve) => {
    const socket = connect({
      host,
      port,
      noDelay: true,
      timeout: CONNECT_TIMEOUT_MS,
      allowHalfOpen: true,
    });
    const fail = (why: string, reason = 'no-connection'): void => {
      socket.destroy();
      resolve(failed(new SkeinError('unavailable', `${host}:${port}: ${why}`, { reason })));
    };
    socket.once('timeout', () => fail(`no connection within ${CONNECT_TIMEOUT_MS} ms`));
    socket.once('error', ({ code, message }: NodeJS.ErrnoException) =>
      fail(message, code === 'ECONNREFUSED' ? 'port-closed' : undefined),
    );
    socket.once('connect', () => {
      socket.setTimeout(0);
      socket.removeAllListeners('timeout');
      // The socket may break before its user listens for errors, and its end is reported anyway.
      socket.on('error', () => undefined);
      resolve(ok(socket));
    });
  });
}
