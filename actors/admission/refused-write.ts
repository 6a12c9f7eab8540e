// The error with which a controller or a peer learns that admission refused its write.

import { SkeinError } from '../../runtime/index.ts';
import type { ObjectWrite } from '../objects/objects.ts';
import type { Refusal } from './admission-request.ts';

/** The write after mutation, or the refusal. */
export type AdmissionResult = ObjectWrite | SkeinError;

export function refused(
  { kind, object }: ObjectWrite,
  { message }: Pick<Refusal, 'message'>,
): SkeinError {
  const { namespace = '', name = '' } = object.metadata ?? {};
  return new SkeinError('forbidden', message, { reason: 'admission', kind, namespace, name });
}
