// Translates configs, secrets and bind mounts into ConfigMaps and Secrets.
//
// Each object is named after its content, so a change starts a rollout, and a rollback finds the old content.

import { isUtf8 } from 'node:buffer';
import { basename, posix } from 'node:path';
import { uploadName } from './deployed.ts';
import type { ComposeFile, ComposeFileMount, KeyPath } from '../project.ts';
import type { LocalContent, LocalFile, Mounted, ServiceContext } from './context.ts';
import { UPLOAD_LIMIT } from './context.ts';
import { shownPath } from './local-paths.ts';
import { compact, existingName, metadataOf, objectName } from './names.ts';

type Kind = 'ConfigMap' | 'Secret';

const READABLE = 0o444;
const EXECUTABLE = 0o555;
/** The usual modes of a user's files have it, and programs that copy a file keep its mode. */
const OWNER_WRITES = 0o200;
/** The top of a ConfigMap's volume has links and a second copy of each file, so a folder is mounted from below it. */
const FOLDER = 'files';

export const LIMIT_TEXT = `${UPLOAD_LIMIT.bytes / 1e6} MB or ${UPLOAD_LIMIT.files} files`;

function sourceOf(
  kind: Kind,
  name: string,
  items: readonly { key: string; path: string; mode: number }[],
): Mounted['source'] {
  return kind === 'Secret'
    ? { secret: { secretName: name, items: [...items] } }
    : { configMap: { name, items: [...items] } };
}

function upload(
  context: ServiceContext,
  kind: Kind,
  files: readonly LocalFile[],
  { mode, folder = '' }: { readonly mode?: number; readonly folder?: string },
): Pick<Mounted, 'source' | 'object'> {
  const entries = files.map(({ path, bytes, isExecutable }, index) => {
    const isText = kind === 'ConfigMap' && isUtf8(bytes) && !bytes.includes(0);
    return {
      key: /^\w[-\w.]{0,200}$/.test(path) ? path : `-${index}-${objectName(basename(path))}`,
      path,
      mode: mode ?? (isExecutable ? EXECUTABLE : READABLE) | OWNER_WRITES,
      field: isText || kind === 'Secret' ? 'data' : 'binaryData',
      value: Buffer.from(bytes).toString(isText ? 'utf8' : 'base64'),
    };
  });
  const valuesOf = (wanted: string): Record<string, string> =>
    Object.fromEntries(
      entries.filter(({ field }) => field === wanted).map(({ key, value }) => [key, value]),
    );
  const content = compact({ data: valuesOf('data'), binaryData: valuesOf('binaryData') });
  const purpose = kind === 'Secret' ? 'secret' : 'files';
  const name = uploadName(context, { kind, purpose, content });
  const items = entries.map(({ key, path, mode: own }) => ({
    key,
    path: posix.join(folder, path),
    mode: own,
  }));
  return {
    source: sourceOf(kind, name, items),
    object: { apiVersion: 'v1', kind, metadata: metadataOf(context, name), ...content },
  };
}

const isPrivateKey = (bytes: Uint8Array): boolean =>
  Buffer.from(bytes).includes('PRIVATE KEY-----');

/** Users who may only view a namespace can read its ConfigMaps. */
const isConfidential = ({ path, bytes }: LocalFile): boolean =>
  basename(path).startsWith('.env') || isPrivateKey(bytes);

export function uploadedMount(
  context: ServiceContext,
  content: Extract<LocalContent, { readonly files: unknown }>,
  target: string,
): Mounted {
  const { type, files, emptyFolders = [] } = content;
  const folder = type === 'directory' ? FOLDER : '';
  const subPath = type === 'file' ? files[0]!.path : folder || undefined;
  return {
    ...upload(context, files.some(isConfidential) ? 'Secret' : 'ConfigMap', files, { folder }),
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
  { source, target = source, mode }: ComposeFileMount,
  at: KeyPath,
): Mounted | undefined {
  const definition = context.project.model[section]![source]!;
  const [kind, directory] =
    section === 'secrets' ? (['Secret', '/run/secrets/'] as const) : (['ConfigMap', '/'] as const);
  const mountPath = target.startsWith('/') ? target : `${directory}${target}`;
  const mount = { mountPath, subPath: source, readOnly: true };
  const bits = mode === undefined ? READABLE : Number.parseInt(mode, 8);
  if (definition.external === true) {
    const items = [{ key: definition.name, path: source, mode: bits }];
    return { source: sourceOf(kind, existingName(definition.name), items), mount };
  }
  const file = fileOf(context, definition);
  if (typeof file === 'string') {
    context.error(at, `needs ${source}, but ${file}`);
    return undefined;
  }
  // Docker mounts the file with its own mode. A private one would be unreadable here for any user but root.
  const isProgram = mode === undefined && file.isExecutable;
  if (mode === undefined && file.isPrivate === true && isPrivateKey(file.bytes))
    context.warn(
      at,
      `is a private key, whose copy every user of the container can read. If a program refuses that, add \`mode: 0400\``,
    );
  return {
    ...upload(context, kind, [{ path: source, bytes: file.bytes, isExecutable: false }], {
      mode: isProgram ? EXECUTABLE : bits,
    }),
    mount,
  };
}
