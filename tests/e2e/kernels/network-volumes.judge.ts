// Whole peers on kernels of their own use the NFS server of Linux and the iSCSI target tgt, also while these do not answer.
// It takes minutes, and is run by hand: npx mocha dist/tests/e2e/kernels/network-volumes.judge.js

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { resolve } from 'node:path';
import type { Event, Pod } from 'kubernetes-types/core/v1.d.ts';
import type { ApiList } from '../../../cli/client/watch.ts';
import { skipBecause } from '../../skip-because.ts';
import { PODS_PATH, run } from '../cluster.ts';
import { insist } from '../small-zone.ts';
import { kernelTrouble } from './kernel-network.ts';
import { startKernelZone, THIRD_PEER, type KernelZone } from './kernel-zone.ts';
import { eventually } from '../../until.ts';

const PACKAGES = [
  { name: 'open-iscsi', holds: '/sbin/iscsiadm' },
  { name: 'multipath-tools', holds: '/sbin/multipath' },
  { name: 'tgt', holds: '/usr/sbin/tgtd' },
  { name: 'nfs-kernel-server', holds: '/usr/sbin/rpc.nfsd' },
  { name: 'xfsprogs', holds: '/sbin/mkfs.xfs' },
];
const ADDRESSES = { one: '10.91.0.1', two: '10.91.0.2', server: '10.91.0.3' };

const disk = (lun: number, more: object = {}) => ({
  iscsi: {
    targetPortal: '10.91.0.4',
    iqn: 'iqn.2026-01.test:disks',
    lun,
    chapAuthSession: true,
    secretRef: { name: 'chap' },
    ...more,
  },
});
const NFS = { nfs: { server: ADDRESSES.server, path: '/' } };
const CLAIM = { persistentVolumeClaim: { claimName: 'disk' } };

const secret = (name: string, password: string) => ({
  kind: 'Secret',
  metadata: { name },
  stringData: {
    'node.session.auth.username': 'machine',
    'node.session.auth.password': password,
    'node.session.auth.username_in': 'target',
    'node.session.auth.password_in': 'secret-of-target',
  },
});

/**
 * A pod that runs the script in its volume, prints `done`, and keeps running. Other pods run as other users and may
 * read its files.
 */
const pod = (name: string, nodeName: string, volume: object, script = 'true') => ({
  kind: 'Pod',
  // On a busy machine, single writers would be stopped now and then. Ownership of a disk does not depend on this
  // setting.
  metadata: { name, annotations: { 'skein.dev/single-writer': 'false' } },
  spec: {
    nodeName,
    terminationGracePeriodSeconds: 1,
    tolerations: [{ operator: 'Exists' }],
    volumes: [{ name: 'data', ...volume }],
    containers: [
      {
        name: 'main',
        image: 'none',
        command: [
          'sh',
          '-c',
          `umask 022; cd $SKEIN_ROOT/data; ${script} 2>&1; echo done; exec sleep 3600`,
        ],
        volumeMounts: [{ name: 'data', mountPath: '/data' }],
      },
    ],
  },
});

