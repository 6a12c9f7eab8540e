// Volumes of programs of the machine, which cannot have mounts: links below SKEIN_ROOT, whoever they run as.

import assert from 'node:assert/strict';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { mountLinks } from '../../../../actors/node/containers/process/mount-links.ts';
import { containerConfig, podConfig, valueOf } from './driver-compliance.ts';
import { makeProcessHarness } from './process-driver-harness.ts';
import { describeVolumes } from './volumes-compliance.ts';

describe('volumes of processes', () => {
  describeVolumes({ makeDriver: makeProcessHarness, image: () => 'none' });

  it('are the working directory of an exec command if they are that of its container', async () => {
    const harness = await makeProcessHarness();
    const directory = mkdtempSync(join(tmpdir(), 'skein-volume-'));
    chmodSync(directory, 0o755);
    writeFileSync(join(directory, 'file'), 'here');
    const mounts = [{ hostPath: directory, containerPath: '/data', isReadOnly: false }];
    const pod = podConfig();
    valueOf(await harness.driver().runPod(pod));
    const begun = containerConfig(pod, ['sleep', '1000'], { mounts, workingDirectory: '/data' });
    const id = valueOf(await harness.driver().createContainer(begun));
    valueOf(await harness.driver().startContainer(id));
    const wants = { container: '', command: ['cat', 'file'], stdin: false, tty: false };
    const session = valueOf(await harness.driver().exec(id, wants));
    assert.equal(await text(session.stdout), 'here');
    assert.equal(valueOf(await session.exited), 0);
    await harness.close();
    rmSync(directory, { recursive: true });
  });

  it('cannot be nested', () => {
    const mount = (containerPath: string) => ({ containerPath, hostPath: '/x', isReadOnly: false });
    assert.deepEqual(
      [...valueOf(mountLinks([mount('/data/'), mount('/database')])).keys()],
      ['/data', '/database'],
    );
    for (const paths of [['/data', '/data/logs'], ['/a/../b', '/b'], ['/']]) {
      const refused = mountLinks(paths.map(mount));
      assert.ok(!refused.ok, paths.join());
      assert.match(refused.error.message, /symbolic links for mounts/);
    }
  });
});
