// The protocol between a peer and a pod's keeper: one JSON document per line over a unix socket.

import type { LogInbox } from '../../../objects/logs/log-inbox.ts';
import type { ContainerResources } from '../driver/container-config.ts';
import type { ContainerExit } from '../driver/container-driver.ts';
import type { GracefulStop } from '../driver/graceful-stop.ts';

/** The version of this protocol and of the files below. A keeper may be older than its peer after an upgrade. */
export const KEEPER_VERSION = 1;

/** The longest line; a longer one closes the connection. */
export const KEEPER_LINE_BYTES = 1024 * 1024;

/** Distinguishes a process from a later one with the same pid. */
export interface ProcessIdentity {
  readonly pid: number;
  /** The process's start time in an OS-specific unit; only compare it for equality. */
  readonly startTime: string;
  readonly bootId: string;
}

/** The file `keeper.json` of a pod: everything that its keeper needs. The peer writes it before it starts the keeper. */
export interface KeeperConfig {
  readonly version: number;
  readonly podUid: string;
  readonly logFileBytes: number;
  readonly logFiles: number;
  /** Where rotated log files are moved. Absent if they are deleted instead. */
  readonly logInbox?: LogInbox;
  /** Undefined to run as the keeper's user. */
  readonly user?: { readonly uid: number; readonly gid: number };
}

export interface ProcessRights {
  /** Absent to run as the pod's user. */
  readonly user?: { readonly uid: number; readonly gid: number };
  readonly groups?: readonly number[];
  /** Whether `no_new_privs` is set, so that setuid programs gain no rights. */
  readonly hasNoNewPrivileges: boolean;
}

/** The file `config.json` of an instance: what to start. The peer writes it. */
export interface ProcessConfig {
  readonly rights?: ProcessRights;
  /** The container's cgroup and its limits; absent when the machine does not allow creating cgroups. */
  readonly group?: { readonly path: string; readonly resources: ContainerResources };
  /** If the machine does not permit a value this low, the container inherits the keeper's OOM score adjustment. */
  readonly oomScoreAdjust?: number;
  readonly command: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly workingDirectory: string;
  /** The absolute path of the newest log file. */
  readonly logPath: string;
  /** As in the pod's spec. */
  readonly stdin?: boolean;
  readonly stdinOnce?: boolean;
  readonly tty?: boolean;
  /** Default SIGTERM. */
  readonly stopSignal?: NodeJS.Signals;
}

/** The file `started.json` of an instance: its first process, which leads a session and a process group. */
export interface StartRecord {
  readonly process: ProcessIdentity;
  readonly startedAtMs: number;
}

/** The state of an instance, which is identified by the name of its directory. */
export interface InstanceStatus {
  readonly instance: string;
  readonly state: 'running' | 'exited';
  readonly startedAtMs: number;
  readonly exit?: ContainerExit;
}

export type KeeperRequest =
  | {
      readonly id: number;
      readonly type: 'start';
      readonly instance: string;
      /** The pod's deadline, if it has one. After the deadline, the start is refused. */
      readonly deadlineAtMs?: number;
      readonly graceful?: GracefulStop | undefined;
    }
  | {
      readonly id: number;
      readonly type: 'stop';
      readonly instance: string;
      readonly graceMs: number;
    }
  | { readonly id: number; readonly type: 'list' }
  /**
   * Sets the deadline, on a clock that keeps counting during suspend (see deadline.ts); undefined removes the deadline.
   */
  | {
      readonly id: number;
      readonly type: 'deadline';
      readonly atMs?: number;
      /** A keeper of release 0.2.0 ignores this field. */
      readonly graceful?: GracefulStop | undefined;
    }
  /** Kills all containers and ends the keeper. */
  | { readonly id: number; readonly type: 'end' }
  /**
   * After this request, the connection carries the streams of one instance: `output` messages to the peer, and
   * `AttachedInput` messages from the peer.
   */
  | {
      readonly id: number;
      readonly type: 'attach';
      readonly instance: string;
      readonly stdin: boolean;
    };

/** Messages from an attached peer. Bytes are in base64. */
export type AttachedInput =
  | { readonly type: 'input'; readonly data: string }
  | { readonly type: 'input-end' }
  | { readonly type: 'resize'; readonly columns: number; readonly rows: number };

/** The most bytes of one `input` or `output`, before encoding. */
export const ATTACHED_BYTES = 64 * 1024;

/** A request without its id. */
export type KeeperCommand = KeeperRequest extends infer R
  ? R extends KeeperRequest
    ? Omit<R, 'id'>
    : never
  : never;

export type KeeperReply =
  | { readonly type: 'done'; readonly id: number; readonly instances: readonly InstanceStatus[] }
  | { readonly type: 'refused'; readonly id: number; readonly message: string }
  | { readonly type: 'output'; readonly stream: 'stdout' | 'stderr'; readonly data: string }
  /** The attached instance has ended, and all of its output was sent. */
  | { readonly type: 'output-end' }
  /** Sent without a request when an instance has started or exited. */
  | { readonly type: 'changed'; readonly status: InstanceStatus };

/** Splits text into lines; throws when one is too long. */
export function createLineReader(line: (text: string) => void): (chunk: string) => void {
  let held = '';
  return (chunk) => {
    held += chunk;
    let from = 0;
    for (let at = held.indexOf('\n'); at !== -1; at = held.indexOf('\n', from)) {
      line(held.slice(from, at));
      from = at + 1;
    }
    held = held.slice(from);
    if (held.length > KEEPER_LINE_BYTES) throw new Error(`line over ${KEEPER_LINE_BYTES} bytes`);
  };
}
