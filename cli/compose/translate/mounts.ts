// Translates the mounts of a Compose service.

import type { Volume, VolumeMount } from 'kubernetes-types/core/v1.d.ts';
import type { ComposeMount, KeyPath } from '../project.ts';
import {
  anonymousMount,
  imageVolumes,
  type Update,
  type AnonymousVolume,
} from './anonymous-volumes.ts';
import { bindMount } from './bind-mounts.ts';
import { claimNameOf } from './claims.ts';
import { quantityOf } from './container.ts';
import type {
  BindUse,
  ClaimMount,
  DataFolder,
  KubeObject,
  Mounted,
  ServiceContext,
} from './context.ts';
import { bindOf } from './data-folders.ts';
import { containerPath, EXTENSION, mountSettingOf } from './extension.ts';
import { deviceMount } from './host-mounts.ts';
import { compact, objectName } from './names.ts';
import { nfsSourceOf } from './nfs-volumes.ts';
import { fileMount } from './uploads.ts';

export interface MountOptions {
  readonly folders: readonly DataFolder[];
  readonly update: Update;
}

/** For what the translation of the volume reports once. */
const SILENT = { warn: (): void => undefined, error: (): void => undefined } as const;

const inMemory = (mountPath: string, bytes?: string): Mounted => ({
  source: { emptyDir: compact({ medium: 'Memory', sizeLimit: quantityOf(bytes) }) },
  mount: { mountPath },
});

function namedMount(context: ServiceContext, mount: ComposeMount): Mounted {
  const { source = '', target: mountPath, read_only: isReadOnly = false, volume } = mount;
  const { model } = context.project;
  const at = compact<Mounted['mount']>({
    mountPath,
    subPath: volume?.subpath,
    readOnly: isReadOnly || undefined,
  });
  const nfs = nfsSourceOf(model.volumes![source]!, SILENT);
  if (nfs !== undefined) return { source: { nfs }, mount: at };
  const claim = claimNameOf(context.project, source);
  const isFilled =
    volume?.nocopy !== true && !volume?.subpath && model.volumes?.[source]?.external !== true;
  return {
    source: { persistentVolumeClaim: { claimName: claim } },
    mount: at,
    claim: { claim, isReadOnly, ...(isFilled && { initialContent: mountPath }) },
  };
}

/** A step of `pre_start` works on the anonymous volumes of its service. */
function anonymousOrShared(
  context: ServiceContext,
  volume: AnonymousVolume,
  update: Update,
): Mounted | undefined {
  if (context.stepOf === undefined) return anonymousMount(context, volume, update);
  const { source, mount, claim } = anonymousMount(context.stepOf, volume, 'none') ?? {};
  return source && mount && { source, mount, ...(claim && { claim }) };
}

function mountOf(
  context: ServiceContext,
  mount: ComposeMount,
  at: KeyPath,
  { folders, update }: MountOptions,
): Mounted | undefined {
  switch (mount.type) {
    case 'volume':
      return mount.source
        ? namedMount(context, mount)
        : anonymousOrShared(context, { mount, at }, update);
    case 'bind':
      return bindMount(bindOf(context, mount, at), folders);
    case 'tmpfs':
      return inMemory(mount.target, mount.tmpfs?.size);
    case 'image':
      return {
        source: { image: { reference: mount.source } } as Mounted['source'],
        mount: compact({ mountPath: mount.target, subPath: mount.image?.subpath }),
      };
    default:
      context.error(at, `has the type ${mount.type}: use volume, bind, tmpfs or image`);
      return undefined;
  }
}

/** `PATH` or `PATH:size=64m,mode=755` */
function tmpfsMount({ warn }: ServiceContext, entry: string, at: KeyPath): Mounted {
  const [path = '', options = ''] = entry.split(':');
  const [size, count, unit = ''] = /\bsize=(\d+)([kmg]?)b?(?=,|$)/i.exec(options) ?? [];
  const others = options
    .split(',')
    .filter((option) => option !== size && !/^(rw|exec|)$/.test(option));
  if (others.length > 0) warn('no-effect', at, `has options without effect: ${others.join(', ')}`);
  const bytes = Number(count) * 1_024 ** ['', 'k', 'm', 'g'].indexOf(unit.toLowerCase());
  return inMemory(path, String(bytes));
}

