// Translates the volumes of a Compose project and the mounts of its services.

import type { Volume, VolumeMount } from 'kubernetes-types/core/v1.d.ts';
import type { ComposeMount, ComposeProject, KeyPath } from '../project.ts';
import { quantityOf } from './container.ts';
import type {
  ClaimMount,
  KubeObject,
  Reporter,
  ServiceContext,
  TranslationInput,
} from './context.ts';
import { EXTENSION, extensionOf } from './extension.ts';
import { compact, existingName, metadataOf, objectName } from './names.ts';
import { bindMount, fileMount, type Mounted } from './uploads.ts';

const DEFAULT_SIZE = '10Gi';

/** The namespace separates projects, so the claim lacks the prefix that Compose gives a volume. */
export function claimNameOf({ model, declaredVolumes }: ComposeProject, key: string): string {
  const name = declaredVolumes[key]!;
  return name === `${model.name}_${key}` ? objectName(key) : existingName(name);
}

/** The claim of a top-level volume, unless it is external. */
export function claimOf(
  input: TranslationInput,
  key: string,
  defaultClass: string | undefined,
  reporter: Reporter,
): KubeObject | undefined {
  const { model } = input.project;
  const volume = model.volumes![key]!;
  const error: Reporter['error'] = (path, message) =>
    reporter.error(['volumes', key, ...path], message);
  const { size = DEFAULT_SIZE, storage_class = defaultClass } = extensionOf(
    'volume',
    volume,
    error,
  );
  if ((volume.driver ?? 'local') !== 'local')
    error(
      ['driver'],
      `${JSON.stringify(volume.driver)} is not supported: set ${EXTENSION}.storage_class`,
    );
  if (volume.external === true) return undefined;
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: metadataOf(input, claimNameOf(input.project, key)),
    spec: compact({
      accessModes: ['ReadWriteOnce'],
      storageClassName: storage_class,
      resources: { requests: { storage: size } },
    }),
  };
}

const inMemory = (mountPath: string, bytes?: string): Mounted => ({
  source: { emptyDir: compact({ medium: 'Memory', sizeLimit: quantityOf(bytes) }) },
  mount: { mountPath },
});

function volumeMount(
  context: ServiceContext,
  mount: ComposeMount,
  at: KeyPath,
): Mounted | undefined {
  const { source, target: mountPath, read_only: isReadOnly = false, volume } = mount;
  if (!source) {
    context.warn(
      at,
      `is anonymous, so each new pod loses the changes in ${mountPath}: name the volume to keep them`,
    );
    // Without a mount, the container has the image's files there, as a new volume would.
    return context.service.read_only === true
      ? { source: { emptyDir: {} }, mount: { mountPath } }
      : undefined;
  }
  const { model } = context.project;
  const claim = claimNameOf(context.project, source);
  const isFilled =
    volume?.nocopy !== true && !volume?.subpath && model.volumes?.[source]?.external !== true;
  return {
    source: { persistentVolumeClaim: { claimName: claim } },
    mount: compact({ mountPath, subPath: volume?.subpath, readOnly: isReadOnly || undefined }),
    claim: { claim, isReadOnly, ...(isFilled && { initialContent: mountPath }) },
  };
}

function mountOf(context: ServiceContext, mount: ComposeMount, at: KeyPath): Mounted | undefined {
  switch (mount.type) {
    case 'volume':
      return volumeMount(context, mount, at);
    case 'bind':
      return bindMount(context, mount, at);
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
  if (others.length > 0) warn(at, `has options without effect: ${others.join(', ')}`);
  const bytes = Number(count) * 1_024 ** ['', 'k', 'm', 'g'].indexOf(unit.toLowerCase());
  return inMemory(path, String(bytes));
}

interface Mounts {
  readonly volumes: Volume[];
  readonly volumeMounts: VolumeMount[];
  readonly objects: readonly KubeObject[];
  readonly claims: readonly ClaimMount[];
}

export function mountsOf(context: ServiceContext): Mounts {
  const { service } = context;
  const all = [
    ...(service.volumes ?? []).map((one, index) => mountOf(context, one, ['volumes', index])),
    ...(service.tmpfs ?? []).map((one, index) => tmpfsMount(context, one, ['tmpfs', index])),
    ...(['configs', 'secrets'] as const).flatMap((section) =>
      (service[section] ?? []).map((one, index) =>
        fileMount(context, section, one, [section, index]),
      ),
    ),
    quantityOf(service.shm_size) === undefined ? undefined : inMemory('/dev/shm', service.shm_size),
  ].filter((one) => one !== undefined);
  // A pod names each claim once, however often it mounts it.
  const named = all.map((one, index) => ({
    ...one,
    name: one.claim ? objectName(one.claim.claim) : `${index + 1}-mount`,
  }));
  return {
    volumes: [...new Map(named.map(({ name, source }) => [name, { name, ...source }])).values()],
    volumeMounts: named.map(({ name, mount }) => ({ name, ...mount })),
    objects: all.flatMap(({ object }) => object ?? []),
    claims: all.flatMap(({ claim }) => claim ?? []),
  };
}
