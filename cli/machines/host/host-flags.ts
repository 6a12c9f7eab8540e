// Parses the flags of `up` and `join` into the options of a peer.

import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { HostOptions, HostTaint, ListenAddress } from '../../../actors/index.ts';
import type { Logger } from '../../../runtime/index.ts';
import { auditFlags, auditOf } from './audit-flags.ts';
import type { FlagDefinitions, Arguments } from '../../shell/flags.ts';
import { credentialProviderFlags, credentialProvidersOf } from './credential-provider-flags.ts';
import { budgetOf } from './budget-flags.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { defaultDataDirectory } from '../../client/kubeconfig/kubeconfig.ts';
import { logFlags, logsOf } from './log-flags.ts';
import { internalAddressOf, publicAddressesOf } from './address-flags.ts';
import { rangeFlags, rangesOf } from './range-flags.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { priceOf, readToken } from '../../shell/joining-flags.ts';
import { optionalSecondsFlag } from '../../shell/argument-checks.ts';

/** The default mesh port, for TCP and UDP. */
export const DEFAULT_MESH_PORT = 7460;
export const DEFAULT_API_PORT = 6443;

const EFFECTS = ['NoSchedule', 'PreferNoSchedule', 'NoExecute'] as const;

/** The most addresses that one peer may announce. */
const ANNOUNCE_LIMIT = 8;
const DRIVERS = ['cri', 'process'] as const;
const NODE_FLAGS = [
  'taint',
  'driver',
  'cri-socket',
  'price',
  'price-file',
  'device-drivers',
  'provider-id',
  'public-ip',
  'kubelet-port',
];
const NETWORKS = ['lan', 'wan'] as const;

/** The flags that `up` and `join` share. */
export const hostFlags: FlagDefinitions = {
  name: { value: 'NAME', help: 'name of this peer (default: the host’s name)' },
  zone: { value: 'ZONE', help: 'zone of this peer (default: the token’s, or default)' },
  data: { value: 'DIR', help: 'data directory of this peer' },
  'mesh-listen': {
    value: 'HOST:PORT',
    help: `listen address for other peers (default: port ${DEFAULT_MESH_PORT} of all addresses)`,
  },
  announce: {
    value: 'HOST:PORT',
    repeatable: true,
    help: 'address to advertise, or none (default: the listen address)',
  },
  'internal-ip': {
    value: 'ADDRESS',
    help: 'address for traffic between machines (default: detected)',
  },
  'public-ip': {
    value: 'ADDRESS',
    repeatable: true,
    help: 'address for clients, or none (default: detected)',
  },
  network: {
    value: 'KIND',
    help: 'failure-detection timeouts: lan or wan (default: lan)',
  },
  ...rangeFlags,
  'api-listen': {
    value: 'HOST:PORT',
    help: `listen address of the API (default: port ${DEFAULT_API_PORT} of all addresses)`,
  },
  'kubelet-port': {
    value: 'PORT',
    help: 'port of the kubelet’s endpoints, or none (default: 10250)',
  },
  'provider-id': { value: 'ID', help: 'providerID of its node, such as hcloud://123, or none' },
  label: { value: 'K=V', repeatable: true, help: 'a label of its node' },
  'static-pods': {
    value: 'DIR',
    help: 'directory with the manifests of static pods',
  },
  'device-drivers': {
    value: 'DIR',
    help: 'directory in which device and CSI drivers register',
  },
  ...credentialProviderFlags,
  ...auditFlags,
  ...logFlags,
  'metrics-budget': {
    value: 'SIZE',
    help: 'disk for metrics, 0 for none (default: 2 %, up to 1.5Gi)',
  },
  taint: { value: 'K[=V]:EFFECT', repeatable: true, help: 'a taint of its node' },
  witness: { help: 'only vote, store the Raft log and serve the API: no node, no pods' },
  migrate: { help: 'convert the data of a stopped zone that is below format level 5' },
  'no-remote-maintenance': { help: 'the cluster may neither upgrade nor reboot this machine' },
  'block-metadata': {
    help: 'keep all pods from the cloud’s metadata addresses, even allowed ones',
  },
  'no-controllers': { help: 'run no scheduler and no controllers here, for tests of your own' },
  driver: {
    value: 'DRIVER',
    repeatable: true,
    help: 'how pods run: cri or process (default: cri if it answers)',
  },
  'cri-socket': { value: 'PATH', help: 'socket of the container engine (default: found)' },
  price: { value: 'AMOUNT', help: 'hourly cost of this machine' },
  'price-file': { value: 'FILE', help: 'the same from a file, which is read each minute' },
  token: { value: 'TOKEN', help: 'from `skein token create` at a member; - reads standard input' },
  'token-file': { value: 'FILE', help: 'the file that holds the token' },
  'log-level': { value: 'LEVEL', help: 'debug, info, warn or error (default: info)' },
  'membership-life': {
    value: 'TIME',
    hidden: true,
    help: 'how long memberships and certificates signed here are good, for tests of renewal',
  },
  'stop-pods': { hidden: true, help: 'end the pods of this machine with the peer' },
};

