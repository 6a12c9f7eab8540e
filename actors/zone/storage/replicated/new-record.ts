// Builds the initial store record of a replicated volume. Pure.

import { prefixEnd } from '../../../../consensus/index.ts';
import type { StoreView } from '../../../../consensus/index.ts';
import { randomHex } from '../../../../runtime/index.ts';
import type { Random } from '../../../../runtime/index.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import {
  allCopies,
  copiesKey,
  COPIES_PREFIX,
  encodeCopies,
  REPLICATED_VOLUMES_LIMIT,
} from '../../../objects/storage/volume-replicas.ts';
import type { VolumeCopies } from '../../../objects/storage/volume-replicas.ts';
import type { Plan } from '../../duties/controller.ts';
import type { FirstData } from './data-source.ts';

export const copyId = (random: Random): string => randomHex(random, 4);

export interface NewVolume {
  readonly name: string;
  readonly sizeBytes: number;
  /** If there is a data source, the first node has it. */
  readonly nodes: readonly [string, string];
  readonly data: FirstData | undefined;
}

/** The operations to write with the volume, or why no further volume can be created. */
export function newRecord(
  view: Pick<ObjectView, 'revision'>,
  records: StoreView,
  { name, sizeBytes, nodes, data }: NewVolume,
  random: Random,
): NonNullable<Plan['also']> | string {
  const taken = new Set([...allCopies(records).values()].map(({ copies }) => copies.number));
  const number = firstFree(taken);
  if (number === undefined) {
    return `the zone has ${REPLICATED_VOLUMES_LIMIT} replicated volumes, which is the most`;
  }
  const isLarger = data !== undefined && sizeBytes > data.sizeBytes;
  const copies: VolumeCopies = {
    number,
    sizeBytes: data?.sizeBytes ?? sizeBytes,
    secret: randomHex(random, 16),
    isFormatted: data !== undefined,
    copies: nodes.map((node) => ({ node, id: copyId(random) })),
    current: data === undefined ? [...nodes] : [nodes[0]],
    ...(isLarger && { growsTo: sizeBytes }),
    ...(data !== undefined && { source: data.volume }),
  };
  const key = copiesKey(name);
  return {
    compare: [
      { target: 'create', key, is: '=', to: 0 },
      // Another volume that is created concurrently may have the same number.
      {
        target: 'create',
        key: COPIES_PREFIX,
        end: prefixEnd(COPIES_PREFIX),
        is: '<',
        to: view.revision() + 1,
      },
    ],
    success: [{ type: 'put', key, value: encodeCopies(copies) }],
  };
}

function firstFree(taken: ReadonlySet<number>): number | undefined {
  for (let number = 0; number < REPLICATED_VOLUMES_LIMIT; number++) {
    if (!taken.has(number)) return number;
  }
  return undefined;
}
