// The merge rules of override files, `extends` and `include`, with the tags `!reset` and `!override`.

import type { YamlNode } from '../../../runtime/index.ts';
import type { KeyPath } from '../project.ts';
import { KEY_VALUE_MAPS } from './long-syntax.ts';
import {
  child,
  entriesOf,
  filterEntries,
  isMap,
  itemsOf,
  jsonOf,
  mapChildren,
  mapOf,
  pathTable,
  rewriter,
  textOf,
  type Rule,
} from './tree.ts';

/** Where even null replaces the earlier value. */
const isReplaced = pathTable({
  'services.*.(command|entrypoint|healthcheck.test)': true,
  [`${KEY_VALUE_MAPS}.*`]: true,
});
const isLogging = pathTable({ 'services.*.logging': true });
const isAddressPools = pathTable({ 'networks.*.ipam.config': true });

const contentOf = (node: YamlNode): string => JSON.stringify(jsonOf(node));

/** Of items with the same key, the last one takes the position of the first. */
const uniqueBy =
  (keyOf: (item: YamlNode) => string | undefined): Rule<undefined> =>
  (node) => {
    if (!Array.isArray(node.value)) return node;
    const items = new Map(node.value.map((item) => [keyOf(item) ?? contentOf(item), item]));
    return { ...node, value: [...items.values()] };
  };

const uniqueTarget = (directory: string): Rule<undefined> =>
  uniqueBy((item) => textOf(item, 'target') ?? `${directory}/${textOf(item, 'source')}`);

const portKey = (port: YamlNode): string =>
  [
    textOf(port, 'host_ip') ?? '0.0.0.0',
    textOf(port, 'published'),
    textOf(port, 'target'),
    textOf(port, 'protocol') ?? 'tcp',
  ].join(' ');

const uniqueName = uniqueBy((item) => textOf(item)?.split('=')[0]);

export const removeDuplicates = rewriter<undefined>({
  'services.*.(cap_add|cap_drop|dns|dns_opt|dns_search|expose|links|profiles|tmpfs)': uniqueName,
  'services.*.(build.tags|networks.*.(aliases|link_local_ips))': uniqueName,
  'services.*.(volumes|devices)': uniqueBy((item) => textOf(item, 'target')),
  'services.*.env_file': uniqueBy((item) => textOf(item, 'path')),
  'services.*.configs': uniqueTarget(''),
  'services.*.secrets': uniqueTarget('/run/secrets'),
  'services.*.ports': uniqueBy(portKey),
});

/** Removes the tags, and the values that have `!reset`. */
export function settleTags({ at, value }: YamlNode): YamlNode {
  const isKept = ({ tag }: YamlNode): boolean => tag !== '!reset';
  const node = { at, value: Array.isArray(value) ? value.filter(isKept) : value };
  return mapChildren(isMap(node) ? filterEntries(node, (_, one) => isKept(one)) : node, settleTags);
}

function mergeLists(base: YamlNode, override: YamlNode, path: KeyPath): YamlNode {
  const items = [...itemsOf(base)];
  const keyOf = isAddressPools(path)
    ? (pool: YamlNode): string | undefined => textOf(pool, 'subnet')
    : contentOf;
  const keys = items.map(keyOf);
  for (const item of itemsOf(override)) {
    const index = keys.indexOf(keyOf(item));
    if (index < 0) items.push(item);
    else if (isAddressPools(path))
      items[index] = mergeSettled(items[index], item, [...path, index]);
  }
  return { ...base, value: items };
}

function mergeSettled(base: YamlNode | undefined, override: YamlNode, path: KeyPath): YamlNode {
  if (!base || override.tag === '!reset' || override.tag === '!override' || isReplaced(path))
    return override;
  if (override.value === null) return base;
  if (Array.isArray(base.value) && Array.isArray(override.value))
    return mergeLists(base, override, path);
  if (!isMap(base) || !isMap(override)) return override;
  if (isLogging(path)) {
    // The options of one logging driver mean nothing to another.
    const before = textOf(base, 'driver');
    const after = textOf(override, 'driver');
    if (before && after && before !== after) return override;
  }
  const merged = mapChildren(override, (value, key) =>
    mergeSettled(child(base, key), value, [...path, key]),
  );
  return mapOf(base, [...entriesOf(base), ...entriesOf(merged)]);
}

/** The result keeps the tags of `override`, because one tag applies to both an extended service and earlier files. */
export const merge = (base: YamlNode, override: YamlNode, path: KeyPath = []): YamlNode =>
  mergeSettled(settleTags(base), override, path);
