// A set of functions, types and macros that expressions may use.

import type { MacroName } from '../syntax/macros.ts';
import type { Overload } from './signature.ts';

export interface Library {
  /** Builds the overloads on first use. */
  readonly overloads: () => readonly Overload[];
  readonly macros?: readonly MacroName[];
  /** Type names that may appear in expressions, as in `type(x) == net.IP`. */
  readonly types?: readonly string[];
}
