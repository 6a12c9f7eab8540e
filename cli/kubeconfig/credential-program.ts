// Runs the credential programs that a kubeconfig names under `exec`.

import { spawn } from 'node:child_process';
import { isDeepStrictEqual } from 'node:util';
import { refused } from '../shell/failure.ts';
import type { CredentialProgram, PeerAccess } from './kubeconfig-file.ts';
import type { Terminal } from '../shell/terminal.ts';

interface Answer {
  readonly kind?: string;
  readonly status?: {
    readonly token?: string;
    readonly clientCertificateData?: string;
    readonly clientKeyData?: string;
  };
}

/** The credential program's environment, and whether the program can prompt the user. */
type Surroundings = Pick<Terminal, 'environment' | 'directory' | 'isInteractive' | 'interrupted'>;

const RESPONSE_LIMIT_BYTES = 1024 * 1024;

/** Resolves with the program's output. The program may ask the user, so it shares standard input and standard error. */
function run(program: CredentialProgram, terminal: Surroundings): Promise<string> {
  const { command, args, environment, apiVersion, installHint } = program;
  const info = {
    apiVersion,
    kind: 'ExecCredential',
    spec: { interactive: terminal.isInteractive },
  };
  const child = spawn(command, args, {
    cwd: terminal.directory,
    env: {
      ...terminal.environment,
      ...environment,
      KUBERNETES_EXEC_INFO: JSON.stringify(info),
    },
    stdio: [terminal.isInteractive ? 'inherit' : 'ignore', 'pipe', 'inherit'],
    signal: terminal.interrupted,
  });
  return new Promise((resolve, reject) => {
    const fail = (why: string): void => {
      const hint = installHint === '' ? '' : ` ${installHint}`;
      reject(refused(`The kubeconfig's credential program ${command} ${why}.${hint}`));
    };
    let text = '';
    child.stdout.setEncoding('utf8').on('data', (more: string) => {
      text += more;
      if (text.length > RESPONSE_LIMIT_BYTES) child.kill();
    });
    child.on('error', (error: NodeJS.ErrnoException) =>
      fail(error.code === 'ENOENT' ? 'is not installed here' : `did not run: ${error.message}`),
    );
    child.on('close', (code) => {
      if (code === 0) resolve(text);
      else fail(`exited with ${code === null ? 'a signal' : `code ${code}`}`);
    });
  });
}

async function credentialsOf(
  program: CredentialProgram,
  terminal: Surroundings,
): Promise<Pick<PeerAccess, 'token' | 'certificate' | 'key'>> {
  const text = await run(program, terminal);
  let credential: Answer = {};
  try {
    credential = JSON.parse(text) as Answer;
  } catch {
    // Invalid JSON is reported below, together with JSON of another kind.
  }
  const { token, clientCertificateData, clientKeyData } = credential.status ?? {};
  if (token === undefined && clientCertificateData === undefined) {
    throw refused(`${program.command} returned no credentials: it must print an ExecCredential.`);
  }
  return {
    ...(token === undefined ? {} : { token }),
    ...(clientCertificateData === undefined ? {} : { certificate: clientCertificateData }),
    ...(clientKeyData === undefined ? {} : { key: clientKeyData }),
  };
}

/** Adds the credentials from the first peer's program. Peers that need another program are left out. */
export async function withCredentials(
  peers: readonly PeerAccess[],
  terminal: Surroundings,
): Promise<readonly PeerAccess[]> {
  const program = peers[0]?.program;
  const credentials = program === undefined ? {} : await credentialsOf(program, terminal);
  return peers.flatMap(({ program: own, ...peer }) => {
    if (own === undefined) return [peer];
    return isDeepStrictEqual(own, program) ? [{ ...peer, ...credentials }] : [];
  });
}
