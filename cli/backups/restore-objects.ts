// Restores objects from a backup into a running cluster, and fills each claim before the workloads that follow it.

import { type Resource, fullName } from '../client/resources.ts';
import { fillClaim, releaseClaim } from './claim-filling.ts';
import { replaceClaims, type Replacement } from './claim-replacement.ts';
import { hasPresentData, planReplacements, refuseMix, surveyClaims } from './replacement-plan.ts';
import { awaitWorkloads } from './workload-health.ts';
import { claimFileOf, copyOf, copyWarnings, goodCopyText, type Backup } from './opened-backup.ts';
import type { ApiObject } from '../client/watch.ts';
import type { Client } from '../client/client.ts';
import { CommandFailure, EXIT, asFailure, refused } from '../shell/failure.ts';
import type { NamedClaim } from '../storage/claim-pods.ts';
import { type StorageContext, UNDO_TIMEOUT_MS } from '../storage/storage-context.ts';
import { claimsBeside } from './claim-groups.ts';
import type { OperationContext } from '../client/session.ts';
import { cleanUp, waitFor } from '../client/waiting.ts';
import { clientForClaim } from '../storage/volume-reports.ts';
import { inZoneOfClaim } from '../storage/claim-zone.ts';
import { podsWith } from '../storage/claim-holder.ts';
import { withPendingRestore, isRestorePending, isTemporary } from '../../actors/index.ts';
import { collectionOf } from '../client/any-kind.ts';

const LEFT = 'already exists, left unchanged';
const RESTORED = 'restored';
const DELETION_TIMEOUT_MS = 15_000;
const HELPER_TIMEOUT_MS = 60_000;
const START_TIMEOUT_MS = 300_000;

export interface RestoreOptions {
  readonly backup: Backup;
  /** The namespace in the backup, if the objects are copies for another one. */
  readonly from?: string | undefined;
  /** Gives existing claims new volumes with the backup's data. */
  readonly replaces?: boolean;
  /** Pods may find restored data in some of their claims, and present data in others. */
  readonly isPartial?: boolean;
  readonly isDryRun: boolean;
  /** Also overwrites existing objects. */
  readonly overwrites: boolean;
}

const isClaim = ({ kind }: ApiObject): boolean => kind === 'PersistentVolumeClaim';

const claimOf = ({ metadata }: ApiObject): NamedClaim => ({
  namespace: metadata?.namespace ?? '',
  name: metadata?.name ?? '',
});

const shownClaim = (name: string): string => `persistentvolumeclaim/${name}`;

/** Prints the outcome for each object. Resolves with the failures after which it could continue. */
export async function restoreObjects(
  context: StorageContext,
  objects: readonly ApiObject[],
  options: RestoreOptions,
): Promise<readonly CommandFailure[]> {
  const { terminal } = context;
  const { backup, from, isDryRun, replaces = false, overwrites, isPartial = false } = options;
  const claims = objects.filter(isClaim).map(claimOf);
  const changed = claims.filter(
    (claim) => from === undefined && (replaces || copyOf(backup, claim) !== undefined),
  );
  const survey = await surveyClaims(context, claims[0]?.namespace ?? '', changed);
  const hasGroup = !isPartial && (await refuseMix(survey, backup, replaces || overwrites));
  const replacements = replaces ? await planReplacements(survey, backup) : [];
  const isReplaced = (object: ApiObject): boolean =>
    replaces && isClaim(object) && hasPresentData(survey, claimOf(object).name);

  const failures: CommandFailure[] = [];
  for (const claim of objects.filter(isReplaced).map(claimOf)) {
    terminal.err(copyWarnings(backup, claim));
    if (copyOf(backup, claim) !== undefined) continue;
    const why = `the backup has no data of it, so it was left unchanged.${goodCopyText(backup, claim)}`;
    failures.push(refused(why));
    terminal.err(`${shownClaim(claim.name)}: ${why}\n`);
  }

  // No pod starts on a filled claim, and no workload is created, until all claims have their data.
  const others = objects.filter((object) => !isReplaced(object));
  const end = objects.findLastIndex(isClaim) + 1;
  const early = others.filter((object) => objects.indexOf(object) < end);
  const first = await restoreEach(context, early, {
    ...options,
    all: objects,
    // A held claim is filled again by a repeated command, and so is not taken for present data.
    holds: hasGroup || replacements.length > 0,
  });
  await replaceClaims(replacements, isDryRun, (name, outcome) =>
    terminal.out(`${shownClaim(name)} ${outcome}\n`),
  );
  for (const { there, claim } of first.held) await releaseClaim(there, claim);
  const second = await restoreEach(context, others.slice(early.length), {
    ...options,
    all: objects,
    holds: false,
  });
  terminal.err(
    emptyClaims(
      options,
      others.filter((object) => claimWithData(options, object) === undefined),
    ),
  );
  if (!isDryRun) for (const replacement of replacements) await refuseFailingPods(replacement);
  const torn = (isDryRun ? [] : changed)
    .filter((claim) => copyOf(backup, claim)?.isTorn === true)
    .filter(({ name }) => replaces || !hasPresentData(survey, name))
    .map(({ name }) =>
      refused(`${shownClaim(name)} has got a torn copy, whose data may be damaged.`),
    );
  for (const { message } of torn) terminal.err(`${message}\n`);
  return [...failures, ...first.failures, ...second.failures, ...torn];
}

