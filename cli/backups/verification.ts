// Verifies the backup of a namespace: starts an isolated copy, checks it, records the result, and removes the copy.
//
// The copy is temporary, so the zone removes it after a command that was killed.

import {
  checkVolume,
  TEMPORARY_LABEL,
  VERIFICATION,
  verificationOf,
  type BackupVerification,
} from '../../actors/index.ts';
import { randomHex } from '../../runtime/index.ts';
import { runExec } from '../client/streams/exec-socket.ts';
import { pathTo } from '../client/streams/joined-terminal.ts';
import { asTemporary, whileRenewed } from '../client/temporary-objects.ts';
import { waitFor } from '../client/waiting.ts';
import { listLoadedImages, unloadImage } from '../images/image-upload.ts';
import { asFailure, refused } from '../shell/failure.ts';
import { isPodActive } from '../storage/claim-pods.ts';
import { undo, type StorageContext } from '../storage/storage-context.ts';
import { blobFileOf, hasImage, imagesIn } from './backup-images.ts';
import { copyOf, timeText, type Backup } from './opened-backup.ts';
import { planCopy, startCopy, type PlannedCopy } from './restore-copy.ts';
import { awaitWorkloads } from './workload-health.ts';

const COPY_NAME = /^skein\.invalid\/(skein-verify-[0-9a-f]{8})\//;
const REMOVAL_TIMEOUT_MS = 120_000;

export interface VerificationOptions {
  readonly namespace: string;
  readonly skipped: readonly string[];
  readonly timeoutMs: number;
  /** A command that must exit with 0 in a pod of this workload. */
  readonly check: { readonly workload: string; readonly command: readonly string[] } | undefined;
  /** 0 ends an earlier setting, and undefined keeps it. */
  readonly everySeconds: number | undefined;
}

/** A copy may start although the backup is useless: a database creates empty files, and machines still have the images. */
async function assertComplete({ backup, from, objects }: PlannedCopy): Promise<void> {
  for (const { kind, metadata } of objects) {
    const claim = { namespace: from, name: metadata?.name ?? '' };
    const copy = copyOf(backup, claim);
    const hadVolume =
      backup.manifest.claims.includes(`${from}/${claim.name}`) ||
      backup.federation.spread.includes(from);
    if (kind !== 'PersistentVolumeClaim' || (copy === undefined && !hadVolume)) continue;
    if (copy === undefined) throw refused(`the backup has no data of claim ${claim.name}`);
    if (copy.isTorn) throw refused(`the copy of claim ${claim.name} is torn`);
    if (copy.lackedBy !== undefined)
      throw refused(`${copy.lackedBy} has no good copy of claim ${claim.name}`);
    if (copy.isLeftOver)
      throw refused(`${copy.backup} has only an earlier copy of claim ${claim.name}`);
  }
  for (const image of imagesIn(backup, from)) {
    if (!hasImage(backup, image)) throw refused(`the backup lacks the image ${image.name}`);
    for (const { digest } of image.blobs)
      await checkVolume(blobFileOf(backup, digest)!, backup.passphrase);
  }
}

async function runCheck(
  { client, terminal }: StorageContext,
  namespace: string,
  { check, timeoutMs }: VerificationOptions,
): Promise<void> {
  if (check === undefined) return;
  const { api } = client;
  const { workload, command } = check;
  const owner =
    (await api.deployments(namespace).find(workload)) ??
    (await api.statefulSets(namespace).find(workload));
  const labels = Object.entries(owner?.spec?.selector.matchLabels ?? {});
  const pod = (await api.pods(namespace).list())
    .filter(isPodActive)
    .find(({ metadata }) =>
      owner === undefined
        ? metadata.name === workload
        : labels.every(([key, value]) => metadata.labels?.[key] === value),
    );
  if (pod === undefined) throw refused(`the copy has no pod of ${workload}`);
  const path = pathTo(
    api.pods(namespace).path(pod.metadata.name, { subresource: 'exec' }),
    command,
    { container: undefined, stdin: false, tty: false },
  );
  const late = new AbortController();
  const timer = client.clock.setTimer(timeoutMs, () => late.abort());
  try {
    const code = await runExec(client, path, {
      input: undefined,
      out: terminal.outStream,
      err: terminal.errStream,
      interrupted: AbortSignal.any([terminal.interrupted, late.signal]),
    });
    if (code !== 0) throw refused(`the check exited with ${code}`);
  } catch (error) {
    throw late.signal.aborted
      ? refused(`the check did not end within ${timeoutMs / 1_000} s`)
      : error;
  } finally {
    timer.cancel();
  }
}

