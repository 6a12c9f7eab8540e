// The type of a command: its name, its flags and arguments, and its function.

import type { Arguments, FlagDefinitions } from './flags.ts';
import type { Session } from '../client/session.ts';
import type { OutputPolicy, Terminal } from './terminal.ts';

/** The arguments of a command's function. */
export interface Invocation {
  readonly command: Command;
  readonly args: Arguments;
  readonly terminal: Terminal;
  /** Finds the kubeconfig and the peer, when first called. `context` applies unless the command line names one. */
  readonly session: (context?: string) => Promise<Session>;
  /**
   * Prints why one object failed, so that the command can continue with the remaining objects. The first failure
   * decides the exit code. Throws if no peer can be reached.
   */
  readonly report: (error: unknown, about?: string) => void;
  /** Whether a failure was reported. */
  readonly hasFailed: () => boolean;
}

/** Works on one item after the other. Failures are reported, and the rest continues. */
export async function eachOf<T>(
  { report }: Invocation,
  all: readonly T[],
  work: (one: T) => Promise<void>,
  nameOf: (one: T) => string = () => '',
): Promise<void> {
  for (const one of all) {
    try {
      await work(one);
    } catch (error) {
      report(error, nameOf(one));
    }
  }
}

export interface Command {
  /** One or two words, such as `get` or `rollout status`. */
  readonly name: string;
  /** Other names of the command, such as `create ns`. */
  readonly aliases?: readonly string[];
  /** The line in the list of commands. */
  readonly summary: string;
  /** The arguments after the name, such as `KIND [NAME]`. */
  readonly usage: string;
  readonly flags: FlagDefinitions;
  /** Commands that ask a peer accept --peer, --kubeconfig and --context. */
  readonly asksPeer: boolean;
  readonly outputPolicy?: OutputPolicy;
  readonly examples?: readonly string[];
  /** Returns the exit code, or nothing for success. Throws failures. */
  readonly run: (invocation: Invocation) => Promise<number | void>;
}

/** The flags of every command that asks a peer. */
export const peerFlags: FlagDefinitions = {
  peer: { value: 'URL', help: 'ask this peer: HOST:PORT, https://HOST:PORT or its name' },
  kubeconfig: { value: 'FILE', help: 'the file that says where peers are and who you are' },
  context: { value: 'NAME', help: 'the context of that file' },
  zone: { value: 'ZONE', help: 'ask that zone, through this peer; commands that read take `all`' },
};

export const namespaceFlag: FlagDefinitions = {
  namespace: {
    short: 'n',
    value: 'NAME',
    help: 'the namespace (default: the context’s, or default)',
  },
};

/** For commands that cover all namespaces unless one is named. */
export const everyNamespaceFlags: FlagDefinitions = {
  namespace: { short: 'n', value: 'NAME', help: 'only this namespace' },
  'all-namespaces': { short: 'A', help: 'all namespaces (default)' },
};

const LIFETIME_NAMES = ['ttl', 'duration', 'for'] as const;

/** Commands differ in their name for a lifetime, so each accepts all of these names. */
export const lifetimeFlag = (
  name: (typeof LIFETIME_NAMES)[number],
  help: string,
): FlagDefinitions => ({
  [name]: { value: 'TIME', aliases: LIFETIME_NAMES.filter((other) => other !== name), help },
});

export const selectorFlag: FlagDefinitions = {
  selector: {
    short: 'l',
    value: 'SELECTOR',
    help: 'only objects with these labels: app=web,tier!=test',
  },
};
