// Skips tests, with a reason, on machines that lack something they need.

import type { Context, Runnable, Suite } from 'mocha';

/** Keyed by the skipped test, or by the suite whose hook skipped it. */
const messages = new WeakMap<Runnable | Suite, string>();

/** The message that `skipBecause` recorded for a test or an enclosing suite. */
export const skipMessageOf = (skipped: Runnable | Suite | undefined): string | undefined =>
  skipped === undefined ? undefined : (messages.get(skipped) ?? skipMessageOf(skipped.parent));

/** Skips the test or suite of `context` and prints why. Does nothing if `why` is undefined. */
export function skipBecause(context: Context, missing: string, why: string | undefined): void {
  if (why !== undefined) skip(context, missing, why);
}

export function skip(context: Context, missing: string, why: string): never {
  const message = `no ${missing} here: ${why}`;
  const running = context.runnable();
  messages.set('type' in running && running.type === 'hook' ? running.parent! : running, message);
  process.stderr.write(`    ${message}\n`);
  return context.skip();
}

export const needsLinux = (context: Context): void =>
  skipBecause(
    context,
    'Linux',
    process.platform === 'linux' ? undefined : `this is ${process.platform}`,
  );

export const needsRoot = (context: Context): void =>
  skipBecause(
    context,
    'root',
    process.getuid?.() === 0 ? undefined : 'these are the tests of a user',
  );
