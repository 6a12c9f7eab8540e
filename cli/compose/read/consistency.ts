// The consistency checks that a schema cannot express: references, dependency cycles and contradicting keys.

import { isIP } from 'node:net';
import type { YamlNode } from '../../../runtime/index.ts';
import type { KeyPath } from '../project.ts';
import { formatPath, type Diagnostics } from './diagnostics.ts';
import { referencesOf } from './selection.ts';
import { child, entriesOf, itemsOf, locate, rewriter, textOf, type Rule } from './tree.ts';

/** Reports a fault of the value at a path below the checked one. */
type Report = (path: KeyPath, fault: string) => void;

const check =
  (inspect: (node: YamlNode, report: Report) => void): Rule<Diagnostics> =>
  (node, diagnostics, path) => {
    inspect(node, (below, fault) =>
      diagnostics.error(locate(node, below), `${formatPath([...path, ...below])} ${fault}.`),
    );
    return node;
  };

function checkExclusive(node: YamlNode, report: Report, keys: readonly string[]): void {
  const [first, second] = keys.filter((key) => child(node, key));
  if (second !== undefined) report([second], `cannot be combined with "${first}". Remove one`);
}

const checkFileSource = (keys: readonly string[]): Rule<Diagnostics> =>
  check((node, report) => {
    checkExclusive(node, report, keys);
    if (!keys.some((key) => child(node, key)) && child(node, 'external')?.value !== true)
      report([], `has no source. Set one of: ${keys.join(', ')}, external`);
  });

/** Checks what must hold even in services that are not active. */
export const checkDefinitions = rewriter<Diagnostics>({
  'configs.*': checkFileSource(['file', 'environment', 'content']),
  'secrets.*': checkFileSource(['file', 'environment']),
  'volumes.*': check((volume, report) => {
    if (child(volume, 'external')?.value !== true) return;
    for (const key of ['driver', 'driver_opts', 'labels'])
      checkExclusive(volume, report, ['external', key]);
  }),
  'services.*.ports.*': check((port, report) => {
    if (!child(port, 'target')) report([], 'has no container port. Set "target"');
    const address = textOf(port, 'host_ip');
    if (address !== undefined && isIP(address) === 0)
      report(['host_ip'], `is "${address}", but must be an IP address`);
  }),
  'services.*.(volumes|devices).*': check((mount, report) => {
    if (!child(mount, 'target')) report([], 'has no path in the container. Set "target"');
    if (textOf(mount, 'type') === 'bind' && !child(mount, 'source'))
      report([], 'is a bind mount without a host path. Set "source"');
  }),
  'services.*.(gpus|deploy.resources.reservations.devices).*': check((request, report) =>
    checkExclusive(request, report, ['count', 'device_ids']),
  ),
});

/** Keys that say the same as a key below `deploy.resources`. */
const RESOURCE_SYNONYMS = [
  ['cpus', 'limits', 'cpus'],
  ['mem_limit', 'limits', 'memory'],
  ['pids_limit', 'limits', 'pids'],
  ['mem_reservation', 'reservations', 'memory'],
] as const;

function checkSizes(service: YamlNode, report: Report): void {
  for (const [key, group, field] of RESOURCE_SYNONYMS) {
    const own = Number(textOf(service, key) ?? 0);
    const resources = child(service, 'deploy', 'resources', group);
    if (own !== 0 && resources && own !== Number(textOf(resources, field)))
      report([key], `differs from deploy.resources.${group}.${field}. Set only the latter`);
  }
  const scale = textOf(service, 'scale');
  const replicas = textOf(service, 'deploy', 'replicas') ?? scale;
  if (scale !== undefined && scale !== replicas)
    report(['scale'], `is ${scale}, but deploy.replicas is ${replicas}. Remove one`);
  if (Number(replicas) > 1 && textOf(service, 'container_name'))
    report(['container_name'], `cannot name ${replicas} replicas. Remove it`);
}

