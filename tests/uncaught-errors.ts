// Fails a test when a peer logs an uncaught error: a root hook for mocha, fed by the fixtures that start peers.

import { closeSync, openSync, readFileSync } from 'node:fs';
import type { Context, Hook, RootHookObject } from 'mocha';

/** An open file stays readable after its fixture has deleted it. Each read continues where the last one ended. */
const descriptors = new Map<string, number>();
/** Restarts append to some logs, so a line may be read twice. Its timestamp makes it unique. */
const seen = new Set<string>();
const pending: string[] = [];

/** Records the uncaught errors in the text of a peer's log. `source` names the peer or the log. */
export function checkLogText(source: string, text: string): void {
  for (const line of text.split('\n')) {
    if (!line.includes('uncaught error') || seen.has(line)) continue;
    seen.add(line);
    pending.push(`${source}: ${line}`);
  }
}

/** Checks a log file from now on. Call it before each start of the peer, because a start may truncate the file. */
export function watchLog(path: string): void {
  const earlier = descriptors.get(path);
  if (earlier !== undefined) {
    checkLogText(path, readFileSync(earlier, 'utf8'));
    closeSync(earlier);
  }
  descriptors.set(path, openSync(path, 'a+', 0o600));
}

/** Returns the errors since the last call, which then fail nothing. For a test whose subject is an uncaught error. */
export function takeUncaughtErrors(): readonly string[] {
  for (const [path, descriptor] of descriptors)
    checkLogText(path, readFileSync(descriptor, 'utf8'));
  return pending.splice(0);
}

function takeFailure(): Error | undefined {
  const lines = takeUncaughtErrors();
  if (lines.length === 0) return undefined;
  return new Error(`a peer logged an uncaught error:\n${lines.join('\n')}`);
}

export const mochaHooks: RootHookObject = {
  afterEach(this: Context): void {
    const failure = takeFailure();
    // This fails the test. A hook that throws would also cancel all further tests.
    if (failure !== undefined) (this.test as Hook).error(failure);
  },
  afterAll(): void {
    const failure = takeFailure();
    if (failure !== undefined) throw failure;
  },
};

// Scenarios in network namespaces and the torture start peers outside mocha.
process.on('exit', () => {
  const failure = takeFailure();
  if (failure === undefined) return;
  process.stderr.write(`${failure.message}\n`);
  process.exitCode = 1;
});
