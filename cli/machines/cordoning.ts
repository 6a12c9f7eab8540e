// Cordons and uncordons a node.

import type { Client } from '../client/client.ts';

/** Sets spec.unschedulable; false if the node already had that value. */
export async function setUnschedulable(
  { api }: Client,
  node: string,
  unschedulable: boolean,
): Promise<boolean> {
  const { spec } = await api.nodes.get(node);
  if ((spec?.unschedulable === true) === unschedulable) return false;
  await api.nodes.patch(node, { spec: { unschedulable: unschedulable ? true : null } });
  return true;
}
