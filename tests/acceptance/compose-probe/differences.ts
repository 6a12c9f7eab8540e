// What the probe sees otherwise under Skein than under Docker. docs/guides/compose-differences.md gives the reasons.

import type { ComposeService } from '../../../cli/compose/project.ts';

/** A string must equal the whole text. A key that a dump lacks has the value `(absent)`. */
export interface ListedDifference {
  readonly key: string | RegExp;
  readonly docker: string | RegExp;
  readonly skein: string | RegExp;
  /** The default is all services. */
  readonly appliesTo?: (service: ComposeService) => boolean;
  /** The words with which the guide lists it. */
  readonly listed: string;
  /** If it can do harm: what the deployment says about the service, after `Warning: FILE:LINE:`. */
  readonly warning?: RegExp;
}

export const DIFFERENCES: readonly ListedDifference[] = [];
