// Runs the credential programs that a kubeconfig names under `exec`.

import { spawn } from 'node:child_process';
import { isDeepStrictEqual } from 'node:util';
import { parseJson } from '../../../runtime/index.ts';
import { refused } from '../../shell/failure.ts';
import type { CredentialProgram, PeerAccess } from './kubeconfig-file.ts';
import type { Terminal } from '../../shell/terminal.ts';

interface Answer {
  readonly kind?: string;
  readonly status?: {
    readonly token?: string;
    readonly clientCertificateData?: string;
    readonly clientKeyData?: string;
    readonly expirationTimestamp?: string;
  };
}

/** The credential program's environment, and whether the program can prompt the user. */
type Surroundings = Pick<Terminal, 'environment' | 'directory' | 'isInteractive' | 'interrupted'>;

type Credentials = Pick<PeerAccess, 'token' | 'certificate' | 'key'> & {
  readonly expiresAtMs?: number;
};

const RESPONSE_LIMIT_BYTES = 1024 * 1024;
/** A token is renewed this long before it expires. */
const RENEWAL_MARGIN_MS = 60_000;
const RENEWAL_RETRY_MS = 10_000;
const TIMER_LIMIT_MS = 2 ** 31 - 1;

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
): Promise<Credentials> {
  const text = await run(program, terminal);
  // Invalid JSON is reported below, together with JSON of another kind.
  const credential = (parseJson(text) ?? {}) as Answer;
  const { token, clientCertificateData, clientKeyData, expirationTimestamp } =
    credential.status ?? {};
  if (token === undefined && clientCertificateData === undefined) {
    throw refused(`${program.command} returned no credentials: it must print an ExecCredential.`);
  }
  return {
    ...(token === undefined ? {} : { token }),
    ...(clientCertificateData === undefined ? {} : { certificate: clientCertificateData }),
    ...(clientKeyData === undefined ? {} : { key: clientKeyData }),
    ...(expirationTimestamp === undefined ? {} : { expiresAtMs: Date.parse(expirationTimestamp) }),
  };
}

/**
 * Runs the program again before its token expires, since a build can outlast an ID token. After a failure the old token
 * stays, and the peer reports its expiry.
 */
function keepRenewed(
  program: CredentialProgram,
  terminal: Surroundings,
  first: Credentials,
): () => string {
  let current = first;
  const renew = async (): Promise<void> => {
    const unattended = { ...terminal, isInteractive: false };
    const next = await credentialsOf(program, unattended).catch(() => undefined);
    if (next?.token !== undefined) current = next;
    schedule();
  };
  const schedule = (): void => {
    const leftMs = (current.expiresAtMs ?? NaN) - Date.now();
    if (!(leftMs > 0) || terminal.interrupted.aborted) return;
    const delayMs = Math.max(
      leftMs - RENEWAL_MARGIN_MS,
      Math.min(RENEWAL_RETRY_MS, leftMs / 2 + 100),
    );
    setTimeout(() => void renew(), Math.min(delayMs, TIMER_LIMIT_MS)).unref();
  };
  schedule();
  return () => current.token!;
}

/** Adds the credentials from the first peer's program. Peers that need another program are left out. */
export async function withCredentials(
  peers: readonly PeerAccess[],
  terminal: Surroundings,
): Promise<readonly PeerAccess[]> {
  const program = peers[0]?.program;
  const first = program === undefined ? {} : await credentialsOf(program, terminal);
  const { expiresAtMs, ...given } = first;
  const isRenewed = given.token !== undefined && expiresAtMs !== undefined;
  const credentials = {
    ...given,
    ...(isRenewed && { currentToken: keepRenewed(program!, terminal, first) }),
  };
  return peers.flatMap(({ program: own, ...peer }) => {
    if (own === undefined) return [peer];
    return isDeepStrictEqual(own, program) ? [{ ...peer, ...credentials }] : [];
  });
}
