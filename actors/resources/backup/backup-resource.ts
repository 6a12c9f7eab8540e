// A backup as an API resource: the response to a create is the backup's bytes.

import { failed, ok, type Logger } from '../../../runtime/index.ts';
import type { ExtraRequest, ExtraResource } from '../../api/extra-resources.ts';
import { keptImages } from '../../objects/federation/spread-images.ts';
import type { ReadBlob } from '../../zone/backup/image-backups.ts';
import { backupLock } from '../../zone/backup/backup-key.ts';
import { withIdleTimeout } from './idle-timeout-stream.ts';
import { takeBackup, type BackupSource } from './backup-source.ts';
import { refuse } from '../extra-replies.ts';

/**
 * The maximum number of concurrent backups. Each backup keeps later store changes in memory until the client has read
 * all of it.
 */
const AT_ONCE_LIMIT = 2;
/** A client that reads nothing for this long is disconnected. */
const IDLE_TIMEOUT_MS = 60_000;

export interface BackupDependencies extends BackupSource {
  /** The API address of a peer that holds the cluster's CA keys, while this peer does not. */
  readonly holderApi: () => string | undefined;
  /** Absent where pods have no images. */
  readonly readBlob?: ReadBlob;
  readonly log: Logger;
}

export function backups(ports: BackupDependencies): ExtraResource {
  let underWay = 0;

  const sendBlob = (digest: unknown): ReturnType<ExtraResource['handler']> => {
    const { store, objects } = ports.parts;
    const blob = keptImages(objects.view, store.view)
      .flatMap(({ blobs }) => blobs)
      .find((one) => one.digest === digest);
    if (blob === undefined || ports.readBlob === undefined)
      return refuse('not-found', `no loaded image has the blob ${String(digest)}`);
    return Promise.resolve(
      ok({ stream: withIdleTimeout(ports.readBlob(blob), ports.clock, IDLE_TIMEOUT_MS) }),
    );
  };

  const create = async ({ body }: ExtraRequest) => {
    const spec = (body['spec'] ?? {}) as Readonly<Record<string, unknown>>;
    if (spec['blob'] !== undefined) return sendBlob(spec['blob']);
    const lock = backupLock.safeParse(spec['lock']);
    if (!lock.success) {
      return refuse('invalid', 'spec.lock must be derived from a passphrase, as skein backup does');
    }
    const holderApi = ports.authority() === undefined ? ports.holderApi() : undefined;
    if (holderApi !== undefined) return ok({ redirectTo: holderApi });
    if (underWay >= AT_ONCE_LIMIT) {
      return refuse(
        'overloaded',
        `this peer is already sending ${underWay} backups: try again later`,
      );
    }
    underWay++;
    const taken = await takeBackup(ports, lock.data);
    if (!taken.ok) {
      underWay--;
      return failed(taken.error);
    }
    const stream = withIdleTimeout(taken.value.bytes, ports.clock, IDLE_TIMEOUT_MS);
    stream.once('error', ({ message }) => ports.log.warn('a backup was aborted', { why: message }));
    stream.once('close', () => underWay--);
    return ok({ stream });
  };

  return {
    plural: 'backups',
    singular: 'backup',
    kind: 'Backup',
    description:
      'Responds with an encrypted backup of the zone, as a stream of bytes. `spec.lock` is the key ' +
      'material that `skein backup` derives from a passphrase. With a digest in `spec.blob` instead, responds with ' +
      'that blob of a loaded image.',
    verbs: ['create'],
    handler: create,
  };
}
