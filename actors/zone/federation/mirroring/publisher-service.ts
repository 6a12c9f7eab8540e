// Serves the zones that mirror this zone. Any peer can do so.

import type { Duplex } from 'node:stream';
import { prefixEnd } from '../../../../consensus/index.ts';
import type { Store } from '../../../../consensus/index.ts';
import { answerZone, talkOver } from '../../../../mesh/index.ts';
import type { Ties } from '../../../../mesh/index.ts';
import { asSkeinError } from '../../../../runtime/index.ts';
import type { Clock, Logger } from '../../../../runtime/index.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { followHeader } from './change-stream.ts';
import { followedPrefix } from '../../../objects/federation/home-zone.ts';
import { coveredOf, placeOf } from './stream-cursor.ts';
import { tellZone } from './publisher.ts';

/** The longest that a `have` request waits for this zone to catch up. */
const HAVE_MS = 1_000;

export interface FollowServiceParts {
  readonly store: Store;
  readonly view: ObjectView;
  readonly ties: Pick<Ties, 'handle'>;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Resolves with true once this zone has mirrored the other zone up to the revision. */
function hasFollowed({ store, clock }: FollowServiceParts, zone: string, revision: number) {
  const key = followedPrefix + zone;
  const isThere = (): boolean => (placeOf(store.view, zone)?.revision ?? 0) >= revision;
  if (isThere()) return Promise.resolve(true);
  return new Promise<boolean>((resolve) => {
    const settle = (): void => {
      stop();
      timer.cancel();
      resolve(isThere());
    };
    const timer = clock.setTimer(HAVE_MS, settle);
    const stop = store.watch(key, prefixEnd(key), store.view.revision(), {
      events: () => isThere() && settle(),
      ended: settle,
    });
  });
}

/** Returns a function that stops it. */
export function serveFollowers(parts: FollowServiceParts): () => void {
  const { ties, log } = parts;
  const tell = async (zone: string, header: unknown, stream: Duplex): Promise<void> => {
    const read = followHeader.safeParse(header);
    if (!read.success) {
      stream.destroy();
      return;
    }
    if (read.data.type === 'have') {
      answerZone(stream, { has: await hasFollowed(parts, zone, read.data.revision) });
      return;
    }
    if (read.data.type === 'lacks') {
      const { metadata } = parts.view.get('Namespace', '', read.data.namespace) ?? {};
      const isEnded = metadata === undefined || metadata.deletionTimestamp !== undefined;
      const [, epoch] = coveredOf(parts.store.view, zone)[read.data.namespace] ?? [];
      answerZone(stream, { has: isEnded, ...(epoch !== undefined && { epoch }) });
      return;
    }
    const talk = talkOver(stream);
    try {
      await tellZone(parts, zone, talk, read.data);
      talk.end();
    } catch (error) {
      const { message } = asSkeinError(error);
      log.info('another zone does not follow this one any more', { zone, why: message });
      stream.destroy();
    }
  };
  return ties.handle('follow', (zone, header, stream) => void tell(zone, header, stream));
}
