// One run of the real command line in virtual time, which can be interrupted or killed. Checks that it ends properly.

import { setMaxListeners } from 'node:events';
import { Readable, Writable } from 'node:stream';
import type { ApiTransport, Request } from '../../../cli/client/api-transport.ts';
import type { CommandPorts } from '../../../cli/client/command-ports.ts';
import type { Builder, BuilderPorts } from '../../../cli/compose/build/builder.ts';
import type { Connections, SshPorts } from '../../../cli/machines/ssh.ts';
import { runProgram } from '../../../cli/program.ts';
import { withTimeout, type Clock } from '../../../runtime/index.ts';
import { recordCommand } from '../../command-coverage/command-log.ts';
import { createSimulatedApiTransport, type Authenticate } from './simulated-api-transport.ts';
import type { ScriptWorld } from './script-world.ts';
import type { OwnerWorld } from './world.ts';

/** An interrupted command may still wait for a response, from each peer of a zone. */
export const INTERRUPT_TIMEOUT_MS = 100_000;
/** The API's status for a bug in a peer, and V8's messages for a bug in a command. */
const INTERNAL_ERROR =
  /Internal error|Cannot read properties|Cannot destructure|is not (a function|iterable|defined)/i;
/** As a shell reports SIGKILL. */
const KILLED = 137;

/** Ends a command when it has sent its `afterWrites`-th write, whose response is still to come. */
export interface Disturbance {
  readonly type: 'kill' | 'interrupt';
  readonly afterWrites: number;
}

export interface ProcessOptions {
  /** The computer, for the transcript. */
  readonly prompt: string;
  /** Whether the transcript omits the output after a success. */
  readonly isQuiet?: boolean;
  readonly home: string;
  readonly environment: Readonly<Record<string, string>>;
  /** Standard input, as JSON. */
  readonly input?: object | undefined;
  /** The lines that the owner types. With them, the command runs at a terminal. */
  readonly typed?: readonly string[] | undefined;
  /** When the owner presses Ctrl-C. */
  readonly interruptAfterMs: number;
  readonly disturbance?: Disturbance | undefined;
  readonly authenticate?: Authenticate;
  /** The time that a request needs to reach a peer, and its response to come back. */
  readonly latencyMs?: number | undefined;
  readonly builder?: Builder;
  readonly connections?: Connections;
}

export interface CommandResult {
  readonly isDone: boolean;
  /** Both streams. */
  readonly output: string;
  readonly wasKilled: boolean;
  readonly wasInterrupted: boolean;
}

/** What a process can do. After it has been killed, it sends nothing and receives nothing. */
interface Lifeline {
  readonly isAlive: () => boolean;
  readonly send: <T>(isWrite: boolean, start: () => Promise<T>) => Promise<T>;
  readonly onKill: (close: () => void) => void;
}

const never = (): Promise<never> => new Promise(() => undefined);

const isWrite = ({ method = 'GET', path }: Request): boolean =>
  method !== 'GET' && !/^\/apis\/auth(entication|orization)\.k8s\.io\//.test(path);

function mortalTransport(transport: ApiTransport, lifeline: Lifeline): ApiTransport {
  lifeline.onKill(transport.close);
  return {
    ...transport,
    send: (peer, request, options) =>
      lifeline.send(isWrite(request), () => transport.send(peer, request, options)),
    openSocket: (peer, request) => {
      if (!lifeline.isAlive()) throw new Error('the process was killed');
      const socket = transport.openSocket(peer, request);
      lifeline.onKill(() => socket.terminate());
      return socket;
    },
  };
}

const mortalClock = (clock: Clock, { isAlive }: Lifeline): Clock => ({
  ...clock,
  setTimer: (delayMs, fire) => clock.setTimer(delayMs, () => (isAlive() ? fire() : undefined)),
});

/** A script that has been sent runs to its end. */
const mortalConnections = (connections: Connections, { send }: Lifeline): Connections => ({
  ...connections,
  connect: async (destination) => {
    const remote = await send(false, () => connections.connect(destination));
    return { ...remote, run: (script, options) => send(true, () => remote.run(script, options)) };
  },
});