function checkBuild(service: YamlNode, services: YamlNode, report: Report): void {
  const build = child(service, 'build');
  if (!build && !textOf(service, 'image') && !child(service, 'provider'))
    report([], 'has neither "image" nor "build". Set one of them');
  if (textOf(build, 'dockerfile') && textOf(build, 'dockerfile_inline'))
    report(['build', 'dockerfile_inline'], 'cannot be combined with "dockerfile". Remove one');
  const platform = textOf(service, 'platform');
  const platforms = itemsOf(child(build, 'platforms')).map((item) => textOf(item));
  if (platform && platforms.length > 0 && !platforms.includes(platform))
    report(['build', 'platforms'], `lacks the service's platform "${platform}". Add it`);
  for (const [key, context] of entriesOf(child(build, 'additional_contexts'))) {
    const name = /^service:(.*)/.exec(textOf(context) ?? '')?.[1];
    if (name !== undefined && !child(services, name, 'build'))
      report(
        ['build', 'additional_contexts', key],
        `must name a service with "build", not "${name}"`,
      );
  }
}

function checkContainer(service: YamlNode, report: Report): void {
  if (textOf(service, 'network_mode') && entriesOf(child(service, 'networks')).length > 0)
    report(['network_mode'], 'cannot be combined with "networks". Remove one');
  const test = textOf(service, 'healthcheck', 'test', 0);
  if (test !== undefined && !['CMD', 'CMD-SHELL', 'NONE'].includes(test))
    report(['healthcheck', 'test'], `must begin with CMD, CMD-SHELL or NONE, not "${test}"`);
  const targets = itemsOf(child(service, 'volumes')).map((mount) => textOf(mount, 'target'));
  itemsOf(child(service, 'tmpfs')).forEach((tmpfs, index) => {
    const target = textOf(tmpfs)!.split(':')[0];
    if (targets.includes(target)) report(['tmpfs', index], `mounts ${target} again. Remove one`);
    targets.push(target);
  });
  itemsOf(child(service, 'develop', 'watch')).forEach((watch, index) => {
    if (textOf(watch, 'action')!.startsWith('sync') && !textOf(watch, 'target'))
      report(['develop', 'watch', index], 'has no path in the container. Set "target"');
  });
}

function checkCycles(services: YamlNode, diagnostics: Diagnostics): void {
  const done = new Set<string>();
  const visit = (name: string, chain: readonly string[]): void => {
    if (done.has(name)) return;
    for (const [next, { at }] of entriesOf(child(services, name, 'depends_on'))) {
      if (!chain.includes(next)) visit(next, [...chain, next]);
      else {
        const cycle = [...chain.slice(chain.indexOf(next)), next].join(' -> ');
        diagnostics.error(at, `the dependencies form a cycle: ${cycle}. Remove one of them.`);
      }
    }
    done.add(name);
  };
  for (const [name] of entriesOf(services)) visit(name, [name]);
}

/** Checks the services of `active`, which is `whole` without the services of other profiles. */
export function checkServices(active: YamlNode, whole: YamlNode, diagnostics: Diagnostics): void {
  const services = child(active, 'services')!;
  for (const [name, service] of entriesOf(services)) {
    const inspect = check((_, report) => {
      checkBuild(service, services, report);
      checkContainer(service, report);
      checkSizes(service, report);
    });
    inspect(service, diagnostics, ['services', name]);
    for (const { kind, name: used, at } of referencesOf(service)) {
      if (child(active, kind, used)) continue;
      const fault = `service "${name}" uses the undefined ${kind.slice(0, -1)} "${used}"`;
      diagnostics.error(at, `${fault}. Declare it under the top-level "${kind}".`);
    }
    for (const [other, dependency] of entriesOf(child(service, 'depends_on'))) {
      if (child(services, other)) continue;
      const fault = `service "${name}" depends on "${other}"`;
      const profile = textOf(whole, 'services', other, 'profiles', 0);
      if (profile === undefined)
        diagnostics.error(dependency.at, `${fault}, which is not defined. Correct the name.`);
      else if (child(dependency, 'required')!.value) {
        const remedy = `Pass --profile ${profile}, or set "required: false"`;
        diagnostics.error(dependency.at, `${fault}, whose profile is not active. ${remedy}.`);
      }
    }
  }
  checkCycles(services, diagnostics);
}
