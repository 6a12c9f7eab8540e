// Finds machines that lack the program or kernel module for volume types that the zone uses, and volumes on lost
// machines.

import { lostClaimRemedy } from '../../../objects/storage/lost-claims.ts';
import { declareOffInstruction } from '../../../objects/storage/volume-holders.ts';
import { VOLUME_PACKAGES } from '../../../objects/storage/volume-packages.ts';
import type { Check } from '../examination.ts';

export const volumeCheck: Check = ({ peers, volumeTypes = [] }) =>
  peers.flatMap(({ name, machine }) =>
    volumeTypes.flatMap((type) => {
      const { name: packageName, module } = VOLUME_PACKAGES[type]!;
      const remedies = [
        ...(machine?.unmountable?.includes(type) === true
          ? [`install the package ${packageName} there`]
          : []),
        ...(machine?.withoutModule?.includes(type) === true
          ? [`give it a kernel with the module ${module}`]
          : []),
      ];
      if (remedies.length === 0) return [];
      return {
        check: 'volumes',
        severity: 'fault',
        peers: [name],
        sentence: `${name} cannot mount volumes of type ${type}, which the zone uses`,
        remedy: remedies.join(', and '),
      } as const;
    }),
  );

/** Other nodes may write to such a volume only after an administrator has dealt with the lost machine. */
export const heldVolumeCheck: Check = ({ heldVolumes = [] }) =>
  heldVolumes.map(({ volume, node, hasNode }) => ({
    check: 'volumes',
    severity: 'fault',
    peers: [node],
    about: volume,
    sentence: `volume ${volume} is still mounted on ${node}, which is unreachable: other pods wait for it`,
    remedy: `make sure that the machine is off, then ${declareOffInstruction(volume, node, hasNode)}`,
  }));

export const lostClaimCheck: Check = ({ peers, localClaims = [] }) => {
  const missing = new Set(peers.flatMap(({ machine }) => machine?.missingVolumes ?? []));
  return localClaims
    .filter(({ isMember, volume }) => !isMember || missing.has(volume))
    .map((lost) => ({
      check: 'volumes',
      severity: 'fault',
      peers: [lost.node],
      about: lost.volume,
      sentence: `the data of claim ${lost.namespace}/${lost.claim} was on ${lost.node}, which was ${lost.isMember ? 'replaced' : 'removed'}: its pods cannot start`,
      remedy: lostClaimRemedy(lost),
    }));
};
