// The descriptions of built-in kinds and their fields, for `kubectl explain`. scripts/api-descriptions.mjs writes them.

import { packageText } from '../../../runtime/index.ts';

/** By field. The field '' describes the definition itself. */
type Descriptions = Readonly<Record<string, string>>;

/** Half a megabyte that is needed only while a document is built, so it is read on demand and may be collected. */
let cached: WeakRef<Readonly<Record<string, Descriptions>>> | undefined;

export function descriptionsOf(definition: string): Descriptions {
  let all = cached?.deref();
  if (all === undefined) {
    all = JSON.parse(packageText('dist/program/descriptions.json')) as Record<string, Descriptions>;
    cached = new WeakRef(all);
  }
  return all[definition] ?? {};
}
