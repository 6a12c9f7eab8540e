// Reads the Secrets with the credentials for mounting volumes. Pure.

import type { SecretReference } from 'kubernetes-types/core/v1.d.ts';
import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { closed, isClosed } from '../../../objects/store/sealing/closed-secret.ts';

/** The content of a Secret, which is read for each call and never cached. */
export function secretsOf(
  view: Pick<ObjectView, 'get'>,
  reference: SecretReference | undefined,
  namespace = reference?.namespace ?? '',
): Result<Readonly<Record<string, string>>> {
  if (reference?.name === undefined) return ok({});
  const { name } = reference;
  const secret: Stored<'Secret'> | undefined = view.get('Secret', namespace, name);
  if (secret === undefined) {
    const message = `secret "${name}" for the volume is not in namespace ${namespace}`;
    return failed(new SkeinError('not-found', message));
  }
  if (isClosed(secret)) return failed(closed());
  const texts = Object.entries(secret.data ?? {}).map(
    ([key, value]) => [key, Buffer.from(value, 'base64').toString()] as const,
  );
  return ok(Object.fromEntries(texts));
}
