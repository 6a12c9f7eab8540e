// One etcd member for a test suite: started before the tests, and killed by its pid after them, even if they fail.

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Context } from 'mocha';
import type { Revision } from '../../../consensus/index.ts';
import { assert } from '../../../runtime/index.ts';
import { missingPackages } from '../../debian-packages.ts';
import { etcdServer } from './debian-etcd.ts';
import { createEtcdContestant, wire, type EtcdContestant } from './etcd-contestant.ts';
import { createEtcdGateway, isRefusal, type EtcdGateway } from './etcd-gateway.ts';
import { somePorts } from '../../some-ports.ts';
import { endProcesses, startMembers, untilHealthy } from './etcd-member.ts';
import { skipBecause } from '../../skip-because.ts';

export interface EtcdOracle {
  readonly gateway: EtcdGateway;
  readonly contestant: EtcdContestant;
  /** Deletes all keys, compacts, and answers the revision. Watches of before end. */
  readonly clear: () => Promise<Revision>;
}

/** Call this inside `describe`. If etcd is unavailable, the tests are skipped and the reason is printed. */
export function useEtcd(): () => EtcdOracle {
  let oracle: EtcdOracle | undefined;
  let stop = async (): Promise<void> => {};
  before('start etcd', async function (this: Context) {
    skipBecause(this, 'etcd', missingPackages([etcdServer]));
    const directory = await mkdtemp(join(tmpdir(), 'skein-etcd-'));
    const [clientPort, peerPort] = await somePorts(2);
    const plans = [{ name: 'oracle', clientPort: clientPort!, peerPort: peerPort! }];
    const members = startMembers(plans, directory, { flags: ['--unsafe-no-fsync'] });
    const kill = (): void => members.forEach((member) => member.kill('SIGKILL'));
    process.once('exit', kill);
    const gateway = createEtcdGateway(clientPort!);
    stop = async () => {
      gateway.close();
      // Its data is not needed, and a graceful shutdown would wait for its watches.
      await endProcesses(members, 'SIGKILL');
      process.off('exit', kill);
      await rm(directory, { recursive: true });
    };
    await untilHealthy(plans);
    oracle = createOracle(gateway);
  });
  after('end etcd', () => stop());
  return () => {
    assert(oracle !== undefined, 'etcd runs while the tests do');
    return oracle;
  };
}

function createOracle(gateway: EtcdGateway): EtcdOracle {
  const contestant = createEtcdContestant(gateway);
  const all = { key: wire('\0'), range_end: wire('\0') };
  return {
    gateway,
    contestant,
    clear: async () => {
      contestant.stop();
      await contestant.transact({ compare: [], success: [{ type: 'put', key: 'a', value: '' }] });
      const cleared = await gateway.ask('kv/txn', { success: [{ request_delete_range: all }] });
      assert(!isRefusal(cleared), 'etcd deletes everything');
      const revision = Number(cleared.header.revision);
      await contestant.compact(revision);
      return revision;
    },
  };
}
