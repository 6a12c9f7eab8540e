// The real API server over an in-memory store, on a loopback TLS socket, and a terminal to run commands against it.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { startHttpsServer } from '../../actors/api/http/https-server.ts';
import type { ExtraResources } from '../../actors/api/extra-resources.ts';
import type { PodStreams } from '../../actors/objects/containers/pod-streams.ts';
import type { LeafSource } from '../../actors/promql/leaf.ts';
import { kubeconfigText } from '../../cli/client/kubeconfig/kubeconfig-text.ts';
import { runProgram } from '../../cli/program.ts';
import type { Terminal } from '../../cli/shell/terminal.ts';
import { createSystemClock } from '../../runtime/index.ts';
import { createAuthority } from '../actors/api/certificates.ts';
import { createFixture, type Fixture } from '../actors/api/api-fixture.ts';
import type { MemoryStore } from '../actors/objects/memory-store.ts';
import { recordCommand } from '../command-coverage/command-log.ts';

export interface Ran {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

export interface ApiServer {
  readonly fixture: Fixture;
  readonly directory: string;
  readonly server: string;
  /** The certificate of its authority, in PEM. */
  readonly authority: string;
  /** `skein LINE` in the directory, which holds a kubeconfig. */
  readonly skein: (line: readonly string[], input?: string) => Promise<Ran>;
  readonly close: () => Promise<void>;
}

export interface Person {
  readonly directory?: string;
  readonly home?: string;
  readonly environment?: Readonly<Record<string, string>>;
  readonly input?: string;
  /** Whether the terminal is interactive. */
  readonly isInteractive?: boolean;
  readonly interrupted?: AbortSignal;
  /** Standard output cannot be written, as on a full disk. */
  readonly hasBrokenOutput?: boolean;
  /** Called with the output while the command runs. */
  readonly onOut?: (text: string) => void;
}

/** Runs one command line as that person and collects what it prints. */
export async function runAs(person: Person, line: readonly string[]): Promise<Ran> {
  const full = {
    transform: (_chunk: unknown, _encoding: unknown, done: (error: Error) => void) =>
      done(new Error('no space left')),
  };
  const out = new PassThrough(person.hasBrokenOutput === true ? full : {});
  const err = new PassThrough();
  const texts: [string, string] = ['', ''];
  out.on('data', (chunk: Buffer) => {
    texts[0] += chunk.toString();
    person.onOut?.(chunk.toString());
  });
  out.on('error', () => undefined);
  err.on('data', (chunk: Buffer) => (texts[1] += chunk.toString()));
  const input = new PassThrough();
  input.end(person.input ?? '');
  const terminal: Terminal = {
    out: (text) => void out.write(text),
    err: (text) => void err.write(text),
    input,
    outStream: out,
    errStream: err,
    environment: person.environment ?? {},
    directory: person.directory ?? '/nowhere',
    home: person.home ?? '/nowhere',
    isRoot: false,
    isInteractive: person.isInteractive ?? false,
    interrupted: person.interrupted ?? new AbortController().signal,
    setOutputPolicy: () => undefined,
  };
  const code = await runProgram(line, terminal);
  recordCommand(line, code);
  return { code, out: texts[0], err: texts[1] };
}

const GRACE_MS = 500;

/** One peer's API without the peer. */
export async function startApiServer(
  given: {
    readonly extras?: ExtraResources;
    readonly series?: LeafSource;
    readonly streams?: Partial<PodStreams>;
    readonly store?: MemoryStore;
    readonly noQuorum?: boolean;
  } = {},
): Promise<ApiServer> {
  const fixture = await createFixture(given);
  const authority = await createAuthority();
  const serving = await authority.issue('CN=peer-1', 'server', ['127.0.0.1']);
  const admin = await authority.issue('CN=admin,O=system:masters', 'client');
  const api = await startHttpsServer({
    host: '127.0.0.1',
    port: 0,
    tls: { ...serving, clientAuthority: authority.certificate },
    gateway: fixture.gateway,
    clock: createSystemClock(),
    log: fixture.log,
  });
  const server = `https://127.0.0.1:${api.port}`;
  const directory = mkdtempSync(join(tmpdir(), 'skein-cli-'));
  const own = {
    name: 'peer-1',
    server,
    authority: authority.certificate,
    certificate: admin.certificate,
    key: admin.key,
    skipVerification: false,
    namespace: 'default',
  };
  const kubeconfig = join(directory, 'kubeconfig');
  writeFileSync(kubeconfig, kubeconfigText(own, [own]));
  const environment = { SKEIN_KUBECONFIG: kubeconfig };
  return {
    fixture,
    directory,
    server,
    authority: authority.certificate,
    skein: (line, input = '') => runAs({ directory, environment, input }, line),
    close: async () => {
      await api.close(GRACE_MS);
      rmSync(directory, { recursive: true, force: true });
    },
  };
}
