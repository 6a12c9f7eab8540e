// A zone of two whole peers on their own kernels, and a third on the host's kernel, which lacks those devices.

import { dirname } from 'node:path';
import type { Node } from 'kubernetes-types/core/v1.d.ts';
import { createRelay } from '../../containerd/relay.ts';
import { createSmallZone, type SmallZone } from '../small-zone.ts';
import { BRIDGE_ADDRESS, openKernelNetwork } from './kernel-network.ts';

export const KERNEL_PEERS: readonly string[] = ['one', 'two'];
/** This peer bootstraps the zone and never loses power. */
export const THIRD_PEER = 'three';
/** A test may start this peer on one more kernel, unless it uses `spare`. */
export const FOURTH_PEER = 'four';

const SPARE = 3;
const MESH_PORT = 7460;
const API_PORT = 6443;

export interface KernelZone extends SmallZone {
  /** A command prefix that runs a program on the third peer's machine. */
  readonly beside: readonly string[];
  /** A command prefix that runs a program on one more kernel, at 10.91.0.3, with `--data=` in the zone's directory. */
  readonly spare: () => readonly string[];
  /** The address of the third peer's node ports. */
  readonly nodeAddress: () => Promise<string>;
  /** Resolves when the machine is off. `start` gives it power again. */
  readonly cutPower: (name: string) => Promise<void>;
}

/**
 * Resolves when all three peers are ready. `before` is a command prefix for the peers on the kernels, such as a script
 * that starts a service first.
 */
export async function startKernelZone(before: readonly string[] = []): Promise<KernelZone> {
  const network = await openKernelNetwork();
  const { beside } = network;
  const relay = createRelay({ inside: beside });
  const numberOf = (name: string): number => [...KERNEL_PEERS, FOURTH_PEER].indexOf(name) + 1;
  const zone = createSmallZone((name) => {
    const isThird = name === THIRD_PEER;
    const address = isThird ? BRIDGE_ADDRESS : `10.91.0.${numberOf(name)}`;
    return Promise.resolve({
      inside: isThird ? beside : [...network.kernel(directory, numberOf(name)), ...before],
      beside,
      words: [`--mesh-listen=${address}:${MESH_PORT}`, `--api-listen=${address}:${API_PORT}`],
      reach: async () => `https://${await relay.to(address, API_PORT)}`,
    });
  });
  const directory = dirname(zone.directoryOf(THIRD_PEER));
  const end = async (): Promise<void> => {
    for (const number of [1, 2, SPARE]) network.cutPower(directory, number);
    try {
      await zone.end();
    } finally {
      await relay.close();
      await network.close();
    }
  };
  try {
    for (const name of [THIRD_PEER, ...KERNEL_PEERS]) await zone.start(name);
  } catch (error) {
    await end();
    throw error;
  }
  const cutPower = async (name: string): Promise<void> => {
    network.cutPower(directory, numberOf(name));
    await zone.exited(name);
  };
  const nodeAddress = async (): Promise<string> => {
    const path = `/api/v1/nodes/${THIRD_PEER}`;
    const { status } = await zone.at(THIRD_PEER).json<Node>({ path });
    return status!.addresses!.find(({ type }) => type === 'InternalIP')!.address;
  };
  const spare = (): readonly string[] => network.kernel(directory, SPARE);
  return { ...zone, beside, spare, nodeAddress, cutPower, end };
}
