// `skein create` for ConfigMaps and Secrets, from values, files and directories.

import { readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { refused, wrongUsage } from '../../shell/failure.ts';
import { givenFields, neededText, pairOf, type Maker, type Order } from './maker-flags.ts';
import type { FlagDefinitions } from '../../shell/flags.ts';

const sourceFlags: FlagDefinitions = {
  'from-literal': { value: 'KEY=VALUE', repeatable: true, help: 'a value' },
  'from-file': {
    value: '[KEY=]FILE',
    repeatable: true,
    help: 'a file under its name or KEY, or all of a directory',
  },
  'from-env-file': { value: 'FILE', repeatable: true, help: 'lines of KEY=VALUE' },
};

function readBytes({ invocation }: Order, path: string): Buffer {
  try {
    return readFileSync(resolve(invocation.terminal.directory, path));
  } catch (error) {
    throw refused(`Cannot read ${path}: ${(error as Error).message}.`);
  }
}

/** The files that one --from-file names, each with its key. */
function filesOf(order: Order, given: string): readonly (readonly [string, string])[] {
  const at = given.indexOf('=');
  if (at >= 0) return [pairOf(given, 'from-file')];
  const path = resolve(order.invocation.terminal.directory, given);
  const isDirectory = statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
  if (!isDirectory) return [[basename(path), given]];
  return readdirSync(path, { withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ name }) => [name, join(path, name)]);
}

/** Values are taken as they are written. A key without a value gets it from the environment. */
function linesOf(order: Order, path: string): readonly (readonly [string, Buffer])[] {
  const { environment } = order.invocation.terminal;
  const lines = readBytes(order, path)
    .toString('utf8')
    .replace(/^\uFEFF/, '')
    .split(/\r?\n/);
  return lines
    .map((line) => line.trimStart())
    .filter((line) => line !== '' && !line.startsWith('#'))
    .flatMap((line): (readonly [string, Buffer])[] => {
      if (line.includes('=')) {
        const [key, value] = pairOf(line, 'from-env-file');
        return [[key, Buffer.from(value)]];
      }
      const value = environment[line];
      return value === undefined ? [] : [[line, Buffer.from(value)]];
    });
}

/** All data from the flags, by key. */
function dataOf(order: Order): ReadonlyMap<string, Buffer> {
  const { args } = order;
  const all = [
    ...args.texts('from-literal').map((text): [string, Buffer] => {
      const [key, value] = pairOf(text, 'from-literal');
      return [key, Buffer.from(value)];
    }),
    ...args
      .texts('from-file')
      .flatMap((given) => filesOf(order, given))
      .map(([key, path]): [string, Buffer] => [key, readBytes(order, path)]),
    ...args.texts('from-env-file').flatMap((path) => linesOf(order, path)),
  ];
  const data = new Map<string, Buffer>();
  for (const [key, bytes] of all) {
    if (data.has(key)) throw wrongUsage(`The key ${JSON.stringify(key)} is given twice.`);
    data.set(key, bytes);
  }
  return data;
}

/** Decodes bytes that are valid text. Undefined for binary data. */
function textOf(bytes: Buffer): string | undefined {
  const text = bytes.toString('utf8');
  return Buffer.from(text).equals(bytes) ? text : undefined;
}

const fieldsOf = <T>(entries: readonly (readonly [string, T])[]) =>
  entries.length === 0 ? undefined : Object.fromEntries(entries);

const configMap: Maker = {
  kind: 'configmap',
  aliases: ['cm'],
  summary: 'Create a ConfigMap from values and files',
  flags: sourceFlags,
  examples: ['skein create configmap settings --from-literal colour=blue --from-file app.conf'],
  make: (order) => {
    const all = [...dataOf(order)];
    const texts = all.flatMap(([key, bytes]) => {
      const text = textOf(bytes);
      return text === undefined ? [] : [[key, text] as const];
    });
    const binary = all.filter(([, bytes]) => textOf(bytes) === undefined);
    return {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      ...givenFields({
        data: fieldsOf(texts),
        binaryData: fieldsOf(binary.map(([key, bytes]) => [key, bytes.toString('base64')])),
      }),
    };
  },
};

function registryAccess(order: Order): ReadonlyMap<string, Buffer> {
  const { args } = order;
  if (args.texts('from-file').length > 0) {
    const [[, path] = ['', '']] = args.texts('from-file').flatMap((one) => filesOf(order, one));
    return new Map([['.dockerconfigjson', readBytes(order, path)]]);
  }
  const username = neededText(order, 'docker-username');
  const password = neededText(order, 'docker-password');
  const server = args.text('docker-server') ?? 'https://index.docker.io/v1/';
  const auth = Buffer.from(`${username}:${password}`).toString('base64');
  const access = givenFields({ username, password, email: args.text('docker-email'), auth });
  const text = JSON.stringify({ auths: { [server]: access } });
  return new Map([['.dockerconfigjson', Buffer.from(text)]]);
}

function certificate(order: Order): ReadonlyMap<string, Buffer> {
  const read = (flag: string): Buffer => {
    const path = neededText(order, flag);
    const bytes = readBytes(order, path);
    if (bytes.includes('-----BEGIN ')) return bytes;
    throw refused(`--${flag} ${path} holds no PEM text: it must have a line -----BEGIN …-----.`);
  };
  return new Map([
    ['tls.crt', read('cert')],
    ['tls.key', read('key')],
  ]);
}

const SECRETS: Readonly<
  Record<string, { readonly type?: string; readonly data: typeof registryAccess }>
> = {
  generic: { data: dataOf },
  tls: { type: 'kubernetes.io/tls', data: certificate },
  'docker-registry': { type: 'kubernetes.io/dockerconfigjson', data: registryAccess },
};

const secret: Maker = {
  kind: 'secret',
  types: Object.keys(SECRETS),
  summary: 'Create a Secret from values and files, a certificate or registry credentials',
  flags: {
    ...sourceFlags,
    type: { value: 'TYPE', help: 'generic: its type (default: Opaque)' },
    cert: { value: 'FILE', help: 'tls: the certificate, PEM' },
    key: { value: 'FILE', help: 'tls: its key, PEM' },
    'docker-server': { value: 'URL', help: 'docker-registry: which registry' },
    'docker-username': { value: 'NAME', help: 'docker-registry: the user name' },
    'docker-password': { value: 'TEXT', help: 'docker-registry: the password' },
    'docker-email': { value: 'ADDRESS', help: 'docker-registry: the e-mail address' },
  },
  examples: [
    'skein create secret generic database --from-literal password=secret',
    'skein create secret tls web --cert web.crt --key web.key',
  ],
  make: (order, type) => {
    const { type: kindOfSecret, data } = SECRETS[type]!;
    const entries = [...data(order)].map(
      ([key, bytes]) => [key, bytes.toString('base64')] as const,
    );
    return {
      apiVersion: 'v1',
      kind: 'Secret',
      ...givenFields({ type: kindOfSecret ?? order.args.text('type'), data: fieldsOf(entries) }),
    };
  },
};

export const dataMakers: readonly Maker[] = [configMap, secret];
