// Builds the images of a Compose project, and sends them to the cluster.

import { rmSync } from 'node:fs';
import { architectureOf } from '../../../actors/index.ts';
import type { Builder, BuildRequest } from '../build/builder.ts';
import { listArchitectures } from '../../images/image-resource.ts';
import { listLoadedImages, uploadImage, type Upload } from '../../images/image-upload.ts';
import { isForbidden } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';
import type { ComposeProject } from '../project.ts';
import { declaredBy, type ServiceImage } from '../translate/service-image.ts';
import { objectName } from '../translate/names.ts';
import { templateOf } from '../translate/pod-template.ts';
import { inStartOrder } from '../translate/translate.ts';
import type { ProjectObjects } from './project-objects.ts';
import { makeScratchDirectory } from '../../shell/scratch-directory.ts';
import { lastBuildKey, readKnownImages, rememberImages, type KnownImage } from './known-images.ts';
import { warningLine } from '../../shell/warnings.ts';

/** The domain `.invalid` is reserved, so no registry can ever supply an image of this name. */
const BUILT_DOMAIN = 'skein.invalid';

export const isBuiltImage = (image: string): boolean => image.startsWith(`${BUILT_DOMAIN}/`);

const repositoryOf = (namespace: string, project: string): string =>
  `${BUILT_DOMAIN}/${namespace}/${objectName(project)}/`;

/** If the cluster does not tell, that of the user's own computer is assumed. */
export async function architecturesOf(
  { client, namespace }: Pick<ProjectObjects, 'client' | 'namespace'>,
  isOfAllZones: boolean,
): Promise<readonly string[]> {
  const found = await listArchitectures(client, namespace, isOfAllZones);
  return found.length > 0 ? found : [architectureOf(process.arch)];
}

/** A Dockerfile may begin with the image of a dependency, so that comes first. */
export const builtServices = ({ model }: ComposeProject): readonly string[] =>
  inStartOrder(model).filter((key) => model.services[key]!.build !== undefined);

export function buildRequestOf(
  { model, environment }: ComposeProject,
  key: string,
  architectures: readonly string[],
): BuildRequest {
  const { build, image: tag = `${model.name}-${objectName(key)}`, platform } = model.services[key]!;
  const platforms = platform ? [platform] : architectures.map((one) => `linux/${one}`);
  return { tag, build: build!, secrets: model.secrets ?? {}, environment, platforms };
}

export interface BuildOptions {
  readonly builder: Builder;
  readonly terminal: Terminal;
  readonly architectures: readonly string[];
}

interface SentBuild extends Upload {
  readonly image: KnownImage;
  readonly layers: readonly string[];
}

/** An image is named after its digest, so a change starts a rollout, and the same source starts none. */
async function buildAndSend(
  { client }: ProjectObjects,
  { builder, terminal }: BuildOptions,
  {
    key,
    repository,
    request,
  }: { readonly key: string; readonly repository: string; readonly request: BuildRequest },
  last: KnownImage | undefined,
): Promise<SentBuild> {
  const directory = makeScratchDirectory('skein-build-');
  try {
    const built = await builder.build({ ...request, earlier: last?.contents }, directory);
    const name = `${repository}:${built.digest.slice('sha256:'.length).slice(0, 16)}`;
    const progress = { screen: terminal, label: `sending ${key}` };
    const upload = await uploadImage(client, built, name, terminal.interrupted, progress);
    const image =
      built.config === undefined
        ? { ...last!, name }
        : {
            name,
            ...declaredBy(built.config),
            resolvedAtMs: last?.name === name ? last.resolvedAtMs : client.clock.wallMs(),
            ...(built.contents && { contents: built.contents }),
          };
    return { ...upload, image, layers: built.layers };
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Returns and records the images of the services with `build`. The caller holds the project's lock. */
export async function buildImages(
  objects: ProjectObjects,
  project: ComposeProject,
  options: BuildOptions,
): Promise<ReadonlyMap<string, ServiceImage>> {
  const { terminal, architectures } = options;
  const { model } = project;
  const record = await readKnownImages(objects);
  const images = new Map<string, ServiceImage>();
  const entries = new Map<string, KnownImage>();
  for (const key of builtServices(project)) {
    const target = {
      key,
      repository: repositoryOf(objects.namespace, model.name) + objectName(key),
      request: buildRequestOf(project, key, architectures),
    };
    const quick = await buildAndSend(objects, options, target, record.get(lastBuildKey(key)));
    // The cluster may have lost or removed what the last build has sent.
    const { image, layers, sent, warning } = quick.isIncomplete
      ? await buildAndSend(objects, options, target, undefined)
      : quick;
    const count = layers.filter((layer) => sent.includes(layer)).length;
    terminal.out(
      `built ${key} (${layers.length} ${layers.length === 1 ? 'layer' : 'layers'}, ${count} sent)\n`,
    );
    if (warning !== undefined) terminal.err(warningLine('image-reach', warning));
    const { contents, ...known } = image;
    images.set(key, known);
    entries.set(known.name, record.get(known.name) ?? known);
    if (contents !== undefined) entries.set(lastBuildKey(key), image);
  }
  // A build may take long.
  objects.forget();
  objects.prefetch();
  await rememberImages(objects, entries);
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

/** The names of the project's built images that the cluster stores. */
export async function loadedBuilds({
  client,
  namespace,
  project,
}: ProjectObjects): Promise<readonly string[]> {
  const loaded = await listLoadedImages(client, namespace).catch((error: unknown) => {
    if (isForbidden(error)) return [];
    throw error;
  });
  return loaded
    .map(({ image }) => image)
    .filter((image) => image.startsWith(repositoryOf(namespace, project)));
}
