// CustomResourceDefinitions without their schemas: enough to see which names are taken and which CRDs are being
// deleted.

import type { Stored } from '../kinds/kinds.ts';
import type { ObjectView } from './objects.ts';

type Heads = Pick<ObjectView, 'definitionHeads'>;
type Definition = Stored<'CustomResourceDefinition'>;

/** The definitions of an API group, which must not share names. */
export const definitionsOfGroup = (view: Heads, group: string): readonly Definition[] =>
  view.definitionHeads().filter(({ spec }) => spec.group === group);

export const definitionHead = (view: Heads, name: string): Definition | undefined =>
  view.definitionHeads().find(({ metadata }) => metadata.name === name);
