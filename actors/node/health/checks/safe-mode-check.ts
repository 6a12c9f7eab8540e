// Finds peers that are in safe mode because they kept crashing.

import type { Check } from '../examination.ts';

export const safeModeCheck: Check = ({ peers }) =>
  peers.flatMap(({ name, machine }) =>
    machine?.safeMode === undefined
      ? []
      : {
          check: 'safe mode',
          severity: 'fault',
          peers: [name],
          sentence: `${name} is in safe mode and runs no controllers or new pods: ${machine.safeMode}`,
          remedy:
            'delete or fix the object that it was processing; then restart the peer, or wait until it tries a normal start',
        },
  );
