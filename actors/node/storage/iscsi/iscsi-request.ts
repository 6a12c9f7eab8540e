// Validates a volume of type `iscsi`: which disk it refers to, and how it may be used. Pure.

import type { ISCSIPersistentVolumeSource } from 'kubernetes-types/core/v1.d.ts';
import { failedWith, ok, type Result } from '../../../../runtime/index.ts';
import { hash64 } from '../../../kinds/values/stable-hash.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { RequestedVolume } from '../../../objects/storage/volume-attacher.ts';
import { isForManyNodes } from '../../../objects/storage/volume-holders.ts';
import type { Chap, IscsiDisk } from './iscsi-disk.ts';
import { secretsOf } from '../../containers/volumes/volume-secrets.ts';

type Source = Readonly<ISCSIPersistentVolumeSource>;

const DEFAULT_PORT = 3260;
/** These values become file names and lines in files, and anyone who may create pods can choose them. */
const NAME = /^\w[\w.:@+=-]*$/;
const PORTAL = /^(\w[\w.-]*|\[[\da-f:.]+\])(:\d{1,5})?$/i;
const BARE_IPV6 = /^[\da-f]*:[\da-f]*:[\da-f:.]*$/i;
/** Valid CHAP user names and passwords. open-iscsi reads each from a line, and ends the value at a space. */
const CHAP_WORD = /^[^\s\p{Cc}]{1,255}$/u;

const refuse = (message: string): Result<never> => failedWith('invalid', message);

/** Two volumes that name the same disk share an id: mounting the disk twice on one machine would corrupt it. */
export const diskId = ({ iqn, lun, initiatorName = '' }: Source): string =>
  `iscsi-${hash64(`${iqn.toLowerCase()}\n${lun}\n${initiatorName}`)}`;

/** The iSCSI disk that a volume refers to, without CHAP passwords. */
export function diskOf(asked: RequestedVolume, source: Source): Result<IscsiDisk> {
  const { iqn, lun, initiatorName, iscsiInterface = 'default', fsType } = source;
  for (const [field, value] of Object.entries({ iqn, initiatorName, iscsiInterface, fsType })) {
    if (value === undefined || value === '' || NAME.test(value)) continue;
    return refuse(
      `iscsi.${field} ${JSON.stringify(value)} may contain only letters, digits and .:@+=-_`,
    );
  }
  const portals = new Set<string>();
  for (const portalText of [source.targetPortal, ...(source.portals ?? [])]) {
    const [, host, port = `:${DEFAULT_PORT}`] =
      PORTAL.exec(BARE_IPV6.test(portalText) ? `[${portalText}]` : portalText) ?? [];
    if (host === undefined) {
      return refuse(`the portal ${JSON.stringify(portalText)} must be HOST or HOST:PORT`);
    }
    portals.add(`${host}${port}`);
  }
  const isReadOnly = readsOnly(asked, source);
  if (!isReadOnly.ok) return isReadOnly;
  return ok({
    id: diskId(source),
    target: iqn,
    lun,
    portals: [...portals],
    like: iscsiInterface || 'default',
    ...(initiatorName !== undefined && { initiator: initiatorName }),
    isReadOnly: isReadOnly.value,
  });
}

/** A file system on a disk supports one machine that writes, or many that read. */
function readsOnly({ volume, isReadOnly }: RequestedVolume, { readOnly }: Source): Result<boolean> {
  if (readOnly === true) return ok(true);
  if (volume === undefined || !isForManyNodes(volume)) return ok(false);
  const { accessModes = [], volumeMode } = volume.spec ?? {};
  if (accessModes.every((mode) => mode === 'ReadOnlyMany')) return ok(true);
  // Programs that share a raw block device coordinate access themselves.
  if (volumeMode === 'Block' && accessModes.includes('ReadWriteMany')) return ok(false);
  if (isReadOnly) return ok(true);
  return refuse(
    `volume "${volume.metadata.name}" can be mounted on several machines (${accessModes.join(', ')}), and writing would corrupt its data: give it only ReadWriteOnce, or use it with readOnly`,
  );
}

/** The CHAP Secret, if the session needs one. A pod can name only Secrets of its own namespace. */
export function secretOf(
  { pod, volume }: RequestedVolume,
  { chapAuthSession, secretRef }: Source,
): { readonly namespace: string; readonly name: string } | undefined {
  if (chapAuthSession !== true) return undefined;
  const named = volume === undefined ? undefined : secretRef?.namespace;
  return { namespace: named || pod.metadata.namespace, name: secretRef?.name ?? '' };
}

/** Reads the credentials from the Secret keys that Kubernetes defines for CHAP. */
export function chapOf(
  view: Pick<ObjectView, 'get'>,
  secret: ReturnType<typeof secretOf>,
): Result<Pick<IscsiDisk, 'own' | 'theirs'>> {
  if (secret === undefined) return ok({});
  const texts = secretsOf(view, secret);
  if (!texts.ok) return texts;
  const keysOf = (end: string): readonly string[] =>
    ['username', 'password'].map((key) => `node.session.auth.${key}${end}`);
  const pair = (end: string): Result<Chap> => {
    const invalidKey = keysOf(end).find((key) => !CHAP_WORD.test(texts.value[key] ?? ''));
    const [user = '', password = ''] = keysOf(end).map((key) => texts.value[key]);
    return invalidKey === undefined
      ? ok({ user, password })
      : refuse(
          `secret "${secret.name}" needs the key ${invalidKey}, without spaces or line breaks`,
        );
  };
  const own = pair('');
  if (!own.ok) return own;
  if (!keysOf('_in').some((key) => key in texts.value)) return ok({ own: own.value });
  const theirs = pair('_in');
  return theirs.ok ? ok({ own: own.value, theirs: theirs.value }) : theirs;
}
