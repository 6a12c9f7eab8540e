// Reads and writes the objects of one Compose project in the cluster.

import {
  applyManifest,
  type ApplyOptions,
  type Outcome,
} from '../../objects/apply/apply-manifest.ts';
import { manifestsOf } from '../../objects/apply/manifests.ts';
import { LAST_APPLIED } from '../../objects/apply/takeover.ts';
import type { Request } from '../../client/client.ts';
import { groupVersion, type Resource } from '../../client/resources.ts';
import type { Session } from '../../client/session.ts';
import { alreadyExists, asFailure, CommandFailure, isForbidden } from '../../shell/failure.ts';
import type { KubeObject } from '../translate/context.ts';
import { RECORD_LABEL, selectorOf } from '../translate/names.ts';
import { throughOutage } from '../../client/waiting.ts';
import { createApi } from '../../client/api/api.ts';
import type { Terminal } from '../../shell/terminal.ts';
import type { ApiObject } from '../../client/watch.ts';
import type { Collection } from '../../client/api/collection.ts';
import { collectionOf } from '../../client/any-kind.ts';
import type { ProjectRequests } from './project-requests.ts';
import { withSnapshot, type ProjectSnapshot } from './project-snapshot.ts';

/** The kinds that the translation produces, in the order in which they are removed. */
const OWNED_KINDS = [
  'Ingress',
  'Service',
  'Deployment',
  'DaemonSet',
  'CronJob',
  'Job',
  'NetworkPolicy',
  'ConfigMap',
  'Secret',
  'PersistentVolumeClaim',
] as const;
/** What a deployment reads besides. */
const DERIVED_KINDS = ['Pod', 'ReplicaSet', 'ControllerRevision'] as const;

export interface ProjectObjects extends ProjectRequests, ProjectSnapshot {
  /** The objects that earlier deployments have left, without the project's records. */
  readonly owned: () => Promise<readonly KubeObject[]>;
}

/** What an operation on a project works with. */
export interface ProjectContext {
  readonly objects: ProjectObjects;
  readonly terminal: Terminal;
}

/** The manifest that was applied last, if the object has a record of it. */
export function lastAppliedOf({ metadata }: KubeObject): KubeObject | undefined {
  const text = metadata.annotations?.[LAST_APPLIED];
  return text ? (JSON.parse(text) as KubeObject) : undefined;
}

export async function openProject(
  session: Session,
  project: string,
  namespace: string,
  interrupted: AbortSignal,
): Promise<ProjectObjects> {
  const { client, inZone } = session;
  const resources = await session.resources();
  const resourceOf = (kind: string): Resource => resources.named(kind);
  const send = <T>(request: Request): Promise<T> =>
    throughOutage(client, interrupted, () => client.json<T>(request));
  const collection = (kind: string): Collection<ApiObject, object> =>
    collectionOf({ json: send }, resourceOf(kind), namespace);
  const list = async <T>(
    kind: string,
    labels: Readonly<Record<string, string>> = {},
  ): Promise<readonly T[]> => {
    const pairs = Object.entries({ ...selectorOf(project), ...labels });
    const labelSelector = pairs.map((pair) => pair.join('=')).join();
    const items = await collection(kind)
      .list({ query: { labelSelector } })
      .catch((error: unknown) => {
        // A role that was written for 0.4.0 need not allow CronJobs.
        if (kind === 'CronJob' && isForbidden(error)) return [];
        throw error;
      });
    const apiVersion = groupVersion(resourceOf(kind));
    return items.map((item) => ({ ...item, apiVersion, kind }) as T);
  };
  const apply = async (object: KubeObject, options: ApplyOptions): Promise<Outcome> => {
    const name = `${object.kind} ${object.metadata.name}`;
    const placed = {
      manifest: manifestsOf(object, name)[0]!,
      resource: resourceOf(object.kind),
      namespace,
    };
    try {
      return await throughOutage(client, interrupted, () => applyManifest(client, placed, options));
    } catch (error) {
      const { exitCode, message, status } = asFailure(error);
      const remedy =
        status?.fields?.includes('spec.resources.requests.storage') === true
          ? `. A volume cannot shrink: set its x-skein.size to what \`skein get pvc -n ${namespace}\` shows.`
          : '';
      throw new CommandFailure(exitCode, `${name}: ${message}${remedy}`, status, error);
    }
  };
  const requests: ProjectRequests = {
    client,
    inZone,
    project,
    namespace,
    api: createApi(send),
    list,
    get: <T>(kind: string, name: string) => collection(kind).find(name) as Promise<T | undefined>,
    apply: (object) => apply(object, { isDryRun: false }),
    dryRun: (object, known) => apply(object, { isDryRun: true, known }),
    create: async (body) => {
      const { create } = collectionOf(client, resourceOf(body.kind), namespace);
      await throughOutage(client, interrupted, (isRepeat) =>
        create(body, { isQuiet: true }).catch((error: unknown) => {
          // The earlier attempt has created it.
          if (!isRepeat || !alreadyExists(error)) throw error;
        }),
      );
    },
    replace: (body) => {
      const path = collection(body.kind).path(body.metadata.name);
      return send({ method: 'PUT', path, body, isQuiet: true });
    },
    patch: async ({ kind, metadata }, body) =>
      void (await collection(kind).patch(metadata.name, body)),
    // The default for a Job would leave its pods behind.
    remove: ({ kind, metadata }) =>
      collection(kind).deleteIfPresent(metadata.name, {
        body: { propagationPolicy: 'Background' },
      }),
  };
  const objects = withSnapshot(requests, [...OWNED_KINDS, ...DERIVED_KINDS]);
  return {
    ...objects,
    owned: async () =>
      (await Promise.all(OWNED_KINDS.map((kind) => objects.list(kind))))
        .flat()
        .filter(({ metadata }) => metadata.labels?.[RECORD_LABEL] === undefined),
  };
}