async function refuseFailingPods({ context, namespace, claims }: Replacement): Promise<void> {
  const names = claims.map(({ name }) => name);
  const problem = await awaitWorkloads(context, namespace, START_TIMEOUT_MS, names);
  if (problem !== undefined)
    throw refused(
      `The data of ${names.join(', ')} is restored, but ${problem}. See skein why -n ${namespace}. The old data is still there, and --at chooses an earlier backup.`,
    );
}

interface RestoredObjects {
  readonly failures: readonly CommandFailure[];
  /** The claims that have got their data, and whose pods still wait. */
  readonly held: readonly { readonly there: OperationContext; readonly claim: NamedClaim }[];
}

interface StageOptions extends RestoreOptions {
  /** The objects of the whole restore. */
  readonly all: readonly ApiObject[];
  /** Whether the pods of filled claims go on waiting. */
  readonly holds: boolean;
}

async function restoreEach(
  context: StorageContext,
  objects: readonly ApiObject[],
  options: StageOptions,
): Promise<RestoredObjects> {
  const { client, terminal } = context;
  const { backup, from, isDryRun } = options;
  const known = await context.resources();
  const failures: CommandFailure[] = [];
  const filled = new Set<string>();
  const held: RestoredObjects['held'][number][] = [];
  for (const object of objects) {
    const { apiVersion = '', kind = '' } = object;
    const resource = known.ofKind(apiVersion, kind) ?? known.named(kind);
    const name = fullName(resource, object.metadata?.name ?? '');
    const claim = claimWithData(options, object);
    let outcome: string;
    try {
      outcome =
        claim === undefined
          ? await restoreObject(context, resource, object, options, false)
          : await restoreClaim(context, resource, object, claim, options);
      terminal.out(`${name} ${outcome}${isDryRun ? ' (dry run)' : ''}\n`);
    } catch (error) {
      const failure = asFailure(error);
      if (failure.exitCode === EXIT.unreachable || terminal.interrupted.aborted) throw error;
      // A workload would start on an empty volume, once something else creates the claim.
      if (claim !== undefined && !isDryRun && !(await isLive(client, claim)))
        throw new CommandFailure(
          failure.exitCode,
          `${name}: ${failure.message}\nNothing after it was restored.`,
        );
      failures.push(failure);
      terminal.err(`${name}: ${failure.message}\n`);
      continue;
    }
    if (claim === undefined || outcome === LEFT) continue;
    if (isDryRun) {
      terminal.err(copyWarnings(backup, savedAs(claim, from)));
      continue;
    }

    // The files are restored before the pods that use the claim are created.
    const isNew = outcome === RESTORED;
    const companions = claimsBeside(claim.name, options.all).filter((other) => filled.has(other));
    const createdAt = await inZoneOfClaim(context, claim, isNew, async (there) => {
      const { spec } = await there.client.api
        .persistentVolumeClaims(claim.namespace)
        .get(claim.name);
      const time = await fillClaim(there, backup, {
        ...claim,
        from,
        companions,
        volumeName: spec?.volumeName,
      });
      if (options.holds) held.push({ there, claim });
      else await releaseClaim(there, claim);
      return time;
    }).catch(async (error: unknown) => {
      // The command ends, because workloads that are restored after a claim would start with missing or partial data.
      const { message: why, exitCode } = asFailure(error);
      const message = terminal.interrupted.aborted ? 'Interrupted.' : why;
      const state = isNew ? await deleteUnfilled(client, claim) : 'It may hold partial data.';
      if (from !== undefined)
        throw new CommandFailure(exitCode, `${name} did not get its data: ${message}`);
      const remedy = `To restore without this data, move ${claimFileOf(backup, claim).path} away.`;
      throw new CommandFailure(
        exitCode,
        `${name} did not get its data: ${message}\nNothing after it was restored. ${state}\n${remedy}`,
      );
    });
    filled.add(claim.name);
    terminal.out(`${name} has its data as of ${createdAt}\n`);
  }
  return { failures, held };
}

const savedAs = ({ namespace, name }: NamedClaim, from: string | undefined): NamedClaim => ({
  namespace: from ?? namespace,
  name,
});

/** The claim, if the backup has its files. */
function claimWithData(
  { backup, from }: RestoreOptions,
  { kind, metadata }: ApiObject,
): NamedClaim | undefined {
  const { namespace = '', name = '' } = metadata ?? {};
  const claim = { namespace, name };
  return kind === 'PersistentVolumeClaim' && copyOf(backup, savedAs(claim, from)) !== undefined
    ? claim
    : undefined;
}

const isLive = (client: Client, { namespace, name }: NamedClaim): Promise<boolean> =>
  client.api
    .persistentVolumeClaims(namespace)
    .get(name)
    .then(
      ({ metadata }) => metadata.deletionTimestamp === undefined,
      () => false,
    );

