// Warnings about CustomResourceDefinitions: formats that are not checked, and sets that do not merge.

import type { CustomResourceDefinition } from 'kubernetes-types/apiextensions/v1.d.ts';
import { placedSchemas } from '../apiextensions/schema-position.ts';
import { isKnownFormat } from '../custom/text-formats.ts';
import type { WrittenSchema } from '../custom/structural-schema.ts';
import type { Warnings } from './deprecated-names.ts';

type Definition = Readonly<CustomResourceDefinition>;

function warningsFor(schema: WrittenSchema): Warnings {
  const { type = '', format = '', items } = schema;
  const isUnknown = format !== '' && !isKnownFormat(type, format);
  const isMixed =
    schema['x-kubernetes-list-type'] === 'set' &&
    (items?.type === 'object' || items?.type === 'array');
  return [
    ...(isUnknown ? [`unrecognized format ${JSON.stringify(format)}`] : []),
    ...(isMixed
      ? [
          `x-kubernetes-list-type: set for items of type ${JSON.stringify(items.type)} is not supported by server-side apply or CEL validation rules`,
        ]
      : []),
  ];
}

const warningsIn = ({ spec }: Definition): ReadonlySet<string> =>
  new Set(
    (spec?.versions ?? []).flatMap(({ schema }) => {
      const root = (schema?.openAPIV3Schema ?? {}) as WrittenSchema;
      return placedSchemas(root, '').flatMap((one) => warningsFor(one.schema));
    }),
  );

/** Each warning is returned once, and is not repeated with every update. */
export function definitionWarnings(next: Definition, old: Definition | undefined): Warnings {
  const found = warningsIn(next);
  if (found.size === 0 || old === undefined) return [...found];
  const known = warningsIn(old);
  return [...found].filter((warning) => !known.has(warning));
}
