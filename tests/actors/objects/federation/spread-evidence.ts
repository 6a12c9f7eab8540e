// The record by which a zone knows that its Namespace belongs to a spread, for tests that write the charter themselves.

import { formatOrigin, originKey } from '../../../../actors/objects/federation/mirror-origins.ts';
import { originalsReport } from '../../../../actors/objects/federation/originals.ts';

/** Write it after the Namespace, as the duties do. */
export function spreadEvidence(namespace: string, self: string, home: string) {
  if (self === home) {
    const value = JSON.stringify({ hasOriginals: true });
    return { type: 'put', key: originalsReport.key(self, namespace), value } as const;
  }
  const key = originKey(`/registry/namespaces/${namespace}`);
  return { type: 'put', key, value: formatOrigin({ revision: 1, home }) } as const;
}
