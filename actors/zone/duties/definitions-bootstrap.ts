// Bootstraps published CustomResourceDefinitions once per zone. Users may replace or delete them.

import type { CustomResourceDefinition } from 'kubernetes-types/apiextensions/v1.d.ts';
import type { StoreView } from '../../../consensus/index.ts';
import type { Controller } from './controller.ts';
import { bootstrapController, type BootstrapObject } from './bootstrap-controller.ts';

export interface BootstrapDefinitions {
  /** The name of the duty. */
  readonly duty: string;
  /** The prefix of the records of which definitions have been created. */
  readonly prefix: string;
  /** The CustomResourceDefinitions, each as JSON text. */
  readonly definitions: readonly string[];
}

export function definitionsBootstrapController(
  { duty, prefix, definitions }: BootstrapDefinitions,
  records: Pick<StoreView, 'get'>,
): Controller {
  const foundingOf = (text: string): BootstrapObject<'CustomResourceDefinition'> => {
    const definition = JSON.parse(text) as CustomResourceDefinition;
    const name = definition.metadata?.name ?? '';
    const kind = 'CustomResourceDefinition';
    return { duty, key: `${prefix}${name}`, kind, name, object: () => definition };
  };
  const founders = new Map(
    definitions.map(foundingOf).map((one) => [one.name, bootstrapController(one, records)]),
  );
  return {
    name: duty,
    writes: { CustomResourceDefinition: ['create'] },
    kinds: [],
    keysOf: () => [],
    allKeys: () => [...founders.keys()],
    reconcile: (view, name, moment) => founders.get(name)!.reconcile(view, name, moment),
  };
}
