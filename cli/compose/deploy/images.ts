// Builds the images of a Compose project, sends them to the cluster, and unloads those that nothing uses any more.

import { rmSync } from 'node:fs';
import { architectureOf } from '../../../actors/index.ts';
import type { Builder } from '../build/builder.ts';
import { listArchitectures } from '../../images/image-resource.ts';
import { listLoadedImages, unloadImage, uploadImage } from '../../images/image-upload.ts';
import { isForbidden } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';
import type { ComposeProject } from '../project.ts';
import { declaredBy, type ServiceImage } from '../translate/service-image.ts';
import { objectName } from '../translate/names.ts';
import { templateOf } from '../translate/pod-template.ts';
import { inStartOrder } from '../translate/translate.ts';
import type { ProjectObjects } from './project-objects.ts';
import { makeScratchDirectory } from '../../shell/scratch-directory.ts';

/** The domain `.invalid` is reserved, so no registry can ever supply an image of this name. */
const BUILT_DOMAIN = 'skein.invalid';

export const isBuiltImage = (image: string): boolean => image.startsWith(`${BUILT_DOMAIN}/`);

const repositoryOf = (namespace: string, project: string): string =>
  `${BUILT_DOMAIN}/${namespace}/${objectName(project)}/`;

/** If the cluster does not tell, that of the user's own computer is assumed. */
export async function architecturesOf(
  { client, namespace }: ProjectObjects,
  isOfAllZones: boolean,
): Promise<readonly string[]> {
  const found = await listArchitectures(client, namespace, isOfAllZones);
  return found.length > 0 ? found : [architectureOf(process.arch)];
}

/** A Dockerfile may begin with the image of a dependency, so that comes first. */
export const builtServices = ({ model }: ComposeProject): readonly string[] =>
  inStartOrder(model).filter((key) => model.services[key]!.build !== undefined);

export interface BuildOptions {
  readonly builder: Builder;
  readonly terminal: Terminal;
  readonly architectures: readonly string[];
}

/** An image is named after its digest, so a change starts a rollout, and the same source starts none. */
export async function buildImages(
  { client, namespace }: ProjectObjects,
  project: ComposeProject,
  { builder, terminal, architectures }: BuildOptions,
): Promise<ReadonlyMap<string, ServiceImage>> {
  const { model, environment } = project;
  const platforms = architectures.map((one) => `linux/${one}`);
  const images = new Map<string, ServiceImage>();
  for (const key of builtServices(project)) {
    const {
      build,
      image: tag = `${model.name}-${objectName(key)}`,
      platform,
    } = model.services[key]!;
    const directory = makeScratchDirectory('skein-build-');
    try {
      const request = { tag, build: build!, secrets: model.secrets ?? {}, environment };
      const built = await builder.build(
        { ...request, platforms: platform ? [platform] : platforms },
        directory,
      );
      const version = built.digest.slice('sha256:'.length).slice(0, 16);
      const name = `${repositoryOf(namespace, model.name)}${objectName(key)}:${version}`;
      const { sent, warning } = await uploadImage(client, built, name, terminal.interrupted);
      const { length } = built.layers;
      const count = built.layers.filter((layer) => sent.includes(layer)).length;
      terminal.out(
        `built ${key} (${length} ${length === 1 ? 'layer' : 'layers'}, ${count} sent)\n`,
      );
      if (warning !== undefined) terminal.err(`Warning: ${warning}\n`);
      images.set(key, { name, ...declaredBy(built.config) });
    } finally {
      rmSync(directory, { recursive: true, force: true });
    }
  }
  return images;
}

/** The built images that the services run now, by the key of the service. */
export async function deployedBuilds(
  objects: ProjectObjects,
  { model }: ComposeProject,
): Promise<ReadonlyMap<string, string>> {
  const repository = repositoryOf(objects.namespace, model.name);
  const lists = await Promise.all(
    ['Deployment', 'DaemonSet', 'Job', 'CronJob'].map((kind) => objects.list(kind)),
  );
  const containers = lists.flat().map((workload) => templateOf(workload).spec!.containers[0]!);
  return new Map(
    Object.keys(model.services).flatMap((key) => {
      const { image = '' } = containers.find(({ name }) => name === objectName(key)) ?? {};
      return image.startsWith(repository) ? [[key, image]] : [];
    }),
  );
}

export async function unloadUnusedImages(
  { client, namespace }: ProjectObjects,
  project: string,
  isUsed: (name: string) => boolean,
): Promise<void> {
  const loaded = await listLoadedImages(client, namespace).catch((error: unknown) => {
    if (isForbidden(error)) return [];
    throw error;
  });
  for (const { image } of loaded) {
    if (image.startsWith(repositoryOf(namespace, project)) && !isUsed(image))
      await unloadImage(client, image);
  }
}
