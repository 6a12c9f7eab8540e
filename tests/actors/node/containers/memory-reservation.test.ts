// The peer's memory reservation follows the state, and the limit of the pods' cgroup never harms running pods.

import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { quantityUnits } from '../../../../actors/values/quantity.ts';
import {
  enforceMemoryBudget,
  podsMemoryLeft,
  type CgroupHost,
} from '../../../../actors/node/containers/node-status/memory-cgroups.ts';
import {
  allocatableMemory,
  podsMemoryLimit,
} from '../../../../actors/node/containers/node-status/memory-reservation.ts';
import { call } from '../../../simulation/api-client.ts';
import { settledCluster } from '../../../simulation/settled-cluster.ts';

const MIB = 1024 ** 2;
const machine = { allocatable: { cpu: '1', memory: '8Gi', pods: '110' } };
const budget = { reservedBytes: 512 * MIB, promisedBytes: 100 * MIB };

describe("the peer's memory reservation", () => {
  it('grows in steps, and does not follow a state that hovers around one', () => {
    let current: string | undefined;
    const extraMib = [1, 16, 17, 15, 17, 7, 100, 90, 110, 0, 10_000].map((stateMib) => {
      current = allocatableMemory(machine, stateMib * MIB, current);
      return 8_192 - quantityUnits(current) / MIB;
    });
    assert.deepEqual(extraMib, [0, 0, 128, 128, 128, 0, 768, 768, 768, 0, 4_096]);
  });

  it('lowers the allocatable memory once, and keeps that value and the pods through a restart', async () => {
    const { cluster, until, view, uids, areAllReady } = await settledCluster(1);
    const [member] = cluster.members();
    const before = uids();
    const memory = (): number =>
      quantityUnits(view().get('Node', '', member!.name)?.status?.allocatable?.['memory']);
    const fullBytes = memory();
    for (let index = 0; index < 36; index++) {
      let isWritten = false;
      const value = 'x'.repeat(MIB / 2);
      const metadata = { name: `large-${index}`, namespace: 'default' };
      void call(cluster, cluster.up()[0]!, {
        method: 'POST',
        path: '/api/v1/namespaces/default/configmaps',
        body: { metadata, data: { value } },
      }).then(({ status }) => (isWritten = status === 201));
      await until('written', () => isWritten);
    }
    await until('reserved', () => memory() === fullBytes - 128 * MIB);

    const offered = new Set<number>();
    const other = cluster.members()[1]!.life!.peer!;
    other.objects.view.watch(['Node'], () => void offered.add(memory()));
    cluster.crash(member!);
    cluster.start(member!);
    const pass = (): Promise<unknown> =>
      cluster.simulation.run({ untilMs: cluster.simulation.nowMs() + 60_000 });
    await pass();
    assert.deepEqual([...offered], [fullBytes - 128 * MIB]);
    assert.ok(areAllReady());
    assert.deepEqual(uids(), before);
    const revision = other.store.view.revision();
    await pass();
    assert.equal(other.store.view.revision(), revision);
  });
});

describe("the memory limit of the pods' cgroup", () => {
  const limitMib = (limit: number, used: number, promised: number = 100): number =>
    podsMemoryLimit(
      4_096 * MIB,
      { ...budget, promisedBytes: promised * MIB },
      { limitBytes: limit * MIB, usedBytes: used * MIB },
    ) / MIB;

  it('falls only when the pods fit easily, and never below their requests', () => {
    assert.equal(limitMib(Infinity, 1_000), 3_584);
    assert.equal(limitMib(Infinity, 3_700), Infinity);
    assert.equal(limitMib(3_840, 3_500), 3_840);
    assert.equal(limitMib(3_840, 1_000, 3_800), 3_800);
    assert.equal(limitMib(3_000, 2_990), 3_584);
  });

  let root = '';
  beforeEach(() => (root = mkdtempSync(join(tmpdir(), 'skein-cgroups-'))));
  afterEach(() => rmSync(root, { recursive: true }));

  function hostWith(
    files: Readonly<Record<string, string | number>>,
    calls: string[] = [],
  ): CgroupHost {
    for (const [path, value] of Object.entries(files)) {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), `${value}\n`);
    }
    return {
      root,
      isRoot: () => true,
      totalBytes: () => 4_096 * MIB,
      serviceGroup: () => '/skein.service',
      setProperty: async (unit, assignment) => calls.push(`${unit} ${assignment}`),
    };
  }

  for (const [version, directory, limit, files] of [
    [
      'v1',
      'memory/skein',
      'memory.limit_in_bytes',
      {
        'memory/skein/memory.limit_in_bytes': '9223372036854771712',
        'memory/skein/memory.usage_in_bytes': 3_900 * MIB,
        'memory/skein/memory.stat': `active_file 0\ntotal_inactive_file ${2_000 * MIB}\ntotal_active_file ${900 * MIB}`,
      },
    ],
    [
      'v2',
      'skein',
      'memory.max',
      {
        'cgroup.controllers': 'memory',
        'skein/memory.max': 'max',
        'skein/memory.current': 3_900 * MIB,
        'skein/memory.stat': `inactive_file ${2_000 * MIB}\nactive_file ${900 * MIB}`,
      },
    ],
  ] as const) {
    it(`is written to cgroup ${version}, where page cache is no reason for evictions`, async () => {
      const host = hostWith(files);
      await enforceMemoryBudget(budget, host);
      assert.equal(Number(readFileSync(join(root, directory, limit), 'latin1')), 3_584 * MIB);
      assert.equal(podsMemoryLeft(host), 2_584 * MIB);
    });
  }

  it("is set through systemd for a slice, like the service's protection, and only when it differs", async () => {
    const calls: string[] = [];
    const files = (max: string | number, min: number) => ({
      'cgroup.controllers': 'memory',
      'skein.slice/memory.max': max,
      'skein.slice/memory.current': MIB,
      'skein.service/memory.min': min,
    });
    await enforceMemoryBudget(budget, hostWith(files('max', 256 * MIB), calls));
    await enforceMemoryBudget(budget, hostWith(files(3_584 * MIB, 512 * MIB), calls));
    assert.deepEqual(calls, [
      `skein.slice MemoryMax=${3_584 * MIB}`,
      'skein.service MemoryMin=512M',
    ]);
  });

  it('does nothing without cgroups, and rejects when the limit cannot be written', async () => {
    await enforceMemoryBudget(budget, hostWith({}));
    assert.equal(podsMemoryLeft(hostWith({})), Infinity);
    const broken = {
      'cgroup.controllers': '',
      'skein/memory.current': 0,
      'skein/memory.max/x': '',
    };
    await assert.rejects(enforceMemoryBudget(budget, hostWith(broken)), { code: 'EISDIR' });
  });
});
