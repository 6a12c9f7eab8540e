// Resolves a volume mount's `subPath` or `subPathExpr`. Pure.

import type { Container, VolumeMount } from 'kubernetes-types/core/v1.d.ts';
import { failedWith, ok, type Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { containerVariables, type PodContext } from './container-environment.ts';
import { expandVariables } from './variable-expansion.ts';

/** Linux's PATH_MAX. */
const PATH_LIMIT = 4_096;

const invalid = (message: string): Result<never> => failedWith('invalid', message);

/** Empty for the whole volume. An unknown variable is an error, since nobody wants a directory named `$(NAME)`. */
export type SubPathOf = (mount: VolumeMount) => Result<string>;

/** The variables are built once for all mounts of the container. */
export function subPathsOf(
  pod: Stored<'Pod'>,
  container: Container,
  context: PodContext,
): SubPathOf {
  let variables: ReturnType<typeof containerVariables> | undefined;
  return ({ subPath = '', subPathExpr: expression = '' }) => {
    if (expression === '') return ok(subPath);
    variables ??= containerVariables(pod, container, context);
    if (!variables.ok) return variables;
    const unknown: string[] = [];
    const path = expandVariables(expression, variables.value, PATH_LIMIT, (one) =>
      unknown.push(one),
    );
    if (unknown.length > 0) {
      return invalid(
        `subPathExpr "${expression}" uses ${unknown[0]}, which is not a variable of container "${container.name}"`,
      );
    }
    if (path === undefined) {
      return invalid(`subPathExpr "${expression}" expands to more than ${PATH_LIMIT} characters`);
    }
    return path.startsWith('/') || path.split('/').includes('..')
      ? invalid(`subPath "${path}" points outside its volume`)
      : ok(path);
  };
}
