// Claims whose data was in a directory of a machine that was removed, or replaced under the same name. Pure.

import { nodeOfLocalVolume } from './volume-claims.ts';
import type { Stored } from '../../kinds/kinds.ts';

export interface LocalClaim {
  readonly namespace: string;
  readonly claim: string;
  readonly volume: string;
  readonly node: string;
}

/** The claims that are bound to a directory of one node. */
export const localClaims = (
  volumes: readonly Stored<'PersistentVolume'>[],
): readonly LocalClaim[] =>
  volumes.flatMap((volume) => {
    const node = nodeOfLocalVolume(volume);
    if (node === undefined || volume.status?.phase !== 'Bound') return [];
    const { namespace = '', name: claim = '' } = volume.spec?.claimRef ?? {};
    return [{ namespace, claim, volume: volume.metadata.name, node }];
  });

export const lostClaimRemedy = ({
  namespace,
  claim,
}: Pick<LocalClaim, 'namespace' | 'claim'>): string =>
  `scale its workload to 0, skein delete pvc ${claim} -n ${namespace}, skein restore FILE pvc/${claim} -n ${namespace}, and scale it up again; without a backup it starts empty`;
