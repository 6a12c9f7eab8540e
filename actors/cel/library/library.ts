// A set of functions, types and macros that expressions may use.

import type { MacroName } from '../syntax/macros.ts';
import type { Overload } from './signature.ts';

export interface Library {
  /** Made when first asked for. */
  readonly overloads: () => readonly Overload[];
  readonly macros?: readonly MacroName[];
  /** Names of types that may stand in expressions, as in `type(x) == net.IP`. */
  readonly types?: readonly string[];
}
