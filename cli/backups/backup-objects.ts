// Reads the objects that are to be restored from a backup file.

import { refused } from '../shell/failure.ts';
import type { ApiObject } from '../client/watch.ts';
import type { Backup } from './opened-backup.ts';
import { withTemplateClaims } from './template-claims.ts';
import { objectsIn } from '../../actors/index.ts';

export interface NamedObject {
  readonly kind: string;
  readonly name: string;
}

export interface BackupSelection {
  readonly backup: Backup;
  readonly namespace: string;
  /** Undefined for the whole namespace. */
  readonly named: readonly NamedObject[] | undefined;
}

const isNamed = (object: ApiObject, { kind, name }: NamedObject): boolean =>
  object.kind === kind && object.metadata?.name === name;

const absentFrom = (
  objects: readonly ApiObject[],
  named: readonly NamedObject[] = [],
): readonly NamedObject[] =>
  named.filter((wanted) => !objects.some((object) => isNamed(object, wanted)));

/** Refuses if a named object is not in the backup. */
export async function readBackupObjects({
  backup,
  namespace,
  named,
}: BackupSelection): Promise<readonly ApiObject[]> {
  const { file, passphrase, copies, folder } = backup;
  const wholeNamespace = async (claims?: readonly string[]): Promise<readonly ApiObject[]> =>
    withTemplateClaims(
      [...copies.keys()],
      await objectsIn(file, passphrase, { namespace, named: undefined }),
      claims,
    );
  let objects =
    named === undefined
      ? await wholeNamespace()
      : await objectsIn(file, passphrase, { namespace, named });
  const absentClaims = absentFrom(objects, named).filter(
    ({ kind }) => kind === 'PersistentVolumeClaim',
  );
  if (absentClaims.length > 0) {
    const all = await wholeNamespace(absentClaims.map(({ name }) => name));
    const claims = all.filter((object) => absentClaims.some((claim) => isNamed(object, claim)));
    objects = [...claims, ...objects];
  }
  const missing = absentFrom(objects, named).map(({ kind, name }) => `${kind} ${name}`);
  if (objects.length === 0 || missing.length > 0) {
    const what = named === undefined ? 'anything' : missing.join(', ');
    const earlier =
      folder.named === undefined ? ' --list shows the earlier backups, and --at chooses one.' : '';
    throw refused(
      `${file.path} does not have ${what} in namespace ${namespace}. Nothing was changed.${earlier}`,
    );
  }
  return objects;
}
