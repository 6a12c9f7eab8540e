// Cordons and uncordons a node.

import { CORDON_OWNER } from '../../actors/index.ts';
import type { Client } from '../client/client.ts';

/** Sets spec.unschedulable, and makes the cordon the user's. False if the node already had that value. */
export async function setUnschedulable(
  { api }: Client,
  node: string,
  unschedulable: boolean,
): Promise<boolean> {
  const { metadata, spec } = await api.nodes.get(node);
  const isChanged = (spec?.unschedulable === true) !== unschedulable;
  if (!isChanged && metadata.annotations?.[CORDON_OWNER] === undefined) return false;
  await api.nodes.patch(node, {
    metadata: { annotations: { [CORDON_OWNER]: null } },
    spec: { unschedulable: unschedulable ? true : null },
  });
  return isChanged;
}
