// Finds what someone has added to a service's container in the cluster. A deployment sets only what the file has. Pure.

import type { Container } from 'kubernetes-types/core/v1.d.ts';
import { visible } from '../../output/table.ts';
import type { KubeObject } from '../translate/context.ts';
import { templateOf } from '../translate/pod-template.ts';

const FIELDS = ['command', 'args', 'workingDir', 'livenessProbe', 'readinessProbe'] as const;

const settingsOf = (container: Container): readonly string[] => [
  ...FIELDS.filter((field) => Object.keys(container[field] ?? {}).length > 0),
  ...(container.env ?? []).map(({ name }) => `variable ${name}`),
  ...Object.keys(container.resources?.limits ?? {}).map((name) => `limits.${name}`),
];

export function addedSettingsWarning(
  key: string,
  wanted: KubeObject,
  live: KubeObject,
): string | undefined {
  const [own] = templateOf(wanted).spec!.containers;
  const running = templateOf(live).spec!.containers.find(({ name }) => name === own!.name);
  if (running === undefined) return undefined;
  const declared = settingsOf(own!);
  const added = settingsOf(running).filter((setting) => !declared.includes(setting));
  if (added.length === 0) return undefined;
  const { name, namespace } = live.metadata;
  return `${key} keeps settings that were added in the cluster, and that the file does not have: ${visible(added.join(', '))}. To remove them: skein edit -n ${namespace} ${live.kind.toLowerCase()}/${name}`;
}
