// Reads and writes the objects of one Compose project in the cluster.

import { applyManifest, type Outcome } from '../../objects/apply/apply-manifest.ts';
import { manifestsOf } from '../../objects/apply/manifests.ts';
import { LAST_APPLIED } from '../../objects/apply/takeover.ts';
import type { Client, Request } from '../../client/client.ts';
import { pathOf, type Resource } from '../../client/resources.ts';
import type { Session } from '../../client/session.ts';
import type { ApiList } from '../../client/watch.ts';
import { alreadyExists, asFailure, CommandFailure, isNotFound } from '../../shell/failure.ts';
import type { KubeObject } from '../translate/context.ts';
import { RECORD_LABEL, selectorOf } from '../translate/names.ts';
import { throughOutage } from '../../client/waiting.ts';
import { withQuery } from '../../client/api/collection.ts';
import { type Api, createApi } from '../../client/api/api.ts';
import type { Terminal } from '../../shell/terminal.ts';

/** The kinds that the translation produces, in the order in which they are removed. */
const OWNED_KINDS = [
  'Ingress',
  'Service',
  'Deployment',
  'DaemonSet',
  'Job',
  'NetworkPolicy',
  'ConfigMap',
  'Secret',
  'PersistentVolumeClaim',
] as const;

/** Each request outlasts a short outage, such as the election of a new leader. */
export interface ProjectObjects {
  readonly client: Client;
  readonly project: string;
  readonly namespace: string;
  /** For objects outside the project. Its requests are repeated, so it is only for reading. */
  readonly api: Api;
  /** The objects of this kind that have the project's label, and these labels too. */
  readonly list: <T = KubeObject>(
    kind: string,
    labels?: Readonly<Record<string, string>>,
  ) => Promise<readonly T[]>;
  /** The objects that earlier deployments have left, without the project's records. */
  readonly owned: () => Promise<readonly KubeObject[]>;
  readonly get: <T = KubeObject>(kind: string, name: string) => Promise<T | undefined>;
  readonly apply: (object: KubeObject, isDryRun?: boolean) => Promise<Outcome>;
  /** `create` and `replace` are for the command's own objects, and show no warning. */
  readonly create: (object: KubeObject) => Promise<void>;
  /** Fails with a conflict unless the object still has its `resourceVersion`. */
  readonly replace: (object: KubeObject) => Promise<void>;
  /** Applies a JSON merge patch. */
  readonly patch: (object: KubeObject, body: object) => Promise<void>;
  readonly remove: (object: Pick<KubeObject, 'kind' | 'metadata'>) => Promise<void>;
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
  const { client } = session;
  const resources = await session.resources();
  const resourceOf = (kind: string): Resource => resources.named(kind);
  const send = <T>(request: Request): Promise<T> =>
    throughOutage(client, interrupted, () => client.json<T>(request));
  const orMissing = (error: unknown): undefined => {
    if (!isNotFound(error)) throw error;
  };
  const list = async <T>(
    kind: string,
    labels: Readonly<Record<string, string>> = {},
  ): Promise<readonly T[]> => {
    const pairs = Object.entries({ ...selectorOf(project), ...labels });
    const labelSelector = pairs.map((pair) => pair.join('=')).join();
    const path = withQuery(pathOf(resourceOf(kind), namespace), { labelSelector });
    const { items } = await send<ApiList<T>>({ path });
    return items.map((item) => ({ ...item, kind }));
  };
  return {
    client,
    project,
    namespace,
    api: createApi(send),
    list,
    owned: async () =>
      (await Promise.all(OWNED_KINDS.map((kind) => list<KubeObject>(kind))))
        .flat()
        .filter(({ metadata }) => metadata.labels?.[RECORD_LABEL] === undefined),
    get: <T>(kind: string, name: string) =>
      send<T>({ path: pathOf(resourceOf(kind), namespace, name) }).catch(orMissing),
    apply: async (object, isDryRun = false) => {
      const name = `${object.kind} ${object.metadata.name}`;
      const placed = {
        manifest: manifestsOf(object, name)[0]!,
        resource: resourceOf(object.kind),
        namespace,
      };
      try {
        return await throughOutage(client, interrupted, () =>
          applyManifest(client, placed, { isDryRun }),
        );
      } catch (error) {
        const { exitCode, message, status } = asFailure(error);
        throw new CommandFailure(exitCode, `${name}: ${message}`, status, error);
      }
    },
    create: async (body) => {
      const request = {
        method: 'POST',
        path: pathOf(resourceOf(body.kind), namespace),
        body,
        isQuiet: true,
      };
      await throughOutage(client, interrupted, (isRepeat) =>
        client.json(request).catch((error: unknown) => {
          // The earlier attempt has created it.
          if (!isRepeat || !alreadyExists(error)) throw error;
        }),
      );
    },
    replace: async (body) => {
      await send({
        method: 'PUT',
        path: pathOf(resourceOf(body.kind), namespace, body.metadata.name),
        body,
        isQuiet: true,
      });
    },
    patch: async ({ kind, metadata }, body) => {
      const path = pathOf(resourceOf(kind), namespace, metadata.name);
      await send({ method: 'PATCH', path, body, contentType: 'application/merge-patch+json' });
    },
    remove: async ({ kind, metadata }) => {
      const path = pathOf(resourceOf(kind), namespace, metadata.name);
      // The default for a Job would leave its pods behind.
      const body = { propagationPolicy: 'Background' };
      await send({ method: 'DELETE', path, body }).catch(orMissing);
    },
  };
}
