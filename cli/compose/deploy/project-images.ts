// Finds the image of each service of a project: by building it, by pulling it, or from what earlier deployments recorded.

import { existsSync } from 'node:fs';
import { isAbsolute, resolve } from 'node:path';
import { matchesImage } from '../../../actors/index.ts';
import type { Builder } from '../build/builder.ts';
import type { ComposeProject, ComposeService } from '../project.ts';
import type { Application } from '../translate/context.ts';
import { namedAccounts, type ServiceImage } from '../translate/service-image.ts';
import { lookUpAccounts } from './image-inspection.ts';
import { resolveImages, type Resolution } from './image-resolution.ts';
import { buildImages, builtServices, deployedBuilds, isBuiltImage } from './images.ts';
import {
  type KnownImages,
  readKnownImages,
  readPendingBuilds,
  rememberImages,
} from './known-images.ts';
import type { ProjectObjects } from './project-objects.ts';
import { loginSecretName, storedLogins } from './registry-login.ts';
import { containerUserOf } from './folder-owner.ts';

/** By the key of the service. */
export type ServiceImages = ReadonlyMap<string, ServiceImage>;

export interface ProjectImages {
  /** The project without the `build` of the services whose published image is used. */
  readonly project: ComposeProject;
  readonly images: ServiceImages;
}

export type Translate = (resolved: ProjectImages) => Application;

const hasDockerfile = ({ build }: ComposeService): boolean =>
  build!.dockerfile_inline !== undefined ||
  !isAbsolute(build!.context) ||
  existsSync(resolve(build!.context, build!.dockerfile ?? 'Dockerfile'));

/** The services with both `image` and `build` whose published image is tried first. One that runs a build keeps to that. */
function pulledFirst(
  project: ComposeProject,
  builds: ReadonlyMap<string, string>,
  prefersBuild: boolean,
): readonly string[] {
  return builtServices(project).filter((key) => {
    const service = project.model.services[key]!;
    if (service.image === undefined || /^(build|never)$/.test(service.pull_policy ?? ''))
      return false;
    return !hasDockerfile(service) || (!prefersBuild && !builds.has(key));
  });
}

/** The service that is built first, if that does not depend on what the cluster has. */
export const firstBuiltService = (
  project: ComposeProject,
  prefersBuild: boolean,
): string | undefined =>
  prefersBuild && pulledFirst(project, new Map(), true).length === 0
    ? builtServices(project)[0]
    : undefined;

function withoutBuilds(project: ComposeProject, keys: readonly string[]): ComposeProject {
  const services = Object.entries(project.model.services).map(([key, service]) => {
    const { build: _build, ...published } = service;
    return [key, keys.includes(key) ? published : service] as const;
  });
  return { ...project, model: { ...project.model, services: Object.fromEntries(services) } };
}

/** As under Compose, a service may use the image that another one builds. */
function makerOf(project: ComposeProject, key: string): string | undefined {
  const { services } = project.model;
  const { build, image } = services[key]!;
  return build === undefined
    ? builtServices(project).find((other) => services[other]!.image === image)
    : key;
}

/** The services that run a registry's image. Without replicas, a service is not worth a pull. */
export const pulledServices = (project: ComposeProject): readonly string[] =>
  Object.entries(project.model.services).flatMap(([key, { deploy, scale }]) =>
    makerOf(project, key) === undefined && (deploy?.replicas ?? scale) !== 0 ? key : [],
  );

const recordedNameOf = ({ model }: ComposeProject, key: string, { name }: ServiceImage): string =>
  isBuiltImage(name) ? name : model.services[key]!.image!;

async function withLogins(objects: ProjectObjects, images: ServiceImages): Promise<ServiceImages> {
  const logins = await storedLogins(objects);
  const hasLogin = ({ name }: ServiceImage): boolean =>
    logins.some(({ server }) => matchesImage(server, name));
  const pullSecret = loginSecretName(objects);
  return new Map(
    [...images].map(([key, image]) => [key, hasLogin(image) ? { ...image, pullSecret } : image]),
  );
}

/** `builds` has the name of each service's newest built image, whether it is deployed or pending. */
async function lastBuilds(
  objects: ProjectObjects,
  project: ComposeProject,
): Promise<{ readonly builds: ReadonlyMap<string, string>; readonly pending: KnownImages }> {
  const [deployed, pending] = await Promise.all([
    deployedBuilds(objects, project),
    readPendingBuilds(objects),
  ]);
  const names = [...pending].map(([key, { name }]) => [key, name] as const);
  return { builds: new Map([...deployed, ...names]), pending };
}

