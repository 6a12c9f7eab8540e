// Finds the runtime handler of a pod, from its RuntimeClass. Pure.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { ObjectView } from '../objects.ts';

/** The names of the project's own drivers are handlers themselves, without a RuntimeClass object. */
const DRIVERS = ['process', 'cri'];

/** Whether the pod's RuntimeClass exists, if it names one. */
export const hasRuntimeClass = (
  { spec }: Readonly<Pod>,
  view: Pick<ObjectView, 'get'>,
): boolean => {
  const { runtimeClassName: name = '' } = spec ?? {};
  return name === '' || DRIVERS.includes(name) || view.get('RuntimeClass', '', name) !== undefined;
};

/** The pod's runtime handler; undefined if the node may choose the handler. */
export function runtimeHandlerOf(
  { spec }: Readonly<Pod>,
  view: Pick<ObjectView, 'get'>,
): string | undefined {
  const name = spec?.runtimeClassName;
  if (name === undefined || name === '') return undefined;
  return view.get('RuntimeClass', '', name)?.handler ?? name;
}
