// The port through which mutations are applied to objects, by the same rules as PATCH.

import type { ServedKind } from '../kinds/served-kinds.ts';

export interface ChangeRules {
  /**
   * Returns the target after all JSON Patch operations (RFC 6902). Throws an error that names the invalid operation.
   */
  readonly jsonPatch: (target: unknown, operations: unknown) => unknown;
  /** Merges a configuration into an object as server-side apply does. Throws for atomic fields. */
  readonly merge: (form: ServedKind, target: object, configuration: object) => unknown;
}
