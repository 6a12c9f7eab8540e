// The merge and patch rules with which mutating webhooks and policies change objects.

import { isObject } from '../../../runtime/index.ts';
import type { ChangeRules } from '../../admission/change-rules.ts';
import type { FieldType } from './apply/field-type.ts';
import { fieldTypeOf, isListForm, isObjectForm, LEAF_TYPE, typeFor } from './apply/field-type.ts';
import { mergeWanted } from './apply/merge.ts';
import { jsonPatch } from './json-patch.ts';

/** The atomic lists and objects in a configuration: merging such a value would replace all of its existing content. */
function wholeParts(value: unknown, given: FieldType, path: string): readonly string[] {
  const type = typeFor(given, value);
  if (Array.isArray(value)) {
    if (!isListForm(type)) return [path];
    return value.flatMap((item, i) => wholeParts(item, type.items(), `${path}[${i}]`));
  }
  if (!isObject(value)) return [];
  if (!isObjectForm(type)) return [path];
  return Object.entries(value).flatMap(([name, field]) =>
    wholeParts(field, type.field(name) ?? LEAF_TYPE, `${path}.${name}`),
  );
}

export const changeRules: ChangeRules = {
  jsonPatch,
  merge: ({ schema }, target, configuration) => {
    const type = fieldTypeOf(schema);
    const whole = wholeParts(configuration, type, '');
    if (whole.length === 0) return mergeWanted(target, configuration, type);
    throw new Error(
      `invalid ApplyConfiguration: may not mutate atomic arrays, maps or structs: ${whole.join(', ')}`,
    );
  },
};
