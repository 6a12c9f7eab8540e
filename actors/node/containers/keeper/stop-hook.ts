// Runs a preStop hook without the peer, for a keeper or the fence process.

import type { StopHook } from '../driver/graceful-stop.ts';

/**
 * Resolves when the hook has ended, or after half of `withinMs`: the other half is for the stop signal. Never rejects,
 * because a hook that fails does not prevent the stop.
 */
export async function runStopHook(
  hook: StopHook | undefined,
  withinMs: number,
  exec: (command: readonly string[]) => Promise<unknown>,
): Promise<void> {
  if (hook === undefined) return;
  const aborting = new AbortController();
  const limitMs = Math.min(withinMs / 2, hook.type === 'sleep' ? hook.ms : Infinity);
  const run = async (): Promise<unknown> => {
    if (hook.type === 'exec') return exec(hook.command);
    if (hook.type === 'sleep') return new Promise(() => undefined);
    // Loaded only now, since the HTTP modules would add to the memory of every keeper.
    const { probeByHttp } = await import('../pod/http-probe.ts');
    return probeByHttp({ ...hook, timeoutMs: limitMs, isHook: true }, aborting.signal);
  };
  await new Promise<unknown>((resolve) => {
    setTimeout(resolve, limitMs);
    run().then(resolve, resolve);
  });
  aborting.abort();
}