/** Restores the object of a claim whose files follow. */
async function restoreClaim(
  context: StorageContext,
  resource: Resource,
  object: ApiObject,
  claim: NamedClaim,
  options: RestoreOptions,
): Promise<string> {
  const owner = (await isLive(context.client, claim))
    ? context.client
    : await clientForClaim(context, claim.namespace, claim.name);
  // A pod that already waits for the claim must not start before it is filled.
  return restoreObject(
    { ...context, client: owner },
    resource,
    withPendingRestore(object as object),
    options,
    true,
  );
}

/** Resolves with a sentence about the outcome. Not repeated after a lost response: the name may be another claim's by then. */
function deleteUnfilled(client: Client, { namespace, name }: NamedClaim): Promise<string> {
  const remove = (): Promise<unknown> => client.api.persistentVolumeClaims(namespace).delete(name);
  return cleanUp(client, remove, UNDO_TIMEOUT_MS).then(
    () => 'It was deleted again.',
    () => 'Delete it before you retry.',
  );
}

/** A controller may create or change an object, such as a namespace's ServiceAccount, between the read and the write. */
const restoreObject: typeof tryToRestore = (...args) =>
  tryToRestore(...args).catch((error: unknown) => {
    if (asFailure(error).status?.code !== 409) throw error;
    return tryToRestore(...args);
  });

async function tryToRestore(
  context: OperationContext,
  resource: Resource,
  object: ApiObject,
  { isDryRun, overwrites }: RestoreOptions,
  hasFiles: boolean,
): Promise<string> {
  const {
    client,
    terminal: { interrupted },
  } = context;
  const { name = '', namespace = '' } = object.metadata ?? {};
  const { find, path } = collectionOf(client, resource, namespace);
  // An interrupted restore has just deleted the claim that it could not fill.
  const found = await waitFor(client, interrupted, () => find(name), {
    until: (present) => present?.metadata?.deletionTimestamp === undefined,
    timeoutMs: isDryRun ? 0 : DELETION_TIMEOUT_MS,
    timeoutText: () => 'it is still being deleted. Retry once it is gone.',
  });
  const isUnfilled = hasFiles && found !== undefined && isRestorePending(found as object);
  if (found !== undefined && !overwrites && !isUnfilled) return LEFT;
  // An existing claim is not overwritten, since its volume cannot change.
  if (found !== undefined && hasFiles) {
    if (!isUnfilled) await refuseUsed(context, { namespace, name }, isDryRun);
    return 'already exists, restoring its data';
  }
  if (!isDryRun && found === undefined) {
    await writeBack(client, 'POST', path(), object);
  } else if (!isDryRun) {
    const resourceVersion = found?.metadata?.resourceVersion;
    const body = { ...object, metadata: { ...object.metadata, resourceVersion } };
    await writeBack(client, 'PUT', path(name), body);
  }
  return found === undefined ? RESTORED : 'overwritten';
}

/**
 * Validation gets stricter from release to release. An object that was valid when it was stored is restored unchanged.
 */
async function writeBack(
  client: Client,
  method: 'POST' | 'PUT',
  path: string,
  body: object,
): Promise<void> {
  try {
    await client.json({ method, path, body });
  } catch (error) {
    const { code, fields = [] } = asFailure(error).status ?? {};
    if (code !== 422 || fields.length === 0) throw error;
    const query = fields.map((field) => `excusedField=${encodeURIComponent(field)}`).join('&');
    await client.json({ method, path: `${path}?${query}`, body });
  }
}

/** Refuses to restore a claim that pods use, because files would change under running programs. Waits for helper pods. */
async function refuseUsed(
  { client, terminal }: OperationContext,
  claim: NamedClaim,
  isDryRun: boolean,
): Promise<void> {
  const users = await waitFor(client, terminal.interrupted, () => podsWith(client, claim), {
    until: (pods) => isDryRun || pods.length === 0 || !pods.every(isTemporary),
    timeoutMs: HELPER_TIMEOUT_MS,
  });
  const names = users.filter((pod) => !isTemporary(pod)).map(({ metadata }) => metadata.name);
  if (names.length > 0)
    throw refused(
      `pods use it: ${names.join(', ')}. Use --replace, which stops them only to switch to a new volume.`,
    );
  if (users.length > 0 && !isDryRun)
    throw refused('a backup or another command is using it. Retry once that has ended.');
}

function emptyClaims({ backup, from }: RestoreOptions, objects: readonly ApiObject[]): string {
  const claims = objects.filter(({ kind }) => kind === 'PersistentVolumeClaim');
  if (claims.length === 0) return '';
  const names = claims.map(({ metadata }) => metadata?.name).join(', ');
  let text = `The backup has no data for these claims. Those that were recreated start empty: ${names}.\n`;
  for (const { metadata } of claims) {
    const { namespace = '', name = '' } = metadata ?? {};
    const good = goodCopyText(backup, savedAs({ namespace, name }, from));
    if (good !== '') text += `Claim ${name}:${good}\n`;
  }
  return text;
}
