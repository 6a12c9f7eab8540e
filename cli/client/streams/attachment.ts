// Attaches to the first container of a new pod, and ends with its exit code.

import { pipeline } from 'node:stream/promises';
import type { Invocation } from '../../shell/command.ts';
import { CommandFailure, EXIT, refused } from '../../shell/failure.ts';
import { joinTerminal } from './joined-terminal.ts';
import { pathOf, type Resource } from '../resources.ts';
import { waitUntil, type ApiObject } from '../watch.ts';
import { visible } from '../../output/table.ts';
import { isTerminal, shownStream } from '../../output/shown-text.ts';
import { withQuery } from '../api/collection.ts';

export interface AttachedPod {
  readonly resource: Resource;
  readonly namespace: string;
  readonly name: string;
  readonly container: string;
  /** How long the container may take to start. */
  readonly startMs: number;
}

/** How long the exit code of an ended process may take to appear. */
const END_MS = 60_000;

interface ContainerState {
  readonly running?: object;
  readonly terminated?: {
    readonly exitCode: number;
    readonly reason?: string;
    readonly message?: string;
  };
}

function stateOf(pod: ApiObject | undefined, container: string): ContainerState {
  const statuses = (pod?.status?.['containerStatuses'] ?? []) as readonly {
    readonly name: string;
    readonly state?: ContainerState;
  }[];
  return statuses.find(({ name }) => name === container)?.state ?? {};
}

/** Resolves with the first container state for which `isAwaited` holds, or with an empty state if the pod is gone. */
async function awaitState(
  { session, terminal }: Invocation,
  pod: AttachedPod,
  timeoutMs: number,
  what: string,
  isAwaited: (state: ContainerState) => boolean,
): Promise<ContainerState> {
  const { client } = await session();
  let state: ContainerState = {};
  const wait = { ...pod, timeoutMs, interrupted: terminal.interrupted };
  const isDone = (object: ApiObject | undefined): boolean => {
    state = stateOf(object, pod.container);
    return object === undefined || isAwaited(state);
  };
  await waitUntil(client, wait, isDone, `pod/${pod.name} ${what}`);
  return state;
}

/** Prints the whole log of the container, and follows it until the end. */
async function showLog(invocation: Invocation, pod: AttachedPod): Promise<void> {
  const { client } = await invocation.session();
  const { terminal } = invocation;
  const path = pathOf(pod.resource, pod.namespace, pod.name, 'log');
  const request = { path: withQuery(path, { container: pod.container, follow: true }) };
  const log = await client.stream(request, terminal.interrupted);
  const shown = isTerminal(terminal.outStream) ? log.compose(shownStream()) : log;
  await pipeline(shown, terminal.outStream, { end: false });
}

/** Without input, the log is used instead of attaching, because it also contains the earlier output. */
async function attend(invocation: Invocation, pod: AttachedPod, isRunning: boolean): Promise<void> {
  const { args, terminal, session } = invocation;
  if (args.isSet('stdin') !== true || !isRunning) return showLog(invocation, pod);
  const { client } = await session();
  const path = pathOf(pod.resource, pod.namespace, pod.name, 'attach');
  const tty = args.isSet('tty') === true && terminal.isInteractive;
  if (tty) terminal.err('If you see no prompt, press Enter.\n');
  const wants = { container: pod.container, stdin: true, tty };
  try {
    await joinTerminal(client.peer(), terminal, path, [], wants);
  } catch (error) {
    const isOver = error instanceof CommandFailure && error.status?.code === 400;
    if (!isOver) throw error;
    await showLog(invocation, pod);
  }
}

/** Resolves with the exit code of the container, or with 0 if it will be restarted. */
export async function attachPod(invocation: Invocation, pod: AttachedPod): Promise<number> {
  const { args, terminal } = invocation;
  const started = await awaitState(
    invocation,
    pod,
    pod.startMs,
    'to run',
    ({ running, terminated }) => running !== undefined || terminated !== undefined,
  );
  await attend(invocation, pod, started.running !== undefined);
  if ((args.text('restart') ?? 'Always') === 'Always') {
    if (args.isSet('rm') !== true) {
      terminal.err(`pod/${pod.name} is restarted when it exits: --restart Never prevents that.\n`);
    }
    return EXIT.done;
  }
  const isEnded = ({ terminated }: ContainerState): boolean => terminated !== undefined;
  const { terminated } = await awaitState(invocation, pod, END_MS, 'to exit', isEnded);
  if (terminated === undefined)
    throw refused(`pod/${pod.name} was deleted before its command ended.`);
  if (terminated.reason === 'StartError')
    terminal.err(`skein: the command did not start: ${visible(terminated.message ?? '')}\n`);
  return terminated.exitCode;
}
