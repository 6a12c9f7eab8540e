// The requests that read and write the objects of one Compose project.

import type { Api } from '../../client/api/api.ts';
import type { Client } from '../../client/client.ts';
import type { Session } from '../../client/session.ts';
import type { Outcome } from '../../objects/apply/apply-manifest.ts';
import type { KubeObject } from '../translate/context.ts';

/** Each request outlasts a short outage, such as the election of a new leader. */
export interface ProjectRequests {
  readonly client: Client;
  readonly inZone: Session['inZone'];
  readonly project: string;
  readonly namespace: string;
  /** For objects outside the project. Its requests are repeated, so it is only for reading. */
  readonly api: Api;
  /** The objects of this kind that have the project's label, and these labels too. */
  readonly list: <T = KubeObject>(
    kind: string,
    labels?: Readonly<Record<string, string>>,
  ) => Promise<readonly T[]>;
  readonly get: <T = KubeObject>(kind: string, name: string) => Promise<T | undefined>;
  readonly apply: (object: KubeObject) => Promise<Outcome>;
  /** What `apply` would do. `live` is the object, if the caller has just read it. */
  readonly dryRun: (object: KubeObject, live?: KubeObject) => Promise<Outcome>;
  /** `create` and `replace` are for the command's own objects, and show no warning. */
  readonly create: (object: KubeObject) => Promise<void>;
  /** Fails with a conflict unless the object still has its `resourceVersion`. Returns it as it is stored. */
  readonly replace: (object: KubeObject) => Promise<KubeObject>;
  /** Applies a JSON merge patch. */
  readonly patch: (object: KubeObject, body: object) => Promise<void>;
  readonly remove: (object: Pick<KubeObject, 'kind' | 'metadata'>) => Promise<void>;
}
