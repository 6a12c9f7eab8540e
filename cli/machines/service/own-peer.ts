// The requests that `skein install` sends to this machine's own peer, regardless of KUBECONFIG.

import { join } from 'node:path';
import { asFailure, unlessUnavailable } from '../../shell/failure.ts';
import { openSession, type Session } from '../../client/session.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { probeText, requestProbe } from '../../health/doctor-probe.ts';
import { checkFormatLevel } from '../upgrade-needs.ts';
import type { NewTokenStatus } from '../../../actors/index.ts';

/** The join token is short-lived, because it is printed unasked and may end up in a log. */
/** With the first machine, these make a zone that survives the loss of one. */
const FURTHER_MACHINES = 2;
const READY_TIMEOUT_MS = 5_000;

export async function withOwnPeer<T>(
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
  withOwnPeer(dataDirectory, terminal, async ({ client: { api } }) => {
    const lists = [
      { collection: api.peers, own: 1, reason: 'it has other peers' },
      { collection: api.zones, own: 1, reason: 'it is federated with other zones' },
      { collection: api.pods(''), own: 0, reason: 'it has pods' },
      { collection: api.persistentVolumes, own: 0, reason: 'it has volumes' },
    ];
    for (const { collection, own, reason } of lists) {
      if ((await collection.list()).length > own) return reason;
    }
    return undefined;
  }).catch((error: unknown) => `its contents cannot be checked (${asFailure(error).message})`);

/**
 * Throws if the peer's zone is too old for this release. A peer that does not respond, or whose kubeconfig may not read
 * the level, is checked when it starts.
 */
export async function checkOwnLevel(dataDirectory: string, terminal: Terminal): Promise<void> {
  if (!(await isReady(dataDirectory, terminal))) return;
  await withOwnPeer(dataDirectory, terminal, ({ client }) =>
    unlessUnavailable(checkFormatLevel(client, 'This zone')),
  );
}

/** Whether the peer serves its API, and its zone has a leader. */
export const isReady = (dataDirectory: string, terminal: Terminal): Promise<boolean> =>
  withOwnPeer(dataDirectory, terminal, async ({ client }) => {
    const deadline = new AbortController();
    const timer = client.clock.setTimer(READY_TIMEOUT_MS, () => deadline.abort());
    const response = await client
      .answer({ path: '/readyz', timeoutMs: READY_TIMEOUT_MS }, deadline.signal)
      .finally(() => timer.cancel());
    return response.resume().statusCode === 200;
  }).catch(() => false);

export const createJoinToken = (dataDirectory: string, terminal: Terminal): Promise<string> =>
  withOwnPeer(dataDirectory, terminal, async ({ client }) => {
    const spec = { admin: true, uses: FURTHER_MACHINES };
    const { status } = await client.api.joinTokens.create<{ readonly status: NewTokenStatus }>({
      spec,
    });
    return status.token;
  });

/** Runs `skein doctor --probe` for one node, which prints its result. A failure does not undo the installation. */
export async function probeNode(
  node: string,
  dataDirectory: string,
  terminal: Terminal,
): Promise<void> {
  const probe = await withOwnPeer(dataDirectory, terminal, ({ client }) =>
    requestProbe(client, node, terminal.interrupted),
  ).catch((error: unknown) =>
    terminal.out(`The probe could not run: ${asFailure(error).message}\n`),
  );
  if (probe === undefined) return;
  terminal.out(probeText(probe));
  if (!probe.status.passed) {
    terminal.out(
      'This machine does not fully work yet. Fix the faults above, then run `skein doctor --probe`.\n',
    );
  }
}
