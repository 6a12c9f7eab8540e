// Turns the steps of `pre_start` into one-shot services, which run in their order before their service.

import type { YamlNode } from '../../../runtime/index.ts';
import type { Diagnostics } from './diagnostics.ts';
import { merge, removeDuplicates } from './merge.ts';
import {
  child,
  entriesOf,
  filterEntries,
  itemsOf,
  mapChildren,
  mapOf,
  textOf,
  treeOf,
  withEntry,
  withoutEntry,
  type Entry,
} from './tree.ts';

/** In a step: the key of its service. */
export const PRE_START_OF = 'x-pre-start-of';

/** What a step must not inherit: how the service is reached, checked and scaled. */
const OF_SERVICE = new Set(
  'container_name develop expose healthcheck hostname domainname labels label_file links ports post_start pre_start pre_stop restart scale stdin_open tty'.split(
    ' ',
  ),
);
const INHERITED_PARTS: Readonly<Record<string, readonly string[]>> = {
  deploy: ['placement', 'resources'],
  'x-skein': ['machine', 'mounts', 'pull_secret'],
};

const completionOf = (key: string, at: string): YamlNode =>
  treeOf(at, { [key]: { condition: 'service_completed_successfully', required: true } });

function inheritedFrom(service: YamlNode, step: YamlNode): YamlNode {
  const hasOwnImage = textOf(step, 'image') !== textOf(service, 'image');
  const kept = filterEntries(
    service,
    (key) => !OF_SERVICE.has(key) && !(hasOwnImage && key === 'build'),
  );
  return mapChildren(kept, (value, key) => {
    if (key === 'networks') return mapChildren(value, ({ at }) => ({ at, value: null }));
    const parts = INHERITED_PARTS[key];
    return parts === undefined ? value : filterEntries(value, (part) => parts.includes(part));
  });
}

function withSteps(
  root: YamlNode,
  [key, service]: Entry,
  diagnostics: Diagnostics,
): readonly Entry[] {
  const entries: Entry[] = [];
  let dependencies = child(service, 'depends_on')!;
  const replicas = Number(textOf(service, 'deploy', 'replicas') ?? textOf(service, 'scale') ?? 1);
  for (const [index, step] of itemsOf(child(service, 'pre_start')).entries()) {
    const name = `${key}-pre-start-${index + 1}`;
    if (child(root, 'services', name))
      diagnostics.error(
        step.at,
        `this step runs as the service "${name}", which exists. Rename that one.`,
      );
    const perReplica = child(step, 'per_replica');
    if (
      perReplica?.value === true &&
      (replicas > 1 || textOf(service, 'deploy', 'mode') === 'global')
    )
      diagnostics.error(
        perReplica.at,
        "a step cannot run for each of several replicas. Move it into the service's entrypoint.",
      );
    const merged = merge(inheritedFrom(service, step), withoutEntry(step, 'per_replica'), [
      'services',
      name,
    ]);
    const task = withEntry(merged, 'depends_on', dependencies);
    entries.push([name, withEntry(task, PRE_START_OF, treeOf(step.at, key))]);
    dependencies = mapOf(dependencies, [
      ...entriesOf(dependencies),
      ...entriesOf(completionOf(name, step.at)),
    ]);
  }
  return [
    ...entries,
    [key, withEntry(withoutEntry(service, 'pre_start'), 'depends_on', dependencies)],
  ];
}

export function expandPreStart(root: YamlNode, diagnostics: Diagnostics): YamlNode {
  const services = child(root, 'services')!;
  if (!entriesOf(services).some(([, service]) => child(service, 'pre_start'))) return root;
  const all = entriesOf(services).flatMap((entry) => withSteps(root, entry, diagnostics));
  return removeDuplicates(withEntry(root, 'services', mapOf(services, all)), undefined);
}