/** Parses `HOST:PORT`, `[::1]:PORT`, `:PORT`, `PORT` or `HOST`. Throws a usage error. */
export function parseListen(flag: string, text: string, defaultPort: number): ListenAddress {
  const found = /^(?:\[([0-9a-f:.]+)\]|([^:[\]\s/]*))?(?::(\d{1,5}))?$/i.exec(text);
  const isPortAlone = /^\d{1,5}$/.test(text);
  const port = isPortAlone ? Number(text) : Number(found?.[3] ?? defaultPort);
  const host = isPortAlone ? '' : (found?.[1] ?? found?.[2] ?? '');
  if (text === '' || (found === null && !isPortAlone) || port > 65_535) {
    throw wrongUsage(`--${flag} ${JSON.stringify(text)} is not HOST:PORT with a port up to 65535.`);
  }
  return { host: host === '' ? '::' : host, port };
}

/** Parses `K=V`; the value may be empty. Throws a usage error. */
export function parseLabel(text: string): readonly [string, string] {
  const at = text.indexOf('=');
  if (at <= 0) throw wrongUsage(`--label ${JSON.stringify(text)} is not KEY=VALUE.`);
  return [text.slice(0, at), text.slice(at + 1)];
}

/** Parses `K[=V]:EFFECT`. Throws a usage error. */
export function parseTaint(text: string): HostTaint {
  const [, key = '', value, effect = ''] = /^([^=:]+)(?:=([^:]*))?:(\w+)$/.exec(text) ?? [];
  const known = EFFECTS.find((one) => one === effect);
  if (key === '' || known === undefined) {
    throw wrongUsage(
      `--taint ${JSON.stringify(text)} is not KEY=VALUE:EFFECT or KEY:EFFECT; EFFECT is one of ` +
        `${EFFECTS.join(', ')}.`,
    );
  }
  return { key, effect: known, ...(value === undefined ? {} : { value }) };
}

/** Checks the name of a peer or zone, which must be a DNS label. Throws a usage error. */
function parseName(flag: string, text: string): string {
  if (/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(text)) return text;
  throw wrongUsage(
    `--${flag} ${JSON.stringify(text)} must have 1 to 63 characters of a-z, 0-9 and -, ` +
      'and begin and end with a letter or digit.',
  );
}

/** The container drivers from the flags, without duplicates and in a fixed order. */
function driversOf(args: Arguments): HostOptions['drivers'] {
  const given = args.texts('driver');
  const isKnown = (text: string): boolean => DRIVERS.some((one) => one === text);
  const unknown = given.find((text) => !isKnown(text));
  if (unknown !== undefined) {
    throw wrongUsage(`--driver ${JSON.stringify(unknown)} is not one of ${DRIVERS.join(', ')}.`);
  }
  if (given.length > 0 && !given.includes('cri') && args.isSet('cri-socket') === true) {
    throw wrongUsage(
      '--cri-socket applies to the driver cri: add --driver cri, or omit --cri-socket.',
    );
  }
  return given.length === 0 ? undefined : DRIVERS.filter((one) => given.includes(one));
}

function networkOf(args: Arguments): HostOptions['network'] {
  const network = args.text('network');
  const known = NETWORKS.find((one) => one === network);
  if (network === undefined || known !== undefined) return known;
  throw wrongUsage(
    `--network ${JSON.stringify(network)} is not one of ${NETWORKS.join(', ')}: use wan if round trips ` +
      'between peers take tens of milliseconds, otherwise lan.',
  );
}

export function providerIdOf(args: Pick<Arguments, 'text'>): string | undefined {
  const id = args.text('provider-id');
  // A trailing slash is what an empty variable in a start script leaves.
  if (id === undefined || id === 'none' || /^[A-Za-z][\w+.-]*:\/\/\S{0,1000}[^\s/]$/.test(id))
    return id;
  throw wrongUsage(
    `--provider-id ${JSON.stringify(id)} is neither none nor PROVIDER://ID, such as aws:///eu-west-1a/i-0abc or hcloud://123.`,
  );
}

function kubeletPortOf(args: Arguments): HostOptions['kubeletPort'] {
  const text = args.text('kubelet-port');
  if (text === undefined || text === 'none') return text;
  if (/^\d{1,5}$/.test(text) && Number(text) <= 65_535) return Number(text);
  throw wrongUsage(`--kubelet-port ${JSON.stringify(text)} is not a port up to 65535, or none.`);
}

