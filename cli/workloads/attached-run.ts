// Creates a pod, connects the user's terminal to its process, and optionally deletes the pod afterwards.

import { attachPod } from '../client/streams/attachment.ts';
import { runPodCommand } from '../client/streams/pod-command.ts';
import type { ApiObject } from '../client/watch.ts';
import type { Session } from '../client/session.ts';
import type { Terminal } from '../shell/terminal.ts';

export interface AttachedRun {
  readonly name: string;
  readonly pod: ApiObject;
  readonly create: (pod: ApiObject) => Promise<unknown>;
  /** How long the container may take to start. */
  readonly startMs: number;
  readonly restartPolicy: string;
  readonly stdin: boolean;
  readonly tty: boolean;
  readonly deletesPod: boolean;
}

/** Resolves with the exit code of the pod's process. */
export async function runAttached(
  session: Session,
  terminal: Terminal,
  run: AttachedRun,
): Promise<number> {
  const { client, namespace } = session;
  const { name, pod, create, startMs, restartPolicy, stdin, tty, deletesPod } = run;
  const context = { client, terminal };
  const target = { resource: (await session.resources()).named('pods'), namespace, startMs };
  const isPiped = stdin && !tty;
  if (isPiped && deletesPod && restartPolicy !== 'OnFailure') {
    const exitCode = await runPodCommand(context, { ...target, pod, create, stdin, tty });
    if (exitCode !== undefined) {
      terminal.err(`pod "${name}" deleted\n`);
      return exitCode;
    }
  } else if (!tty && !terminal.isInteractive) {
    terminal.err(
      'The output may lack its beginning or come from the log. For exact streams, use -i --rm.\n',
    );
  }
  await create(pod);
  try {
    const isRestarted = restartPolicy === 'Always';
    const exitCode = await attachPod(
      context,
      { ...target, name, container: name },
      { stdin, tty, isRestarted },
    );
    if (isRestarted && !deletesPod)
      terminal.err(`pod/${name} is restarted when it exits: --restart Never prevents that.\n`);
    return exitCode;
  } finally {
    if (deletesPod) {
      await client.api.pods(namespace).delete(name);
      terminal.err(`pod "${name}" deleted\n`);
    }
  }
}
