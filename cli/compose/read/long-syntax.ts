// Expands every short syntax of a Compose file into the long one, so that files can be merged key by key. A value of an
// unexpected type stays as it is, for the schema to report.

import { posix } from 'node:path';
import type { YamlNode } from '../../../runtime/index.ts';
import { formatPath, type Diagnostics } from './diagnostics.ts';
import { parseDevice, parseMount, parsePorts } from './short-syntax.ts';
import {
  child,
  entriesOf,
  isMap,
  itemsOf,
  mapOf,
  rewriter,
  textOf,
  treeOf,
  withEntry,
} from './tree.ts';
import type { Entry, Rule } from './tree.ts';

type Expansion = Rule<Diagnostics>;

/** The maps that can also be written as lists of `KEY=VALUE`. */
export const KEY_VALUE_MAPS = `(${[
  'services.*.(environment|labels|annotations|sysctls|deploy.labels|volumes.*.volume.labels)',
  'services.*.build.(args|labels|additional_contexts|ssh)',
  'services.*.(pre_start.*|post_start.*|pre_stop.*|develop.watch.*.exec).environment',
  'services.*.(gpus|deploy.resources.reservations.devices).*.options',
  '(networks|volumes|configs|secrets).*.labels',
].join('|')})`;

const isString = ({ value }: YamlNode): boolean => typeof value === 'string';
const isStringList = ({ value }: YamlNode): boolean =>
  Array.isArray(value) && value.every(isString);

const fromString =
  (expand: (text: string) => unknown): Expansion =>
  (node) =>
    typeof node.value === 'string' ? treeOf(node.at, expand(node.value)) : node;

const toList = fromString((text) => [text]);

const namesToMap =
  (value: unknown): Expansion =>
  (node) =>
    isStringList(node)
      ? mapOf(
          node,
          itemsOf(node).map((item) => [textOf(item)!, treeOf(item.at, value)]),
        )
      : node;

const pairsToMap: Expansion = (node, diagnostics) => {
  if (!Array.isArray(node.value)) return node;
  const entries = node.value.flatMap((item): Entry[] => {
    const { at, value: text } = item;
    if (typeof text !== 'string') {
      const key = entriesOf(item)[0]?.[0] ?? 'KEY';
      diagnostics.error(at, `an item of this list must be a string. Write "${key}=value".`);
      return [];
    }
    const [, key = '', value = null] = /^([^=]*)(?:=(.*))?$/s.exec(text)!;
    if (/\s$/.test(key))
      diagnostics.error(at, `the name "${key}" ends with a space. Write "${key.trim()}=value".`);
    // An optional entry such as `${DEBUG:+DEBUG=1}` may be empty.
    return key === '' ? [] : [[key, { at, value }]];
  });
  return mapOf(node, entries);
};

/** Gives `HOST=ADDRESS` for each address. */
const expandHosts: Expansion = (node, diagnostics) => {
  const pairs = entriesOf(node).flatMap(([host, addresses]) =>
    (Array.isArray(addresses.value) ? addresses.value : [addresses]).map((address) =>
      treeOf(address.at, `${host}=${isString(address) ? textOf(address) : ''}`),
    ),
  );
  if (!isMap(node) && !isStringList(node)) return node;
  const value = [...pairs, ...itemsOf(node)].flatMap((item) => {
    const text = textOf(item)!;
    const [, host, addresses] =
      (text.includes('=') ? /^([^=:]+)=(.+)$/ : /^([^:]+):(.+)$/).exec(text) ?? [];
    if (addresses === undefined)
      diagnostics.error(item.at, `"${text}" is not a valid extra host. Write HOST=ADDRESS.`);
    return (addresses?.split(',') ?? []).map((address) =>
      treeOf(item.at, `${host}=${address.replace(/^\[(.+)\]$/, '$1')}`),
    );
  });
  return { ...node, value };
};

