// The conflict errors of server-side apply, in Kubernetes' words.

import { StatusError } from '../../status.ts';
import { pathsOf, pathText, sizeOf } from './field-set.ts';
import type { Manager } from './managers.ts';
import type { Conflict } from './tracking.ts';

/** The most causes in one answer. */
const CAUSES_LIMIT = 1_000;

function describe({ name, operation, apiVersion, subresource }: Manager): string {
  const below = subresource === '' ? '' : ` with subresource ${JSON.stringify(subresource)}`;
  const using = operation === 'Update' ? ` using ${apiVersion}` : '';
  return `${JSON.stringify(name)}${below}${using}`;
}

/** The 409 error with the conflicting fields and their managers. */
export function applyConflict(conflicts: readonly Conflict[]): StatusError {
  const count = conflicts.reduce((sum, { fields }) => sum + sizeOf(fields), 0);
  let left = CAUSES_LIMIT;
  const byManager = conflicts
    .map(({ manager, fields }) => ({ by: describe(manager), fields }))
    .sort((one, other) => (one.by < other.by ? -1 : 1))
    .flatMap(({ by, fields }) => {
      const paths = pathsOf(fields, left).map(pathText);
      left -= paths.length;
      return paths.length === 0 ? [] : [{ by, paths }];
    });
  const causes = byManager.flatMap(({ by, paths }) =>
    paths.map((field) => ({
      reason: 'FieldManagerConflict',
      message: `conflict with ${by}`,
      field,
    })),
  );
  const lines = byManager.flatMap(({ by, paths }) => [
    `conflicts with ${by}:`,
    ...paths.map((path) => `- ${path}`),
  ]);
  const [only] = causes;
  const message =
    count === 1
      ? `Apply failed with 1 conflict: ${only!.message}: ${only!.field}`
      : `Apply failed with ${count} conflicts: ${lines.join('\n')}`;
  return new StatusError(409, 'Conflict', message, { causes });
}
