// How the containers of a pod are stopped before its deadline: preStop hook, stop signal, SIGKILL at the deadline. Pure.

/** A preStop hook in a form that can be run without the peer. */
export type StopHook =
  | { readonly type: 'exec'; readonly command: readonly string[] }
  | { readonly type: 'sleep'; readonly ms: number }
  | {
      readonly type: 'http';
      readonly isTls: boolean;
      readonly host: string;
      readonly port: number;
      readonly path: string;
      readonly headers: readonly (readonly [string, string])[];
    };

export interface GracefulStop {
  /** The stop begins this long before the deadline. Once it has begun, a new deadline does not cancel it. */
  readonly withinMs: number;
  /** The preStop hooks, by container name. */
  readonly hooks: Readonly<Record<string, StopHook>>;
}

const SIGTERM_EXIT_CODE = 143;

/** A program that was stopped at its deadline has not finished its work, even if it exited with 0. */
export const exitAtDeadline = <E extends { readonly exitCode: number }>(exit: E): E => ({
  ...exit,
  exitCode: exit.exitCode === 0 ? SIGTERM_EXIT_CODE : exit.exitCode,
  reason: 'DeadlineExceeded',
  message: "stopped because its node's lease was about to end",
});
