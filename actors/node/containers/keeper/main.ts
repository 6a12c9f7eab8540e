// The keeper: the supervisor process of one pod, like containerd's shim, which outlives its peer. Started in the pod's
// directory as `keeper.cjs GENERATION [DEADLINE]`; the deadline is that of a keeper that died.

import { readdirSync, unlinkSync, writeSync, closeSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import type { GracefulStop } from '../driver/graceful-stop.ts';
import type { Attachment } from './attachments.ts';
import { outputTo, takeInput } from './attached-connection.ts';
import { createDeadline, sinceBootMs } from './deadline.ts';
import { createWatchdog, hadWatchdog } from './watchdog.ts';
import { createInstances } from './instances.ts';
import { createLineReader, KEEPER_VERSION } from './keeper-protocol.ts';
import type {
  InstanceStatus,
  KeeperConfig,
  KeeperReply,
  KeeperRequest,
  ProcessIdentity,
} from './keeper-protocol.ts';
import { claimName, KEEPER_CONFIG, KEEPER_SOCKET } from './pod-files.ts';
import { identityOf, isAlive } from './process-identity.ts';
import { claimRecord, readRecord, readRecordIfWhole } from './record-file.ts';
import { logUncaughtErrors, logToStandardError } from './stray-errors.ts';

/** A keeper without containers and requests exits after this time; the next container start launches a new keeper. */
const IDLE_TIMEOUT_MS = 60_000;

/** The grace period for containers when the keeper gets SIGTERM, as at a shutdown of the machine. */
const SHUTDOWN_GRACE_MS = 10_000;

/** How long connections have to receive the last messages. */
const DRAIN_TIMEOUT_MS = 1_000;

process.umask(0o077);
// The pod must continue when the terminal or the peer ends.
for (const signal of ['SIGHUP', 'SIGINT'] as const) process.on(signal, () => {});

const generation = Number(process.argv[2]);
const inheritedMs = process.argv[3] === undefined ? undefined : Number(process.argv[3]);
const config = readRecord(KEEPER_CONFIG) as KeeperConfig | undefined;
if (config?.version !== KEEPER_VERSION || !Number.isInteger(generation)) {
  throw new Error(`a keeper of version ${KEEPER_VERSION} cannot read ${KEEPER_CONFIG}`);
}
if (!claimPod()) process.exit(0);

const clients = new Set<Socket>();
const attachments = new Map<Socket, Attachment>();
const instances = createInstances(config, (status) => {
  for (const client of clients) send(client, { type: 'changed', status });
  fuse.tell();
  watchIdleness();
});
const deadline = createDeadline(() => instances.expireAll({ withinMs: 0, hooks: {} }));
let beginGracefulStop = (): void => undefined;
const gracefulStop = createDeadline(() => beginGracefulStop());
const fuse = createWatchdog(instances.groups, [String(generation + 1)]);
let idleTimer: NodeJS.Timeout | undefined;

// Containers that had a deadline must not continue if the deadline is unknown.
const inherited = instances.inherit(inheritedMs !== undefined || !hadWatchdog());
setDeadline(inheritedMs);

for (const name of readdirSync('.')) if (name === KEEPER_SOCKET) unlinkSync(name);
const server = createServer(serve);
server.on('error', (error) => {
  // Once the server is listening, an error concerns only a single connection.
  if (!server.listening) throw error;
});
void inherited.then(() => server.listen(KEEPER_SOCKET, reportStart));

function reportStart(): void {
  logUncaughtErrors(logToStandardError);
  // The process that launched the keeper waits for this byte. If that process has died meanwhile, the keeper continues.
  try {
    writeSync(1, 'r');
    closeSync(1);
  } catch {
    // The reader of the pipe is gone.
  }
}

process.on('SIGTERM', () => {
  const running = instances.list().filter(({ state }) => state === 'running');
  let left = running.length;
  if (left === 0) return end();
  for (const { instance } of running) {
    instances.stop(instance, SHUTDOWN_GRACE_MS, () => {
      if (--left === 0) end();
    });
  }
});
watchIdleness();

/**
 * True if this keeper wins the claim for its generation; false while a keeper of the same or an older generation is
 * still running.
 */
function claimPod(): boolean {
  const older = readRecordIfWhole(claimName(generation - 1)) as ProcessIdentity | undefined;
  if (older !== undefined && isAlive(older)) return false;
  return claimRecord(claimName(generation), identityOf(process.pid));
}

function serve(socket: Socket): void {
  clients.add(socket);
  socket.setEncoding('utf8');
  const read = createLineReader((line) => {
    const attachment = attachments.get(socket);
    if (attachment === undefined) answer(socket, JSON.parse(line) as KeeperRequest);
    else takeInput(socket, attachment, line);
  });
  socket.on('data', (chunk: string) => {
    try {
      read(chunk);
    } catch (error) {
      // A malformed message only affects this connection.
      socket.destroy(error as Error);
    }
  });
  socket.on('error', () => socket.destroy());
  socket.on('close', () => {
    clients.delete(socket);
    attachments.get(socket)?.detach();
    attachments.delete(socket);
    watchIdleness();
  });
  watchIdleness();
}

function answer(socket: Socket, request: KeeperRequest): void {
  const { id } = request;
  const done = (): void => send(socket, { type: 'done', id, instances: statuses(request) });
  try {
    switch (request.type) {
      case 'start':
        // An earlier keeper may have received the deadline, so requests repeat it.
        if (request.deadlineAtMs !== undefined) setDeadline(request.deadlineAtMs, request.graceful);
        if (gracefulStop.hasPassed()) throw new Error('the deadline of this pod has passed');
        instances.start(request.instance);
        return done();
      case 'stop':
        return instances.stop(request.instance, request.graceMs, done);
      case 'list':
        return done();
      case 'deadline':
        setDeadline(request.atMs, request.graceful);
        return done();
      case 'attach': {
        const attachment = instances.attach(request.instance, outputTo(socket), request.stdin);
        clients.delete(socket);
        attachments.set(socket, attachment);
        return done();
      }
      case 'end':
        return instances.killAll(() => {
          done();
          end();
        });
      default:
        throw new Error('this keeper does not support this request');
    }
  } catch (error) {
    send(socket, { type: 'refused', id, message: (error as Error).message });
  }
}

function setDeadline(atMs: number | undefined, graceful?: GracefulStop): void {
  deadline.set(atMs);
  beginGracefulStop = () =>
    instances.expireAll({ hooks: {}, ...graceful, withinMs: atMs! - sinceBootMs() });
  gracefulStop.set(atMs === undefined ? undefined : atMs - (graceful?.withinMs ?? 0));
  fuse.set(atMs);
}

function statuses(request: KeeperRequest): readonly InstanceStatus[] {
  return request.type === 'list' || request.type === 'end' ? instances.list() : [];
}

function send(socket: Socket, reply: KeeperReply): void {
  if (!socket.destroyed) socket.write(`${JSON.stringify(reply)}\n`);
}

function watchIdleness(): void {
  clearTimeout(idleTimer);
  if (clients.size === 0 && attachments.size === 0 && instances.runningCount() === 0) {
    idleTimer = setTimeout(end, IDLE_TIMEOUT_MS);
  }
}

/** Sends the last replies, then ends. */
function end(): void {
  setDeadline(undefined);
  clearTimeout(idleTimer);
  server.close(() => process.exit(0));
  // Attached clients may not be reading, so this does not wait for them.
  setTimeout(() => process.exit(0), DRAIN_TIMEOUT_MS).unref();
  for (const client of [...clients, ...attachments.keys()]) client.end();
}
