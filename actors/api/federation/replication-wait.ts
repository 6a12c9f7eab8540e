// Waits until another zone has mirrored a user's write to a spread namespace, so that the write survives the loss of
// the home zone.
//
//   written here --another zone is reachable--> ask whether it has the write --in time--> the response
//                '--none is reachable, or none has it in time--> the response, with a warning

import type { KindId, KubernetesObject } from '../../kinds/kinds.ts';
import { isMirrorable } from '../../objects/federation/mirrored-kinds.ts';
import { spreadOf, type Spread } from '../../objects/federation/charter.ts';
import { askWhetherMirrored } from '../../objects/federation/mirror-progress.ts';
import { mirrorModeIn } from '../../objects/federation/optional-kinds.ts';
import type { Exchange } from '../exchange.ts';
import { isPerson } from './remote-user.ts';
import { apiWarning } from '../warning-codes.ts';

/** How this zone shares the written object; undefined when no other zone mirrors it. */
function spreadOfWritten(
  { gateway, request, route }: Exchange,
  kind: KindId,
  { metadata = {} }: KubernetesObject,
): Spread | undefined {
  const { deletionTimestamp: _ending, ...living } = metadata;
  if (route.subresource === 'status' || request.remoteOrigin !== undefined) return undefined;
  if (!isMirrorable(kind, { metadata: living })) return undefined;
  const namespace = (kind === 'Namespace' ? metadata.name : metadata.namespace) ?? '';
  if (mirrorModeIn(gateway.store.view, kind, namespace) === 'own') return undefined;
  const spread = spreadOf(gateway.store.view, namespace);
  return spread?.isHome === true && spread.among.length > 1 ? spread : undefined;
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
  // Controllers repeat lost writes by themselves.
  if (federation === undefined || !isPerson(exchange.user)) return;
  const spread = spreadOfWritten(exchange, kind, object);
  if (spread === undefined) return;
  const reachable = federation
    .zones()
    .filter(({ name, isReachable }) => isReachable && spread.among.includes(name))
    .map(({ name }) => name);
  const asked = reachable.map(async (zone) => {
    if (!(await askWhetherMirrored(federation, clock, zone, revision)))
      throw new Error(`${zone} has not mirrored the write`);
  });
  const isReplicated = await Promise.any(asked).then(
    () => true,
    () => false,
  );
  if (isReplicated) return;
  const why =
    reachable.length === 0 ? 'no other zone is reachable' : 'no other zone has mirrored it yet';
  warnings.push(
    apiWarning(
      'not-mirrored',
      `only zone ${spread.self} has this write, because ${why}: if that zone is lost, so is the write`,
    ),
  );
}
