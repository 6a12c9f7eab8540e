// Runs scripts as root on a machine, through the system's `ssh`. The user's configuration, agent and known hosts apply.

import { spawn } from 'node:child_process';
import { lookup } from 'node:dns/promises';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { connect as connectTcp } from 'node:net';
import { resolve as resolvePath } from 'node:path';
import { createInterface } from 'node:readline';
import { pipeline } from 'node:stream';
import type { HostPort } from '../../mesh/index.ts';
import { portsOf, type CommandPorts } from '../client/command-ports.ts';
import { askHidden } from '../shell/confirmation.ts';
import { refused, unreachablePeer, wrongUsage } from '../shell/failure.ts';
import type { Terminal } from '../shell/terminal.ts';
import { assertNotWindows } from '../shell/windows.ts';

/** The exit code with which `ssh` reports an error of its own. */
const SSH_FAILED = 255;
/** sudo and non-login shells may lack some of these. */
const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
const ERROR_LINES = 6;
const PART_BYTES = 1 << 20;
/** Also for the connections that machines try to each other. */
export const REACH_TIMEOUT_MS = 4_000;

export interface RunOptions {
  /** Unlike an argument, it is hidden from other users. */
  readonly input?: string | Buffer;
  /** Gets each line of the standard output as it arrives. */
  readonly onLine?: (line: string) => void;
  /** Gets the number of bytes of the input that have been sent so far. */
  readonly onSent?: (bytes: number) => void;
}

export interface Remote {
  /** As the user wrote it. */
  readonly destination: string;
  /** The file of `-i`, as the user wrote it. */
  readonly keyFile?: string | undefined;
  /** The address that `ssh` connects to; undefined if it goes through another host. */
  readonly reachedAt: string | undefined;
  /** The machine's own address on that connection. */
  readonly localAddress: string;
  /** Resolves with the standard output. Throws the end of the error output if the script fails. */
  readonly run: (script: string, options?: RunOptions) => Promise<string>;
}

export interface Connections {
  /** Call it for one machine at a time if a person may have to answer prompts. */
  readonly connect: (destination: string) => Promise<Remote>;
  /** Whether this computer gets a TCP connection, whose first bytes are the greeting if one is given. */
  readonly reaches: (address: HostPort, greeting?: string) => Promise<boolean>;
  readonly close: () => Promise<void>;
}

export interface SshPorts extends CommandPorts {
  /** Default: the system's `ssh`. */
  readonly openConnections?: (terminal: Terminal, keyFile?: string) => Connections;
}

/** The connections are open while `work` runs. */
export async function withConnections<T>(
  terminal: Terminal,
  work: (connections: Connections) => Promise<T>,
  keyFile?: string,
): Promise<T> {
  const { openConnections = openSshConnections }: SshPorts = portsOf(terminal);
  const connections = openConnections(terminal, keyFile);
  try {
    return await work(connections);
  } finally {
    await connections.close();
  }
}

export const quote = (word: string): string =>
  /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'"'"'`)}'`;

/** A destination that begins with a dash would be an option of `ssh`. */
export function checkDestinations(destinations: readonly string[]): void {
  if (destinations.length === 0) throw wrongUsage('Name a machine as for ssh, such as root@m1.');
  const wrong = destinations.find(
    (one, at) => !/^[^\s-]\S*$/.test(one) || destinations.indexOf(one) < at,
  );
  if (wrong !== undefined)
    throw wrongUsage(`${JSON.stringify(wrong)} is repeated, or is not [USER@]HOST.`);
}

