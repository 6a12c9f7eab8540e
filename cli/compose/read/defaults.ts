// Adds what a valid project implies: default values, the default network, resource names and implicit dependencies.

import type { YamlNode } from '../../../runtime/index.ts';
import type { Variables } from './interpolation.ts';
import {
  child,
  entriesOf,
  filterEntries,
  itemsOf,
  mapChildren,
  mapOf,
  rewriter,
  textOf,
  treeOf,
  withDefaults,
  withEntry,
} from './tree.ts';
import type { Entry, Rule } from './tree.ts';

interface ProjectContext {
  readonly name: string;
  readonly variables: Variables;
}

type Default = Rule<ProjectContext>;

const dependency = (on: string, { at }: YamlNode, restart: boolean): Entry => [
  on,
  treeOf(at, { condition: 'service_started', required: true, restart }),
];

function findImplicitDependencies(service: YamlNode): Entry[] {
  const nameIn = (reference: YamlNode): string => textOf(reference)!.split(':')[0]!;
  const links = itemsOf(child(service, 'links')).map((link) =>
    dependency(nameIn(link), link, true),
  );
  const namespaces = ['network_mode', 'ipc', 'pid', 'uts'].flatMap((key) => {
    const name = /^service:(.*)/.exec(textOf(service, key) ?? '')?.[1];
    return name === undefined ? [] : [dependency(name, child(service, key)!, true)];
  });
  const volumes = itemsOf(child(service, 'volumes_from'))
    .filter((from) => !textOf(from)!.startsWith('container:'))
    .map((from) => dependency(nameIn(from), from, false));
  return [...volumes, ...namespaces, ...links];
}

const completeService: Default = (written) => {
  let service = withDefaults(written, { command: null, entrypoint: null });
  const hasNetwork =
    child(service, 'network_mode') ??
    child(service, 'provider') ??
    entriesOf(child(service, 'networks'))[0];
  if (!hasNetwork) service = withEntry(service, 'networks', treeOf(service.at, { default: null }));
  const hooks = child(service, 'pre_start');
  if (hooks) {
    const image = textOf(service, 'image');
    const completed = mapChildren(hooks, (hook) => withDefaults(hook, { image, command: null }));
    service = withEntry(service, 'pre_start', completed);
  }
  const deploy = child(service, 'deploy');
  const scale = child(service, 'scale');
  if (deploy?.value && scale && !child(deploy, 'replicas'))
    service = withEntry(service, 'deploy', withEntry(deploy, 'replicas', scale));
  const explicit = child(service, 'depends_on');
  const dependencies = [...findImplicitDependencies(service), ...entriesOf(explicit)];
  return withEntry(service, 'depends_on', mapOf(explicit ?? service, dependencies));
};

const completeResource: Default = (resource, { name }, [kind, key]) =>
  withDefaults(resource, {
    name: child(resource, 'external')?.value === true ? key : `${name}_${key}`,
    ipam: kind === 'networks' ? {} : undefined,
  });

/** Arguments without a value come from the project's variables, or are left to the Dockerfile's default. */
const completeArguments: Default = (args, { variables }) =>
  filterEntries(
    mapChildren(args, (node, key) => ({
      ...node,
      value: node.value ?? variables.get(String(key)) ?? null,
    })),
    (_, { value }) => value !== null,
  );

const RULES: Readonly<Record<string, Default>> = {
  '': (root, { name }) => {
    const networks = withDefaults(child(root, 'networks') ?? treeOf(root.at, {}), { default: {} });
    const named = withEntry(root, 'name', treeOf((child(root, 'name') ?? root).at, name));
    return withDefaults(withEntry(named, 'networks', networks), { services: {} });
  },
  '(networks|volumes|configs|secrets).*': completeResource,
  'services.*': completeService,
  'services.*.build': (build) =>
    child(build, 'dockerfile_inline') ? build : withDefaults(build, { dockerfile: 'Dockerfile' }),
  'services.*.build.args': completeArguments,
  'services.*.build.ssh': (keys) => ({
    ...keys,
    value: entriesOf(keys).map(([id, path]) =>
      treeOf(path.at, path.value ? `${id}=${textOf(path)}` : id),
    ),
  }),
  'services.*.depends_on.*': (node) => withDefaults(node, { required: true }),
  'services.*.develop.watch.*': (watch) => withDefaults(watch, { exec: { command: null } }),
  'services.*.ports.*': (port) => withDefaults(port, { mode: 'ingress', protocol: 'tcp' }),
  'services.*.secrets.*': (secret) =>
    withDefaults(secret, { target: `/run/secrets/${textOf(secret, 'source')}` }),
  'services.*.deploy': (deploy) =>
    deploy.value === null ? deploy : withDefaults(deploy, { resources: {}, placement: {} }),
  'services.*.(gpus|deploy.resources.reservations.devices).*': (request) =>
    child(request, 'device_ids') ? request : withDefaults(request, { count: -1 }),
};

export const applyDefaults = rewriter(RULES);
