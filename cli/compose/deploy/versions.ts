// The versions of a project: what each successful deployment ran, so that the whole project can be rolled back.

import { isDeepStrictEqual } from 'node:util';
import { refused } from '../../shell/failure.ts';
import type { Application, AppService, KubeObject } from '../translate/context.ts';
import { idOf } from '../translate/translate.ts';
import { revisionOf, templateOf } from '../translate/pod-template.ts';
import type { KnownImage, KnownImages } from './known-images.ts';
import { isUpload } from './plan.ts';
import { lastAppliedOf, type ProjectObjects } from './project-objects.ts';
import { readRecords, recordMetadata, writeRecord } from './project-records.ts';
import { isolates } from '../translate/networks.ts';

/** Rollbacks do not count, and as many of them are kept besides. */
const VERSIONS_LIMIT = 5;

export interface VersionOrigin {
  /** What changed, as in the plan, or `rollback to N`. */
  readonly summary: string;
  /** The Git commit of the project's folder, with `-dirty` if its files differed. */
  readonly commit?: string | undefined;
  /** For a rollback: the deployment whose services it runs. */
  readonly restores?: number | undefined;
}

export interface Version extends VersionOrigin {
  readonly number: number;
  readonly deployedAt: string;
  /** Their ConfigMaps and Secrets are only named: these stay in the cluster while a version names them. */
  readonly services: readonly AppService[];
  readonly images: Readonly<Record<string, KnownImage>>;
}

/** Oldest first. */
export const readVersions = async (objects: ProjectObjects): Promise<readonly Version[]> =>
  (await readRecords<Version>(objects, 'version')).toSorted((a, b) => a.number - b.number);

/** Throws if there is none. */
export async function versionsOf(objects: ProjectObjects): Promise<readonly Version[]> {
  const versions = await readVersions(objects);
  if (versions.length > 0) return versions;
  throw refused(
    `Project ${objects.project} has no version in namespace ${objects.namespace}: each successful \`skein compose up\` adds one.`,
  );
}

/** The number of the deployment that first ran this version's services. 0.4.0 recorded that only in the summary. */
export const originalNumber = ({ number, restores, summary }: Version): number =>
  restores ?? Number(/^rollback to (\d+)$/.exec(summary)?.[1] ?? number);

const isRollback = (version: Version): boolean => originalNumber(version) !== version.number;

/** By the key of the service. */
export const imagesOf = ({ services }: Version): ReadonlyMap<string, string> =>
  new Map(
    services.map(({ key, workload }) => [key, templateOf(workload).spec!.containers[0]!.image!]),
  );

/** Without the hash of the input too, which is as confidential, and without what holds for one deployment only. */
const withoutContent = ({
  input: _input,
  guess: _guess,
  doubt: _doubt,
  ...service
}: AppService): AppService => ({
  ...service,
  prerequisites: service.prerequisites.map((object) => {
    const { apiVersion, kind, metadata } = object;
    return isUpload(object) ? { apiVersion, kind, metadata } : object;
  }),
});

const byName = (services: readonly AppService[]): Readonly<Record<string, AppService>> =>
  Object.fromEntries(services.map((service) => [service.name, service]));

/** Stores a version, unless the last one is the same. Services that the deployment left out stay as they were. */
export async function recordVersion(
  objects: ProjectObjects,
  app: Application,
  images: KnownImages,
  origin: VersionOrigin,
): Promise<void> {
  const versions = await readVersions(objects);
  const last = versions.at(-1);
  const untouched = (last?.services ?? []).filter(({ name }) =>
    app.inactiveServices.includes(name),
  );
  // As it will be read again, without undefined fields.
  const services = JSON.parse(
    JSON.stringify([...app.services.map(withoutContent), ...untouched]),
  ) as AppService[];
  if (last !== undefined && isDeepStrictEqual(byName(last.services), byName(services))) return;
  const version: Version = {
    number: (last?.number ?? 0) + 1,
    deployedAt: new Date(objects.client.clock.wallMs()).toISOString(),
    ...origin,
    // `compose run`, or a deployment that was interrupted, has made the changes.
    summary: origin.summary || 'finish an earlier deployment',
    services,
    images: Object.fromEntries(
      [...Object.entries(last?.images ?? {}), ...images].filter(
        ([, { name, contents }]) =>
          contents === undefined && JSON.stringify(services).includes(JSON.stringify(name)),
      ),
    ),
  };
  const metadataOf = ({ number }: Version): KubeObject['metadata'] =>
    recordMetadata(objects, 'version', `v${number}`);
  await writeRecord(objects, metadataOf(version), version);
  const alike = versions.filter((one) => isRollback(one) === isRollback(version));
  for (const old of alike.slice(0, 1 - VERSIONS_LIMIT))
    await objects.remove({ kind: 'ConfigMap', metadata: metadataOf(old) });
}

/**
 * The version before the running one. After a deployment that failed halfway, that is the last recorded one. After a
 * rollback it is the one before the restored version, and not the one that was just undone.
 */
export function previousVersion(
  versions: readonly Version[],
  owned: readonly KubeObject[],
): Version | undefined {
  const isRunning = ({ workload }: AppService): boolean =>
    workload.kind === 'Job' ||
    owned.some((one) => idOf(one) === idOf(workload) && revisionOf(one) === revisionOf(workload));
  const last = versions.at(-1);
  if (last?.services.every(isRunning) !== true) return last;
  return versions.findLast(({ number }) => number < originalNumber(last));
}

/** A version from before the project was isolated must not open it. */
function keepIsolation(
  prerequisites: readonly KubeObject[],
  policy: KubeObject | undefined,
): readonly KubeObject[] {
  if (policy === undefined || !isolates(policy) || prerequisites.some(isolates))
    return prerequisites;
  return [
    ...prerequisites.filter(({ kind }) => kind !== policy.kind),
    lastAppliedOf(policy) ?? policy,
  ];
}

/**
 * The application that returns the project to `version`. One-shot services are left as they are: an old migration may
 * not know the present schema. `owned` are the project's objects, and `current` is its last version.
 */
export function applicationAt(
  { project, namespace }: ProjectObjects,
  version: Version,
  current: Version,
  owned: readonly KubeObject[],
): Application {
  const live = new Map(owned.map((object) => [idOf(object), object]));
  const isJob = ({ workload }: AppService): boolean => workload.kind === 'Job';
  const lasting = version.services.filter((service) => !isJob(service));
  const restore = (object: KubeObject): KubeObject => {
    if (!isUpload(object)) return object;
    const found = live.get(idOf(object));
    if (found !== undefined) return lastAppliedOf(found) ?? found;
    throw refused(
      `Version ${version.number} needs ${idOf(object)}, which was deleted. Nothing was changed. Deploy the files of that version instead.`,
    );
  };
  const isLasting = (name: string): boolean => lasting.some((service) => service.name === name);
  return {
    project,
    namespace,
    services: lasting.map((service) => ({
      ...service,
      prerequisites: keepIsolation(
        service.prerequisites.map(restore),
        live.get(`NetworkPolicy/${service.name}`),
      ),
      dependencies: service.dependencies.filter(({ name }) => isLasting(name)),
    })),
    claims: [],
    zones: [],
    inactiveServices: current.services
      .filter((one) => isJob(one) && !isLasting(one.name))
      .map(({ name }) => name),
    declaredClaims: owned.flatMap(({ kind, metadata }) =>
      kind === 'PersistentVolumeClaim' ? metadata.name : [],
    ),
    warnings: [],
    errors: [],
  };
}
