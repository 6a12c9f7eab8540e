// Parses the discovery responses of an extension API server. Pure.

import { isObject, parseJson } from '../../../runtime/index.ts';
import type { JsonObject } from '../request/json-object.ts';
import type { ServedResource, ServedSubresource } from '../discovery/catalog.ts';

/** The most resources that are read from one discovery response. The rest are ignored. */
const RESOURCES_LIMIT = 1_000;

const textIn = (value: JsonObject, field: string): string => {
  const text = value[field];
  return typeof text === 'string' ? text : '';
};

const textsIn = (value: JsonObject, field: string): readonly string[] => {
  const texts = value[field];
  return Array.isArray(texts) ? texts.filter((one) => typeof one === 'string') : [];
};

/** Parses the response to GET /apis/GROUP/VERSION; undefined if the body is not an APIResourceList. */
export function offeredResources(
  body: string,
  group: string,
  version: string,
): readonly ServedResource[] | undefined {
  const list = parseJson(body);
  if (!isObject(list) || !Array.isArray(list['resources'])) return undefined;
  const rows = list['resources'].filter(isObject).slice(0, RESOURCES_LIMIT);
  const subresourcesOf = (plural: string): readonly ServedSubresource[] =>
    rows.flatMap((row) => {
      const name = textIn(row, 'name');
      if (!name.startsWith(`${plural}/`)) return [];
      const other = { group: textIn(row, 'group'), version: textIn(row, 'version') };
      return [
        {
          name: name.slice(plural.length + 1),
          kind: textIn(row, 'kind'),
          verbs: textsIn(row, 'verbs'),
          ...(other.version === '' ? {} : other),
        },
      ];
    });
  return rows.flatMap((row) => {
    const plural = textIn(row, 'name');
    if (plural === '' || plural.includes('/')) return [];
    const { namespaced } = row;
    return [
      {
        group,
        version,
        plural,
        singular: textIn(row, 'singularName'),
        kind: textIn(row, 'kind'),
        shortNames: textsIn(row, 'shortNames'),
        categories: textsIn(row, 'categories'),
        namespaced: namespaced === true,
        verbs: textsIn(row, 'verbs'),
        subresources: subresourcesOf(plural),
      },
    ];
  });
}

/** The URL of a document in the response to GET /openapi/v3. The URL never points to a different server. */
export function offeredDocument(body: string, group: string, version: string): string | undefined {
  const index = parseJson(body);
  const paths = isObject(index) ? index['paths'] : undefined;
  const entry = isObject(paths) ? paths[`apis/${group}/${version}`] : undefined;
  const url = isObject(entry) ? textIn(entry, 'serverRelativeURL') : '';
  return url.startsWith(`/openapi/v3/apis/${group}/${version}`) ? url : undefined;
}
