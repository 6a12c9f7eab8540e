// The requests that `skein install` sends to this machine's own peer, regardless of KUBECONFIG.

import { join } from 'node:path';
import type { Invocation } from '../../shell/command.ts';
import { asFailure } from '../../shell/failure.ts';
import { openSession, type Session } from '../../client/session.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { fillPendingClaims } from '../../storage/pending-claims.ts';
import type { ApiList } from '../../client/watch.ts';
import { probeText, requestProbe } from '../../health/doctor-probe.ts';

/** The join token is short-lived, because it is printed unasked and may end up in a log. */
const TOKEN_TTL_SECONDS = 3_600;
const READY_TIMEOUT_MS = 5_000;

async function withSession<T>(
  dataDirectory: string,
  terminal: Terminal,
  use: (session: Session) => Promise<T>,
): Promise<T> {
  const kubeconfig = join(dataDirectory, 'kubeconfig');
  const text = (name: string): string | undefined =>
    name === 'kubeconfig' ? kubeconfig : undefined;
  const session = await openSession({ text }, terminal);
  try {
    return await use(session);
  } finally {
    session.close();
  }
}

/** Why the peer's cluster must not be given up; undefined if it has no other peer or zone, no pod and no claim. */
export const whyInUse = (dataDirectory: string, terminal: Terminal): Promise<string | undefined> =>
  withSession(dataDirectory, terminal, async ({ client }) => {
    const lists = [
      { path: '/apis/skein.dev/v1/peers', own: 1, reason: 'it has other peers' },
      { path: '/apis/skein.dev/v1/zones', own: 1, reason: 'it is federated with other zones' },
      { path: '/api/v1/pods', own: 0, reason: 'it has pods' },
      { path: '/api/v1/persistentvolumes', own: 0, reason: 'it has volumes' },
    ];
    for (const { path, own, reason } of lists) {
      if ((await client.json<ApiList>({ path })).items.length > own) return reason;
    }
    return undefined;
  }).catch((error: unknown) => `its contents cannot be checked (${asFailure(error).message})`);

/** Whether the peer serves its API, and its zone has a leader. */
export const isReady = (dataDirectory: string, terminal: Terminal): Promise<boolean> =>
  withSession(dataDirectory, terminal, async ({ client }) => {
    const response = await client.answer(
      { path: '/readyz', timeoutMs: READY_TIMEOUT_MS },
      AbortSignal.timeout(READY_TIMEOUT_MS),
    );
    return response.resume().statusCode === 200;
  }).catch(() => false);

export const createJoinToken = (dataDirectory: string, terminal: Terminal): Promise<string> =>
  withSession(dataDirectory, terminal, async ({ client }) => {
    const spec = { admin: true, ttlSeconds: TOKEN_TTL_SECONDS };
    const { status } = await client.json<{ readonly status: { readonly token: string } }>({
      method: 'POST',
      path: '/apis/skein.dev/v1/jointokens',
      body: { apiVersion: 'skein.dev/v1', kind: 'JoinToken', spec },
    });
    return status.token;
  });

/** Runs `skein doctor --probe` for one node, which prints its result. A failure does not undo the installation. */
export async function probeNode(
  node: string,
  dataDirectory: string,
  invocation: Invocation,
): Promise<void> {
  const { terminal } = invocation;
  const probe = await withSession(dataDirectory, terminal, ({ client }) =>
    requestProbe(client, node, terminal.interrupted),
  ).catch(
    (error: unknown) => void terminal.out(`The probe could not run: ${asFailure(error).message}\n`),
  );
  if (probe === undefined) return;
  terminal.out(probeText(probe));
  if (!probe.status.passed) {
    terminal.out(
      'This machine does not fully work yet. Fix the faults above, then run `skein doctor --probe`.\n',
    );
  }
}

/**
 * Restores the data of a restored cluster's claims. A claim that cannot be filled yet is reported, and keeps waiting.
 */
export const fillClaims = (
  { file, passphrase }: { readonly file: string; readonly passphrase: string },
  dataDirectory: string,
  invocation: Invocation,
): Promise<number> =>
  withSession(dataDirectory, invocation.terminal, (session) =>
    fillPendingClaims({ client: session.client, terminal: invocation.terminal }, file, passphrase),
  );
