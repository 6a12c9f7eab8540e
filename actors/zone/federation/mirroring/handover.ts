// The handover of a namespace in a former home zone, when the list of the present home zone arrives.

import type { Store } from '../../../../consensus/index.ts';
import type { Clock, Logger } from '../../../../runtime/index.ts';
import type { KindId } from '../../../kinds/kinds.ts';
import { hasOriginals } from '../../../objects/federation/originals.ts';
import type { Objects } from '../../../objects/objects.ts';
import type { PublisherMessage } from './change-stream.ts';
import type { Listed } from './comparison.ts';
import { formerOriginals, lastKnown } from './former-home.ts';
import type { MirrorChange } from './mirror-step.ts';
import { findUnreplicatedWrites } from './unreplicated-writes.ts';
import { openReplays, yieldedCreations } from './write-replay.ts';

interface HandoverDependencies {
  readonly store: Pick<Store, 'view'>;
  readonly objects: Pick<Objects, 'view'>;
  readonly clock: Clock;
  readonly log: Logger;
  readonly write: (changes: readonly MirrorChange[]) => Promise<void>;
}

interface HomeList extends Pick<Listed, 'keys'> {
  readonly message: Extract<PublisherMessage, { type: 'list' }>;
  readonly home: string;
  readonly kinds: readonly KindId[];
}

/** Records what the home zone never saw, and turns the rest into mirrors. Does nothing in any other zone. */
export async function handOver(
  { store: { view: records }, objects: { view }, clock, log, write }: HandoverDependencies,
  { message, home, kinds, keys }: HomeList,
): Promise<void> {
  const { namespace, knownKinds = [] } = message;
  if (message.known === 0) {
    // This zone's successor has been succeeded in turn, so no zone knows what it had mirrored. All objects become
    // mirrors, and the deletion records tell the deleted ones from those that the home zone never received.
    const all = { namespace, home, known: records.revision(), kinds, knownKinds: kinds };
    const isOfHomeZone = message.deleted !== undefined;
    if (isOfHomeZone && hasOriginals(records, namespace))
      await write(formerOriginals(view, records, all));
    return;
  }
  const takeover = { namespace, home, known: lastKnown(records, message), kinds, knownKinds };
  const late = findUnreplicatedWrites(view, records, takeover, clock.wallMs());
  if (late.length > 0) {
    const warning = 'a namespace has unreplicated writes that its new home zone never received';
    log.warn(warning, { namespace, home, objects: late.length, remedy: 'skein zones late' });
  }
  await write([...late, ...formerOriginals(view, records, takeover)]);
  await write(yieldedCreations(openReplays(view, records, namespace, home), keys));
}