/** The images of the last deployment, build or pull. Builds and pulls nothing. */
export async function recordedImages(
  objects: ProjectObjects,
  given: ComposeProject,
  prefersBuild: boolean,
): Promise<ProjectImages> {
  const [record, { builds }] = await Promise.all([
    readKnownImages(objects),
    lastBuilds(objects, given),
  ]);
  const published = pulledFirst(given, builds, prefersBuild).filter((key) =>
    record.has(given.model.services[key]!.image!),
  );
  const project = withoutBuilds(given, published);
  const images = Object.entries(project.model.services).flatMap(([key, service]) => {
    const maker = makerOf(project, key);
    const built = maker && builds.get(maker);
    const image =
      maker === undefined
        ? record.get(service.image!)
        : built && (record.get(built) ?? { name: built });
    return image ? [[key, image] as const] : [];
  });
  return { project, images: await withLogins(objects, new Map(images)) };
}

/** Looks up the users and groups that the project names and that are not recorded yet, and records them. */
export async function addAccounts(
  { objects, inTime }: Resolution,
  { project, images }: ProjectImages,
  translate: Translate,
): Promise<void> {
  for (const service of translate({ project, images }).services) {
    const { key } = service;
    const image = images.get(key);
    const accounts = namedAccounts(project.model.services[key]!);
    const needsUser = service.needsImageUser && !project.model.services[key]!.user;
    if (image === undefined || (accounts.length === 0 && !needsUser)) continue;
    const name = recordedNameOf(project, key, image);
    const known = (await readKnownImages(objects)).get(name);
    if (known === undefined) continue;
    const lacksIds = accounts.some((one) => known.ids?.[one] === undefined);
    const lacksUser = needsUser && known.uid === undefined;
    const found =
      lacksIds && (await inTime((signal) => lookUpAccounts(objects, service, accounts, signal)));
    const user = lacksUser && (await inTime((signal) => containerUserOf(objects, service, signal)));
    const added = {
      ...(found && { ids: { ...known.ids, ...found } }),
      ...(user && { uid: user.uid }),
    };
    if (found || user) await rememberImages(objects, new Map([[name, { ...known, ...added }]]));
  }
}

export interface ImageOptions {
  /** Whether a service with both `image` and `build` is built, although its image may be published. */
  readonly prefersBuild: boolean;
  /** Called only if something has to be built. */
  readonly getBuilder: () => Promise<Builder>;
  /** Reports no error, since the users are not known yet. */
  readonly translate: Translate;
}

export async function buildProject(
  { objects, terminal, architectures }: Resolution,
  project: ComposeProject,
  getBuilder: ImageOptions['getBuilder'],
): Promise<ServiceImages> {
  if (builtServices(project).length === 0) return new Map();
  const builder = await getBuilder();
  return buildImages(objects, project, { builder, terminal, architectures });
}

/** Pulls and builds what the services need. The caller holds the project's lock. */
export async function prepareImages(
  resolution: Resolution,
  { prefersBuild, getBuilder, translate }: ImageOptions,
): Promise<ProjectImages> {
  const { objects, project: given } = resolution;
  const { builds, pending } = await lastBuilds(objects, given);
  const tried = pulledFirst(given, builds, prefersBuild);
  const pulled = await resolveImages(resolution, [...pulledServices(given), ...tried]);
  const project = withoutBuilds(
    given,
    tried.filter((key) => pulled.has(key)),
  );
  const kept = [...pending].filter(([, { hasOwnArguments }]) => hasOwnArguments && !prefersBuild);
  const toBuild = withoutBuilds(
    project,
    kept.map(([key]) => key),
  );
  const built = new Map([...kept, ...(await buildProject(resolution, toBuild, getBuilder))]);
  const current = async (): Promise<ProjectImages> => {
    const record = await readKnownImages(objects);
    const images = Object.entries(project.model.services).flatMap(([key, service]) => {
      const maker = makerOf(project, key);
      const image =
        maker === undefined
          ? (record.get(service.image!) ?? pulled.get(key))
          : record.get(built.get(maker)!.name);
      return image === undefined ? [] : [[key, image] as const];
    });
    return { project, images: await withLogins(objects, new Map(images)) };
  };
  await addAccounts(resolution, await current(), translate);
  return current();
}
