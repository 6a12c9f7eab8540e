// Reads a published CustomResourceDefinition, without its descriptions and without versions that are not served.

import { readFileSync } from 'node:fs';
import { parse } from 'yaml';

/** Removes descriptions from a schema, but keeps properties that are themselves named `description`. */
function bare(value, isProperties = false) {
  if (Array.isArray(value)) return value.map((one) => bare(one));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(([key]) => isProperties || key !== 'description')
      .map(([key, one]) => [key, bare(one, key === 'properties' && !isProperties)]),
  );
}

/** The CustomResourceDefinition in a YAML file, as JSON. */
export function definitionText(file) {
  const { apiVersion, kind, metadata, spec } = bare(parse(readFileSync(file, 'utf8')));
  const versions = spec.versions.filter(({ served }) => served);
  const { name, annotations } = metadata;
  return JSON.stringify({
    apiVersion,
    kind,
    metadata: { name, annotations },
    spec: { ...spec, versions },
  });
}
