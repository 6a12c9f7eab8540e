// The fields of a custom kind that field selectors can use.

import type { SelectableField } from 'kubernetes-types/apiextensions/v1.d.ts';
import type { KindForm } from '../kind-definition.ts';
import type { CustomKind } from '../kinds.ts';
import { textAt } from '../scale-paths.ts';

/** Splits a selectable field's path, which consists only of field names, such as `.spec.colour`. */
export const plainPath = (path: string): readonly string[] => path.replace(/^\./, '').split('.');

export const selectablePaths = (
  fields: readonly Readonly<SelectableField>[] = [],
): KindForm<CustomKind>['selectableFields'] =>
  Object.fromEntries(
    fields.map(({ jsonPath }) => {
      const path = plainPath(jsonPath);
      return [path.join('.'), (object: object) => textAt(object, path)];
    }),
  );
