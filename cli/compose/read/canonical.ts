// Converts a project's tree to the canonical model, which omits fields that have their type's zero value.

import type { YamlNode } from '../../../runtime/index.ts';
import type { ComposeModel, KeyPath } from '../project.ts';
import { KEY_VALUE_MAPS } from './long-syntax.ts';
import { entriesOf, filterEntries, isMap, jsonOf, mapChildren, pathTable } from './tree.ts';

/** Maps whose keys the user chooses. Their entries are always kept, and they are omitted when they have none. */
const isUserMap = pathTable({
  [KEY_VALUE_MAPS]: true,
  '(networks|volumes|configs|secrets|models)': true,
  'services.*.(depends_on|networks|models|(build.)?ulimits|storage_opt)': true,
  'services.*.(logging|provider).options': true,
  '(services.*.networks|networks|volumes|secrets).*.driver_opts': true,
  'networks.*.ipam.(options|config.*.aux_addresses)': true,
});

/** Fields whose zero value means something other than their absence. */
const keepsZero = pathTable({
  'services.*.(command|entrypoint|(pre_start.*|post_start.*|pre_stop.*|develop.watch.*.exec).command)': true,
  'services.*.(networks.*.use_service_name_alias|attach|init|scale|healthcheck.retries|depends_on.*.required|triggers.manual)': true,
  'services.*.deploy.(replicas|*.parallelism|restart_policy.max_attempts)': true,
  'services.*.volumes.*.bind.create_host_path': true,
  'networks.*.enable_ipv(4|6)': true,
});

/** Fields with a default that is not a JSON zero value. */
const defaultAt = pathTable<unknown>({
  'services.*.volumes.*.bind.create_host_path': true,
  'services.*.(mem_(limit|reservation|swappiness)|memswap_limit|(build.)?shm_size)': '0',
  'services.*.(deploy.resources.*.memory|volumes.*.tmpfs.size)': '0',
  'services.*.deploy.(update|rollback)_config.(delay|monitor)': '0s',
});

function isOmitted(node: YamlNode, path: KeyPath): boolean {
  const { value } = node;
  if (value === defaultAt(path)) return true;
  if (keepsZero(path)) return false;
  if (isMap(node)) return entriesOf(node).length === 0 && isUserMap(path) === true;
  return Array.isArray(value) ? value.length === 0 : !value;
}

function omitZeroValues(node: YamlNode, path: KeyPath): YamlNode {
  const hasFields = isMap(node) && !isUserMap(path) && path.join('.') !== 'services';
  const isExtension = (key: string | number): boolean => hasFields && String(key).startsWith('x-');
  const result = mapChildren(node, (value, key) =>
    isExtension(key) ? value : omitZeroValues(value, [...path, key]),
  );
  return hasFields
    ? filterEntries(result, (key, value) => isExtension(key) || !isOmitted(value, [...path, key]))
    : result;
}

export const modelOf = (root: YamlNode): ComposeModel =>
  jsonOf(omitZeroValues(root, [])) as ComposeModel;
