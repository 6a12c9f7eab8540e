// A zone's declaration that an autoscaler adds machines to it, and the label of such machines.

import { z } from 'zod';
import { defineRecord, type RecordValue } from '../../../consensus/index.ts';
import type { Stored } from '../../kinds/kinds.ts';

export const EPHEMERAL_LABEL = 'skein.dev/ephemeral';

export const isEphemeralNode = ({ metadata }: Stored<'Node'>): boolean =>
  metadata.labels?.[EPHEMERAL_LABEL] === 'true';

/** Whether Cluster Autoscaler has emptied this ephemeral machine in order to delete it. */
export const isScaledDown = (node: Stored<'Node'>): boolean =>
  isEphemeralNode(node) &&
  node.spec?.taints?.some(({ key }) => key === 'ToBeDeletedByClusterAutoscaler') === true;

export const growthSchema = z.strictObject({
  /** The most ephemeral machines; 0 if the zone does not grow. */
  machines: z.int().min(0).max(10_000),
  /** The hourly price of one machine. */
  price: z.number().nonnegative(),
  /** What pods can request of one machine. */
  cpuMillis: z.int().nonnegative(),
  memoryBytes: z.int().nonnegative(),
  /** How long replicas wait for a machine before they go to another zone. */
  waitSeconds: z.int().min(30).max(3_600),
});
export type Growth = RecordValue<typeof growthSchema>;

export const growthRecord = defineRecord('/skein/zone/growth', growthSchema.loose());
