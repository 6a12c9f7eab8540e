// Builds the initial store record of a replicated volume. Pure.

import { absentKey, prefixEnd, type StoreView } from '../../../../consensus/index.ts';
import { randomHex, type Random } from '../../../../runtime/index.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import {
  allVolumeReplicas,
  volumeReplicasKey,
  VOLUME_REPLICAS_PREFIX,
  encodeVolumeReplicas,
  REPLICATED_VOLUMES_LIMIT,
  type VolumeReplicas,
} from '../../../objects/storage/volume-replicas.ts';
import type { Plan } from '../../duties/controller.ts';
import type { InitialData } from './data-source.ts';

export const replicaId = (random: Random): string => randomHex(random, 4);

export interface NewVolume {
  readonly name: string;
  readonly sizeBytes: number;
  /** The nodes for the two replicas. If there is a data source, it is on the first node. */
  readonly nodes: readonly [string, string];
  readonly data: InitialData | undefined;
}

/** The operations to write with the volume, or why no further volume can be created. */
export function newRecord(
  view: Pick<ObjectView, 'revision'>,
  records: StoreView,
  { name, sizeBytes, nodes, data }: NewVolume,
  random: Random,
): NonNullable<Plan['also']> | string {
  const taken = new Set(
    [...allVolumeReplicas(records).values()].map(({ replicas }) => replicas.number),
  );
  const number = firstFree(taken);
  if (number === undefined) {
    return `the zone has reached its limit of ${REPLICATED_VOLUMES_LIMIT} replicated volumes`;
  }
  const isLarger = data !== undefined && sizeBytes > data.sizeBytes;
  const replicas: VolumeReplicas = {
    number,
    sizeBytes: data?.sizeBytes ?? sizeBytes,
    secret: randomHex(random, 16),
    isFormatted: data !== undefined,
    copies: nodes.map((node) => ({ node, id: replicaId(random) })),
    current: data === undefined ? [...nodes] : [nodes[0]],
    ...(isLarger && { growsTo: sizeBytes }),
    ...(data !== undefined && { source: data.volume }),
  };
  const key = volumeReplicasKey(name);
  return {
    compare: [
      absentKey(key),
      // This comparison guards against a concurrently created volume taking the same number.
      {
        target: 'create',
        key: VOLUME_REPLICAS_PREFIX,
        end: prefixEnd(VOLUME_REPLICAS_PREFIX),
        is: '<',
        to: view.revision() + 1,
      },
    ],
    success: [{ type: 'put', key, value: encodeVolumeReplicas(replicas) }],
  };
}

function firstFree(taken: ReadonlySet<number>): number | undefined {
  for (let number = 0; number < REPLICATED_VOLUMES_LIMIT; number++) {
    if (!taken.has(number)) return number;
  }
  return undefined;
}
