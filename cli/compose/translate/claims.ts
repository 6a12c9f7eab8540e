// The PersistentVolumeClaims of a Compose project.

import type { ComposeProject } from '../project.ts';
import type { KubeObject, Reporter, TranslationInput } from './context.ts';
import { EXTENSION, extensionOf, type ClaimSettings } from './extension.ts';
import { compact, existingName, metadataOf, objectName } from './names.ts';
import { nfsSourceOf } from './nfs-volumes.ts';

const DEFAULT_SIZE = '10Gi';

/** On the claim of an anonymous volume: `SERVICE:PATH`. */
export const ANONYMOUS_ANNOTATION = 'skein.dev/compose-anonymous';

/** On the claim of a data folder: its path, relative to the project if it is inside. */
export const FOLDER_ANNOTATION = 'skein.dev/compose-folder';

export const folderOf = ({ metadata }: KubeObject): string | undefined =>
  metadata.annotations?.[FOLDER_ANNOTATION];

/** The namespace separates projects, so the claim lacks the prefix that Compose gives a volume. */
export function claimNameOf({ model, declaredVolumes }: ComposeProject, key: string): string {
  const name = declaredVolumes[key]!;
  return name === `${model.name}_${key}` ? objectName(key) : existingName(name);
}

export function claimOf(
  { project, namespace }: TranslationInput,
  name: string,
  { size = DEFAULT_SIZE, storage_class }: ClaimSettings,
  annotations: Record<string, string> = {},
): KubeObject {
  // The translation of the project reports the errors of this section.
  const defaults = extensionOf('project', project.model, () => undefined);
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: compact({ ...metadataOf({ project, namespace }, name), annotations }),
    spec: compact({
      accessModes: ['ReadWriteOnce'],
      storageClassName: storage_class ?? defaults.storage_class,
      resources: { requests: { storage: size } },
    }),
  };
}

/** The claim of a top-level volume, unless it is external or on an NFS server. */
export function namedClaimOf(
  input: TranslationInput,
  key: string,
  reporter: Reporter,
): KubeObject | undefined {
  const volume = input.project.model.volumes![key]!;
  const error: Reporter['error'] = (path, message) =>
    reporter.error(['volumes', key, ...path], message);
  const settings = extensionOf('volume', volume, error);
  if ((volume.driver ?? 'local') !== 'local')
    error(
      ['driver'],
      `${JSON.stringify(volume.driver)} is not supported: set ${EXTENSION}.storage_class`,
    );
  const warn: Reporter['warn'] = (code, path, message) =>
    reporter.warn(code, ['volumes', key, ...path], message);
  if (volume.external === true || nfsSourceOf(volume, { warn, error }) !== undefined)
    return undefined;
  return claimOf(input, claimNameOf(input.project, key), settings);
}

/** The service and the path of an anonymous volume. Undefined for any other object. */
export function anonymousOwnerOf({
  metadata,
}: KubeObject): { readonly service: string; readonly path: string } | undefined {
  const [, service, path] =
    /^([^:]+):(.+)$/s.exec(metadata.annotations?.[ANONYMOUS_ANNOTATION] ?? '') ?? [];
  return service === undefined ? undefined : { service, path: path! };
}