describe('volumes of real servers', function () {
  this.timeout(15 * 60_000);
  let zone: KernelZone;

  const beside = async (words: readonly string[], input?: string): Promise<string> => {
    const [program, ...rest] = [...zone.beside, ...words];
    return (await insist(() => run(program!, rest, {}, input))).out.trim();
  };
  const shell = (at: keyof typeof ADDRESSES, line: string): Promise<string> =>
    beside(['busybox', 'nc', ADDRESSES[at], '2323'], `exec 2>&1; ${line}; exit\n`);
  const skein = async (words: readonly string[], input?: string): Promise<string> =>
    (await insist(() => zone.skein(THIRD_PEER, words, input))).out;
  const apply = (...objects: readonly object[]): Promise<string> =>
    skein(
      ['apply', '-f', '-'],
      objects.map((one) => JSON.stringify({ apiVersion: 'v1', ...one })).join('\n---\n'),
    );
  const get = <T>(path: string): Promise<T> => zone.at(THIRD_PEER).json<T>({ path });
  /** The output of the pod's script. */
  const saidBy = async (name: string): Promise<string> => {
    const inspect = () => zone.skein(THIRD_PEER, ['logs', name]);
    await eventually(
      () => get<Pod>(`${PODS_PATH}/${name}`),
      ({ status }) => status?.phase === 'Running',
    );
    const { out } = await eventually(inspect, (ran) => ran.out.endsWith('done\n'));
    return out.replace(/done\n$/, '').trim();
  };
  const untilTold = (name: string, what: RegExp): Promise<unknown> =>
    eventually(
      async () =>
        (await get<ApiList<Event>>('/api/v1/namespaces/default/events')).items
          .filter(({ involvedObject }) => involvedObject.name === name)
          .map(({ message = '' }) => message),
      (messages) => messages.some((message) => what.test(message)),
    );
  const end = async (...names: readonly string[]): Promise<void> => {
    for (const name of names) {
      await zone.at(THIRD_PEER).json({ method: 'DELETE', path: `${PODS_PATH}/${name}` });
    }
    await eventually(
      async () => (await get<ApiList>(PODS_PATH)).items.map(({ metadata }) => metadata?.name ?? ''),
      (left) => !left.some((name) => names.includes(name)),
    );
  };
  const untilNothingOn = (at: 'one' | 'two'): Promise<string> => {
    const traces = `ls /sys/class/iscsi_session; find /etc/iscsi/nodes /etc/iscsi/ifaces -type f; ls /sys/block | grep -E '^(sd|dm)'; grep ' nfs4 ' /proc/mounts`;
    return eventually(
      () => shell(at, traces),
      (left) => left === '',
    );
  };

  before(async function () {
    skipBecause(this, 'kernels of their own', await kernelTrouble(...PACKAGES));
    zone = await startKernelZone(['sh', resolve('tests/e2e/kernels/storage-client.sh')]);
    const servers = ['sh', resolve('tests/e2e/kernels/storage-servers.sh')];
    const [program, ...words] = [
      ...zone.spare(),
      ...servers,
      `--data=${zone.directoryOf('server')}`,
    ];
    spawn(program, words, { stdio: 'ignore' });
    await shell('server', 'true');
    const common = { accessModes: ['ReadWriteOnce'], storageClassName: '' };
    const size = { storage: '320Mi' };
    await apply(
      secret('chap', 'secret-of-machines'),
      secret('wrong', 'secret-of-nobody'),
      {
        kind: 'PersistentVolume',
        metadata: { name: 'disk' },
        spec: { ...common, capacity: size, ...disk(1, { portals: [ADDRESSES.server] }) },
      },
      {
        kind: 'PersistentVolumeClaim',
        metadata: { name: 'disk' },
        spec: { ...common, volumeName: 'disk', resources: { requests: size } },
      },
    );
  });
  after(() => zone?.end());

  it('are a disk that outlives a portal, and goes to the next machine when the last has left it', async () => {
    await apply(pod('first', 'one', CLAIM, 'echo kept > file'));
    await saidBy('first');
    await apply(pod('second', 'two', CLAIM, 'cat file later'));
    await untilTold('second', /volume "disk" is still mounted on node one/);
    await shell('server', 'ip address delete 10.91.0.4/32 dev eth0');
    const mounted = '$(findmnt --list --output TARGET | grep /mounts/iscsi-)';
    assert.equal(
      await shell('one', `echo too > ${mounted}/later && sync -f ${mounted} && echo well`),
      'well',
    );
    await end('first');
    assert.equal(await saidBy('second'), 'kept\ntoo');
    await shell('server', 'ip address add 10.91.0.4/32 dev eth0');
    await untilNothingOn('one');
    await end('second');
  });

  it('are a disk that a pod names itself, with its password and its file system', async () => {
    await apply(pod('stranger', 'one', disk(2, { secretRef: { name: 'wrong' } })));
    await untilTold('stranger', /cannot log in .* authorization failure/);
    await end('stranger');
    await apply(
      pod('writer', 'one', disk(2, { fsType: 'xfs' }), 'echo kept > file; stat -f -c %T .'),
    );
    assert.equal(await saidBy('writer'), 'xfs');
    await end('writer');
    await apply(pod('reader', 'one', disk(2, { readOnly: true }), 'cat file; touch other'));
    assert.match(await saidBy('reader'), /^kept\n.*Read-only file system$/);
    await end('reader');
  });

  it('are a directory that two machines share', async () => {
    await apply(pod('author', 'two', NFS, 'echo shared > file'));
    await saidBy('author');
    await apply(pod('guest', 'one', NFS, 'cat file'));
    assert.equal(await saidBy('guest'), 'shared');
    await end('guest');
    await untilNothingOn('one');
  });

  it('hold up only their own pods while the server does not answer', async () => {
    await apply(pod('holder', 'two', CLAIM, 'echo unflushed > last'));
    await saidBy('holder');
    await beside(['ip', 'link', 'set', 'tap3', 'down']);
    // More than the peer has threads for file I/O.
    const late = [1, 2, 3, 4, 5].map((number) => {
      const one = pod(`late-${number}`, 'two', NFS, 'ls');
      const [main] = one.spec.containers;
      const volumeMounts = [{ ...main!.volumeMounts[0], subPath: `part-${number}` }];
      return { ...one, spec: { ...one.spec, containers: [{ ...main, volumeMounts }] } };
    });
    await apply(
      ...late,
      pod('files', 'one', NFS, 'cat file'),
      pod('disk', 'one', disk(2), 'cat file'),
    );
    await untilTold('disk', /cannot log in to iqn/);
    await untilTold('files', /mount/);
    await untilTold('late-1', /timed out waiting for the disk or server/);
    await apply(...['one', 'two'].map((node) => pod(`free-${node}`, node, { emptyDir: {} })));
    await Promise.all(['free-one', 'free-two'].map(saidBy));
    await end('holder', 'author', ...late.map(({ metadata }) => metadata.name));
    await untilNothingOn('two');

    await beside(['ip', 'link', 'set', 'tap3', 'up']);
    assert.deepEqual(await Promise.all(['files', 'disk'].map(saidBy)), ['shared', 'kept']);
  });
});
