// `skein backup` against the real API, and the inputs that `skein up --restore` refuses.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { withRestoration } from '../../cli/backups/restore-flags.ts';
import { upCommand } from '../../cli/machines/commands/up.ts';
import { parseArguments } from '../../cli/shell/arguments.ts';
import type { Terminal } from '../../cli/shell/terminal.ts';
import { lockFor, type HostOptions } from '../../actors/index.ts';
import { clientOf } from '../../cli/machines/demo/demo-cluster.ts';
import { readKubeconfig } from '../../cli/client/kubeconfig/kubeconfig.ts';
import { as } from '../actors/api/api-fixture.ts';
import { startBucketServer } from '../actors/zone/backup/bucket-server.ts';
import { runAs, type ApiServer, type Person, type Ran } from './api-server.ts';
import { until } from '../until.ts';
import { endHolder, PASSPHRASE, startBackupServer, type BackupServer } from './backup-server.ts';

describe('backups from the command line', () => {
  let api: ApiServer;
  let faults: BackupServer['faults'];
  let unread: BackupServer['unread'];

  before(async () => void ({ api, faults, unread } = await startBackupServer()));
  after(() => api.close());

  const up = (person: Person, ...words: readonly string[]): Promise<Ran> =>
    runAs({ directory: api.directory, ...person }, ['up', '--data=data', ...words]);

  it('prints a new passphrase, which opens the file', async () => {
    const ran = await api.skein(['backup', 'new.backup']);
    assert.equal(ran.code, 0, ran.err);
    assert.match(ran.out, /^\w{5}(-\w{5}){3}\n$/);
    assert.match(ran.err, /It is not stored anywhere.*new\.backup holds cluster skein-1 as of /s);
    assert.equal(statSync(join(api.directory, 'new.backup')).mode & 0o777, 0o600);
    const environment = { SKEIN_BACKUP_PASSPHRASE: ran.out.trim() };
    const asked = await up({ environment }, '--restore=new.backup');
    assert.match(asked.err, /without a terminal: add --yes if the old machines are gone/);
  });

  it('make a restored cluster the replacement only by a flag, or by a second answer', async () => {
    await api.skein(['backup', 'asked.backup', '--passphrase-file=passphrase']);
    const replaces = async (flags: readonly string[], answers: string[]): Promise<unknown> => {
      const input = new PassThrough();
      const errStream = new PassThrough().on('data', () => input.write(`${answers.shift()}\n`));
      const terminal = {
        directory: api.directory,
        environment: {},
        interrupted: new AbortController().signal,
        isInteractive: true,
        err: () => undefined,
        input,
        errStream,
      } as unknown as Terminal;
      const words = ['--restore=asked.backup', '--passphrase-file=passphrase', ...flags];
      const invocation = { args: parseArguments(upCommand, words), terminal };
      const options = { dataDirectory: join(api.directory, 'none') } as HostOptions;
      return (await withRestoration(invocation, options)).restore?.replacesOriginal;
    };
    assert.equal(await replaces([], ['yes', 'yes']), true);
    assert.equal(await replaces([], ['yes', '']), false);
    assert.equal(await replaces(['--yes'], []), false);
    assert.equal(await replaces(['--yes', '--replaces-original'], []), true);
  });

  it('keep the earlier file if the new passphrase cannot be printed', async () => {
    const path = join(api.directory, 'cluster.backup');
    await api.skein(['backup', 'cluster.backup', '--passphrase-file=passphrase']);
    const earlier = readFileSync(path);
    const environment = { SKEIN_KUBECONFIG: join(api.directory, 'kubeconfig') };
    const person = { directory: api.directory, environment, hasBrokenOutput: true };
    for (const words of [['cluster.backup'], ['schedule', '/var/backups']]) {
      const { code, err } = await runAs(person, ['backup', ...words]);
      assert.equal(code, 1);
      assert.match(
        err,
        /Cannot print the new passphrase \(no space left\), so nothing was changed/,
      );
    }
    assert.deepEqual(readFileSync(path), earlier);
  });

  it('are not scheduled with keys that the bucket rejects', async () => {
    const bucket = await startBucketServer('the secret');
    const environment = {
      SKEIN_KUBECONFIG: join(api.directory, 'kubeconfig'),
      AWS_ACCESS_KEY_ID: 'owner',
      AWS_SECRET_ACCESS_KEY: 'a typo',
      AWS_ENDPOINT_URL: bucket.endpoint,
    };
    const { code, out, err } = await runAs({ directory: api.directory, environment }, [
      'backup',
      'schedule',
      's3://backups',
      '--keys-from-env',
    ]);
    await bucket.close();
    assert.deepEqual([code, out], [1, '']);
    assert.match(err, /403 The signature does not match\nThe schedule was not changed/);
  });

  it('are not chosen by a day that does not exist', async () => {
    const { code, err } = await api.skein(['restore', '.', '-n', 'shop', '--at', '2027-02-30']);
    assert.equal(code, 2);
    assert.match(err, /--at "2027-02-30" is not a time/);
  });

  it('come from a peer that holds the keys, if the one that was asked does not', async () => {
    faults.lacksKeys = true;
    const ran = await api.skein(['backup', 'cluster.backup', '--passphrase-file=passphrase']);
    assert.deepEqual([ran.code, ran.out], [0, ''], ran.err);
    assert.ok(!faults.lacksKeys);
  });

  it('replace an older one as a whole, and never another file', async () => {
    const line = ['backup', 'cluster.backup', '--passphrase-file=passphrase'];
    const path = join(api.directory, 'cluster.backup');
    const earlier = readFileSync(path);
    faults.breaksOff = true;
    const broken = await api.skein(line);
    faults.breaksOff = false;
    assert.equal(broken.code, 3);
    assert.match(
      broken.err,
      /closed the connection before the backup was complete, .*: nothing was written/,
    );
    assert.deepEqual(readFileSync(path), earlier);
    assert.equal((await api.skein(line)).code, 0);
    assert.notDeepEqual(readFileSync(path), earlier);
    const wrong = await api.skein(['backup', 'passphrase']);
    assert.match(wrong.err, /passphrase exists and is not a backup, so it was not overwritten/);
    assert.equal(readFileSync(join(api.directory, 'passphrase'), 'utf8'), PASSPHRASE);
    assert.deepEqual(
      readdirSync(api.directory).filter((name) => name.endsWith('.part')),
      [],
    );
  });

  it('are aborted when the client stops reading, which frees their slot', async () => {
    const [access] = readKubeconfig(join(api.directory, 'kubeconfig')).peers;
    const client = clientOf(access!);
    const body = { spec: { lock: await lockFor(PASSPHRASE) } };
    const ask = () => client.stream({ method: 'POST', path: '/apis/skein.dev/v1/backups', body });
    faults.isEndless = true;
    const stalled = [await ask(), await ask()];
    await assert.rejects(ask(), /this peer is already sending 2 backups: try again later/);
    // Both wait for their readers, who have not taken a byte.
    await until('both backups wait for their readers', () => unread.size >= 2);
    for (const fire of unread) fire();
    faults.isEndless = false;
    for (const answer of stalled) {
      await assert.rejects(once(answer.resume(), 'end'), { code: 'ECONNRESET' });
    }
    (await ask()).destroy();
    client.close();
  });

  it('read a claim on the machine where it is in use', async () => {
    await api.skein(['create', 'namespace', 'shop']);
    const manifest = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: used, namespace: shop }
spec: { accessModes: [ReadWriteOnce], volumeName: disk, resources: { requests: { storage: 1Mi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: user, namespace: shop }
spec:
  nodeName: one
  containers: [{ name: main, image: none }]
  volumes: [{ name: data, persistentVolumeClaim: { claimName: used } }]
`;
    const applied = await api.skein(['apply', '-f', '-'], manifest);
    assert.equal(applied.code, 0, applied.err);
    const status = { phase: 'Running' };
    const path = '/api/v1/namespaces/shop/pods/user';
    const pod = await api.fixture.json('GET', path);
    await api.fixture.json('PUT', `${path}/status`, { ...pod, status });
    const saving = api.skein(['backup', 'used', '--volumes', '--passphrase-file=passphrase']);
    assert.equal((await endHolder(api)).spec?.nodeName, 'one');
    assert.match((await saving).err, /Failed to save claim shop\/used/);
  });

  it('are for administrators, whatever a role says of this resource', async () => {
    const rbac = '/apis/rbac.authorization.k8s.io/v1';
    const grant = async (name: string, group: string, resource: string): Promise<void> => {
      const metadata = { name };
      const rules = [{ apiGroups: [group], resources: [resource], verbs: ['*'] }];
      await api.fixture.json('POST', `${rbac}/clusterroles`, { metadata, rules });
      await api.fixture.json('POST', `${rbac}/clusterrolebindings`, {
        metadata,
        roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name },
        subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name: 'bob' }],
      });
    };
    const ask = (path = 'backups'): Promise<{ readonly status: number }> =>
      api.fixture.ask('POST', `/apis/skein.dev/v1/${path}`, {}, as('bob'));
    await grant('saver', 'skein.dev', '*');
    assert.equal((await ask()).status, 403);
    // It writes as root.
    assert.equal((await ask('namespaces/shop/volumedata')).status, 403);
    await grant('everything', '*', '*');
    // The lock is missing.
    assert.equal((await ask()).status, 400);
  });

  it('are refused for a restoration with a wrong passphrase, when damaged, and over a member', async () => {
    const file = ['--restore=cluster.backup', '--passphrase-file=passphrase', '--yes'];
    const environment = { SKEIN_BACKUP_PASSPHRASE: 'another passphrase' };
    const wrong = await up({ environment }, '--restore=cluster.backup', '--yes');
    assert.match(wrong.err, /wrong passphrase for this backup/);
    const path = join(api.directory, 'cluster.backup');
    const whole = readFileSync(path);
    writeFileSync(path, whole.subarray(0, -30));
    const damaged = await up({}, ...file);
    assert.match(damaged.err, /is damaged at offset \d+: the file is truncated/);
    writeFileSync(path, whole);
    const joining = await up({}, ...file, '--join=127.0.0.1:1', '--token=t');
    assert.match(joining.err, /omit --join/);
    const no = await up({ isInteractive: true, input: 'no\n' }, ...file.slice(0, 2));
    assert.match(
      no.err,
      /Cluster skein-1 will be restored.*old 192\.0\.2\.1:7460.*Are all of them permanently gone.*Nothing was changed/s,
    );
    for (const { code } of [wrong, damaged, joining, no]) assert.notEqual(code, 0);
    assert.ok(!existsSync(join(api.directory, 'data')));
  });
});
