// ResourceClaim: devices that pods need, and those that the claim was given.

import { CLIENT_METADATA, type KindDefinition } from '../kind-definition.ts';
import { unchanged } from '../rules/field-rules.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { deviceKey, validateClaimStatus } from './claim-status-validation.ts';
import { setClaimDefaults, validateClaimSpec } from './claim-validation.ts';
import type { ResourceClaim } from './device-kinds.ts';

export const resourceClaimKind: KindDefinition<'ResourceClaim'> = {
  names: {
    kind: 'ResourceClaim',
    group: 'resource.k8s.io',
    version: 'v1',
    plural: 'resourceclaims',
    singular: 'resourceclaim',
    shortNames: [],
    categories: [],
    namespaced: true,
  },
  schema: 'resource.v1.ResourceClaim',
  subresources: ['status'],
  columns: [nameColumn(), column('State', 'The state of the claim.', stateOf), ageColumn()],
  selectableFields: {},
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults: ({ spec }) => setClaimDefaults(spec),
    validate: () => [],
    validateCreate: ({ spec }) => validateClaimSpec(spec, 'spec'),
    validateUpdate: (next, old) => unchanged('spec', next.spec, old.spec),
    validateStatus: validateClaimStatus,
    hasStatus: true,
    countsGenerations: false,
    keptByStatus: CLIENT_METADATA,
    prepareStatus: dropReturnedDevices,
  },
};

function stateOf({ metadata, status }: Readonly<ResourceClaim>): string {
  const isDeleted = metadata?.deletionTimestamp !== undefined;
  const states = isDeleted ? ['deleted'] : [];
  if (status?.allocation !== undefined) {
    states.push('allocated');
    if ((status.reservedFor ?? []).length > 0) states.push('reserved');
  } else if (!isDeleted) states.push('pending');
  return states.join(',');
}

/** Drops the driver's status for devices that are no longer allocated to the claim. */
function dropReturnedDevices(next: ResourceClaim, old: Readonly<ResourceClaim>): void {
  const { status } = next;
  if (status?.devices === undefined) return;
  const keysOf = ({ status: one }: Readonly<ResourceClaim>): ReadonlySet<string> =>
    new Set((one?.allocation?.devices?.results ?? []).map(deviceKey));
  const had = keysOf(old);
  const has = keysOf(next);
  const left = status.devices.filter((one) => !had.has(deviceKey(one)) || has.has(deviceKey(one)));
  if (left.length > 0) status.devices = left;
  else delete status.devices;
}
