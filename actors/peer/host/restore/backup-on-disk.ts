// Reads and verifies backup files, for the command line.

import { withoutWildcards } from '../../../../mesh/index.ts';
import { nodeDisk, readValues } from '../../../../consensus/index.ts';
import type { KubernetesObject, ObjectKey } from '../../../kinds/kinds.ts';
import { parseObject, parseStored } from '../../../objects/store/object-codec.ts';
import { parseStoreKey, storePrefix } from '../../../objects/store/object-keys.ts';
import { charterKey, charterOf, ownZone, ownZoneKey } from '../../../objects/federation/charter.ts';
import {
  CHANGES_VERSION,
  inLargeChunks,
  openBackup,
  readLabel,
  writeBackup,
} from '../../../zone/backup/backup-file.ts';
import type {
  BackupLabel,
  FileSource,
  OpenBackup,
  VolumeManifest,
} from '../../../zone/backup/backup-file.ts';
import type { BackupLock } from '../../../zone/backup/backup-key.ts';
import { openedText } from '../../../objects/store/sealing/sealing-store.ts';
import type { SecretKey } from '../../../objects/store/sealing/secret-cipher.ts';
import { secretKeysIn, type BackupManifest } from '../../../resources/backup/backup-source.ts';
import { WAS_SPREAD } from './lost-federation.ts';
import { asNew, inOrder, isRestored } from './restored-objects.ts';

/** A path on this machine, or in another source. */
export type BackupFile = string | { readonly source: FileSource; readonly path: string };

const locate = (file: BackupFile): readonly [FileSource, string] =>
  typeof file === 'string' ? [nodeDisk(), file] : [file.source, file.path];

/** Errors: not-found, invalid (no backup), unsupported (a newer one), corrupt. */
export const readBackupLabel = (file: BackupFile): Promise<BackupLabel> =>
  readLabel(...locate(file));

/**
 * Reads the whole file, to verify that it decrypts and is complete. Errors: those of `readBackupLabel`, and
 * unauthorized for a wrong passphrase.
 */
export async function checkBackup(file: BackupFile, passphrase: string): Promise<BackupManifest> {
  const { manifest, state, close } = await openBackup<BackupManifest>(...locate(file), passphrase);
  try {
    for await (const chunk of state) void chunk;
  } finally {
    await close();
  }
  const peers = manifest.peers.map(({ name, addresses }) => ({
    name,
    addresses: withoutWildcards(addresses),
  }));
  return { ...manifest, peers };
}

export interface BackedUpFederation {
  readonly namespaces: readonly string[];
  /** The namespaces that the zone shares with others, or shared until all zones were lost. */
  readonly spread: readonly string[];
  /** The spread namespaces for which the zone was the home zone. */
  readonly home: readonly string[];
  readonly otherZones: readonly string[];
}

/** Errors: those of `checkBackup`. */
export async function federationIn(
  file: BackupFile,
  passphrase: string,
): Promise<BackedUpFederation> {
  const { state, close } = await openBackup<BackupManifest>(...locate(file), passphrase);
  try {
    const isNamespace = (key: string): boolean => key.startsWith(storePrefix('Namespace'));
    const values = await readValues(
      state,
      (key) => key === charterKey || key === ownZoneKey || isNamespace(key),
    );
    const stored = values
      .filter(({ key }) => isNamespace(key))
      .map((kv) => parseStored(kv).metadata);
    const records = { get: (key: string) => values.find((kv) => kv.key === key) };
    const { namespaces = {}, zones = {} } = charterOf(records) ?? {};
    const spread = Object.keys(namespaces);
    const wereSpread = stored.flatMap(({ name, annotations }) =>
      annotations?.[WAS_SPREAD] === undefined ? [] : name,
    );
    return {
      namespaces: stored.map(({ name }) => name),
      spread: [...spread, ...wereSpread],
      home: spread.filter((namespace) => namespaces[namespace]!.home === ownZone(records)),
      otherZones: Object.keys(zones).filter((zone) => zone !== ownZone(records)),
    };
  } finally {
    await close();
  }
}

/** The data of a claim or a blob has the same format as a backup, with its files in place of the cluster's state. */
export const sealVolume = (
  { label, lock }: { readonly label: BackupLabel; readonly lock: BackupLock },
  manifest: VolumeManifest | { readonly digest: string },
  files: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> =>
  writeBackup(
    label,
    lock,
    manifest,
    inLargeChunks(files),
    'changes' in manifest ? CHANGES_VERSION : undefined,
  );

/** Errors: those of `checkBackup`. */
export const openVolume = (
  file: BackupFile,
  passphrase: string,
): Promise<OpenBackup<VolumeManifest>> => openBackup<VolumeManifest>(...locate(file), passphrase);

/** Reads the whole file, to verify that it decrypts and is complete. */
export async function checkVolume(file: BackupFile, passphrase: string): Promise<void> {
  const { state, close } = await openVolume(file, passphrase);
  try {
    for await (const chunk of state) void chunk;
  } finally {
    await close();
  }
}

/** Selects all objects of a namespace, or only the named ones. Cluster-scoped objects are found too. */
export interface BackupChoice {
  readonly namespace: string;
  readonly named?: readonly { readonly kind: string; readonly name: string }[] | undefined;
}

/**
 * Returns the objects as manifests, in the order in which to create them. For a whole namespace, objects that a
 * controller creates are left out. Errors: those of `checkBackup`.
 */
export async function objectsIn(
  file: BackupFile,
  passphrase: string,
  choice: BackupChoice,
): Promise<readonly KubernetesObject[]> {
  const { manifest, state, close } = await openBackup<BackupManifest>(...locate(file), passphrase);
  const keys = new Map(secretKeysIn(manifest).map((key) => [key.id, key]));
  const find = (id: string): SecretKey | undefined => keys.get(id);
  try {
    const values = await readValues(state, (key) => isChosen(choice, parseStoreKey(key)));
    const objects = values.map((kv) => {
      const value = openedText(kv.value, kv.key, { find });
      return { key: parseStoreKey(kv.key)!, object: parseObject({ ...kv, value }) };
    });
    const returned = choice.named === undefined ? objects.filter(isRestored) : objects;
    return inOrder(returned).map(asNew);
  } finally {
    await close();
  }
}

function isChosen({ namespace, named }: BackupChoice, key: ObjectKey | undefined): boolean {
  if (key === undefined) return false;
  if (named === undefined) {
    return (key.kind === 'Namespace' ? key.name : key.namespace) === namespace;
  }
  const isWithin = key.namespace === '' || key.namespace === namespace;
  return isWithin && named.some(({ kind, name }) => kind === key.kind && name === key.name);
}
