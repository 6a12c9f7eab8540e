// Serves the zones that mirror this zone. Any peer can do so.

import type { Duplex } from 'node:stream';
import { prefixEnd, type Store } from '../../../../consensus/index.ts';
import { respondToZone, openMessageStream, type FederationLinks } from '../../../../mesh/index.ts';
import { asSkeinError, type Clock, type Logger } from '../../../../runtime/index.ts';
import {
  cursorRecords,
  cursorsPrefix,
  syncedNamespacesOf,
} from '../../../objects/federation/mirror-cursors.ts';
import { isPrivate } from '../../../objects/federation/charter.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { followHeader } from './change-stream.ts';
import { publishToZone } from './publisher.ts';

/** The longest that a `have` request waits for this zone to catch up. */
const HAVE_TIMEOUT_MS = 1_000;

export interface PublisherServiceDependencies {
  readonly store: Store;
  readonly view: ObjectView;
  readonly federation: Pick<FederationLinks, 'handle'>;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Resolves with true once this zone has mirrored the other zone up to the revision. */
function hasMirrored(
  { store, clock }: PublisherServiceDependencies,
  zone: string,
  revision: number,
) {
  const key = cursorsPrefix + zone;
  const isThere = (): boolean =>
    (cursorRecords.at(zone).read(store.view)?.revision ?? 0) >= revision;
  if (isThere()) return Promise.resolve(true);
  return new Promise<boolean>((resolve) => {
    const settle = (): void => {
      stop();
      timer.cancel();
      resolve(isThere());
    };
    const timer = clock.setTimer(HAVE_TIMEOUT_MS, settle);
    const stop = store.watch(key, prefixEnd(key), store.view.revision(), {
      events: () => isThere() && settle(),
      ended: settle,
    });
  });
}

/** Serves change streams to subscribing zones. Returns a function that stops serving. */
export function serveSubscribers(deps: PublisherServiceDependencies): () => void {
  const { federation, log } = deps;
  const publish = async (zone: string, header: unknown, stream: Duplex): Promise<void> => {
    const read = followHeader.safeParse(header);
    if (!read.success) {
      stream.destroy();
      return;
    }
    if (read.data.type === 'have') {
      respondToZone(stream, { has: await hasMirrored(deps, zone, read.data.revision) });
      return;
    }
    if (read.data.type === 'lacks') {
      const { metadata } = deps.view.get('Namespace', '', read.data.namespace) ?? {};
      const hasMirror = metadata !== undefined && !isPrivate(deps.store.view, read.data.namespace);
      const isEnded = !hasMirror || metadata.deletionTimestamp !== undefined;
      const [, epoch] = syncedNamespacesOf(deps.store.view, zone)[read.data.namespace] ?? [];
      respondToZone(stream, { has: isEnded, ...(epoch !== undefined && { epoch }) });
      return;
    }
    const connection = openMessageStream(stream);
    try {
      await publishToZone(deps, zone, connection, read.data);
      connection.end();
    } catch (error) {
      const { message } = asSkeinError(error);
      log.info('another zone stopped mirroring this zone', { zone, why: message });
      stream.destroy();
    }
  };
  return federation.handle('follow', (zone, header, stream) => void publish(zone, header, stream));
}
