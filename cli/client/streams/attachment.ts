// Attaches to the first container of a new pod, and ends with its exit code.

import { pipeline } from 'node:stream/promises';
import { CommandFailure, EXIT, refused } from '../../shell/failure.ts';
import { joinTerminal } from './joined-terminal.ts';
import type { Resource } from '../resources.ts';
import { waitUntil, type ApiObject } from '../watch.ts';
import { visible } from '../../output/table.ts';
import { isTerminal, shownStream } from '../../output/shown-text.ts';
import type { ContainerState, Pod } from 'kubernetes-types/core/v1.d.ts';
import type { OperationContext } from '../session.ts';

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

export interface Attachment {
  readonly stdin: boolean;
  /** Only used if the user has an interactive terminal. */
  readonly tty: boolean;
  /** The container is restarted when it exits, so it has no exit code to wait for. */
  readonly isRestarted: boolean;
}

function stateOf(pod: Pod | undefined, container: string): ContainerState {
  return pod?.status?.containerStatuses?.find(({ name }) => name === container)?.state ?? {};
}

/** Resolves with the first container state for which `isAwaited` holds, or with an empty state if the pod is gone. */
async function awaitState(
  { client, terminal }: OperationContext,
  pod: AttachedPod,
  timeoutMs: number,
  what: string,
  isAwaited: (state: ContainerState) => boolean,
): Promise<ContainerState> {
  let state: ContainerState = {};
  const wait = { ...pod, timeoutMs, interrupted: terminal.interrupted };
  const isDone = (object: ApiObject | undefined): boolean => {
    state = stateOf(object as Pod | undefined, pod.container);
    return object === undefined || isAwaited(state);
  };
  await waitUntil(client, wait, isDone, `pod/${pod.name} ${what}`);
  return state;
}

/** Prints the whole log of the container, and follows it until the end. */
async function showLog({ client, terminal }: OperationContext, pod: AttachedPod): Promise<void> {
  const query = { container: pod.container, follow: true };
  const request = {
    path: client.api.pods(pod.namespace).path(pod.name, { subresource: 'log', query }),
  };
  const log = await client.stream(request, terminal.interrupted);
  const shown = isTerminal(terminal.outStream) ? log.compose(shownStream()) : log;
  await pipeline(shown, terminal.outStream, { end: false });
}

async function attachInput(
  context: OperationContext,
  pod: AttachedPod,
  wantsTty: boolean,
): Promise<void> {
  const { client, terminal } = context;
  const path = client.api.pods(pod.namespace).path(pod.name, { subresource: 'attach' });
  const tty = wantsTty && terminal.isInteractive;
  if (tty) terminal.err('If you see no prompt, press Enter.\n');
  const wants = { container: pod.container, stdin: true, tty };
  try {
    await joinTerminal(client, terminal, path, [], wants);
  } catch (error) {
    const isOver = error instanceof CommandFailure && error.status?.code === 400;
    if (!isOver) throw error;
    await showLog(context, pod);
  }
}

/** Resolves with the exit code of the container, or with 0 if it will be restarted. */
export async function attachPod(
  context: OperationContext,
  pod: AttachedPod,
  { stdin, tty, isRestarted }: Attachment,
): Promise<number> {
  const { terminal } = context;
  const started = await awaitState(
    context,
    pod,
    pod.startMs,
    'to run',
    ({ running, terminated }) => running !== undefined || terminated !== undefined,
  );
  // Without input, the log is used instead of attaching, because it also contains the earlier output.
  if (stdin && started.running !== undefined) await attachInput(context, pod, tty);
  else await showLog(context, pod);
  if (isRestarted) return EXIT.done;
  const isEnded = ({ terminated }: ContainerState): boolean => terminated !== undefined;
  const { terminated } = await awaitState(context, pod, END_MS, 'to exit', isEnded);
  if (terminated === undefined)
    throw refused(`pod/${pod.name} was deleted before its command ended.`);
  if (terminated.reason === 'StartError')
    terminal.err(`skein: the command did not start: ${visible(terminated.message ?? '')}\n`);
  return terminated.exitCode;
}
