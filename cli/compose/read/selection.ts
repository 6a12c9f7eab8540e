// Selects services by profile and by name, and the top-level resources that they use.

import type { YamlNode } from '../../../runtime/index.ts';
import { refused } from '../../shell/failure.ts';
import {
  child,
  entriesOf,
  filterEntries,
  itemsOf,
  mapChildren,
  textOf,
  withEntry,
} from './tree.ts';

/** A service's use of a top-level resource. */
export interface ResourceReference {
  readonly kind: string;
  readonly name: string;
  readonly at: string;
}

const RESOURCE_KINDS = new Set(['networks', 'volumes', 'configs', 'secrets', 'models']);

const profilesOf = (service: YamlNode | undefined): string[] =>
  itemsOf(child(service, 'profiles')).map((profile) => textOf(profile)!);

/** Keeps the services of the given profiles, of the profiles of the named services, and without a profile. */
export function selectProfiles(
  root: YamlNode,
  profiles: readonly string[],
  names: readonly string[],
): YamlNode {
  const isIn = (active: readonly string[], service: YamlNode): boolean =>
    profilesOf(service).length === 0 ||
    ['*', ...profilesOf(service)].some((profile) => active.includes(profile));
  const implied = names.flatMap((name) => {
    const service = child(root, 'services', name);
    if (service) return isIn(profiles, service) ? [] : profilesOf(service);
    const known = entriesOf(child(root, 'services')).map(([key]) => key);
    const at = child(root, 'services')!.at;
    throw refused(`${at}: there is no service "${name}". Name one of: ${known.join(', ')}.`);
  });
  const active = [...profiles, ...implied];
  const services = filterEntries(child(root, 'services')!, (_, service) => isIn(active, service));
  return withEntry(root, 'services', services);
}

/** Keeps the named services and their dependencies, or all if none is named. */
export function selectServices(root: YamlNode, names: readonly string[]): YamlNode {
  if (names.length === 0) return root;
  const selected = new Set(names);
  for (const name of selected) {
    for (const [other] of entriesOf(child(root, 'services', name, 'depends_on')))
      selected.add(other);
  }
  const services = filterEntries(child(root, 'services')!, (name) => selected.has(name));
  // Optional dependencies may name services of inactive profiles.
  const isActive = (name: string): boolean => child(services, name) !== undefined;
  const prune = (service: YamlNode): YamlNode =>
    withEntry(service, 'depends_on', filterEntries(child(service, 'depends_on')!, isActive));
  return withEntry(root, 'services', mapChildren(services, prune));
}

export function referencesOf(service: YamlNode): ResourceReference[] {
  const keys = (kind: string): ResourceReference[] =>
    entriesOf(child(service, kind)).map(([name, { at }]) => ({ kind, name, at }));
  const sources = (kind: string, mounts: readonly YamlNode[]): ResourceReference[] =>
    mounts.map((mount) => ({ kind, name: textOf(mount, 'source') ?? '', at: mount.at }));
  const volumes = itemsOf(child(service, 'volumes')).filter(
    (mount) => textOf(mount, 'type') === 'volume' && textOf(mount, 'source'),
  );
  return [
    ...keys('networks'),
    ...keys('models'),
    ...sources('volumes', volumes),
    ...sources('configs', itemsOf(child(service, 'configs'))),
    ...sources('secrets', itemsOf(child(service, 'secrets'))),
    ...sources('secrets', itemsOf(child(service, 'build', 'secrets'))),
  ];
}

export function dropUnusedResources(root: YamlNode): YamlNode {
  const used = entriesOf(child(root, 'services')).flatMap(([, service]) => referencesOf(service));
  return mapChildren(root, (resources, key) =>
    RESOURCE_KINDS.has(String(key))
      ? filterEntries(resources, (name) =>
          used.some((use) => use.kind === key && use.name === name),
        )
      : resources,
  );
}
