// The modules of a machine's next kernel, read from a directory that stands for its files.

import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { lostModules } from '../../../../actors/node/storage/kernel-modules.ts';
import { missingModuleRemedy } from '../../../../actors/objects/storage/volume-packages.ts';

const [OLD, NEW] = ['6.8.0-9-generic', '6.8.0-10-generic'];
const DRBD = 'kernel/drivers/block/drbd/drbd.ko.zst: kernel/lib/lru_cache.ko.zst\n';
const ubuntu = (version: string): string => `ID=ubuntu\nID_LIKE=debian\nVERSION_ID="${version}"\n`;

const grubConfig = (usual: string): string => `if [ "\${next_entry}" ] ; then
   set default="\${next_entry}"
else
   set default="${usual}"
fi
${[NEW, NEW, OLD].map((release) => `menuentry {\n\tlinux\t/boot/vmlinuz-${release} ro\n}`).join('\n')}`;

describe('the next kernel', () => {
  let root = '';
  const write = (path: string, text = ''): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  const lost = (running = OLD): readonly string[] =>
    lostModules(root, running).map(({ module, release }) => `${module} ${release}`);

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'skein-kernel-'));
    write('etc/os-release', ubuntu('24.04'));
    write('sys/module/drbd/version');
    for (const release of [OLD, NEW]) write(`boot/vmlinuz-${release}`);
    write(`lib/modules/${OLD}/modules.dep`, DRBD);
  });
  afterEach(() => rmSync(root, { recursive: true }));

  it('is the newest, and lacks a loaded module until its package is installed', () => {
    assert.deepEqual(lost(), [`drbd ${NEW}`]);
    assert.match(lostModules(root, OLD)[0]!.remedy, new RegExp(`extra-${NEW} linux-image-generic`));
    assert.deepEqual(lost('6.1.0-of-the-host'), []);
    write(`lib/modules/${NEW}/modules.dep`, DRBD);
    assert.deepEqual(lost(), []);
  });

  it('is the one that GRUB is told to boot', () => {
    write('boot/grub/grub.cfg', grubConfig('0'));
    assert.deepEqual(lost(), [`drbd ${NEW}`]);
    write('boot/grub/grub.cfg', grubConfig('1>1'));
    assert.deepEqual(lost(), []);
    write('boot/grub/grub.cfg', grubConfig('${saved_entry}'));
    const saved = `saved_entry=gnulinux-advanced-1>gnulinux-${OLD}-advanced-1\n`;
    write('boot/grub/grubenv', saved);
    assert.deepEqual(lost(), []);
    write('boot/grub/grubenv', `${saved}next_entry=1>0\n`);
    assert.deepEqual(lost(), [`drbd ${NEW}`]);
  });

  it('gets its modules on Ubuntu from packages that exist, and that follow the kernel', () => {
    const cases = [
      ['24.04', '6.8.0-1-aws', 'linux-modules-extra-6.8.0-1-aws linux-modules-extra-aws'],
      ['24.04', '6.14.0-1-generic', 'extra-6.14.0-1-generic linux-image-generic-hwe-24.04'],
      ['24.04', '7.0.0-1-generic', '--reinstall linux-modules-7.0.0-1-generic'],
      ['25.10', '6.17.0-1-generic', '--reinstall linux-modules-6.17.0-1-generic'],
    ] as const;
    for (const [version, release, end] of cases) {
      const remedy = missingModuleRemedy('drbd', ubuntu(version), release, 'x64');
      assert.ok(remedy.endsWith(end), remedy);
    }
  });
});
