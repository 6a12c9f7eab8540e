// `skein restore`: restores deleted objects from a backup into a running cluster.

import { resolve } from 'node:path';
import type { Client } from '../../client/client.ts';
import { namespaceFlag, type Command, type Invocation } from '../../shell/command.ts';
import {
  asFailure,
  CommandFailure,
  EXIT,
  isNotFound,
  refused,
  wrongUsage,
} from '../../shell/failure.ts';
import { neededPassphrase, passphraseFlag } from '../passphrase-flags.ts';
import {
  fullName,
  pathOf,
  targetsOf,
  type Resource,
  type Resources,
} from '../../client/resources.ts';
import { goodCopyText } from '../claim-copies.ts';
import { fileOf, fillClaim, hasData, warnIfTorn } from '../claim-data.ts';
import { claimsBeside } from '../claim-groups.ts';
import { podsWith } from '../claim-holder.ts';
import { fillPendingClaims } from '../pending-claims.ts';
import type { ApiObject } from '../../client/watch.ts';
import { inZoneOfClaim } from '../claim-zone.ts';
import { withTemplateClaims } from '../template-claims.ts';
import { clientForClaim } from '../volume-reports.ts';

const LEFT = 'already exists, left unchanged';
const RESTORED = 'restored';

interface Settings {
  readonly isDryRun: boolean;
  /** Also overwrites existing objects. */
  readonly overwrites: boolean;
}

async function restoreVolumes(invocation: Invocation): Promise<number> {
  const { args, terminal } = invocation;
  const [file, ...more] = args.positionals;
  const isNarrowed = args.text('namespace') !== undefined || more.length > 0;
  if (file === undefined || isNarrowed || args.isSet('overwrite') || args.isSet('dry-run')) {
    throw wrongUsage(
      '--volumes fills all claims that wait for their data: specify only the file. Claims that are restored by name or namespace get their data without it.',
      'restore',
    );
  }
  const passphrase = await neededPassphrase(args, terminal);
  return fillPendingClaims(invocation, resolve(terminal.directory, file), passphrase);
}

async function restore(invocation: Invocation): Promise<number> {
  const { args, terminal, session } = invocation;
  if (args.isSet('volumes') === true) return restoreVolumes(invocation);
  const { withPendingRestore } = await import('../../../actors/index.ts');
  const { objects, file, passphrase } = await chosenObjects(invocation);
  const { client, resources } = await session();
  const known = await resources();
  const settings = {
    isDryRun: args.isSet('dry-run') === true,
    overwrites: args.isSet('overwrite') === true,
  };
  const failures: CommandFailure[] = [];
  const filled = new Set<string>();
  for (const object of objects) {
    const { apiVersion = '', kind = '' } = object;
    const resource = known.ofKind(apiVersion, kind) ?? known.named(kind);
    const name = fullName(resource, object.metadata?.name ?? '');
    const claim = claimWithData(file, object);
    let done: string;
    try {
      // A pod that already waits for the claim must not start before it is filled.
      const wanted = claim === undefined ? object : withPendingRestore(object as object);
      const owner =
        claim === undefined || (await isLive(client, pathOf(resource, claim.namespace, claim.name)))
          ? client
          : await clientForClaim(await session(), claim.namespace, claim.name);
      done = await restoreObject(owner, resource, wanted, settings, claim !== undefined);
      terminal.out(`${name} ${done}${settings.isDryRun ? ' (dry run)' : ''}\n`);
    } catch (error) {
      const failure = asFailure(error);
      if (failure.exitCode === EXIT.unreachable) throw failure;
      // A workload would start on an empty volume, once something else creates the claim.
      if (
        claim !== undefined &&
        !settings.isDryRun &&
        !(await isLive(client, pathOf(resource, claim.namespace, claim.name)))
      )
        throw new CommandFailure(
          failure.exitCode,
          `${name}: ${failure.message}\nNothing after it was restored.`,
        );
      failures.push(failure);
      terminal.err(`${name}: ${failure.message}\n`);
      continue;
    }
    if (claim !== undefined && done !== LEFT && settings.isDryRun)
      await warnIfTorn(invocation, file, claim);
    // The files are restored before the pods that use the claim are created.
    if (claim === undefined || done === LEFT || settings.isDryRun) continue;
    const isNew = done === RESTORED;
    const path = pathOf(resource, claim.namespace, claim.name);
    const companions = claimsBeside(claim.name, objects).filter((one) => filled.has(one));
    const fill = inZoneOfClaim(invocation, claim, isNew, async (there) => {
      const { spec } = await (await there.session()).client.json<ApiObject>({ path });
      return fillClaim(
        there,
        file,
        { ...claim, companions, volumeName: spec?.['volumeName'] as string | undefined },
        passphrase,
      );
    });
    const createdAt = await fill.catch(async (error: unknown) => {
      const remove = () => client.json({ method: 'DELETE', path });
      throw await withoutData(name, fileOf(file, claim), error, isNew ? remove : undefined);
    });
    filled.add(claim.name);
    terminal.out(`${name} has its data as of ${createdAt}\n`);
  }
  terminal.err(
    await emptyClaims(
      file,
      objects.filter((object) => claimWithData(file, object) === undefined),
    ),
  );
  return failures[0]?.exitCode ?? EXIT.done;
}

