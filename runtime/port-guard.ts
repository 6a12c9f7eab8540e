// Guards the calls to a port: each ends within a timeout, and one that promises a Result never throws.

import type { Clock } from './clock.ts';
import { asSkeinError, failed, SkeinError, type Result } from './errors.ts';

export interface CallGuard<Args extends unknown[], Value> {
  /** Whether the call resolves with a Result. Otherwise it fails by rejecting. */
  readonly isResult: [Value] extends [Result<unknown>] ? true : false;
  /** Undefined for work that may take any time. The call is not cancelled, so it must be safe to repeat. */
  readonly timeoutMs: number | undefined | ((...args: Args) => number);
  /** Frees what a call returns after its timeout. */
  readonly discard?: (late: Value) => void;
}

type GuardOf<Member> = Member extends (...args: infer Args) => Promise<infer Value>
  ? CallGuard<Args, Value>
  : never;

/** A guard for every asynchronous call, so a call cannot be added to a port without one. */
export type PortGuards<Port> = {
  readonly [Name in keyof Port as [GuardOf<Port[Name]>] extends [never] ? never : Name]-?: GuardOf<
    Port[Name]
  >;
};

type Call = (...args: unknown[]) => Promise<unknown>;
type AnyGuard = Omit<CallGuard<unknown[], unknown>, 'isResult'> & { readonly isResult: boolean };

/** `what` names the port in errors, such as `the container engine`. */
export function guardPort<Port extends object>(
  clock: Clock,
  what: string,
  port: Port,
  guards: PortGuards<Port>,
): Port {
  const guarded = { ...port } as Record<string, unknown>;
  for (const [name, guard] of Object.entries(guards as Record<string, AnyGuard>)) {
    const call = guarded[name] as Call | undefined;
    if (call === undefined) continue;
    guarded[name] = (...args: unknown[]): Promise<unknown> => {
      const result = callWithin(clock, `${what} did not complete ${name}`, guard, call, args);
      return guard.isResult ? result.catch((error) => failed(asSkeinError(error))) : result;
    };
  }
  return guarded as Port;
}

async function callWithin(
  clock: Clock,
  failure: string,
  guard: AnyGuard,
  call: Call,
  args: unknown[],
): Promise<unknown> {
  const timeoutMs =
    typeof guard.timeoutMs === 'function' ? guard.timeoutMs(...args) : guard.timeoutMs;
  const work = call(...args);
  if (timeoutMs === undefined) return work;
  return new Promise((resolve, reject) => {
    const timer = clock.setTimer(timeoutMs, () => {
      const message = `${failure} within ${Math.round(timeoutMs / 1_000)} s`;
      reject(new SkeinError('timeout', message));
      work.then(guard.discard).catch(() => undefined);
    });
    void work.then(resolve, reject).finally(timer.cancel);
  });
}
