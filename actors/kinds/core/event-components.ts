// The names by which field selectors find the Events of a component. Tools use those of Kubernetes' components.

import type { FieldValue } from '../kind-definition.ts';

const ALIASES: ReadonlyMap<string, readonly string[]> = new Map([
  ['scheduler', ['scheduler', 'default-scheduler']],
  ['skein-containers', ['skein-containers', 'kubelet']],
]);

export const componentNames = (component = ''): FieldValue => ALIASES.get(component) ?? component;