export interface Mounts {
  readonly volumes: Volume[];
  readonly volumeMounts: VolumeMount[];
  /** Secrets. */
  readonly uploads: readonly KubeObject[];
  /** Each is `VOLUME=UID` or `VOLUME=UID:GID`. */
  readonly fileOwners: readonly string[];
  readonly needsImageUser: boolean;
  readonly anonymousClaims: readonly KubeObject[];
  readonly claims: readonly ClaimMount[];
  /** The mounts of a machine's paths and of NFS servers. */
  readonly external: readonly ClaimMount[];
  readonly binds: readonly BindUse[];
}

/** A setting that matches no mount is probably mistyped, and the mount would then be treated otherwise. */
function reportIdleSettings({ service, extension, error }: ServiceContext): void {
  for (const path of Object.keys(extension.mounts ?? {})) {
    const { type } = mountSettingOf(extension, path)!;
    const mount = service.volumes?.find(({ target }) => containerPath(target) === path);
    const isAnonymous = mount === undefined || (mount.type === 'volume' && !mount.source);
    if (mount?.type === 'bind' || (isAnonymous && (type === 'data' || type === 'temporary')))
      continue;
    error(
      [EXTENSION, 'mounts', path],
      `is ${type}, but the service has no bind mount at ${path}: give the path in the container`,
    );
  }
}

export function mountsOf(context: ServiceContext, options: MountOptions): Mounts {
  const { service } = context;
  reportIdleSettings(context);
  const given = [
    ...(service.volumes ?? []).map((one, index) =>
      mountOf(context, one, ['volumes', index], options),
    ),
    ...(service.tmpfs ?? []).map((one, index) => tmpfsMount(context, one, ['tmpfs', index])),
    ...(['configs', 'secrets'] as const).flatMap((section) =>
      (service[section] ?? []).map((one, index) =>
        fileMount(context, section, one, [section, index]),
      ),
    ),
    ...(service.devices ?? []).map((one, index) => deviceMount(context, one, ['devices', index])),
    quantityOf(service.shm_size) === undefined ? undefined : inMemory('/dev/shm', service.shm_size),
  ].filter((one) => one !== undefined);
  const taken = [
    ...(service.volumes ?? []).map(({ target }) => target),
    ...given.map(({ mount }) => mount.mountPath),
  ];
  const emptyFolders = given
    .flatMap((one) => one.emptyFolders ?? [])
    .filter((path) => !taken.some((other) => `${containerPath(other)}/`.startsWith(`${path}/`)))
    .map((mountPath): Mounted => ({
      source: { emptyDir: {} },
      mount: { mountPath, readOnly: true },
    }));
  const all = [
    ...given,
    ...imageVolumes(context.stepOf ?? context, taken).flatMap(
      (one) => anonymousOrShared(context, one, options.update) ?? [],
    ),
    ...emptyFolders,
  ];
  // A pod names each claim once, however often it mounts it.
  const named = all.map((one, index) => ({
    ...one,
    name: one.claim ? objectName(one.claim.claim) : `${index + 1}-mount`,
  }));
  return {
    volumes: [...new Map(named.map(({ name, source }) => [name, { name, ...source }])).values()],
    volumeMounts: named.map(({ name, mount }) => ({ name, ...mount })),
    uploads: all.flatMap(({ object, claim }) => (object && !claim ? object : [])),
    fileOwners: named.flatMap(({ name, owner, group }) => {
      if (group !== undefined) return `${name}=${owner ?? 0}:${group}`;
      return owner === undefined ? [] : `${name}=${owner}`;
    }),
    needsImageUser: all.some(({ needsImageUser }) => needsImageUser),
    anonymousClaims: all.flatMap(({ object, claim }) => (object && claim ? object : [])),
    claims: all.flatMap(({ claim }) => claim ?? []),
    external: named
      .filter(({ source }) => (source.hostPath ?? source.nfs) !== undefined)
      .map(({ name, mount, source }) => ({
        claim: name,
        isReadOnly: (mount.readOnly ?? source.nfs?.readOnly) === true,
      })),
    binds: all.flatMap(({ bind, object }) =>
      bind ? { ...bind, ...(object && { upload: `${object.kind}/${object.metadata.name}` }) } : [],
    ),
  };
}
