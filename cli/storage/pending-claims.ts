// Fills the claims that wait for their data after `--restore` bootstrapped a lost cluster again.

import { setTimeout as delay } from 'node:timers/promises';
import type { Invocation } from '../shell/command.ts';
import { asFailure, EXIT, refused } from '../shell/failure.ts';
import type { ApiList, ApiObject } from '../client/watch.ts';
import { fileOf, fillClaim, hasData } from './claim-data.ts';
import { podsWith, POLL_INTERVAL_MS } from './claim-holder.ts';
import { isPodActive, podProblem, type HeldClaim } from './claim-pods.ts';

/** How long controllers have to create a claim's pod, and the scheduler to bind the pod. */
const POD_TIMEOUT_MS = 5_000;
/** A StatefulSet creates each pod only when the previous one is ready. */
const ORDERED_POD_TIMEOUT_MS = 30_000;

/** Returns the exit code. A claim that fails keeps waiting, and does not block the other claims. */
export async function fillPendingClaims(
  invocation: Invocation,
  backup: string,
  passphrase: string,
): Promise<number> {
  const { session, terminal } = invocation;
  const { client } = await session();
  const { isRestorePending } = await import('../../actors/index.ts');
  const { items } = await client.json<ApiList>({ path: '/api/v1/persistentvolumeclaims' });
  const pending = items.filter((claim) => isRestorePending(claim as object));
  if (pending.length === 0) terminal.out('No claim is waiting for its data.\n');
  let exitCode: number = EXIT.done;
  for (const { metadata, spec } of pending) {
    const { namespace = '', name = '' } = metadata ?? {};
    const claim = { namespace, name, volumeName: spec?.['volumeName'] as string | undefined };
    try {
      if (!hasData(backup, claim)) throw refused(`there is no file ${fileOf(backup, claim)}`);
      await awaitPlacement(invocation, claim);
      const createdAt = await fillClaim(invocation, backup, claim, passphrase);
      terminal.out(`Claim ${namespace}/${name} has its data as of ${createdAt}.\n`);
    } catch (error) {
      if (terminal.interrupted.aborted) throw error;
      exitCode = EXIT.refused;
      terminal.err(`Claim ${namespace}/${name} is still waiting: ${asFailure(error).message}\n`);
    }
  }
  if (exitCode !== EXIT.done) {
    terminal.err(`Fix that, then run: skein restore ${backup} --volumes\n`);
  }
  return exitCode;
}

/**
 * The claim's own pod should determine the new volume's node, because only that pod has the application's constraints.
 */
async function awaitPlacement(
  { session, terminal }: Invocation,
  claim: Pick<HeldClaim, 'namespace' | 'name'>,
): Promise<void> {
  const { client } = await session();
  const timeoutMs = /-\d+$/.test(claim.name) ? ORDERED_POD_TIMEOUT_MS : POD_TIMEOUT_MS;
  let users: readonly ApiObject[] = [];
  for (const deadlineMs = Date.now() + timeoutMs; Date.now() < deadlineMs;) {
    users = (await podsWith(client, claim)).filter(isPodActive);
    if (users.some(({ spec }) => spec?.['nodeName'] !== undefined)) return;
    await delay(POLL_INTERVAL_MS, undefined, { signal: terminal.interrupted });
  }
  const [user] = users;
  if (user === undefined) return;
  throw refused(`pod ${user.metadata?.name} has no node: ${podProblem(user) ?? 'add a machine'}`);
}
