// Follows the addresses of this machine, and stores the choice of its internal address. All other parts ask this one.

import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import { parseHostPort, writePrivateFile } from '../../../../mesh/index.ts';
import { SkeinError, untilSharedWakeup, type Clock } from '../../../../runtime/index.ts';
import { fixedAddress } from '../../../objects/routing/own-addresses.ts';
import type { AddressSource, OwnAddresses } from '../../../objects/routing/own-addresses.ts';
import { dataPaths } from '../host-data.ts';
import { isWildcard, type HostOptions } from '../host-options.ts';
import {
  addressChoiceSchema,
  addressesFor,
  choiceOf,
  followedChoice,
  inheritedPublicOf,
  renewChoice,
  upgradedChoice,
} from './address-choice.ts';
import type { AddressChoice, MachineNetwork } from './address-choice.ts';
import { readMachineNetwork, sourceToward, stableSource } from './machine-network.ts';

const POLL_INTERVAL_MS = 3_000;

export interface AddressTracker extends AddressSource {
  /** Whether the internal address is to change to the one by which the next member is reached. */
  readonly isProvisional: () => boolean;
  /** Does that, unless the host is on this machine or has no route. */
  readonly followMember: (host: string) => Promise<void>;
  readonly stop: () => void;
}

export type AddressOptions = Pick<
  HostOptions,
  'dataDirectory' | 'internalAddress' | 'join' | 'log' | 'meshListen' | 'publicAddresses'
>;

async function readChoice(path: string): Promise<AddressChoice | undefined> {
  try {
    return addressChoiceSchema.parse(JSON.parse(await readFile(path, 'utf8')));
  } catch {
    // Releases up to 0.3.0 wrote no such file.
    return undefined;
  }
}

/** Undefined for a host on this machine, which says nothing about its networks. */
async function choiceToward(
  network: MachineNetwork,
  choice: AddressChoice,
  host: string,
): Promise<AddressChoice | undefined> {
  const source = stableSource(network.addresses, await sourceToward(host));
  const isLocal = network.addresses.some(({ address }) => address === host);
  return source === undefined || isLocal ? undefined : followedChoice(network, choice, source);
}

/** Throws if `--internal-ip` is new, and not an address of this machine. */
export async function firstChoice(
  network: MachineNetwork,
  { dataDirectory, internalAddress, join }: AddressOptions,
): Promise<AddressChoice> {
  const paths = dataPaths(dataDirectory);
  const isMember = existsSync(paths.credentials);
  const stored = isMember ? await readChoice(paths.addresses) : undefined;
  if (internalAddress !== undefined) {
    const given = choiceOf(network, internalAddress, 'flag');
    const isSame = stored?.address === internalAddress;
    if (given.link !== undefined)
      return { ...given, sources: stored?.sources, ...(isSame && { beside: stored.beside }) };
    // The address may come later, or DHCP may have replaced it.
    if (stored?.flag === internalAddress) return stored;
    const own = network.addresses.map(({ address, link }) => `${address} (${link})`).join(', ');
    throw new SkeinError(
      'invalid',
      `--internal-ip ${internalAddress} is not an address of this machine, which has ${own || 'none'}`,
    );
  }
  // Without the flag, the machine takes the address by which it reaches a member again.
  if (stored?.origin === 'flag') return { ...stored, origin: 'default' };
  if (isMember) return stored ?? upgradedChoice(network);
  const first: AddressChoice = { origin: 'default' };
  const joined = join && (await choiceToward(network, first, parseHostPort(join.address).host));
  return joined ?? first;
}

/** A peer that listens on one address has only that address. */
export const isPinned = ({ meshListen: { host }, internalAddress }: AddressOptions): boolean =>
  isIP(host) !== 0 && !isWildcard(host) && internalAddress === undefined;

/** Throws as `firstChoice` does. */
export async function trackAddresses(
  options: AddressOptions,
  clock: Clock,
): Promise<AddressTracker> {
  const {
    log,
    meshListen: { host },
  } = options;
  if (isPinned(options))
    return {
      ...fixedAddress(host),
      isProvisional: () => false,
      followMember: () => Promise.resolve(),
      stop: () => undefined,
    };
  const path = dataPaths(options.dataDirectory).addresses;
  const watchers = new Set<() => void>();
  let network = await readMachineNetwork();
  let choice = await firstChoice(network, options);
  const earlier = await readChoice(path);
  const inheritedPublic = inheritedPublicOf(network, earlier);
  let hadIpv4 = earlier?.hadIpv4 === true;
  const addressesOf = (chosen: AddressChoice): OwnAddresses => ({
    ...addressesFor(network, chosen),
    // `--public-ip none` keeps published ports on the internal address.
    ...(options.publicAddresses?.length === 0 && { reachable: [] }),
  });
  let current = addressesOf({ ...renewChoice(network, choice), hadIpv4, inheritedPublic });
  let missingSinceMs: number | undefined;
  let stored = await readFile(path, 'utf8').catch(() => '');
  let saving = Promise.resolve();

  const adopt = (next: AddressChoice): Promise<void> => {
    hadIpv4 ||= network.defaults.some((address) => isIP(address) === 4);
    const nowMs = clock.monotonicMs();
    const renewed = renewChoice(network, next, nowMs - (missingSinceMs ?? nowMs));
    choice = { ...renewed, hadIpv4, inheritedPublic };
    const addresses = addressesOf(choice);
    missingSinceMs = addresses.missing === undefined ? undefined : (missingSinceMs ?? nowMs);
    if (!isDeepStrictEqual(addresses, current)) {
      current = addresses;
      log.info('the addresses of this machine have changed', {
        internal: current.internal,
        all: current.all.join(' '),
      });
      for (const changed of watchers) changed();
    }
    const text = JSON.stringify({ ...choice, flag: options.internalAddress });
    if (text === stored) return saving;
    stored = text;
    // A peer must start on a full disk too.
    saving = saving
      .then(() => writePrivateFile(path, text))
      .catch((error: unknown) =>
        log.warn('failed to store the internal address', { why: String(error) }),
      );
    return saving;
  };
  let isStopped = false;
  const poll = async (): Promise<void> => {
    // Reading fails while the process has no free file descriptor.
    network = await readMachineNetwork().catch(() => network);
    if (isStopped) return;
    timer = clock.setTimer(untilSharedWakeup(clock, POLL_INTERVAL_MS), () => void poll());
    await adopt(choice);
  };
  await adopt(choice);
  let timer = clock.setTimer(untilSharedWakeup(clock, POLL_INTERVAL_MS), () => void poll());
  return {
    current: () => current,
    watch: (changed) => {
      watchers.add(changed);
      return () => watchers.delete(changed);
    },
    isProvisional: () => choice.origin === 'default',
    followMember: async (member) => {
      const next = await choiceToward(network, choice, member);
      if (next !== undefined && choice.origin === 'default' && !isStopped) await adopt(next);
    },
    stop: () => {
      isStopped = true;
      timer.cancel();
    },
  };
}