const expandPorts: Expansion = (node, diagnostics) => {
  if (!Array.isArray(node.value)) return node;
  const value = node.value.flatMap((item) => {
    const text = textOf(item);
    if (text === undefined) return [item];
    const ports = parsePorts(text);
    if (ports === undefined) {
      const form = '[[ADDRESS:]PUBLISHED:]TARGET[/tcp|udp|sctp]';
      const limits = 'with ports up to 65535 and ranges of equal length';
      diagnostics.error(item.at, `"${text}" is not a valid port. Write ${form}, ${limits}.`);
    }
    return (ports ?? []).map((port) => treeOf(item.at, port));
  });
  return { ...node, value };
};

const expandMount: Expansion = (node, diagnostics) => {
  let mount = node;
  if (typeof node.value === 'string') {
    const parsed = parseMount(node.value, (option) =>
      diagnostics.warn(
        'no-effect',
        node.at,
        `the mount option "${option}" is unknown and ignored. Remove it.`,
      ),
    );
    if (parsed === undefined) {
      const why = `"${node.value}" is not a valid volume. Write [SOURCE:]TARGET[:OPTIONS].`;
      diagnostics.error(node.at, why);
      return node;
    }
    mount = treeOf(node.at, parsed);
  }
  const target = child(mount, 'target');
  if (typeof target?.value !== 'string' || target.value === '') return mount;
  const value = posix.normalize(target.value).replace(/(?<=.)\/$/, '');
  return withEntry(mount, 'target', { ...target, value });
};

const expandDevice: Expansion = (node, diagnostics) => {
  if (typeof node.value !== 'string') return node;
  const device = parseDevice(node.value);
  if (device !== undefined) return treeOf(node.at, device);
  const why = `"${node.value}" is not a valid device. Write SOURCE[:TARGET[:PERMISSIONS]].`;
  diagnostics.error(node.at, why);
  return node;
};

/** Replaces the deprecated `external: { name: … }`. */
const expandExternal: Expansion = (node, diagnostics, path) => {
  const external = child(node, 'external');
  if (external === undefined || !isMap(external)) return node;
  const expanded = withEntry(node, 'external', treeOf(external.at, true));
  const name = child(external, 'name');
  if (name === undefined) return expanded;
  const remedy = 'Write "name" beside "external: true".';
  const subject = `${formatPath(path)}.external.name`;
  diagnostics.warn('obsolete-key', name.at, `${subject} is deprecated. ${remedy}`);
  if ((textOf(node, 'name') ?? name.value) !== name.value)
    diagnostics.error(name.at, `${subject} contradicts "name". ${remedy}`);
  return withEntry(expanded, 'name', name);
};

export const expandShortSyntax = rewriter<Diagnostics>({
  [KEY_VALUE_MAPS]: pairsToMap,
  'services.*.build': fromString((context) => ({ context })),
  'services.*.triggers.schedule.*': fromString((cron) => ({ cron })),
  'services.*.extends': fromString((service) => ({ service })),
  'services.*.depends_on': namesToMap({ condition: 'service_started', required: true }),
  'services.*.(networks|models)': namesToMap(null),
  'services.*.(dns|dns_search|tmpfs|env_file|label_file|build.no_cache_filter)': toList,
  'services.*.develop.watch.*.(ignore|include)': toList,
  'services.*.env_file.*': fromString((path) => ({ path })),
  'services.*.(configs|secrets|build.secrets).*': fromString((source) => ({ source })),
  'services.*.healthcheck.test': fromString((command) => ['CMD-SHELL', command]),
  'services.*.gpus': fromString((count) => (count === 'all' ? [{ count }] : count)),
  'services.*(.build)?.extra_hosts': expandHosts,
  'services.*.ports': expandPorts,
  'services.*.volumes.*': expandMount,
  'services.*.devices.*': expandDevice,
  '(networks|volumes|configs|secrets).*': expandExternal,
  'include.*': fromString((path) => ({ path })),
  'include.*.(path|env_file)': toList,
});
