// The CEL libraries of Kubernetes 1.37.

import { MACROS } from '../syntax/macros.ts';
import { authorization } from './authorizer.ts';
import { formats } from './formats.ts';
import type { Library } from './library.ts';
import { kubernetesLists, lists } from './lists.ts';
import { mutations } from './mutations.ts';
import { network } from './network.ts';
import { optionals } from './optionals.ts';
import { patterns } from './patterns.ts';
import { quantities } from './quantities.ts';
import { sets } from './sets.ts';
import { standard } from './standard.ts';
import { strings } from './strings.ts';
import { urls } from './urls.ts';
import { versions } from './versions.ts';

/** Two-variable comprehensions, such as `list.all(index, item, ...)`. */
const twoVariables: Library = { macros: MACROS.twoVariables, overloads: () => [] };
/** `cel.bind(name, value, ...)`, which only device selectors have. */
const bindings: Library = { macros: MACROS.bindings, overloads: () => [] };

export const KUBERNETES: readonly Library[] = [
  standard,
  optionals,
  strings,
  sets,
  kubernetesLists,
  lists,
  patterns,
  urls,
  quantities,
  network,
  formats,
  versions,
  authorization,
  twoVariables,
];

/** For expressions that change objects, with `mutationType` as their `objectType`. */
export const KUBERNETES_MUTATIONS: readonly Library[] = [...KUBERNETES, mutations];
/** For expressions that select devices. */
export const KUBERNETES_DEVICES: readonly Library[] = [...KUBERNETES, bindings];
