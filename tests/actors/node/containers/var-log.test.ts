// Pod logs below /var/log: the kubelet's layout, their removal, and machines on which they cannot be put there.

import assert from 'node:assert/strict';
import {
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import {
  createPodLogDirectories,
  removeVarLogs,
} from '../../../../actors/node/containers/cri/var-log.ts';
import type { PodConfig } from '../../../../actors/node/containers/driver/pod-config.ts';
import { rotateFiles } from '../../../../actors/objects/logs/rotated-files.ts';
import { createTestLog } from '../../api/api-fixture.ts';

const podNamed = (name: string): PodConfig => ({ namespace: 'shop', name, uid: 'u' }) as PodConfig;
const [WEB, DB] = [podNamed('web'), podNamed('db')];

describe('pod logs in /var/log', () => {
  let top: string;
  let root: string;
  beforeEach(() => {
    top = realpathSync(mkdtempSync(join(tmpdir(), 'skein-var-log-')));
    root = join(top, 'var-log');
  });
  afterEach(() => rmSync(top, { recursive: true }));

  const listed = (folder: string): readonly string[] => readdirSync(join(root, folder)).sort();

  function createPeer(name: string, hasKubelet = false) {
    const logs = join(top, name);
    const directories = createPodLogDirectories(
      logs,
      { root, hasKubelet: () => hasKubelet },
      createTestLog(),
    );
    /** Writes a log as the engine does, and returns its path. */
    const run = (pod: PodConfig, attempt = 0): string => {
      directories.create(pod);
      const logPath = join(logs, `shop_${pod.name}_u`, 'main', `${attempt}.log`);
      mkdirSync(dirname(logPath), { recursive: true });
      writeFileSync(logPath, name);
      directories.linkContainer(pod, { id: `id${attempt}`, name: 'main', logPath });
      return logPath;
    };
    return { ...directories, logs, run };
  }

  it('are files there, and the link of a container follows a rotation', () => {
    const logPath = createPeer('one').run(WEB);
    const link = join(root, 'containers', 'web_shop_main-id0.log');
    assert.equal(realpathSync(link), join(root, 'pods/shop_web_u/main/0.log'));
    rotateFiles(logPath, 5);
    writeFileSync(logPath, 'next');
    assert.equal(readFileSync(link, 'utf8'), 'next');
  });

  it('are removed with their container, their pod, or their peer, and those of others stay', () => {
    const [one, two] = [createPeer('one'), createPeer('two')];
    const first = one.run(WEB);
    one.run(WEB, 1);
    one.run(podNamed('forgotten'));
    two.run(DB);
    one.unlinkContainer(first);
    one.removeOthers([WEB]);
    assert.deepEqual(listed('containers'), ['db_shop_main-id0.log', 'web_shop_main-id1.log']);
    one.remove(WEB);
    assert.deepEqual(
      [listed('pods'), listed('containers')],
      [['shop_db_u'], ['db_shop_main-id0.log']],
    );
    removeVarLogs(two.logs);
    assert.deepEqual([...listed('pods'), ...listed('containers')], []);
  });

  it('are removed with their pod after the data directory was lost', () => {
    const peer = createPeer('one');
    peer.run(WEB);
    rmSync(peer.logs, { recursive: true });
    peer.remove(WEB);
    assert.deepEqual([...listed('pods'), ...listed('containers')], []);
  });

  it('are written again after /var/log was emptied', () => {
    const peer = createPeer('one');
    peer.run(WEB);
    rmSync(root, { recursive: true });
    peer.run(WEB, 1);
    assert.deepEqual(listed('pods/shop_web_u/main'), ['1.log']);
  });

  const isPrivate = (logPath: string): boolean =>
    lstatSync(dirname(dirname(logPath))).isDirectory();

  it('stay in the data directory beside a kubelet, and if /var/log cannot be written', () => {
    assert.ok(isPrivate(createPeer('one', true).run(WEB)));
    writeFileSync(root, 'not a directory');
    assert.ok(isPrivate(createPeer('two').run(WEB)));
  });

  it('stay in the data directory if another peer has a pod of the same name and uid', () => {
    const first = createPeer('one').run(WEB);
    const two = createPeer('two');
    assert.ok(isPrivate(two.run(WEB)));
    two.remove(WEB);
    assert.equal(readFileSync(first, 'utf8'), 'one');
  });
});