function portsOf(
  world: OwnerWorld,
  { authenticate, latencyMs, builder, connections }: ProcessOptions,
  lifeline: Lifeline,
): CommandPorts & SshPorts & BuilderPorts {
  return {
    clock: mortalClock(world.clock, lifeline),
    random: world.random,
    createTransport: () =>
      mortalTransport(createSimulatedApiTransport(world, authenticate, latencyMs), lifeline),
    ...(builder && { builder }),
    ...(connections && { openConnections: () => mortalConnections(connections, lifeline) }),
  };
}

function createLifeline(
  disturbance: Disturbance | undefined,
  signals: Readonly<Record<Disturbance['type'], AbortController>>,
): Lifeline {
  const killed = signals.kill.signal;
  let writeCount = 0;
  return {
    isAlive: () => !killed.aborted,
    onKill: (close) => {
      if (disturbance?.type === 'kill') killed.addEventListener('abort', close);
    },
    send: (isCounted, start) => {
      if (disturbance === undefined) return start();
      if (killed.aborted) return never();
      const sent = start();
      if (isCounted && ++writeCount === disturbance.afterWrites) signals[disturbance.type].abort();
      return Promise.allSettled([sent]).then(() => (killed.aborted ? never() : sent));
    },
  };
}

interface Ending extends Pick<ProcessOptions, 'prompt' | 'isQuiet'> {
  readonly line: string;
  /** Undefined if the command still runs, long after Ctrl-C. */
  readonly exitCode: number | undefined;
  readonly output: string;
}

/** Adds the command to the transcript, and fails the run if it hangs or has met a bug. */
export function checkEnding(
  world: ScriptWorld,
  { prompt, isQuiet, line, exitCode, output }: Ending,
): void {
  recordCommand(line.split(' '), exitCode);
  const shown = isQuiet === true && exitCode === 0 ? '' : output.trimEnd();
  world.note(`${prompt}$ skein ${line} => ${exitCode}${shown.replace(/^(?=.)|\n/g, '\n      ')}`);
  if (exitCode === undefined) world.fail('hang', `skein ${line} does not end after Ctrl-C`);
  if (INTERNAL_ERROR.test(output))
    world.fail('internal', `skein ${line} printed: ${output.trim()}`);
}

export async function runCommandProcess(
  world: OwnerWorld,
  line: string,
  options: ProcessOptions,
): Promise<CommandResult> {
  const { clock } = world;
  const { home, environment, input, typed, interruptAfterMs, disturbance } = options;
  const [kill, interrupt] = [new AbortController(), new AbortController()];
  setMaxListeners(0, kill.signal);
  const lifeline = createLifeline(disturbance, { kill, interrupt });
  let output = '';
  const print = (text: string): void => {
    if (lifeline.isAlive()) output += text;
  };
  const stream = new Writable({
    write: (chunk: Buffer, _encoding, done) => {
      print(chunk.toString());
      done();
    },
  });
  const killed = new Promise<number>((resolve) => lifeline.onKill(() => resolve(KILLED)));
  const running = runProgram(line.split(' '), {
    out: print,
    err: print,
    input: Readable.from(typed ?? (input === undefined ? [] : [JSON.stringify(input)])),
    outStream: stream,
    errStream: stream,
    environment,
    directory: home,
    home,
    isRoot: false,
    isInteractive: typed !== undefined,
    interrupted: interrupt.signal,
    setOutputPolicy: () => undefined,
    ports: portsOf(world, options, lifeline),
  });
  const ctrlC = clock.setTimer(interruptAfterMs, () => interrupt.abort());
  const ended = disturbance?.type === 'kill' ? Promise.race([running, killed]) : running;
  const exitCode = await withTimeout(clock, interruptAfterMs + INTERRUPT_TIMEOUT_MS, ended);
  ctrlC.cancel();
  checkEnding(world, { ...options, line, exitCode, output });
  return {
    isDone: exitCode === 0,
    output,
    wasKilled: kill.signal.aborted,
    wasInterrupted: interrupt.signal.aborted,
  };
}
