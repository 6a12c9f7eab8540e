// Parses the options of exec and attach, and reports a command's exit status.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { Result } from '../../../runtime/index.ts';
import type { AttachOptions, ExecOptions } from '../../objects/containers/pod-streams.ts';
import { flag } from '../request/parameters.ts';
import { badRequest, type Status } from '../status.ts';
import { containerName } from './pod-log.ts';

/** The most arguments of a command, and the most characters in all of them. */
const ARGUMENTS_LIMIT = 1_024;
const COMMAND_LENGTH_LIMIT = 65_536;

/** Which of a command's streams the client requests, and whether there is a terminal. */
export interface ExecStreams {
  readonly stdin: boolean;
  readonly stdout: boolean;
  readonly stderr: boolean;
  readonly tty: boolean;
}

/** The command to run, and the streams to connect. Throws 400. */
export function execOptions(
  pod: Readonly<Pod>,
  query: URLSearchParams,
): { readonly options: ExecOptions; readonly streams: ExecStreams } {
  const command = query.getAll('command');
  const length = command.reduce((sum, argument) => sum + argument.length, 0);
  if (command.length === 0 || command[0] === '') {
    throw badRequest('you must specify at least one command for the container');
  }
  if (command.length > ARGUMENTS_LIMIT || length > COMMAND_LENGTH_LIMIT) {
    throw badRequest(
      `the command has ${command.length} arguments with ${length} characters; ` +
        `${ARGUMENTS_LIMIT} and ${COMMAND_LENGTH_LIMIT} are allowed`,
    );
  }
  const streams = askedStreams(query);
  const container = runningContainer(pod, query, 'exec into');
  return { options: { container, command, stdin: streams.stdin, tty: streams.tty }, streams };
}

/** The container to attach to, and the streams to connect. Throws 400. */
export function attachOptions(
  pod: Readonly<Pod>,
  query: URLSearchParams,
): { readonly options: AttachOptions; readonly streams: ExecStreams } {
  const streams = askedStreams(query);
  const container = runningContainer(pod, query, 'attach to');
  return { options: { container, stdin: streams.stdin }, streams };
}

function askedStreams(query: URLSearchParams): ExecStreams {
  const tty = flag(query, 'tty');
  const streams = {
    stdin: flag(query, 'stdin'),
    stdout: flag(query, 'stdout'),
    // With a terminal there is only one output.
    stderr: flag(query, 'stderr') && !tty,
    tty,
  };
  if (!streams.stdin && !streams.stdout && !streams.stderr) {
    throw badRequest('you must specify at least 1 of stdin, stdout, stderr');
  }
  return streams;
}

function runningContainer(pod: Readonly<Pod>, query: URLSearchParams, action: string): string {
  const phase = pod.status?.phase;
  if (phase === 'Succeeded' || phase === 'Failed') {
    throw badRequest(`cannot ${action} a container in a completed pod; current phase is ${phase}`);
  }
  return containerName(pod, query.get('container') ?? '');
}

/** The Status that reports a command's exit code to the client. */
export function exitStatus(exited: Result<number>): Partial<Status> {
  if (exited.ok && exited.value === 0) return { metadata: {}, status: 'Success' };
  if (exited.ok) {
    return {
      metadata: {},
      status: 'Failure',
      message: `command terminated with non-zero exit code: exit status ${exited.value}`,
      reason: 'NonZeroExitCode',
      details: { causes: [{ reason: 'ExitCode', message: String(exited.value) }] },
    };
  }
  return {
    metadata: {},
    status: 'Failure',
    message: exited.error.message,
    reason: 'InternalError',
    details: { causes: [{ message: exited.error.message }] },
    code: 500,
  };
}

/** Reports the exit in the protocol's format. Versions before v4 expect plain text, where no text means success. */
export function exitMessage(exited: Result<number>, protocol: string): string {
  const status = exitStatus(exited);
  if (/^v[45]\./.test(protocol)) return JSON.stringify(status);
  return status.status === 'Success' ? '' : (status.message ?? '');
}
