// The zones whose data each release has stored: their content, their directories and their addresses.

import { rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.d.ts';
import { eventually } from '../until.ts';
import type { ReleasedVersion } from '../e2e/released-build.ts';
import { createSmallZone, type SmallZone } from '../e2e/small-zone.ts';

export const LONE_PEER = 'solo';
export const ZONE_PEERS = ['ada', 'bob', 'eve'] as const;
export const PASSPHRASE = 'a passphrase for tests';
export const ROWS = 'Grüß Gott 🦆';

/** 0.1.0 has neither backups nor a provisioner of volumes. */
export const hasVolumes = (version: ReleasedVersion): boolean => version !== '0.1.0';

export const archiveOf = (version: ReleasedVersion): string =>
  resolve(`tests/released-data/${version}.tar.gz`);

/** Volumes are stored with their absolute paths, so the data is opened where it was written. */
export const directoryOf = (version: ReleasedVersion): string => `/tmp/skein-released-${version}`;

export const backupOf = (version: ReleasedVersion): string => join(directoryOf(version), 'backup');

/** A peer of root keeps the volumes of processes outside its directory. The archive has them here, by the peer's id. */
export const volumesOf = (version: ReleasedVersion): string =>
  join(directoryOf(version), 'volumes');

export const passphraseFlag = (version: ReleasedVersion): string =>
  `--passphrase-file=${join(directoryOf(version), 'passphrase')}`;

export const removeDirectory = (version: ReleasedVersion): void =>
  rmSync(directoryOf(version), { recursive: true, force: true });

/** Peers find each other at the addresses that they have stored. */
export function createRecordedZone(version: ReleasedVersion): SmallZone {
  const placeOf = (name: string) => {
    const host = `127.106.${version.split('.')[1]}.${[...ZONE_PEERS, LONE_PEER].indexOf(name) + 2}`;
    return Promise.resolve({
      inside: [],
      words: [`--mesh-listen=${host}:17460`, `--api-listen=${host}:17443`],
      reach: (url: string) => Promise.resolve(url),
    });
  };
  return createSmallZone(placeOf, directoryOf(version));
}

export const OBJECTS = `
apiVersion: v1
kind: Secret
metadata: { name: keys }
stringData: { key: ${ROWS} }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 0
      containers: [{ name: main, image: none, command: [sleep, '1000'] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 8080 }] }
`;

export const CLAIM = `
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

/** Written while the last peer of the zone was stopped already, so that its Raft log is shorter than the others. */
export const LAST_WRITE =
  '{ apiVersion: v1, kind: ConfigMap, metadata: { name: last }, data: { key: kept } }';

const OBJECTS_PATH = '/api/v1/namespaces/default';

export const readObject = <T>(zone: SmallZone, peer: string, path: string): Promise<T> =>
  zone.at(peer).json<T>({ path: `${OBJECTS_PATH}/${path}` });

/** The file in the volume of the claim, once its pod runs. */
export async function rowsPath(zone: SmallZone): Promise<string> {
  await eventually(
    () => readObject<Pod>(zone, LONE_PEER, 'pods/db'),
    ({ status }) => status?.phase === 'Running',
  );
  const claim = await readObject<PersistentVolumeClaim>(
    zone,
    LONE_PEER,
    'persistentvolumeclaims/data',
  );
  const { spec } = await zone.at(LONE_PEER).api.persistentVolumes.get(claim.spec!.volumeName!);
  return join(spec!.local!.path, 'rows');
}
