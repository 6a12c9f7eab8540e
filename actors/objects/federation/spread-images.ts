// Loaded images in spread namespaces: each zone reports those that the namespace uses, and the others copy them. Pure.
//
// Another zone's image is used only by the pods of that namespace, and only by its digest. So no zone can change what an
// image name means in another namespace.

import { z } from 'zod';
import type { PodSpec } from 'kubernetes-types/core/v1.d.ts';
import type { StoreView } from '../../../consensus/index.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import { podImages } from '../../kinds/pod/pod-images.ts';
import { fullImageName, parseImageReference } from '../../kinds/values/image-reference.ts';
import { namespaceOfImage } from '../../kinds/values/namespace-image.ts';
import { imageSettings } from '../images/image-settings.ts';
import { credentialsIn } from '../images/registry-secrets.ts';
import {
  imageAmong,
  loadedImage,
  loadedImages,
  loadedImageSchema,
  type LoadedImage,
  isOrphaned,
} from '../images/loaded-images.ts';
import type { ObjectView } from '../objects.ts';
import { charterOf, spreadOf } from './charter.ts';
import { namespaceReport, reportedName, type NamespaceReport } from './namespace-reports.ts';
import { isZoneAdministrator } from './zone-administrators.ts';

type Records = Pick<StoreView, 'get' | 'range'>;
type Bindings = Pick<ObjectView, 'get'>;

/** The most loaded images that a zone reports for one namespace. */
const IMAGES_LIMIT = 64;

const reported = loadedImageSchema.extend({
  name: reportedName.refine(
    (name) => !name.includes('@') && parseImageReference(name) !== undefined,
  ),
});
export const imagesReport: NamespaceReport<readonly LoadedImage[]> = namespaceReport(
  'images',
  z.array(reported).max(IMAGES_LIMIT),
);

export const registriesReport: NamespaceReport<readonly string[]> = namespaceReport(
  'registries',
  z.array(reportedName).max(IMAGES_LIMIT),
);

export const WORKLOAD_KINDS = [
  'Deployment',
  'DaemonSet',
  'StatefulSet',
  'ReplicaSet',
  'ReplicationController',
  'Job',
  'CronJob',
] as const;

interface Templated {
  readonly template?: { readonly spec?: PodSpec };
  readonly jobTemplate?: { readonly spec?: Templated };
}

/** The template of a workload's pods. Undefined for other objects. */
export function podSpecOf(workload: object): PodSpec | undefined {
  const { spec } = workload as { readonly spec?: unknown };
  const { jobTemplate, template = jobTemplate?.spec?.template } = (spec ?? {}) as Templated;
  return template?.spec;
}

/** The pod templates of a namespace. The old ReplicaSets of a Deployment count, because it may be rolled back. */
const podSpecs = (view: Pick<ObjectView, 'list'>, namespace: string): readonly PodSpec[] =>
  WORKLOAD_KINDS.flatMap((kind) =>
    view.list(kind, namespace).flatMap((workload) => {
      const isCounted = kind === 'ReplicaSet' || controllerOf(workload) === undefined;
      return isCounted ? (podSpecOf(workload) ?? []) : [];
    }),
  );

const imagesOf = (specs: readonly PodSpec[]): readonly string[] => [
  ...new Set(specs.flatMap((spec) => podImages({ spec }))),
];

/** The registries at which the namespace's pods depend on this zone's default credentials. */
export function reportedRegistries(
  view: Pick<ObjectView, 'get' | 'list'>,
  records: Records,
  namespace: string,
): readonly string[] {
  const [secretNamespace = '', name] = imageSettings(records).credentials?.split('/') ?? [];
  const secret = name === undefined ? undefined : view.get('Secret', secretNamespace, name);
  if (secret === undefined) return [];
  const specs = podSpecs(view, namespace).filter(
    ({ imagePullSecrets, serviceAccountName = 'default' }) => {
      const account = view.get('ServiceAccount', namespace, serviceAccountName);
      return (imagePullSecrets ?? account?.imagePullSecrets ?? []).length === 0;
    },
  );
  const registries = imagesOf(specs)
    .filter(
      (image) =>
        credentialsIn([secret], image).length > 0 && loadedImage(records, image) === undefined,
    )
    .flatMap((image) => parseImageReference(image)?.registry ?? []);
  return [...new Set(registries)].sort().slice(0, IMAGES_LIMIT);
}

