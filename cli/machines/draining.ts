// Drains nodes: cordons them, and evicts their pods once these have replacements. The cordons stay.

import type { MaintenanceSpec } from '../../actors/index.ts';
import type { OperationContext } from '../client/session.ts';
import { reportingHeldRequests } from '../network/held-requests.ts';
import { runMaintenance } from './maintenance/following.ts';
import { drainLines } from './maintenance/maintenance-text.ts';

export const DRAIN_TIMEOUT_SECONDS = 600;

export const drainNodes = (
  context: OperationContext,
  spec: Omit<MaintenanceSpec, 'type'>,
): Promise<void> =>
  reportingHeldRequests(context, '', () =>
    runMaintenance(context, {
      spec: { ...spec, type: 'drain' },
      lines: drainLines,
      onEnd: ({ machines }, { phase, hasCordoned, failure }) => {
        if (phase !== 'done' && hasCordoned === true && failure?.reason !== 'Uncordoned')
          context.terminal.err(
            `The cordon stays. To undo it: skein uncordon ${machines.join(' ')}\n`,
          );
      },
    }),
  );
