// The part of a volume that a mount asks for, with the container's variables filled in. Pure.

import type { Container, VolumeMount } from 'kubernetes-types/core/v1.d.ts';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import type { Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { containerVariables } from './container-environment.ts';
import type { PodPlace } from './container-environment.ts';
import { expandVariables } from './variable-expansion.ts';

/** Empty for the whole volume. An unknown variable is an error, since nobody wants a directory named `$(NAME)`. */
export function subPathOf(
  pod: Stored<'Pod'>,
  container: Container,
  { subPath = '', subPathExpr: expression = '' }: VolumeMount,
  place: PodPlace,
): Result<string> {
  if (expression === '') return ok(subPath);
  const variables = containerVariables(pod, container, place);
  if (!variables.ok) return variables;
  const unknown = [...expression.matchAll(/\$\$|\$\(([^)]*)\)/g)].find(
    ([, name]) => name !== undefined && !Object.hasOwn(variables.value, name),
  );
  if (unknown !== undefined) {
    const message = `subPathExpr "${expression}" uses ${unknown[0]}, which is no variable of container "${container.name}"`;
    return failed(new SkeinError('invalid', message));
  }
  const path = expandVariables(expression, variables.value);
  return path.startsWith('/') || path.split('/').includes('..')
    ? failed(new SkeinError('invalid', `subPath "${path}" leads out of its volume`))
    : ok(path);
}