/** A witness has no node, so flags about a node are refused. */
function witnessOf(args: Arguments): true | undefined {
  if (args.isSet('witness') !== true) return undefined;
  for (const flag of NODE_FLAGS) {
    if (args.texts(flag).length > 0) {
      throw wrongUsage(`A witness has no node: omit --${flag} or --witness.`);
    }
  }
  return true;
}

/** The addresses to announce; undefined if the peer announces its listen addresses. Throws a usage error. */
function announceOf(args: Arguments): readonly ListenAddress[] | undefined {
  const texts = args.texts('announce');
  if (texts.length === 0) return undefined;
  if (!texts.includes('none')) {
    if (texts.length <= ANNOUNCE_LIMIT) {
      return texts.map((text) => parseListen('announce', text, DEFAULT_MESH_PORT));
    }
    throw wrongUsage(`--announce was given ${texts.length} times: at most ${ANNOUNCE_LIMIT}.`);
  }
  if (texts.length === 1) return [];
  throw wrongUsage(
    '--announce none means that this peer cannot be dialled: omit the other addresses.',
  );
}

function lifetimesOf(args: Arguments): HostOptions['lifetimes'] {
  const seconds = optionalSecondsFlag(args, 'membership-life');
  if (seconds === undefined) return undefined;
  const lifetimeMs = seconds * 1_000;
  return { membershipMs: lifetimeMs, servingMs: lifetimeMs, clientMs: lifetimeMs };
}

function pathOf(flag: string, args: Arguments, terminal: Terminal): string | undefined {
  const path = args.text(flag);
  return path === undefined ? undefined : resolve(terminal.directory, path);
}

const when = <T>(key: string, value: T | undefined): Record<string, T> =>
  value === undefined ? {} : { [key]: value };

/** Converts all flags to options. Throws a usage error for the first wrong one. */
export async function hostOptions(
  args: Arguments,
  address: string | undefined,
  terminal: Terminal,
  log: Logger,
): Promise<HostOptions> {
  const name = args.text('name');
  const zone = args.text('zone');
  const listen = (flag: string, port: number): ListenAddress =>
    parseListen(flag, args.text(flag) ?? String(port), port);
  const dataDirectory = resolve(
    terminal.directory,
    args.text('data') ?? defaultDataDirectory(terminal),
  );
  const checked = {
    ...when('name', name === undefined ? undefined : parseName('name', name)),
    ...when('zone', zone === undefined ? undefined : parseName('zone', zone)),
    dataDirectory,
    meshListen: listen('mesh-listen', DEFAULT_MESH_PORT),
    apiListen: listen('api-listen', DEFAULT_API_PORT),
    ...when('announce', announceOf(args)),
    labels: Object.fromEntries(args.texts('label').map(parseLabel)),
    taints: args.texts('taint').map(parseTaint),
    ...when('staticPods', pathOf('static-pods', args, terminal)),
    ...when('deviceDrivers', pathOf('device-drivers', args, terminal)),
    ...when('credentialProviders', credentialProvidersOf(args, terminal.directory)),
    ...when('audit', auditOf(args, terminal, dataDirectory)),
    ...logsOf(args),
    ...when('logExportFile', pathOf('log-export', args, terminal)),
    ...when('metricsBudgetBytes', budgetOf(args, 'metrics-budget')),
    ...when('isWitness', witnessOf(args)),
    ...(args.isSet('migrate') === true && { mayMigrate: true }),
    ...(args.isSet('no-controllers') === true && { hasControllers: false }),
    ...(args.isSet('no-remote-maintenance') === true && { forbidsMaintenance: true }),
    ...(args.isSet('block-metadata') === true && { blocksMetadata: true }),
    ...when('drivers', driversOf(args)),
    ...when('criSocket', args.text('cri-socket')),
    ...when('network', networkOf(args)),
    ...when('ranges', rangesOf(args)),
    ...when('providerId', providerIdOf(args)),
    ...when('internalAddress', internalAddressOf(args)),
    ...when('publicAddresses', publicAddressesOf(args)),
    ...when('kubeletPort', kubeletPortOf(args)),
    ...when('price', priceOf(args)),
    ...when('priceFile', pathOf('price-file', args, terminal)),
    ...when('lifetimes', lifetimesOf(args)),
    log,
  };
  const token = await readToken(args, terminal);
  if (address === undefined && token !== undefined) {
    throw wrongUsage('A token is for joining: specify a member with --join ADDRESS.');
  }
  // An existing member uses the join address only to find the other peers, and needs no token.
  const isMember = existsSync(join(checked.dataDirectory, 'membership.json'));
  if (address !== undefined && token === undefined && !isMember) {
    throw wrongUsage(
      `Joining ${address} needs a token: \`skein token create\` at a member prints one. ` +
        'Give it with --token TOKEN, --token-file FILE, or --token - on standard input.',
    );
  }
  const given = address === undefined ? undefined : { address, ...when('token', token) };
  return { ...checked, ...when('join', given) };
}