/** Also unloads the images that a killed command has left. */
async function removeCopy({ client, terminal }: StorageContext, name: string): Promise<void> {
  const { namespaces } = client.api;
  await undo(client, () => namespaces.deleteIfPresent(name));
  if (terminal.interrupted.aborted) return;
  await waitFor(client, terminal.interrupted, () => namespaces.find(name), {
    until: (found) => found === undefined,
    timeoutMs: REMOVAL_TIMEOUT_MS,
  });
  for (const { image } of await listLoadedImages(client)) {
    const [, copy] = COPY_NAME.exec(image) ?? [];
    if (copy === name || (copy !== undefined && (await namespaces.find(copy)) === undefined))
      await unloadImage(client, image);
  }
}

/** Resolves with the seconds from the start to the end of the check. Throws the reason for a failure. */
async function tryCopy(
  context: StorageContext,
  backup: Backup,
  options: VerificationOptions,
): Promise<number> {
  const { client } = context;
  const { namespaces } = client.api;
  const startMs = client.clock.monotonicMs();
  const into = `skein-verify-${randomHex(client.random, 4)}`;
  const labels = { [TEMPORARY_LABEL]: 'verification' };
  const copy = await planCopy(context, {
    backup,
    from: options.namespace,
    into,
    skipped: options.skipped,
    labels,
    isBrief: true,
  });
  await assertComplete(copy);
  await namespaces.create(asTemporary(copy.namespace as object, 'verification'));
  try {
    return await whileRenewed(
      client.clock,
      (patch) => namespaces.patch(into, patch),
      async () => {
        // The lines about each object would bury the result.
        await startCopy(
          { ...context, terminal: { ...context.terminal, out: () => undefined } },
          copy,
        );
        const problem = await awaitWorkloads(context, into, options.timeoutMs);
        if (problem !== undefined) throw refused(problem);
        await runCheck(context, into, options);
        return Math.ceil((client.clock.monotonicMs() - startMs) / 1_000);
      },
    );
  } finally {
    await removeCopy(context, into).catch((error: unknown) =>
      context.terminal.err(
        `The zone will remove namespace ${into} by itself: ${asFailure(error).message}\n`,
      ),
    );
  }
}

/** `open` is called here, so that a backup that cannot be opened is recorded as a failure too. Resolves with whether it passed. */
export async function verifyNamespace(
  context: StorageContext,
  open: () => Promise<Backup>,
  options: VerificationOptions,
): Promise<boolean> {
  const { client, terminal } = context;
  const { namespace } = options;
  let result: Omit<BackupVerification, 'at'> = { seconds: 0 };
  try {
    const backup = await open();
    result = { ...result, backup: backup.chosen.name };
    terminal.err(`Restoring a copy of ${namespace} from ${backup.file.path}.\n`);
    result = { ...result, seconds: await tryCopy(context, backup, options) };
    const passed = options.check === undefined ? 'its workloads ran' : 'it passed the check';
    terminal.out(
      `The backup of ${namespace} from ${timeText(backup.chosen.timeMs)} is verified: ${passed} after ${result.seconds} s.\n`,
    );
  } catch (error) {
    if (terminal.interrupted.aborted) throw error;
    result = { ...result, failure: asFailure(error).message.slice(0, 1_000) };
    terminal.err(`The verification of ${namespace} failed: ${asFailure(error).message}\n`);
  }
  const original = await client.api.namespaces.find(namespace);
  const everySeconds =
    (options.everySeconds ?? verificationOf(original)?.everySeconds) || undefined;
  const recorded: BackupVerification = {
    at: timeText(client.clock.wallMs()),
    ...result,
    everySeconds,
  };
  if (original !== undefined)
    await client.api.namespaces.patch(namespace, {
      metadata: { annotations: { [VERIFICATION]: JSON.stringify(recorded) } },
    });
  return result.failure === undefined;
}
