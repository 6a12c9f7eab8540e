// Waits until another zone has mirrored a user's write to a shared namespace, so that the write survives the loss of
// the home zone.
//
//   written here --another zone is reachable--> ask whether it has the write --in time--> the response
//                '--none is reachable, or none has it in time--> the response, with a warning

import { z } from 'zod';
import { requestFromZone } from '../../../mesh/index.ts';
import type { KindId, KubernetesObject } from '../../kinds/kinds.ts';
import { isMirrorable } from '../../objects/federation/mirrored-kinds.ts';
import { sharingOf } from '../../objects/federation/charter.ts';
import type { Sharing } from '../../objects/federation/charter.ts';
import type { Exchange } from '../exchange.ts';

/** How long a response waits for another zone. */
const REPLICATION_TIMEOUT_MS = 1_000;

const answer = z.object({ has: z.boolean() });

/** System users do not wait for replication, because controllers repeat lost writes by themselves. */
const isPerson = ({ user }: Exchange): boolean => !user.name.startsWith('system:');

/** How this zone shares the written object; undefined when no other zone mirrors it. */
function sharingOfWritten(
  { gateway, request, route }: Exchange,
  kind: KindId,
  { metadata = {} }: KubernetesObject,
): Sharing | undefined {
  const { deletionTimestamp: _ending, ...living } = metadata;
  if (route.subresource === 'status' || request.remoteOrigin !== undefined) return undefined;
  if (!isMirrorable(kind, { metadata: living })) return undefined;
  const namespace = kind === 'Namespace' ? metadata.name : metadata.namespace;
  const sharing = sharingOf(gateway.store.view, namespace ?? '');
  return sharing?.isHome === true && sharing.among.length > 1 ? sharing : undefined;
}

/** Adds a warning unless another zone has the write in time. */
export async function awaitReplication(
  exchange: Exchange,
  kind: KindId,
  object: KubernetesObject,
  revision: number,
): Promise<void> {
  const { gateway, warnings } = exchange;
  const { federation, clock } = gateway;
  if (federation === undefined || !isPerson(exchange)) return;
  const sharing = sharingOfWritten(exchange, kind, object);
  if (sharing === undefined) return;
  const reachable = federation
    .zones()
    .filter(({ name, isHeard }) => isHeard && sharing.among.includes(name))
    .map(({ name }) => name);
  const asked = reachable.map(async (zone) => {
    const ask = { type: 'have', revision };
    const response = await requestFromZone(federation, clock, {
      zone,
      service: 'follow',
      ask,
      answer,
      withinMs: REPLICATION_TIMEOUT_MS,
    });
    if (!response.ok || !response.value.has) throw new Error(`${zone} has not mirrored the write`);
  });
  const isReplicated = await Promise.any(asked).then(
    () => true,
    () => false,
  );
  if (isReplicated) return;
  const why =
    reachable.length === 0 ? 'no other zone is reachable' : 'no other zone has mirrored it yet';
  warnings.push(
    `only zone ${sharing.self} has this write, because ${why}: if that zone is lost, so is the write`,
  );
}
