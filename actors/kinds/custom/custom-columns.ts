// The printer columns of a custom kind in `kubectl get`.

import type { CustomResourceColumnDefinition } from 'kubernetes-types/apiextensions/v1.d.ts';
import { ageColumn, ageSince, nameColumn } from '../columns.ts';
import type { Cell, Column } from '../kind-definition.ts';
import type { CustomKind } from '../kinds.ts';
import { parseTimestamp } from '../meta/meta.ts';
import { parseJsonPath } from './json-path.ts';

type Written = Readonly<CustomResourceColumnDefinition>;

const textOf = (value: unknown): string =>
  typeof value === 'string' ? value : JSON.stringify(value);

/** A cell is empty if the value does not match the column's type. */
function cellOf(type: string, value: unknown, nowMs: number): Cell {
  if (value === undefined || value === null) return null;
  switch (type) {
    case 'string':
      return textOf(value);
    case 'integer':
      return typeof value === 'number' ? Math.trunc(value) : null;
    case 'number':
      return typeof value === 'number' ? value : null;
    case 'boolean':
      return typeof value === 'boolean' ? value : null;
    default:
      if (typeof value !== 'string') return null;
      return parseTimestamp(value) === undefined ? '<invalid>' : ageSince(value, nowMs);
  }
}

function columnOf(written: Written): Column<CustomKind> {
  const { name, type, format, description = '', priority = 0, jsonPath } = written;
  const path = parseJsonPath(jsonPath);
  return {
    name,
    type: type as Column<CustomKind>['type'],
    ...(format !== undefined && { format }),
    priority,
    description: description === '' ? `The value at ${jsonPath}.` : description,
    cell: (object, nowMs) => cellOf(type, path?.(object)[0], nowMs),
  };
}

/** The name column, then the definition's printer columns, or the age column if the definition has none. */
export const customColumns = (written: readonly Written[] = []): readonly Column<CustomKind>[] => [
  nameColumn(),
  ...(written.length === 0 ? [ageColumn<CustomKind>()] : written.map(columnOf)),
];
