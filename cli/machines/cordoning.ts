// Cordons and uncordons a node.

import type { Client } from '../client/client.ts';

/** The annotation of a cordon that a maintenance takes back at its end. */
export const CORDON_OWNER = 'skein.dev/cordoned-for';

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
