// What the readers of the proxies' configurations share: their input, and the files of a proxy.

import { posix, resolve } from 'node:path';
import { parsePasswords, PASSWORD_RULE } from '../../../../actors/index.ts';
import type { ComposeService } from '../../project.ts';
import type { Reporter, TranslationInput } from '../context.ts';
import { containerPath, isAddressRange } from '../extension.ts';
import type { Route } from '../route.ts';

/** The host of a route for all hosts. */
export const ANY_HOST = '';

export interface ProxyInput
  extends Pick<TranslationInput, 'project' | 'readPath'>, Pick<Reporter, 'warn'> {
  /** Undefined if the proxy is another project's. */
  readonly proxy: { readonly key: string; readonly service: ComposeService } | undefined;
}

export interface TextFile {
  /** In the container. */
  readonly path: string;
  readonly text: string;
}

const isWithin = (outer: string, inner: string): boolean =>
  inner === outer || inner.startsWith(`${outer}/`);

/**
 * The files that the proxy has mounted at or below a path of its container. `unknown` if they cannot be read here, as
 * in a volume.
 */
export function proxyFiles(
  { project, proxy, readPath }: ProxyInput,
  path: string,
): readonly TextFile[] | 'unknown' {
  const files: TextFile[] = [];
  const add = (source: string, target: string): boolean => {
    const inside = isWithin(target, path) ? posix.relative(target, path) : '';
    const content = readPath(resolve(source, inside));
    for (const { path: name, bytes } of 'files' in content ? content.files : []) {
      const at = posix.join(target, inside, content.type === 'file' ? '' : name);
      files.push({ path: at, text: Buffer.from(bytes).toString() });
    }
    return 'files' in content || content.type === 'missing';
  };
  const overlaps = (target: string): boolean => isWithin(target, path) || isWithin(path, target);
  for (const { type, source = '', target } of proxy?.service.volumes ?? []) {
    if (overlaps(containerPath(target)) && (type !== 'bind' || !add(source, containerPath(target))))
      return 'unknown';
  }
  for (const [section, directory] of [
    ['configs', '/'],
    ['secrets', '/run/secrets'],
  ] as const) {
    for (const { source, target = source } of proxy?.service[section] ?? []) {
      const at = posix.resolve(directory, target);
      if (!isWithin(path, at)) continue;
      const { file, content, environment = '' } = project.enabled[section]![source]!;
      const text = content ?? project.environment[environment];
      if (text !== undefined) files.push({ path: at, text });
      else if (file === undefined || !add(file, at)) return 'unknown';
    }
  }
  return files;
}

/** The port, 80 or 443, at which anyone reaches this port of the proxy's container as a website. */
export function publicWebPort({ proxy }: ProxyInput, port: number): number | undefined {
  const isWeb = (one: number): boolean => one === 80 || one === 443;
  if (proxy === undefined || proxy.service.network_mode === 'host')
    return isWeb(port) ? port : undefined;
  return (proxy.service.ports ?? [])
    .filter(
      ({ target, host_ip: address = '' }) =>
        target === port && ['', '0.0.0.0', '::'].includes(address),
    )
    .flatMap(({ published }) => [Number(published), port])
    .find(isWeb);
}

export const isPublicWebPort = (input: ProxyInput, port: number): boolean =>
  publicWebPort(input, port) !== undefined;

/** A password from the lines of an htpasswd file. */
export function withUsers<R extends Partial<Route>>(route: R, lines: readonly string[]): R {
  const users = lines.map((line) => line.trim()).filter((line) => /^[^#]/.test(line));
  if (route.users !== undefined) return { ...route, closed: 'it has two passwords' };
  if (users.length > 0 && parsePasswords(users).unusable === 0) return { ...route, users };
  return {
    ...route,
    closed: `its password cannot be used: the ingress takes ${PASSWORD_RULE}. \`htpasswd -nBC 10 USER\` makes such a hash`,
  };
}

export function withAllowList<R extends Partial<Route>>(route: R, allow: readonly string[]): R {
  if (route.allow !== undefined) return { ...route, closed: 'it has two allow lists' };
  if (allow.length > 0 && allow.every(isAddressRange)) return { ...route, allow };
  return { ...route, closed: `its allow list "${allow.join()}" is not one of addresses` };
}

export const PRIVATE_RANGES: readonly string[] = [
  '127.0.0.0/8',
  '10.0.0.0/8',
  '172.16.0.0/12',
  '192.168.0.0/16',
];

export const listOf = (text = ''): readonly string[] =>
  text.split(',').flatMap((item) => item.trim() || []);
