// Publishes on this peer's Node whether its machine supports geo-replicated volumes, and if not, what it lacks.

import type { Store } from '../../../../consensus/index.ts';
import { ok, type Actor, type Result } from '../../../../runtime/index.ts';
import type { Objects } from '../../../objects/objects.ts';
import { GEO_CAPABLE, GEO_MISSING_KEY } from '../../../objects/storage/geo-volumes.ts';
import type { SnapshotStore } from '../../../objects/storage/snapshot-store.ts';

export interface GeoCapabilityArgs {
  readonly nodeName: string;
  readonly objects: Objects;
  readonly store: Pick<Store, 'view'>;
  readonly snapshots: Pick<SnapshotStore, 'whyUnsupported'>;
}

type Message = { readonly type: 'check' } | { readonly type: 'checked'; readonly isDone: boolean };

/** A package that is installed later takes effect without a restart of the peer. */
const CHECK_INTERVAL_MS = 30_000;
const PUBLISH_RETRY_MS = 1_000;

export const geoCapability: Actor<Message, GeoCapabilityArgs, GeoCapabilityArgs> = {
  start: (args, ctx) => {
    ctx.self.tell({ type: 'check' });
    return args;
  },
  receive: (state, message, ctx) => {
    if (message.type === 'checked') {
      ctx.after('check', message.isDone ? CHECK_INTERVAL_MS : PUBLISH_RETRY_MS, { type: 'check' });
    } else {
      ctx.run(
        () => publish(state),
        (outcome) => ({ type: 'checked', isDone: outcome.ok && outcome.value }),
      );
    }
    return state;
  },
};

/** Writes only if something has changed. False if it is too early to publish. */
async function publish(args: GeoCapabilityArgs): Promise<Result<boolean>> {
  const { nodeName, objects, snapshots } = args;
  const missing = await snapshots.whyUnsupported();
  const node = objects.view.get('Node', '', nodeName);
  if (node === undefined) return ok(false);
  const { [GEO_CAPABLE]: wasCapable, ...labels } = node.metadata.labels ?? {};
  const { [GEO_MISSING_KEY]: wasMissing, ...annotations } = node.metadata.annotations ?? {};
  if (wasMissing === missing && (wasCapable === 'true') === (missing === undefined))
    return ok(true);
  if (missing === undefined) labels[GEO_CAPABLE] = 'true';
  else annotations[GEO_MISSING_KEY] = missing;
  const object = { ...node, metadata: { ...node.metadata, labels, annotations } };
  return ok((await objects.write([{ type: 'update', kind: 'Node', object }])).ok);
}
