// Stores what deployments remember about a project, as JSON: its resolved images, its versions, and the hashes of its inputs.

import type { KubeObject } from '../translate/context.ts';
import { objectName, RECORD_LABEL, selectorOf } from '../translate/names.ts';
import type { ProjectObjects } from './project-objects.ts';

type RecordType = 'images' | 'version' | 'inputs' | 'name-key' | 'registry-login' | 'variables';

/** Users who may only view a namespace can read its ConfigMaps. */
const kindOf = (type: string | undefined): string =>
  type === 'images' || type === 'version' ? 'ConfigMap' : 'Secret';

const encodingOf = (kind: string): BufferEncoding => (kind === 'Secret' ? 'base64' : 'utf8');

export const recordMetadata = (
  { project, namespace }: Pick<ProjectObjects, 'project' | 'namespace'>,
  type: RecordType,
  suffix: string = type,
): KubeObject['metadata'] => ({
  name: `compose-${objectName(project)}-${suffix}`,
  namespace,
  labels: { ...selectorOf(project), [RECORD_LABEL]: type },
});

export function parseRecord({ kind, data }: KubeObject): readonly unknown[] {
  try {
    const { record } = data as { readonly record: string };
    return [JSON.parse(Buffer.from(record, encodingOf(kind)).toString())];
  } catch {
    // Somebody has edited it. The next deployment stores it again.
    return [];
  }
}

export const readRecords = async <T>(
  objects: ProjectObjects,
  type: RecordType,
): Promise<readonly T[]> =>
  (await objects.list(kindOf(type), { [RECORD_LABEL]: type })).flatMap(parseRecord) as T[];

/** Not applied, because the record of an apply would double the size. The caller holds the project's lock. */
export async function writeRecord(
  objects: ProjectObjects,
  metadata: KubeObject['metadata'],
  value: unknown,
): Promise<void> {
  const kind = kindOf(metadata.labels![RECORD_LABEL]);
  const data = { record: Buffer.from(JSON.stringify(value)).toString(encodingOf(kind)) };
  const object = { apiVersion: 'v1', kind, metadata, data };
  const found = await objects.get(kind, metadata.name);
  if (found === undefined) return objects.create(object);
  if (JSON.stringify(found['data']) !== JSON.stringify(data)) await objects.patch(object, { data });
}

export async function removeRecords(
  objects: ProjectObjects,
  types: readonly RecordType[],
): Promise<void> {
  for (const type of types) {
    for (const object of await objects.list(kindOf(type), { [RECORD_LABEL]: type }))
      await objects.remove(object);
  }
}