const isLive = (client: Client, path: string): Promise<boolean> =>
  client.json<ApiObject>({ path }).then(
    ({ metadata }) => metadata?.deletionTimestamp === undefined,
    () => false,
  );

/** Ends the command, because workloads that are restored after a claim would start with missing or partial data. */
async function withoutData(
  name: string,
  file: string,
  error: unknown,
  remove: (() => Promise<unknown>) | undefined,
): Promise<CommandFailure> {
  const { message, exitCode } = asFailure(error);
  const what = await remove?.().then(
    () => 'It was deleted again.',
    () => 'Delete it before you retry.',
  );
  const rest = `Nothing after it was restored. ${what ?? 'It may hold partial data.'}`;
  const remedy = `To restore without this data, move ${file} away.`;
  return new CommandFailure(
    exitCode,
    `${name} did not get its data: ${message}\n${rest}\n${remedy}`,
  );
}

/** Reads the objects from the backup file. Refuses if a named object is not in it. */
async function chosenObjects({ args, terminal, session }: Invocation): Promise<{
  readonly objects: readonly ApiObject[];
  readonly file: string;
  readonly passphrase: string;
}> {
  const [file, ...targetArgs] = args.positionals;
  if (file === undefined) throw wrongUsage('Specify a backup file.', 'restore');
  if (targetArgs.length === 0 && args.text('namespace') === undefined) {
    throw wrongUsage(
      'Specify what to restore: --namespace NAME, KIND/NAME or --volumes.',
      'restore',
    );
  }
  const passphrase = await neededPassphrase(args, terminal);
  const { resources, namespace } = await session();
  const named = targetArgs.length === 0 ? undefined : namedIn(await resources(), targetArgs);
  const { objectsIn } = await import('../../../actors/index.ts');
  const path = resolve(terminal.directory, file);
  const wholeNamespace = async (claims?: readonly string[]): Promise<readonly ApiObject[]> =>
    withTemplateClaims(
      path,
      await objectsIn(path, passphrase, { namespace, named: undefined }),
      claims,
    );
  let objects =
    named === undefined
      ? await wholeNamespace()
      : await objectsIn(path, passphrase, { namespace, named });
  const isThere = (one: Named): boolean => objects.some((object) => isNamed(object, one));
  const absent =
    named?.filter((one) => one.kind === 'PersistentVolumeClaim' && !isThere(one)) ?? [];
  if (absent.length > 0) {
    const claims = (await wholeNamespace(absent.map(({ name }) => name))).filter((object) =>
      absent.some((one) => isNamed(object, one)),
    );
    objects = [...claims, ...objects];
  }
  const missing = named?.filter((one) => !isThere(one)).map(({ kind, name }) => `${kind} ${name}`);
  if (objects.length === 0 || (missing ?? []).length > 0) {
    const what = missing?.join(', ') ?? 'anything';
    throw refused(`${file} does not have ${what} in namespace ${namespace}. Nothing was changed.`);
  }
  return { objects, file: path, passphrase };
}

