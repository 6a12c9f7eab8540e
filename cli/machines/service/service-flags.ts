// The flags of the systemd service: its current flags, merged with the flags given to `skein install`. Pure.

import { resolve } from 'node:path';
import { wrongUsage } from '../../shell/failure.ts';
import type { Arguments, FlagDefinitions } from '../../shell/flags.ts';
import { hostFlags } from '../host/host-flags.ts';
import { restoreFlags } from '../../backups/restore-flags.ts';
import type { Command } from '../../shell/command.ts';
import type { ServiceChanges } from './installation-plan.ts';
import { parseArguments } from '../../shell/arguments.ts';
import { rangeFlags } from '../host/range-flags.ts';
import { unitFlags } from './unit.ts';

export const STATIC_PODS = '/etc/skein/static-pods';
/** The directory in which device drivers written for a kubelet put their sockets. */
export const DEVICE_DRIVERS = '/var/lib/kubelet/plugins_registry';

const installFlags: FlagDefinitions = {
  ...hostFlags,
  join: { value: 'ADDRESS', help: 'join the cluster of this peer; the same as ADDRESS' },
  ...restoreFlags,
  yes: {
    help: 'do not ask before --restore, or before replacing a peer without data',
  },
  'open-firewall': { help: 'open the peer’s ports in ufw, firewalld or iptables without asking' },
  prepare: { help: 'only install the packages and the container engine, as for a machine image' },
  unset: { value: 'FLAG', repeatable: true, help: 'remove a flag that the service has' },
};

export const installSyntax: Omit<Command, 'run'> = {
  name: 'install',
  summary: 'Install a peer as a systemd service, or change its flags',
  usage: '[ADDRESS --token TOKEN] [--witness] [--restore FILE]',
  flags: installFlags,
  asksPeer: false,
};

const parseInstallFlags = (words: readonly string[]): Arguments =>
  parseArguments(installSyntax, words);

/** The flags in the systemd unit; none if there is no unit. */
export const parseUnitFlags = (unit: string | undefined): Arguments =>
  parseInstallFlags(unitFlags(unit ?? ''));

const unsetNames = (args: Arguments): readonly string[] =>
  args.texts('unset').map((name) => name.replace(/^--/, ''));

/** A command that installs other machines sets these itself. */
const RESERVED = ['join', 'token', 'token-file', 'zone', 'prepare', ...Object.keys(restoreFlags)];

/** The flags after `--`, which `command` passes to `skein install` on other machines. Throws a usage error. */
export function parsePassedFlags(
  words: readonly string[],
  alsoReserved: readonly string[] = [],
): Arguments {
  const passed = parseInstallFlags(words);
  const reserved = [...RESERVED, ...alsoReserved].find((flag) => passed.isSet(flag) !== undefined);
  const unknown = unsetNames(passed).find((name) => !LASTING.includes(name));
  if (unknown !== undefined)
    throw wrongUsage(
      `--unset ${unknown} names no flag of a service: see \`skein install --help\`.`,
    );
  const wrong = reserved ?? passed.positionals[0];
  if (wrong === undefined) return passed;
  throw wrongUsage(`After --, give only flags for the service, not ${wrong}.`);
}

/** The flags that apply only to the first start, which joins, restores or migrates a cluster. */
const FIRST_START = [
  'join',
  'token',
  'token-file',
  'restore',
  'at',
  'all-zones',
  'replaces-original',
  'passphrase-file',
  'migrate',
  'yes',
];
const LASTING = Object.keys(hostFlags).filter((name) => !FIRST_START.includes(name));
const PATHS = [
  'data',
  'static-pods',
  'device-drivers',
  'cri-socket',
  'price-file',
  'log-export',
  'image-credential-provider-config',
  'image-credential-provider-bin-dir',
  'audit-policy',
  'audit-log',
  'audit-webhook',
];

/**
 * A given flag replaces all earlier values of that flag, and the other flags stay. A peer that is not a member yet
 * keeps its flags for joining or restoring, unless new ones are given. Throws a usage error.
 */
export function mergeFlags(previous: Arguments, given: Arguments, isMember: boolean): Arguments {
  const isGiven = (name: string): boolean => given.isSet(name) !== undefined;
  const unset = unsetNames(given);
  for (const name of unset) {
    if (isGiven(name)) throw wrongUsage(`Give --${name} or --unset ${name}, not both.`);
    if (!LASTING.includes(name) || previous.isSet(name) === undefined) {
      throw wrongUsage(`The service has no flag --${name} to unset.`);
    }
  }
  const hasNewStart = isMember || given.positionals.length > 0 || FIRST_START.some(isGiven);
  const dropsEngine = isGiven('driver') && !given.texts('driver').includes('cri');
  const isReplaced = (name: string): boolean =>
    isGiven(name) ||
    unset.includes(name) ||
    (hasNewStart && FIRST_START.includes(name)) ||
    (dropsEngine && name === 'cri-socket');
  const source = (name: string): Arguments => (isReplaced(name) ? given : previous);
  return {
    ...given,
    text: (name) => source(name).text(name),
    texts: (name) => source(name).texts(name),
    isSet: (name) => source(name).isSet(name),
    count: (name) => source(name).count(name),
  };
}

/** `previous` is undefined if there is no service. */
export function serviceChanges(previous: Arguments | undefined, merged: Arguments): ServiceChanges {
  if (previous === undefined)
    return { restores: false, dropsWitness: false, changedRange: undefined };
  const isChanged = (name: string): boolean =>
    merged.text(name) !== undefined && merged.text(name) !== previous.text(name);
  return {
    restores: merged.text('restore') !== undefined,
    dropsWitness: previous.isSet('witness') === true && merged.isSet('witness') !== true,
    changedRange: Object.keys(rangeFlags).find(isChanged),
  };
}

function flagWords(args: Arguments, name: string, directory: string): readonly string[] {
  if (installFlags[name]!.value === undefined)
    return args.isSet(name) === true ? [`--${name}`] : [];
  const isPath = (text: string): boolean => PATHS.includes(name) && text !== '-';
  return args
    .texts(name)
    .map((text) => `--${name}=${isPath(text) ? resolve(directory, text) : text}`);
}

/** The words with which `skein install` gives a service the passed flags. None if it has them, so that it can be repeated. */
export function flagChanges(unit: string | undefined, passed: Arguments): readonly string[] {
  const previous = parseUnitFlags(unit);
  const changed = LASTING.filter((name) => passed.isSet(name) !== undefined).flatMap((name) => {
    const words = flagWords(passed, name, '/');
    if (words.join('\n') === flagWords(previous, name, '/').join('\n')) return [];
    return words.length === 0 ? [`--${name}=false`] : words;
  });
  const removed = unsetNames(passed).filter((name) => previous.isSet(name) !== undefined);
  return [...changed, ...removed.map((name) => `--unset=${name}`)];
}

/** The flags for every start. They name all directories explicitly, so that the systemd unit documents them. */
export function lastingFlags(args: Arguments, directory: string, data: string): readonly string[] {
  const hasNode = args.isSet('witness') !== true;
  const defaults = {
    data,
    ...(hasNode && { 'static-pods': STATIC_PODS, 'device-drivers': DEVICE_DRIVERS }),
  };
  const unset = Object.entries(defaults).filter(([name]) => args.isSet(name) === undefined);
  const given = LASTING.flatMap((name) => flagWords(args, name, directory));
  return [...unset.map(([name, path]) => `--${name}=${path}`), ...given];
}
