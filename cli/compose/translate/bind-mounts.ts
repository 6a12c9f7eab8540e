// Translates a bind mount: into a volume for data, an upload for configuration, or a path of the service's machine.

import type { DataFolder, LocalContent, Mounted } from './context.ts';
import { isFolder, mayHoldData, subPathIn, wasUploaded, type Bind } from './data-folders.ts';
import { mountSetting } from './extension.ts';
import { hostMount, hostSetting } from './host-mounts.ts';
import { contains, isSystemPath, shownPath } from './local-paths.ts';
import { compact } from './names.ts';
import { isDockerSocket, socketAdvice } from './proxy/docker-clients.ts';
import { LIMIT_TEXT, uploadedMount } from './uploads.ts';

const TIME_ZONE_FILES = new Set(['/etc/localtime', '/etc/timezone']);

function dataMount({ source, mount }: Bind, folder: DataFolder): Mounted {
  const claim = folder.claim.metadata.name;
  const isReadOnly = mount.read_only === true;
  return {
    source: { persistentVolumeClaim: { claimName: claim } },
    mount: compact({
      mountPath: mount.target,
      subPath: subPathIn(folder, source),
      readOnly: isReadOnly || undefined,
    }),
    claim: { claim, isReadOnly },
  };
}

function uploadProblem(bind: Bind, content: LocalContent): string {
  const { target } = bind.mount;
  const onMachine = `use the path of one machine with ${hostSetting(target)}`;
  switch (content.type) {
    case 'too-large': {
      const once = isFolder(bind)
        ? `copy it into a volume once with ${mountSetting(target, 'data')}`
        : 'mount its folder without `:ro`';
      return `has more than ${LIMIT_TEXT}. Copy it into the image, ${once}, or ${onMachine}`;
    }
    case 'unreadable':
      return `cannot be read: ${content.reason}`;
    case 'missing':
      return 'does not exist. Create it, or remove the mount';
    default:
      return `is part of one machine's system, and cannot be uploaded. Remove the mount, or ${onMachine}`;
  }
}

function configMount(bind: Bind): Mounted | undefined {
  const { context, source, mount, at, type } = bind;
  const shown = shownPath(context, source);
  const content: LocalContent = isSystemPath(source)
    ? { type: 'special' }
    : context.readPath(source);
  const empty = { source: { emptyDir: {} }, mount: { mountPath: mount.target, readOnly: true } };
  if (TIME_ZONE_FILES.has(source) && content.type !== 'file') {
    context.warn(
      'no-time-zone',
      at,
      `is left out: this computer has no ${source}. Set TZ in \`environment\``,
    );
    return undefined;
  }
  // A deployment from an incomplete checkout must not take the configuration away from a running service.
  if (content.type === 'missing' && mount.bind?.create_host_path !== false && !wasUploaded(bind)) {
    context.warn(
      'empty-mount',
      at,
      `mounts ${shown}, which does not exist, so ${mount.target} is an empty folder, as under Docker. Create it, or remove the mount`,
    );
    return empty;
  }
  if (!('files' in content)) {
    context.error(at, `mounts ${shown}, which ${uploadProblem(bind, content)}`);
    return undefined;
  }
  if (mount.read_only !== true && type === undefined && !TIME_ZONE_FILES.has(source)) {
    const forData =
      content.type === 'file' ? 'mount its folder' : `set ${mountSetting(mount.target, 'data')}`;
    const named = shown === '.' ? "the project's folder" : shown;
    context.warn(
      'read-only-copy',
      at,
      `mounts a read-only copy of ${named}. Add \`:ro\`; for data, ${forData}`,
    );
  }
  if (content.files.length === 0) return empty;
  return { ...uploadedMount(context, content, mount.target), bind: { path: shown } };
}

export function bindMount(bind: Bind, folders: readonly DataFolder[]): Mounted | undefined {
  const { context, source, mount, at, type } = bind;
  const shown = shownPath(context, source);
  if (isDockerSocket(mount) && type !== 'temporary') {
    const report = type === 'host' ? context.warn.bind(undefined, 'docker-socket') : context.error;
    report(at, `mounts ${shown}, but ${socketAdvice(context.service)}`);
    if (type !== 'host') return undefined;
  }
  if (type === 'host') return hostMount(context, mount, at);
  if (type === 'temporary') return { source: { emptyDir: {} }, mount: { mountPath: mount.target } };
  const folder = folders.find(({ path }) => contains(path, source));
  if (folder !== undefined && mayHoldData(bind)) {
    const isRequired = mount.bind?.create_host_path === false && !isDeployed(bind, folder);
    if (isRequired && context.readPath(source).type === 'missing')
      context.error(at, `mounts ${shown}, which ${uploadProblem(bind, { type: 'missing' })}`);
    // Later deployments copy nothing, and need not repeat this.
    if (type === undefined && !isDeployed(bind, folder))
      context.warn(
        'folder-becomes-volume',
        at,
        `mounts ${shown}, which becomes a volume, and is not kept in sync. To share a machine's folder instead, set ${hostSetting(mount.target)}`,
      );
    return dataMount(bind, folder);
  }
  if (type === 'data') {
    context.error(
      at,
      `mounts the file ${shown}, but only a folder can become a volume: mount its folder`,
    );
    return undefined;
  }
  if (source === context.service.build?.context && mount.read_only !== true && type === undefined) {
    context.warn(
      'source-mount',
      at,
      `is left out: it mounts the source code in ${shown}, which the Dockerfile must copy into the image. If it is configuration, add \`:ro\``,
    );
    return undefined;
  }
  return configMount(bind);
}

const isDeployed = ({ context }: Bind, { claim }: DataFolder): boolean =>
  context.deployed?.some(
    ({ kind, metadata }) => kind === claim.kind && metadata.name === claim.metadata.name,
  ) === true;
