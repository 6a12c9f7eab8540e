// Validates a CustomResourceDefinition version apart from its schema: columns, selectable fields, subresources.

import type {
  CustomResourceColumnDefinition,
  CustomResourceDefinitionVersion,
  CustomResourceSubresourceScale,
  SelectableField,
} from 'kubernetes-types/apiextensions/v1.d.ts';
import { findField } from '../custom/field-path.ts';
import type { WrittenSchema } from '../custom/structural-schema.ts';
import { duplicate, invalid, required, tooMany, type FieldError } from '../rules/field-errors.ts';
import { invalidBecause } from '../rules/field-rules.ts';
import { label1035Problems } from '../../values/name-rules.ts';
import { schemaProblems } from './schema-check.ts';

type Errors = readonly FieldError[];
type Version = Readonly<CustomResourceDefinitionVersion>;

const SELECTABLE_FIELDS_LIMIT = 8;
const WARNING_LENGTH_LIMIT = 256;

const COLUMN_TYPES = ['boolean', 'date', 'integer', 'number', 'string'];
const COLUMN_FORMATS = [
  'byte',
  'date',
  'date-time',
  'double',
  'float',
  'int32',
  'int64',
  'password',
];

function pathErrors(
  path: string,
  value: string | undefined,
  under: readonly string[] = [],
): Errors {
  if ((value ?? '') === '') return [required(path)];
  if (!value!.startsWith('.')) {
    return [invalid(path, value, 'must be a simple json path starting with .')];
  }
  if (under.length === 0 || under.some((start) => value!.startsWith(`.${start}.`))) return [];
  const prefixes = under.map((start) => `.${start}`).join(' or ');
  return [
    invalid(
      path,
      value,
      `should be a json path under ${under.length > 1 ? 'either ' : ''}${prefixes}`,
    ),
  ];
}

function columnErrors(column: Readonly<CustomResourceColumnDefinition>, path: string): Errors {
  const { name, type, format = '', jsonPath } = column;
  const types = `must be one of ${COLUMN_TYPES.join(',')}`;
  const errors: FieldError[] = [];
  if ((name ?? '') === '') errors.push(required(`${path}.name`));
  if (type === '') errors.push(required(`${path}.type`, types));
  else if (!COLUMN_TYPES.includes(type)) errors.push(invalid(`${path}.type`, type, types));
  if (format !== '' && !COLUMN_FORMATS.includes(format)) {
    errors.push(invalid(`${path}.format`, format, `must be one of ${COLUMN_FORMATS.join(',')}`));
  }
  return [...errors, ...pathErrors(`${path}.jsonPath`, jsonPath)];
}

function scaleErrors(scale: Readonly<CustomResourceSubresourceScale>, path: string): Errors {
  const { specReplicasPath, statusReplicasPath, labelSelectorPath = '' } = scale;
  return [
    ...pathErrors(`${path}.specReplicasPath`, specReplicasPath, ['spec']),
    ...pathErrors(`${path}.statusReplicasPath`, statusReplicasPath, ['status']),
    ...(labelSelectorPath === ''
      ? []
      : pathErrors(`${path}.labelSelectorPath`, labelSelectorPath, ['spec', 'status'])),
  ];
}

const SELECTABLE_TYPES = ['boolean', 'integer', 'string'];

function selectableErrors(
  fields: readonly Readonly<SelectableField>[],
  schema: WrittenSchema,
  path: string,
): Errors {
  const known = new Set<string>();
  const errors: FieldError[] = [];
  for (const [i, { jsonPath = '' }] of fields.entries()) {
    const at = `${path}[${i}].jsonPath`;
    const found = findField(schema, jsonPath, false);
    if (jsonPath === '') errors.push(required(at));
    else if (!found.ok) {
      errors.push(invalid(at, jsonPath, `is an invalid path: ${found.problem}`));
    } else {
      if (found.names[0] === 'metadata') {
        errors.push(invalid(at, jsonPath, 'must not point to fields in metadata'));
      }
      if (!SELECTABLE_TYPES.includes(found.schema.type ?? '')) {
        const why =
          'must point to a field of type string, boolean or integer. Enum string fields and strings with formats are allowed.';
        errors.push(invalid(at, jsonPath, why));
      }
      if (known.has(found.path)) errors.push(duplicate(at, jsonPath));
      known.add(found.path);
    }
  }
  return known.size > SELECTABLE_FIELDS_LIMIT
    ? [...errors, tooMany(path, known.size, SELECTABLE_FIELDS_LIMIT)]
    : errors;
}

function warningProblems({ deprecated, deprecationWarning: text }: Version): readonly string[] {
  if (text === undefined) return [];
  if (deprecated !== true) return ['can only be set for deprecated versions'];
  if (text === '') return ['must not be an empty string'];
  const problems: string[] = [];
  if (Buffer.byteLength(text) > WARNING_LENGTH_LIMIT) {
    problems.push(`must be <= ${WARNING_LENGTH_LIMIT} characters long`);
  }
  const odd = text.search(/[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/u);
  if (odd >= 0) {
    const why = `non-printable character found at index ${Buffer.byteLength(text.slice(0, odd))}`;
    problems.push(`must only contain printable UTF-8 characters; ${why}`);
  }
  return problems;
}

/** `isSame` is true if the version's schema has already been validated. */
export function versionErrors(version: Version, path: string, isSame: boolean): Errors {
  const { name, subresources, additionalPrinterColumns = [], selectableFields = [] } = version;
  const schema = version.schema?.openAPIV3Schema as WrittenSchema | undefined;
  const at = `${path}.schema.openAPIV3Schema`;
  return [
    ...invalidBecause(`${path}.name`, name, label1035Problems(name ?? '')),
    ...invalidBecause(
      `${path}.deprecationWarning`,
      version.deprecationWarning,
      warningProblems(version),
    ),
    ...(schema === undefined
      ? [required(at)]
      : isSame
        ? []
        : schemaProblems(schema, at, subresources?.status !== undefined)),
    ...(subresources?.scale === undefined
      ? []
      : scaleErrors(subresources.scale, `${path}.subresources.scale`)),
    ...additionalPrinterColumns.flatMap((column, i) =>
      columnErrors(column, `${path}.additionalPrinterColumns[${i}]`),
    ),
    ...selectableErrors(selectableFields, schema ?? {}, `${path}.selectableFields`),
  ];
}
