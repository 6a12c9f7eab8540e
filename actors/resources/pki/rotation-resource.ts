// The rotation of the cluster's authority as an API resource: begin it, finish it, and read its progress.

import type { Result } from '../../../runtime/index.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import type { Behalf } from '../../objects/store/write-origin.ts';
import type { RotationStatus } from '../../zone/pki/rotation/rotation-requests.ts';
import { apiVersion, refuse, reply, type BuiltBy } from '../extra-replies.ts';

export interface RotationResourceDependencies {
  readonly rotation: () => RotationStatus;
  /** Errors: unsupported, conflict, unavailable. */
  readonly requestRotation: (step: 'begin' | 'finish', behalf: Behalf) => Promise<Result<void>>;
}

const rotationObject = (name: string, status: RotationStatus) => ({
  kind: 'AuthorityRotation',
  apiVersion,
  metadata: { name },
  status: { ...status, step: status.step ?? ('none' as const) },
});

export type AuthorityRotation = BuiltBy<typeof rotationObject>;

/** There is at most one rotation at a time, and any name refers to it. */
export function authorityRotations(ports: RotationResourceDependencies): ExtraResource {
  const respond = (name: string) => reply(rotationObject(name, ports.rotation()));
  return {
    plural: 'authorityrotations',
    singular: 'authorityrotation',
    kind: 'AuthorityRotation',
    description:
      "The rotation of the cluster's certificate authority; any name is accepted. A create starts " +
      'it, or with `spec.finish: true` stops trusting the old authority.',
    verbs: ['get', 'create'],
    handler: async ({ verb, name, body, behalf }) => {
      if (verb === 'get') return respond(name);
      const { finish = false } = (body['spec'] ?? {}) as { readonly finish?: unknown };
      if (typeof finish !== 'boolean') {
        return refuse(
          'invalid',
          `spec.finish must be true or false, not ${JSON.stringify(finish)}`,
        );
      }
      const requested = await ports.requestRotation(finish ? 'finish' : 'begin', behalf);
      return requested.ok ? respond('current') : requested;
    },
  };
}