/** The images that were loaded in this zone and that the namespace uses. */
export function reportedImages(
  view: Pick<ObjectView, 'get' | 'list'>,
  records: Records,
  namespace: string,
): readonly LoadedImage[] {
  const used = imagesOf(podSpecs(view, namespace))
    .flatMap((image) => loadedImage(records, image) ?? [])
    .filter(({ name, isPrivate }) => isPrivate !== true || namespaceOfImage(name) === namespace)
    .filter((image) => !isOrphaned(view, image))
    .map(({ digest, blobs, name }) => ({ digest, blobs, name }));
  return [...new Map(used.map((image) => [image.name, image])).values()]
    .slice(0, IMAGES_LIMIT)
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

export interface SpreadImage extends LoadedImage {
  /** The zone in which the image was loaded. */
  readonly zone: string;
  readonly namespace: string;
}

/**
 * The reported images of a namespace, the home zone's first. Another zone's images count only if its administrators may
 * change the namespace's workloads anyway.
 */
export function spreadImagesOf(
  view: Bindings,
  records: Records,
  namespace: string,
): readonly SpreadImage[] {
  const spread = spreadOf(records, namespace);
  if (spread === undefined) return [];
  const { home, among } = spread;
  const others = among.filter(
    (zone) => zone !== home && isZoneAdministrator(view, namespace, zone),
  );
  return [home, ...others].flatMap((zone) =>
    (imagesReport.read(records, zone, namespace) ?? []).map((image) => ({
      ...image,
      zone,
      namespace,
    })),
  );
}

/** The images of all spread namespaces. */
export const allSpreadImages = (view: Bindings, records: Records): readonly SpreadImage[] =>
  Object.keys(charterOf(records)?.namespaces ?? {}).flatMap((namespace) =>
    spreadImagesOf(view, records, namespace),
  );

/** All images that this zone's peers keep: those that were loaded here, and those of its spread namespaces. */
export const keptImages = (view: Bindings, records: Records): readonly LoadedImage[] => [
  ...loadedImages(records),
  ...allSpreadImages(view, records),
];

/** Finds an image that was loaded here by its name, and any kept image by its digest. */
export const keptImage = (
  view: Bindings,
  records: Records,
  image: string,
): LoadedImage | undefined =>
  image.includes('@') ? imageAmong(keptImages(view, records), image) : loadedImage(records, image);

/**
 * Whether the pods of a namespace may use this image name. A name of another namespace needs an image that was loaded
 * for the whole zone, so a private image that is still on a machine stays private after it was unloaded.
 */
export function isImageUsableIn(
  view: Bindings,
  records: Records,
  namespace: string,
  image: string,
): boolean {
  if (namespaceOfImage(image) === undefined) return true;
  const loaded = loadedImage(records, image);
  if (namespaceOfImage(image) === namespace)
    return loaded === undefined || !isOrphaned(view, loaded);
  const found = loaded ?? imageAmong(spreadImagesOf(view, records, namespace), image);
  return found !== undefined && found.isPrivate !== true;
}

/** The reference by which a pod of this namespace gets an image: by digest if another zone has loaded it. */
export function imageReferenceIn(
  view: Bindings,
  records: Records,
  namespace: string,
  image: string,
): string {
  const reference = parseImageReference(image);
  if (reference === undefined || reference.digest !== undefined) return image;
  const name = fullImageName(image);
  const found = spreadImagesOf(view, records, namespace).find((one) => one.name === name);
  if (found === undefined || found.zone === spreadOf(records, namespace)?.self) return image;
  return `${reference.registry}/${reference.repository}@${found.digest}`;
}
