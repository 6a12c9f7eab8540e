// Extracts the descriptions of Kubernetes' kinds and fields, for `kubectl explain`. They are the text of Kubernetes'
// OpenAPI document (Apache-2.0, The Kubernetes Authors), which its JavaScript client ships as comments.

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const DESCRIPTIONS_PACKAGE = 'node_modules/@kubernetes/client-node';

const MODELS = join(DESCRIPTIONS_PACKAGE, 'dist', 'gen', 'models');
const COMMENTED = /\/\*\*\n *\* (.*)\n *\*\/\n *(?:export declare class|'(\w+)')/g;

/** The client's generator escapes quotes, and replaces each line end with a space. */
const unescaped = (text) =>
  text
    .replaceAll(/\\(["'\\])/g, '$1')
    .replaceAll('*_/', '*/')
    .replaceAll('/_*', '/*')
    .replaceAll(/ {2,}/g, '\n\n')
    .trim();

const capitalized = (word) => word[0].toUpperCase() + word.slice(1);

/** @param {string} definition such as `apps.v1.Deployment` @returns {Record<string, string> | undefined} */
function describe(definition) {
  const [group, version, name] = definition.split('.');
  if (name === undefined) return undefined;
  // A model has its group in its name only if another group has a model of the same name.
  const model = [capitalized(group), '']
    .map((prefix) => join(MODELS, `${prefix}${capitalized(version)}${name}`))
    .find((path) => existsSync(`${path}.d.ts`));
  if (model === undefined) return undefined;
  const renamed = readFileSync(`${model}.js`, 'utf8').matchAll(
    /"name": "(.*)",\s+"baseName": "(.*)"/g,
  );
  const fields = new Map([...renamed].map(([, member, field]) => [member, field]));
  const comments = readFileSync(`${model}.d.ts`, 'utf8').matchAll(COMMENTED);
  return Object.fromEntries(
    [...comments].map(([, text, member]) => [fields.get(member) ?? '', unescaped(text)]),
  );
}

/** @param {string[]} definitions @returns {string} JSON by definition and field; the field '' is the definition itself */
export const formatDescriptions = (definitions) =>
  JSON.stringify(Object.fromEntries(definitions.map((name) => [name, describe(name)])));
