// Stops a container gracefully for the fence process, through the engine's CRI socket.

import { sinceBootMs } from '../../keeper/deadline.ts';
import { runStopHook } from '../../keeper/stop-hook.ts';
import { call, int, text } from '../small-cri-call.ts';
import type { FencedPod, FencedStop } from './fence-files.ts';
import { killContained, terminateContained } from './pod-processes.ts';

/** If the engine is down, an exec hook is skipped and the stop signal is SIGTERM. */
export async function stopGracefully(
  id: string,
  { untilMs, cgroup }: FencedPod,
  { socket, hooks }: FencedStop,
): Promise<void> {
  const withinMs = untilMs - sinceBootMs();
  setTimeout(() => void killContained([id], cgroup), withinMs);
  const timeout = Math.ceil(withinMs / 1_000);
  await runStopHook(hooks[id], withinMs, (command) =>
    call(socket, 'ExecSync', [text(1, id), ...command.map((arg) => text(2, arg)), int(3, timeout)]),
  );
  const isStopped = await call(socket, 'StopContainer', [text(1, id), int(2, timeout)]);
  if (!isStopped) await terminateContained(id, cgroup);
}
