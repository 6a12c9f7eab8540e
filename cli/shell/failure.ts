// How a failed command ends: one sentence, and one of three exit codes.

import { SkeinError } from '../../runtime/index.ts';

/** The program's exit codes. Only `exec` exits with the code of its command. */
export const EXIT = { done: 0, refused: 1, usage: 2, unreachable: 3 } as const;

/** Ends the command: the message is printed to standard error, and the code is returned to the shell. */
export class CommandFailure extends Error {
  readonly exitCode: number;
  /** The HTTP status and the reason, when the API refused. */
  readonly status: ApiStatus | undefined;

  constructor(exitCode: number, message: string, status?: ApiStatus, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.name = 'CommandFailure';
    this.exitCode = exitCode;
    this.status = status;
  }
}

/** The used fields of a Kubernetes Status object. */
export interface ApiStatus {
  readonly code: number;
  readonly reason: string;
  /** The fields that the Status names as causes. */
  readonly fields?: readonly string[];
  /** Another zone has refused the user, and the message says how to get access. */
  readonly hasZoneRemedy?: true;
  /** An overloaded peer has refused the request without any effect. */
  readonly isShed?: boolean;
}

/** A refusal by the API, or by a check in this program. */
export const refused = (message: string, status?: ApiStatus): CommandFailure =>
  new CommandFailure(EXIT.refused, message, status);

/** An error in the command line. The program adds where the help of the running command is. */
export class UsageFailure extends CommandFailure {}

export const wrongUsage = (message: string): UsageFailure => new UsageFailure(EXIT.usage, message);

/** No peer could be reached. */
export const unreachablePeer = (message: string, cause?: unknown): CommandFailure =>
  new CommandFailure(EXIT.unreachable, message, undefined, cause);

/** The only peer that was tried could not be reached. */
export class UnreachablePeer extends CommandFailure {
  /** `NAME (URL): reason` */
  readonly trouble: string;

  constructor(trouble: string) {
    super(
      EXIT.unreachable,
      `Cannot reach ${trouble}. Is the peer running? Use --peer URL to try another.`,
    );
    this.trouble = trouble;
  }
}

/** Whether the API answered that the object does not exist. */
export const isNotFound = (error: unknown): boolean =>
  error instanceof CommandFailure && error.status?.code === 404;

/** Whether the user's roles do not allow the request. */
export const isForbidden = (error: unknown): boolean =>
  error instanceof CommandFailure && error.status?.code === 403;

/** The object does not exist, or the user's role does not cover it. */
export const isUnavailable = (error: unknown): boolean => isNotFound(error) || isForbidden(error);

const unless =
  (isExpected: (error: unknown) => boolean) =>
  <T>(request: Promise<T>): Promise<T | undefined> =>
    request.catch((error: unknown) => {
      if (!isExpected(error)) throw error;
      return undefined;
    });

export const unlessMissing: <T>(request: Promise<T>) => Promise<T | undefined> = unless(isNotFound);
export const unlessUnavailable: typeof unlessMissing = unless(isUnavailable);

export const isConflict = (error: unknown): boolean =>
  error instanceof CommandFailure &&
  error.status?.code === 409 &&
  error.status.reason === 'Conflict';

export const alreadyExists = (error: unknown): boolean =>
  error instanceof CommandFailure && error.status?.reason === 'AlreadyExists';

/** Whether no peer responded, or the zone that has to decide could not. A later attempt may succeed. */
export function isOutage(error: unknown): boolean {
  const { exitCode, status } = asFailure(error);
  return exitCode === EXIT.unreachable || status?.code === 503 || status?.code === 504;
}

/** Converts any thrown value to a failure with a message and a code. */
export function asFailure(thrown: unknown): CommandFailure {
  if (thrown instanceof CommandFailure) return thrown;
  if (thrown instanceof SkeinError) return fromSkeinError(thrown);
  const message = thrown instanceof Error ? thrown.message : String(thrown);
  return new CommandFailure(EXIT.refused, message, undefined, thrown);
}

function fromSkeinError(error: SkeinError): CommandFailure {
  const isAway = error.code === 'unavailable' || error.code === 'timeout';
  const isAboutPeer = isAway && error.details['unreachable'] === true;
  const code = isAboutPeer ? EXIT.unreachable : EXIT.refused;
  return new CommandFailure(code, error.message, undefined, error);
}
