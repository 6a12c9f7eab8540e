// Collects the errors and warnings about a Compose project, so that one run reports as many as possible.

import { refused } from '../../shell/failure.ts';
import type { KeyPath } from '../project.ts';
import { type WarningCode, withCode } from '../../shell/warnings.ts';

export interface Diagnostics {
  readonly warnings: ReadonlySet<string>;
  readonly warn: (code: WarningCode, at: string, message: string) => void;
  readonly error: (at: string, message: string) => void;
  /** Throws this error together with the earlier ones, when reading cannot go on. */
  readonly fatal: (at: string, message: string) => never;
  readonly throwErrors: () => void;
}

export function createDiagnostics(): Diagnostics {
  // Sets, because anchors and `extends` repeat a line's faults.
  const warnings = new Set<string>();
  const errors = new Set<string>();
  const failure = (): Error => refused([...errors].join('\n'));
  return {
    warnings,
    warn: (code, at, message) => void warnings.add(withCode(code, `${at}: ${message}`)),
    error: (at, message) => void errors.add(`${at}: ${message}`),
    fatal: (at, message) => {
      errors.add(`${at}: ${message}`);
      throw failure();
    },
    throwErrors: () => {
      if (errors.size > 0) throw failure();
    },
  };
}

/** `services.web.ports[0]` */
export const formatPath = (path: KeyPath): string =>
  path
    .map((key) => (typeof key === 'number' ? `[${key}]` : `.${key}`))
    .join('')
    .slice(1);
