// Volumes mounted by a real containerd.

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Volume } from 'kubernetes-types/core/v1.d.ts';
import { machinesOrSkip, startMachine, type Machine } from '../../../containerd/machine.ts';
import { skipBecause } from '../../../skip-because.ts';
import { freeLoops, loopFor } from '../../../storage-driver/driver-mounts.ts';
import { makeCriHarness } from './cri-driver-harness.ts';
import { containerConfig, podConfig, valueOf } from './driver-compliance.ts';
import { describeVolumes } from './volumes-compliance.ts';

describe('volumes on containerd', function () {
  let machine: Machine;
  before(function () {
    return machinesOrSkip(this);
  });
  before(async () => {
    machine = await startMachine();
  });
  after(() => machine?.close());
  const world = describeVolumes({
    makeDriver: () => makeCriHarness(machine),
    image: () => machine.image('busybox:1'),
  });

  it('are memory-backed, size-limited, read-only and group-owned as the manifest specifies', async () => {
    const script = [
      'df -m /fast | tail -1 | tr -s " " | cut -d " " -f 2',
      'stat -c %g:%a /data; touch /data/mine && stat -c %u:%g /data/mine',
      'touch /still 2>/dev/null || echo root; touch /fixed/x 2>/dev/null || echo fixed',
      'touch /part/y; ls /data',
    ];
    const output = await world().outputOf({
      securityContext: { runAsUser: 1_234, fsGroup: 4_242 },
      containers: [
        {
          name: 'main',
          command: ['sh', '-c', script.join('\n')],
          volumeMounts: [
            { name: 'fast', mountPath: '/fast' },
            { name: 'data', mountPath: '/data' },
            { name: 'data', mountPath: '/fixed', readOnly: true },
            { name: 'data', mountPath: '/part', subPath: 'a/b' },
          ],
        },
      ],
      volumes: [
        { name: 'fast', emptyDir: { medium: 'Memory', sizeLimit: '3Mi' } },
        { name: 'data', emptyDir: {} },
      ],
    });
    assert.equal(output, '3\n4242:2777\n1234:4242\nroot\nfixed\na\nmine\n');
    await world().remove();
  });

  it('can be images, or subPaths of them chosen by variables', async () => {
    const output = await world().outputOf({
      containers: [
        {
          name: 'main',
          command: ['sh', '-c', 'cat /whole/www/1/index.html /data/part/index.html'],
          env: [{ name: 'VERSION', value: '2' }],
          volumeMounts: [
            { name: 'site', mountPath: '/data/part', subPathExpr: 'www/$(VERSION)' },
            { name: 'data', mountPath: '/data' },
            { name: 'site', mountPath: '/whole' },
          ],
        },
      ],
      volumes: [
        { name: 'site', image: { reference: machine.image('web:2') } } as Volume,
        { name: 'data', emptyDir: {} },
      ],
    });
    assert.equal(output, '1\n2\n');
    await world().remove();
  });

  it('are block devices where the manifest asks for them', async function () {
    const directory = mkdtempSync(join(tmpdir(), 'skein-device-'));
    const file = join(directory, 'disk');
    writeFileSync(file, 'raw'.padEnd(1 << 20));
    const device = await loopFor(file).catch((error: Error) => error);
    const harness = await makeCriHarness(machine);
    try {
      const trouble = device instanceof Error ? device.message : undefined;
      skipBecause(this, 'loop devices', trouble);
      const driver = harness.driver();
      const pod = podConfig();
      valueOf(await driver.runPod(pod));
      const script = 'test "$(head -c 3 /dev/disk)" = raw && ! echo x 2>&- > /dev/disk';
      const config = containerConfig(pod, ['sh', '-c', script], {
        image: harness.image,
        mounts: [
          {
            hostPath: String(device),
            containerPath: '/dev/disk',
            isReadOnly: true,
            isDevice: true,
          },
        ],
      });
      const id = valueOf(await driver.createContainer(config));
      valueOf(await driver.startContainer(id));
      const exitCode = async () => {
        const all = valueOf(await driver.containers(config.podUid));
        return all.find((container) => container.id === id)?.exit?.exitCode;
      };
      await harness.until(async () => (await exitCode()) !== undefined);
      assert.equal(await exitCode(), 0);
    } finally {
      await harness.close();
      await freeLoops(file);
      rmSync(directory, { recursive: true });
    }
  });
});
