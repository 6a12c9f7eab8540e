// A full peer gives up its Raft log only once it has left the log's replicas.

import { deepEqual } from 'node:assert/strict';
import { readRole } from '../../../../actors/peer/light-peers/peer-role.ts';
import type { PeerPorts } from '../../../../actors/peer/peer-ports.ts';
import { isMarkedLight, type ZoneLog } from '../../../../consensus/index.ts';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import type { Result } from '../../../../runtime/index.ts';
import { createSimulatedDisk } from '../../../simulation/simulated-disk.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

/** Whether the next start deletes the log, after this response to the request to leave. */
async function becomesLight(left: Promise<Result<void>>): Promise<boolean> {
  const simulation = createSimulation(1);
  const { clock, random } = simulation.peer('a');
  const zoneLog = { disk: createSimulatedDisk({ clock, random }).boot(), directory: '/log' };
  const change = async (): Promise<boolean> => {
    const role = await readRole({
      zoneLog,
      clock,
      restart: () => undefined,
    } as unknown as PeerPorts);
    role.change();
    const store = { status: () => ({ voters: ['a', 'b', 'c'] }) };
    await role.leaveLog({ store, leave: () => left } as unknown as ZoneLog);
    await role.store();
    return isMarkedLight(zoneLog.disk, zoneLog.directory);
  };
  return (await Promise.all([change(), simulation.run({ untilMs: 60_000 })]))[0];
}

describe('a full peer that is told to become light', () => {
  it('keeps its log if leaving the replicas fails or does not end', async () => {
    deepEqual(
      [
        await becomesLight(Promise.resolve(ok(undefined))),
        await becomesLight(Promise.resolve(failed(new SkeinError('unavailable', 'no quorum')))),
        await becomesLight(new Promise(() => undefined)),
      ],
      [true, false, false],
    );
  });
});
