// A backup that each earlier release has written restores a lost cluster. 0.1.0 wrote none.

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../until.ts';
import { run, temporaryDirectory } from './cluster.ts';
import { releasedProgram } from './released-build.ts';
import { createSmallZone, insist, type SmallZone } from './small-zone.ts';

const MANIFEST = `
apiVersion: v1
kind: Secret
metadata: { name: keys }
stringData: { key: kept }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: db }
spec:
  terminationGracePeriodSeconds: 0
  containers: [{ name: main, image: none, command: [sleep, '1000'], volumeMounts: [{ name: data, mountPath: /data }] }]
  volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }]
`;

const get = async (zone: SmallZone, name: string, path: string): Promise<string> =>
  (await insist(() => zone.skein('solo', ['get', name, '-o', `jsonpath={${path}}`]))).out;

async function rowsPath(zone: SmallZone): Promise<string> {
  await eventually(
    () => get(zone, 'pod/db', '.status.phase'),
    (phase) => phase === 'Running',
  );
  const volume = await get(zone, 'pvc/data', '.spec.volumeName');
  return join(await get(zone, `pv/${volume}`, '.spec.local.path'), 'rows');
}

describe('a backup of an earlier release', function () {
  this.timeout(20 * 60_000);
  for (const version of ['0.2.0', '0.3.0', '0.4.0'] as const)
    it(`restores if ${version} has written it`, async () => {
      const program = await releasedProgram(version);
      const { path: directory, remove } = temporaryDirectory();
      const passphrase = `--passphrase-file=${join(directory, 'passphrase')}`;
      writeFileSync(join(directory, 'passphrase'), 'a passphrase for tests');
      let zone = createSmallZone();
      try {
        zone.install('solo', program);
        await zone.start('solo');
        await insist(() => zone.skein('solo', ['apply', '-f', '-'], MANIFEST));
        writeFileSync(await rowsPath(zone), 'kept');
        const kubeconfig = `--kubeconfig=${join(zone.directoryOf('solo'), 'kubeconfig')}`;
        const backup = ['backup', join(directory, 'old.backup'), '--volumes'];
        await insist(() => run(process.execPath, [program, ...backup, kubeconfig, passphrase]));
        await insist(() => zone.skein('solo', ['delete', 'pod/db']));
        await zone.end();

        zone = createSmallZone();
        await zone.start('solo', [`--restore=${directory}`, passphrase, '--yes']);
        await insist(() => zone.skein('solo', ['restore', directory, '--volumes', passphrase]));
        assert.equal(atob(await get(zone, 'secret/keys', '.data.key')), 'kept');
        assert.equal(readFileSync(await rowsPath(zone), 'utf8'), 'kept');
      } finally {
        await zone.end();
        remove();
      }
    });
});
