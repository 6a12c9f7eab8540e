// Translates configs, secrets and bind mounts into Secrets, since any file may have a password.
//
// Each Secret is named after its content, so a change starts a rollout, and a rollback finds the old content.

import { basename, posix } from 'node:path';
import { uploadName } from './deployed.ts';
import type { ComposeFile, ComposeFileMount, KeyPath } from '../project.ts';
import type { LocalContent, LocalFile, Mounted, ServiceContext } from './context.ts';
import { UPLOAD_LIMIT } from './context.ts';
import { shownPath } from './local-paths.ts';
import { compact, existingName, metadataOf, objectName } from './names.ts';
import { numericId, accountKey } from './service-image.ts';

const READABLE = 0o444;
const EXECUTABLE = 0o555;
const OWNER_ONLY = 0o700;
const OTHERS_READ = 0o004;
/** The usual modes of a user's files have it, and programs that copy a file keep its mode. */
const OWNER_WRITES = 0o200;
/** The top of a Secret's volume has links and a second copy of each file, so a folder is mounted from below it. */
const FOLDER = 'files';

export const LIMIT_TEXT = `${UPLOAD_LIMIT.bytes / 1e6} MB or ${UPLOAD_LIMIT.files} files`;

/** Undefined until the image has been examined. */
function userOf({ service, images, key }: ServiceContext): number | undefined {
  const [name = ''] = service.user?.split(':') ?? [];
  const image = images.get(key);
  if (name === '') return image?.uid;
  return numericId(name) ?? image?.ids?.[accountKey('passwd', name)];
}

interface UploadOptions {
  /** `hasOwner` is false while the container's user is unknown. Only a readable file is sure to work then. */
  readonly modeOf: (file: LocalFile, hasOwner: boolean) => number;
  readonly folder?: string;
  /** Default: the container's user if a file is private, and otherwise root. */
  readonly owner?: number | undefined;
}

function upload(
  context: ServiceContext,
  files: readonly LocalFile[],
  { modeOf, folder = '', owner: given }: UploadOptions,
): Pick<Mounted, 'source' | 'object' | 'owner' | 'needsImageUser'> {
  const hasPrivateFiles = files.some(({ isPrivate }) => isPrivate);
  const owner = given ?? (hasPrivateFiles ? userOf(context) : undefined);
  const entries = files.map((file, index) => ({
    key: /^\w[-\w.]{0,200}$/.test(file.path)
      ? file.path
      : `-${index}-${objectName(basename(file.path))}`,
    path: posix.join(folder, file.path),
    mode: modeOf(file, owner !== undefined),
    value: Buffer.from(file.bytes).toString('base64'),
  }));
  const content = { data: Object.fromEntries(entries.map(({ key, value }) => [key, value])) };
  const name = uploadName(context, { kind: 'Secret', purpose: 'secret', content });
  const items = entries.map(({ key, path, mode }) => ({ key, path, mode }));
  return compact({
    source: { secret: { secretName: name, items } },
    object: { apiVersion: 'v1', kind: 'Secret', metadata: metadataOf(context, name), ...content },
    owner: owner === 0 ? undefined : owner,
    needsImageUser: (hasPrivateFiles && owner === undefined) || undefined,
  });
}

function usualMode({ isExecutable, isPrivate }: LocalFile, hasOwner: boolean): number {
  const mode = isExecutable ? EXECUTABLE : READABLE;
  return isPrivate && hasOwner ? mode & OWNER_ONLY : mode;
}

export function uploadedMount(
  context: ServiceContext,
  content: Extract<LocalContent, { readonly files: unknown }>,
  target: string,
): Mounted {
  const { type, files, emptyFolders = [] } = content;
  const folder = type === 'directory' ? FOLDER : '';
  const subPath = type === 'file' ? files[0]!.path : folder || undefined;
  return {
    ...upload(context, files, {
      folder,
      modeOf: (file, hasOwner) => usualMode(file, hasOwner) | OWNER_WRITES,
    }),
    mount: compact({ mountPath: target, subPath, readOnly: true }),
    emptyFolders: folder === '' ? [] : emptyFolders.map((path) => posix.join(target, path)),
  };
}

/** The file of a config or secret, or why there is none. */
function fileOf(
  context: ServiceContext,
  { file, environment, content }: ComposeFile,
): Omit<LocalFile, 'path'> | string {
  if (file === undefined) {
    const text = environment === undefined ? content : context.project.environment[environment];
    return text === undefined
      ? `the variable ${environment} is not set`
      : { bytes: Buffer.from(text), isExecutable: false };
  }
  const found = context.readPath(file);
  if (found.type === 'file') return found.files[0]!;
  const reasons = { missing: 'does not exist', 'too-large': `has more than ${LIMIT_TEXT}` };
  const reason =
    found.type === 'unreadable'
      ? `cannot be read: ${found.reason}`
      : found.type in reasons
        ? reasons[found.type as keyof typeof reasons]
        : 'is not a regular file';
  return `${shownPath(context, file)} ${reason}`;
}

export function fileMount(
  context: ServiceContext,
  section: 'configs' | 'secrets',
  { source, target = source, mode, uid, gid }: ComposeFileMount,
  at: KeyPath,
): Mounted | undefined {
  const definition = context.project.model[section]![source]!;
  const directory = section === 'secrets' ? '/run/secrets/' : '/';
  const mountPath = target.startsWith('/') ? target : `${directory}${target}`;
  const mount = { mountPath, subPath: source, readOnly: true };
  const bits = mode === undefined ? READABLE : Number.parseInt(mode, 8);
  const idOf = (key: string, given: string | number | undefined): number | undefined => {
    const id = given === undefined ? undefined : numericId(String(given));
    if (given !== undefined && id === undefined)
      context.error([...at, key], `is ${JSON.stringify(given)}, but must be a number`);
    return id;
  };
  const owner = idOf('uid', uid);
  const group = idOf('gid', gid) || undefined;
  if (definition.external === true) {
    const items = [{ key: definition.name, path: source, mode: bits }];
    const name = existingName(definition.name);
    const volume =
      section === 'configs'
        ? { configMap: { name, items } }
        : { secret: { secretName: name, items } };
    return compact<Mounted>({ source: volume, mount, owner, group });
  }
  const file = fileOf(context, definition);
  if (typeof file === 'string') {
    context.error(at, `needs ${source}, but ${file}`);
    return undefined;
  }
  // Docker mounts the file with its own mode, unless the file of the project names one.
  const { bytes, isExecutable } = file;
  const isPrivate = mode === undefined ? file.isPrivate === true : (bits & OTHERS_READ) === 0;
  const own = { path: source, bytes, isExecutable, ...(isPrivate && { isPrivate }) };
  const uploaded = upload(context, [own], {
    modeOf: mode === undefined ? usualMode : () => bits,
    owner,
  });
  return compact<Mounted>({ ...uploaded, mount, group });
}
