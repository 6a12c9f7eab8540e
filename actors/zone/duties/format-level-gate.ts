// Holds back duties that the first release does not know, until the format level allows them. A leader of that release
// would refuse their writes.

import { hasLevelFeature, levelKey, watchKey, type Store } from '../../../consensus/index.ts';
import type { DutyDefinition, DutyNeed } from './duty.ts';

/** The duties of the first release. */
const FIRST_DUTIES: ReadonlySet<string> = new Set([
  'api-endpoints',
  'certificate-signer',
  'core-endpoints',
  'deployment',
  'disruption',
  'endpoints',
  'ephemeral-volume',
  'event-collector',
  'eviction',
  'finished-pod-collector',
  'namespace-collector',
  'owner-collector',
  'persistent-volume',
  'replica-set',
  'resource-quota',
  'role',
  'root-ca-certificate-publisher',
  'scheduler',
  'service-account',
  'signing-request-collector',
  'stateful-set',
  'storage-class',
]);

/** The same duty, except that a new duty is not needed until the zone's format level allows new duties. */
export function gatedByFormatLevel(
  definition: DutyDefinition,
  { view, watch }: Pick<Store, 'view' | 'watch'>,
): DutyDefinition {
  if (FIRST_DUTIES.has(definition.name)) return definition;
  const { need, levelFeature = 'new-duties' } = definition;
  const waiting: DutyNeed = {
    exists: () => hasLevelFeature(view, levelFeature) && need?.exists() !== false,
    watch: (changed) => {
      const stops = [need?.watch(changed), watchKey({ view, watch }, levelKey, changed)];
      return () => stops.forEach((stop) => stop?.());
    },
  };
  return { ...definition, need: waiting };
}
