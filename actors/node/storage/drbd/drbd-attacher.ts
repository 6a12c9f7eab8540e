// Attaches replicated volumes for this machine's pods: asks the replicas actor to promote the local replica and mount
// it.

import { ok, type Result } from '../../../../runtime/index.ts';
import { isReplicated, replicatedPath } from '../../../objects/storage/replicated-volumes.ts';
import type { VolumeAttacher } from '../../../objects/storage/volume-attacher.ts';
import type { DesiredAttachment } from './replica-state.ts';

/** `ask` resolves once the request is fulfilled. */
export const createDrbdAttacher = (
  ask: (volume: string, desired: DesiredAttachment) => Promise<Result<void>>,
): VolumeAttacher => ({
  name: 'replicated',
  volumeFor: ({ volume }) =>
    volume !== undefined && isReplicated(volume)
      ? ok({ id: volume.metadata.name, details: {} })
      : undefined,
  attach: async ({ id }) => {
    const done = await ask(id, 'here');
    return done.ok ? ok({ path: replicatedPath(id), isOwned: true }) : done;
  },
  takeAway: ({ id }) => ask(id, 'away'),
});
