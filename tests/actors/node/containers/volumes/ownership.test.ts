// Owners and modes in a claim are changed once, and then left to the pod.

import { equal } from 'node:assert/strict';
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { doFileTask } from '../../../../../actors/node/containers/volumes/disk/file-task.ts';
import {
  giveToGroup,
  giveToUser,
} from '../../../../../actors/node/containers/volumes/disk/ownership.ts';

describe('the files of a claim', () => {
  let root: string;
  beforeEach(() => (root = mkdtempSync(join(tmpdir(), 'skein-claim-'))));
  afterEach(() => rmSync(root, { recursive: true }));

  it('keep their modes once the root belongs to the fsGroup', async () => {
    const file = join(root, 'key');
    writeFileSync(file, '');
    const modeAfterMount = async (): Promise<number> => {
      chmodSync(file, 0o600);
      await giveToGroup(root, process.getgid!(), 'if-root-differs', () => undefined);
      return statSync(file).mode & 0o777;
    };
    equal(await modeAfterMount(), 0o660);
    equal(await modeAfterMount(), 0o600);
  });

  it('get the fsGroup through a link to the volume, but not through one inside it', async () => {
    const at = (name: string): string => join(root, name);
    mkdirSync(at('disk'));
    for (const name of ['disk/inside', 'outside']) writeFileSync(at(name), '', { mode: 0o600 });
    symlinkSync(at('disk'), at('volume'));
    symlinkSync(at('outside'), at('disk/link'));
    await doFileTask({ type: 'claim', path: at('volume'), depth: 'all', group: process.getgid!() });
    equal(statSync(at('disk/inside')).mode & 0o777, 0o660);
    equal(statSync(at('outside')).mode & 0o777, 0o600);
  });

  it("keep their owners once the root belongs to the pod's user", async () => {
    let changed = 0;
    await giveToUser(root, statSync(root), () => changed++);
    equal(changed, 0);
  });
});