/** The claim, if the backup has its files. */
function claimWithData(
  file: string,
  { kind, metadata }: ApiObject,
): { readonly namespace: string; readonly name: string } | undefined {
  const { namespace = '', name = '' } = metadata ?? {};
  const claim = { namespace, name };
  return kind === 'PersistentVolumeClaim' && hasData(file, claim) ? claim : undefined;
}

interface Named {
  readonly kind: string;
  readonly name: string;
}

const isNamed = (object: ApiObject, { kind, name }: Named): boolean =>
  object.kind === kind && object.metadata?.name === name;

const namedIn = (resources: Resources, targetArgs: readonly string[]): readonly Named[] =>
  targetsOf(resources, targetArgs, 'restore').map(({ resource, name }) => {
    if (name !== '') return { kind: resource.kind, name };
    throw wrongUsage(`Specify ${resource.plural} by name: KIND/NAME.`, 'restore');
  });

/** A controller may create or change an object, such as a namespace's ServiceAccount, between the read and the write. */
const restoreObject: typeof tryToRestore = (...args) =>
  tryToRestore(...args).catch((error: unknown) => {
    if (asFailure(error).status?.code !== 409) throw error;
    return tryToRestore(...args);
  });

async function tryToRestore(
  client: Client,
  resource: Resource,
  object: ApiObject,
  { isDryRun, overwrites }: Settings,
  hasFiles: boolean,
): Promise<string> {
  const { name = '', namespace = '' } = object.metadata ?? {};
  const path = pathOf(resource, namespace, name);
  const found = await client.json<ApiObject>({ path }).catch((error: unknown) => {
    if (isNotFound(error)) return undefined;
    throw error;
  });
  if (found?.metadata?.deletionTimestamp !== undefined) {
    throw refused('it is still being deleted. Retry once it is gone.');
  }
  if (found !== undefined && !overwrites) return LEFT;
  // An existing claim is not overwritten, since its volume cannot change.
  if (found !== undefined && hasFiles) {
    const { isRestorePending } = await import('../../../actors/index.ts');
    if (!isRestorePending(found as object)) await refuseUsed(client, namespace, name);
    return 'already exists, restoring its data';
  }
  if (!isDryRun && found === undefined) {
    await writeBack(client, 'POST', pathOf(resource, namespace), object);
  } else if (!isDryRun) {
    const resourceVersion = found?.metadata?.resourceVersion;
    const body = { ...object, metadata: { ...object.metadata, resourceVersion } };
    await writeBack(client, 'PUT', path, body);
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

/** Refuses to restore a claim that pods use, because files would change under running programs. */
async function refuseUsed(client: Client, namespace: string, claim: string): Promise<void> {
  const users = await podsWith(client, { namespace, name: claim });
  if (users.length === 0) return;
  const names = users.map(({ metadata }) => metadata?.name).join(', ');
  throw refused(`pods use it: ${names}. Scale them down, then retry.`);
}

async function emptyClaims(file: string, objects: readonly ApiObject[]): Promise<string> {
  const claims = objects.filter(({ kind }) => kind === 'PersistentVolumeClaim');
  if (claims.length === 0) return '';
  const names = claims.map(({ metadata }) => metadata?.name).join(', ');
  let text = `The backup has no data for these claims. Those that were recreated start empty: ${names}.\n`;
  for (const { metadata } of claims) {
    const { namespace = '', name = '' } = metadata ?? {};
    const good = await goodCopyText(fileOf(file, { namespace, name }));
    if (good !== '') text += `Claim ${name}:${good}\n`;
  }
  return text;
}

export const restoreCommand: Command = {
  name: 'restore',
  summary: 'Restore objects from a backup',
  usage: 'FILE --namespace NAME | FILE KIND/NAME… | FILE --volumes',
  flags: {
    ...namespaceFlag,
    ...passphraseFlag,
    volumes: { help: 'fill the claims that wait for their data after --restore' },
    overwrite: { help: 'also overwrite existing objects' },
    'dry-run': { help: 'show what would be done, and change nothing' },
  },
  asksPeer: true,
  examples: [
    'skein restore cluster.backup --namespace shop --dry-run',
    'skein restore cluster.backup deployment/web secret/keys -n shop',
    'skein restore cluster.backup --volumes',
  ],
  run: restore,
};