interface Exit {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

function* partsOf(input: Buffer, onSent: RunOptions['onSent']): Generator<Buffer> {
  for (let start = 0; start < input.length; start += PART_BYTES) {
    onSent?.(start);
    yield input.subarray(start, start + PART_BYTES);
  }
}

function ssh(
  args: readonly string[],
  terminal: Terminal,
  { input = '', onLine, onSent }: RunOptions = {},
): Promise<Exit> {
  return new Promise((resolve, reject) => {
    // Prompts for passwords and host keys use the controlling terminal, not these pipes.
    const child = spawn('ssh', args, { env: terminal.environment, signal: terminal.interrupted });
    const texts = { stdout: '', stderr: '' };
    child.stderr.setEncoding('utf8').on('data', (text: string) => (texts.stderr += text));
    createInterface({ input: child.stdout }).on('line', (line) => {
      texts.stdout += `${line}\n`;
      onLine?.(line);
    });
    // A script that fails early does not read its input, and its exit code says why.
    pipeline(partsOf(Buffer.from(input), onSent), child.stdin, () => undefined);
    child.on('error', (error: NodeJS.ErrnoException) =>
      reject(
        error.code === 'ENOENT'
          ? refused('There is no program `ssh`: install the client of OpenSSH.')
          : error,
      ),
    );
    child.on('close', (code) => resolve({ ...texts, code: code ?? SSH_FAILED }));
  });
}

function outputOf({ code, stdout, stderr }: Exit): string {
  if (code === 0) return stdout;
  const said = stderr
    .trim()
    .split(/\r?\n/)
    .slice(-ERROR_LINES)
    .join('\n')
    .replace(/^skein: /m, '');
  throw code === SSH_FAILED
    ? unreachablePeer(said || 'The connection was lost.')
    : refused(said || `A command exited with ${code}.`);
}

/** What the login says when it fails. An image that disables root names the right user on the standard output. */
export function loginFailure(destination: string, { code, stdout, stderr }: Exit): Exit {
  const host = destination.replace(/^.*@/, '');
  const [, user] = /login as the user "([\w.-]+)"/.exec(stdout) ?? [];
  if (user !== undefined)
    return {
      code,
      stdout,
      stderr: `This machine accepts the user ${user}: name it as ${user}@${host}.`,
    };
  const advice = stderr.includes('Permission denied')
    ? "The user or the key is not accepted. Name the user of the machine's image, as in ubuntu@HOST, and its private key with -i FILE."
    : '';
  return {
    code,
    stdout,
    stderr: [stdout, stderr, advice]
      .map((text) => text.trim())
      .filter(Boolean)
      .join('\n'),
  };
}

const reaches: Connections['reaches'] = (address, greeting) =>
  new Promise((resolve) => {
    const socket = connectTcp({ ...address, timeout: REACH_TIMEOUT_MS });
    const end = (isReached: boolean): void => {
      socket.destroy();
      resolve(isReached);
    };
    if (greeting === undefined) socket.on('connect', () => end(true));
    socket.on('data', (bytes) => end(String(bytes).trim() === greeting));
    for (const event of ['timeout', 'error', 'end']) socket.on(event, () => end(false));
  });

function keyOptions({ directory }: Terminal, keyFile: string | undefined): readonly string[] {
  if (keyFile === undefined) return [];
  const path = resolvePath(directory, keyFile);
  if (!existsSync(path)) throw refused(`The key file ${path} does not exist.`);
  // sshd ends the connection after six keys, which an agent may have.
  return ['-i', path, '-o', 'IdentitiesOnly=yes'];
}

function openSshConnections(terminal: Terminal, keyFile?: string): Connections {
  assertNotWindows('Reaching machines over SSH');
  const key = keyOptions(terminal, keyFile);
  // The path of a socket may have about 100 characters, and the temporary directory of macOS takes half of that.
  const sockets = mkdtempSync('/tmp/skein-ssh-');
  const options = [
    'ControlMaster=auto',
    `ControlPath=${sockets}/%C`,
    'ControlPersist=600',
    'ServerAliveInterval=15',
    'RemoteCommand=none',
    'ClearAllForwardings=yes',
  ].flatMap((option) => ['-o', option]);
  const connected: string[] = [];
  /** Machines often share a password, so the last one is tried first. */
  let password: string | undefined;

  const connect = async (destination: string): Promise<Remote> => {
    const send = (command: string, more?: RunOptions): Promise<Exit> =>
      ssh([...options, ...key, '-T', '--', destination, command], terminal, more);
    const settings = outputOf(await ssh(['-G', '--', destination], terminal));
    // The login shell may be any, and its start-up files may print.
    const exit = await send(`sh -c 'echo "skein-login $(id -u) $SSH_CONNECTION"'`);
    connected.push(destination);
    const login = outputOf(exit.code === 0 ? exit : loginFailure(destination, exit));
    const [, uid, localAddress = ''] = /^skein-login (\d+) (?:\S+ \S+ (\S+))?/m.exec(login) ?? [];
    if (uid === undefined) throw refused(`The login ran no command, but printed: ${login.trim()}`);
    const sudo = uid === '0' ? { words: '', input: '' } : await sudoOn(destination, send);
    const isProxied = /^proxy(jump|command) (?!none$)/m.test(settings);
    const host = isProxied ? undefined : /^hostname (\S+)$/m.exec(settings)?.[1];
    const family = localAddress.includes(':') ? 6 : 4;
    const found =
      host === undefined ? undefined : await lookup(host, { family }).catch(() => undefined);
    return {
      destination,
      keyFile,
      reachedAt: found?.address,
      localAddress,
      run: async (script, { input = '', ...rest } = {}) => {
        const command = `${sudo.words}sh -ec ${quote(`export PATH=${PATH}; cd /; ${script}`)}`;
        return outputOf(
          await send(command, {
            ...rest,
            input: Buffer.concat([Buffer.from(sudo.input), Buffer.from(input)]),
          }),
        );
      },
    };
  };

  /** With -k, sudo reads the password each time, so it never reaches the script. */
  async function sudoOn(
    destination: string,
    send: (command: string, more?: RunOptions) => Promise<Exit>,
  ): Promise<{ readonly words: string; readonly input: string }> {
    const plain = await send('sudo -k -n true');
    if (plain.code === 0) return { words: 'sudo -n ', input: '' };
    const words = `sudo -k -S -p '' `;
    const works = async (): Promise<boolean> =>
      password !== undefined && (await send(`${words}true`, { input: `${password}\n` })).code === 0;
    const asksPassword = plain.code === 1 && terminal.isInteractive;
    if (asksPassword && !(await works()))
      password = await askHidden(terminal, `Password for sudo on ${destination}: `);
    if (asksPassword && (await works())) return { words, input: `${password}\n` };
    const why = asksPassword ? 'it refuses the password' : plain.stderr.trim();
    throw refused(
      `The user is not root, and sudo does not work (${why}). Log in as root, or allow sudo without a password.`,
    );
  }

  return {
    connect,
    reaches,
    close: async () => {
      const quiet = { ...terminal, interrupted: new AbortController().signal };
      await Promise.allSettled(
        connected.map((one) => ssh([...options, '-O', 'exit', '--', one], quiet)),
      );
      rmSync(sockets, { recursive: true, force: true });
    },
  };
}
