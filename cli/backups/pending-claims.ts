// Loads the images and fills the claims that wait for their data after `--restore` bootstrapped a lost cluster again.

import { asFailure, EXIT, refused } from '../shell/failure.ts';
import { imagesIn, loadImages } from './backup-images.ts';
import { fillClaim, releaseClaim } from './claim-filling.ts';
import { claimFileOf, copyOf, restoreArgumentsOf, type Backup } from './opened-backup.ts';
import { podsWith } from '../storage/claim-holder.ts';
import { isPodActive, podProblem, type NamedClaim } from '../storage/claim-pods.ts';
import type { OperationContext } from '../client/session.ts';
import { isRestorePending, type Stored } from '../../actors/index.ts';
import { waitFor } from '../client/waiting.ts';

/** How long controllers have to create a claim's pod, and the scheduler to bind the pod. */
const POD_TIMEOUT_MS = 5_000;
/** A StatefulSet creates each pod only when the previous one is ready. */
const ORDERED_POD_TIMEOUT_MS = 30_000;

/** Returns the exit code. A claim that fails keeps waiting, and does not block the other claims. */
export async function fillPendingClaims(
  context: OperationContext,
  backup: Backup,
): Promise<number> {
  const { client, terminal } = context;
  const hasImages = await loadImages(context, backup, imagesIn(backup), false);
  const claims = await client.api.persistentVolumeClaims('').list();
  const pending = claims.filter(isRestorePending);
  if (pending.length === 0) terminal.out('No claim is waiting for its data.\n');
  let exitCode: number = hasImages ? EXIT.done : EXIT.refused;
  for (const { metadata, spec } of pending) {
    const { namespace, name } = metadata;
    const claim = { namespace, name, volumeName: spec?.volumeName };
    try {
      if (copyOf(backup, claim) === undefined)
        throw refused(`there is no file ${claimFileOf(backup, claim).path}`);
      await awaitPlacement(context, claim);
      const createdAt = await fillClaim(context, backup, claim);
      await releaseClaim(context, claim);
      terminal.out(`Claim ${namespace}/${name} has its data as of ${createdAt}.\n`);
    } catch (error) {
      if (terminal.interrupted.aborted) throw error;
      exitCode = EXIT.refused;
      terminal.err(`Claim ${namespace}/${name} is still waiting: ${asFailure(error).message}\n`);
    }
  }
  if (exitCode !== EXIT.done) {
    terminal.err(`Fix that, then run: skein restore ${restoreArgumentsOf(backup)} --volumes\n`);
  }
  return exitCode;
}

/**
 * The claim's own pod should determine the new volume's node, because only that pod has the application's constraints.
 */
async function awaitPlacement(
  { client, terminal }: OperationContext,
  claim: NamedClaim,
): Promise<void> {
  const readUsers = async () => (await podsWith(client, claim)).filter(isPodActive);
  const isPlaced = (pods: readonly Stored<'Pod'>[]): boolean =>
    pods.some(({ spec }) => spec?.nodeName !== undefined);
  const users = await waitFor(client, terminal.interrupted, readUsers, {
    until: isPlaced,
    timeoutMs: /-\d+$/.test(claim.name) ? ORDERED_POD_TIMEOUT_MS : POD_TIMEOUT_MS,
  });
  const [user] = users;
  if (user === undefined || isPlaced(users)) return;
  throw refused(`pod ${user.metadata.name} has no node: ${podProblem(user) ?? 'add a machine'}`);
}
