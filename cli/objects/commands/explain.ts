// `skein explain KIND.FIELD`: describes the fields of a kind.

import type { Command } from '../../shell/command.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { readSchemas, type Schema, type Schemas } from '../../client/openapi-schema.ts';
import { groupVersion, type Resource, type Resources } from '../../client/resources.ts';
import { onlyArgument } from '../../shell/argument-checks.ts';

const LINE = 76;
/** Limits the output for a kind that contains itself. */
const DEPTH_LIMIT = 40;

/** Breaks a text into lines of at most LINE characters, after `indent`. */
function wrapped(text: string, indent: string): string {
  const lines = text.split('\n').flatMap((paragraph) => {
    const found = [''];
    for (const word of paragraph.split(' ')) {
      const last = found.at(-1)!;
      if (last !== '' && last.length + word.length >= LINE) found.push(word);
      else found[found.length - 1] = last === '' ? word : `${last} ${word}`;
    }
    return found;
  });
  return lines.map((line) => `${indent}${line}\n`).join('');
}

const fieldsOf = ({ properties = {} }: Schema): readonly (readonly [string, Schema])[] =>
  Object.entries(properties).sort(([a], [b]) => (a < b ? -1 : 1));

const fieldLine = (schemas: Schemas, parent: Schema, name: string, field: Schema): string => {
  const required = parent.required?.includes(name) === true ? ' -required-' : '';
  return `${name}\t<${schemas.typeOf(field)}>${required}\n`;
};

const describedFields = (schemas: Schemas, schema: Schema): string =>
  fieldsOf(schema)
    .map(([name, field]) => {
      const values = field.enum === undefined ? '' : `  enum: ${field.enum.join(', ')}\n`;
      const text = wrapped(field.description ?? '<no description>', '    ');
      return `  ${fieldLine(schemas, schema, name, field)}${values}${text}\n`;
    })
    .join('');

function nestedFields(schemas: Schemas, schema: Schema, above: readonly Schema[]): string {
  if (above.includes(schema) || above.length > DEPTH_LIMIT) return '';
  const indent = '  '.repeat(above.length + 1);
  return fieldsOf(schema)
    .map(([name, field]) => {
      const below = nestedFields(schemas, schemas.inner(field), [...above, schema]);
      return `${indent}${fieldLine(schemas, schema, name, field)}${below}`;
    })
    .join('');
}

/** Separates the kind from the fields after it. The kind's name may contain dots too, as in `deployments.apps.spec`. */
function findKind(
  resources: Resources,
  segments: readonly string[],
): { readonly resource: Resource; readonly fields: readonly string[] } {
  for (const length of [segments.length, ...segments.keys()].toSorted((a, b) => b - a)) {
    const name = segments.slice(0, length).join('.').toLowerCase();
    const isNamed = resources.all.some(
      ({ plural, singular, kind, shortNames, group, version }) =>
        name.includes('.') &&
        [plural, singular, kind.toLowerCase(), ...shortNames].some((one) =>
          [`${one}.${group}`, `${one}.${version}.${group}`].includes(name),
        ),
    );
    if (isNamed) return { resource: resources.named(name), fields: segments.slice(length) };
  }
  return { resource: resources.named(segments[0]!), fields: segments.slice(1) };
}

/** The resource in the requested version. Throws a usage error if this version is not served. */
function inVersion(
  resources: Resources,
  resource: Resource,
  version: string | undefined,
): Resource {
  if (version === undefined) return resource;
  const found = resources.ofKind(version, resource.kind);
  if (found !== undefined) return found;
  const known = resources.all.filter(({ kind }) => kind === resource.kind).map(groupVersion);
  throw wrongUsage(`--api-version ${version} has no ${resource.kind}: use ${known.join(', ')}.`);
}

const headerOf = ({ group, kind, version }: Resource): string =>
  `${group === '' ? '' : `GROUP:      ${group}\n`}KIND:       ${kind}\nVERSION:    ${version}\n\n`;

function explain(
  schemas: Schemas,
  resource: Resource,
  fields: readonly string[],
  isRecursive: boolean,
): string {
  let parent: Schema = {};
  let field: Schema = schemas.ofKind(resource);
  for (const [index, name] of fields.entries()) {
    parent = schemas.inner(field);
    const next = parent.properties?.[name];
    if (next === undefined) {
      const parentPath = [resource.singular, ...fields.slice(0, index)].join('.');
      const known = fieldsOf(parent).map(([one]) => one);
      const has = known.length === 0 ? 'has no fields' : `has: ${known.join(', ')}`;
      throw wrongUsage(`There is no field ${JSON.stringify(name)}: ${parentPath} ${has}.`);
    }
    field = next;
  }
  const schema = schemas.inner(field);
  const name = fields.at(-1);
  const values = field.enum ?? schema.enum;
  const required = name !== undefined && parent.required?.includes(name) === true;
  const title =
    name === undefined
      ? ''
      : `FIELD: ${name} <${schemas.typeOf(field)}>${required ? ' -required-' : ''}\n` +
        `${values === undefined ? '' : `ENUM:\n${values.map((one) => `    ${one}\n`).join('')}`}\n\n`;
  const description = schemas.descriptionOf(field);
  const text = wrapped(description === '' ? '<empty>' : description, '    ');
  const listed = isRecursive ? nestedFields(schemas, schema, []) : describedFields(schemas, schema);
  const below = listed === '' ? '' : `FIELDS:\n${listed}`;
  return `${headerOf(resource)}${title}DESCRIPTION:\n${text}${below}\n`;
}

export const explainCommand: Command = {
  name: 'explain',
  summary: 'Describe the fields of a kind',
  usage: 'KIND[.FIELD…]',
  flags: {
    recursive: { help: 'all fields below too, without their descriptions' },
    'api-version': { value: 'VERSION', help: 'of this version: apps/v1' },
  },
  asksPeer: true,
  examples: ['skein explain deployment.spec.strategy', 'skein explain service.spec --recursive'],
  run: async ({ args, terminal, session }) => {
    const path = onlyArgument(args, 'Specify one kind or field, such as pod.spec.containers.');
    const { client, resources } = await session();
    const known = await resources();
    const segments = path.split('.').filter((word) => word !== '');
    if (segments.length === 0) throw wrongUsage(`${JSON.stringify(path)} names no kind.`);
    const { resource, fields } = findKind(known, segments);
    const versioned = inVersion(known, resource, args.text('api-version'));
    const schemas = await readSchemas(client, versioned);
    terminal.out(explain(schemas, versioned, fields, args.isSet('recursive') === true));
  },
};
