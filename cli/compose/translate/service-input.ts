// The hash of a Compose service's input: all that the user gives, and that shapes the service's workload. Pure.
//
// A service is unchanged while this hash is, whatever a later release would make of it. So the input has nothing that
// Skein derives, and nothing that differs between two checkouts of a project. Too much in it costs one more
// translation. Too little would ignore a change.

import { createHash } from 'node:crypto';
import { canonicalJson } from '../../../actors/index.ts';
import type { ComposeFileMount, ComposeMount } from '../project.ts';
import type { DataFolder, LocalContent, ServiceContext } from './context.ts';
import { bindOf, mayHoldData } from './data-folders.ts';
import { contains, isSystemPath, shownPath } from './local-paths.ts';
import { replacesProxy } from './proxy/docker-clients.ts';
import { awaitedConditions, isProjectPolicy } from './role.ts';
import { sharedNetworksOf } from './shared-networks.ts';

/** Independent of the order of keys. */
export const digestOf = (value: unknown): string =>
  createHash('sha256').update(canonicalJson(value)).digest('hex');

function contentInput(content: LocalContent): unknown {
  if (!('files' in content)) return content.type;
  const files = content.files.map(({ path, bytes, isExecutable, isPrivate }) => [
    path,
    { sha256: createHash('sha256').update(bytes).digest('hex'), isExecutable, isPrivate },
  ]);
  return {
    type: content.type,
    files: Object.fromEntries(files),
    emptyFolders: content.emptyFolders?.toSorted() ?? [],
  };
}

/** The files of a data folder are no input: they are copied once. */
function bindInput(
  context: ServiceContext,
  mount: ComposeMount,
  folders: readonly DataFolder[],
): unknown {
  const bind = bindOf(context, mount, []);
  const { source, type } = bind;
  if (type === 'host' || isSystemPath(source)) return mount;
  const portable = { ...mount, source: shownPath(context, source) };
  if (type === 'temporary') return portable;
  const folder = folders.find(({ path }) => contains(path, source));
  if (folder !== undefined && mayHoldData(bind)) return { ...portable, folder: folder.shown };
  const isSourceCode = source === context.service.build?.context;
  return { ...portable, isSourceCode, content: contentInput(context.readPath(source)) };
}

function mountInput(
  context: ServiceContext,
  mount: ComposeMount,
  folders: readonly DataFolder[],
): unknown {
  if (mount.type === 'bind') return bindInput(context, mount, folders);
  if (mount.type !== 'volume' || !mount.source) return mount;
  // The size and the class belong to the claim alone.
  const { name, external, driver_opts } = context.project.model.volumes![mount.source]!;
  return { ...mount, name, external, driver_opts };
}

function fileInput(
  context: ServiceContext,
  section: 'configs' | 'secrets',
  use: ComposeFileMount,
): unknown {
  const { model, environment: variables } = context.project;
  const { name, external, file, environment, content } = model[section]![use.source]!;
  if (external === true) return { ...use, external: name };
  if (file !== undefined) return { ...use, content: contentInput(context.readPath(file)) };
  return { ...use, content: environment === undefined ? content : variables[environment] };
}

/** What the rest of the project says about the service. */
function projectInput(context: ServiceContext): unknown {
  const { key, service, project, routes } = context;
  const { model } = project;
  const conditions = awaitedConditions(context);
  const networks = Object.keys(service.networks ?? {});
  return {
    name: model.name,
    networks: Object.fromEntries(networks.map((one) => [one, model.networks?.[one]?.name])),
    sharedNetworks: sharedNetworksOf(context),
    links: Object.values(model.services)
      .flatMap(({ links = [] }) => links.filter((link) => link.startsWith(`${key}:`)))
      .toSorted(),
    isAwaitedToEnd: conditions.includes('service_completed_successfully'),
    usesHealthcheckOfImage:
      service.healthcheck === undefined && conditions.includes('service_healthy'),
    neverRestarts: isProjectPolicy(context),
    replacesProxy: replacesProxy(model),
    routes: routes.map(({ port, closed, redirect }) => ({
      port,
      isServed: (closed ?? redirect) === undefined,
    })),
  };
}

/** `restartsWith` has the hashes of the dependencies with `restart: true`. Weak secrets can be guessed from the result. */
export function inputHashOf(
  context: ServiceContext,
  folders: readonly DataFolder[],
  restartsWith: readonly string[],
): string {
  const { build, volumes = [], configs = [], secrets = [], ...keys } = context.service;
  // The reader has merged these files into `environment` and `labels`, and `develop` has local paths.
  const { env_file: _variables, label_file: _labels, develop: _develop, ...service } = keys;
  // All else that is known of an image follows from its digest.
  const { name, loadedDigest, architectures, pullSecret } = context.images.get(context.key) ?? {};
  return digestOf({
    key: context.key,
    service,
    image: {
      name,
      loadedDigest,
      architectures,
      isBuilt: build !== undefined,
      hasLogin: pullSecret !== undefined,
    },
    volumes: volumes.map((mount) => mountInput(context, mount, folders)),
    configs: configs.map((use) => fileInput(context, 'configs', use)),
    secrets: secrets.map((use) => fileInput(context, 'secrets', use)),
    project: projectInput(context),
    restartsWith: restartsWith.toSorted(),
  });
}
