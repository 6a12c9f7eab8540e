// Machines with a real containerd and a registry of images, for tests: one on this machine, or several, each in a network of its own.

import type { Context } from 'mocha';
import { execFile } from 'node:child_process';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { call } from '../../actors/node/containers/cri/small-cri-call.ts';
import { missingPackages } from '../debian-packages.ts';
import { HANG_MS } from '../timeouts.ts';
import { skipBecause } from '../skip-because.ts';
import { until } from '../until.ts';
import { places, writeEngineConfig } from './engine-config.ts';
import { machineOf } from './given-engine.ts';
import { createRegistry } from './image-registry.ts';
import { endMachine, endOrphans, NETWORK_FILE } from './machine-end.ts';
import { apartNetworks, ownNetwork, setPlugged, type MachineNetwork } from './machine-network.ts';
import { heldAddresses, keptBy, mountsBelow, processesOf } from './machine-traces.ts';
import { createService, type Service } from './service-process.ts';
import { testImages, type TestImage } from './test-images.ts';

const run = promisify(execFile);
const LOOK_AGAIN_MS = 20;

export interface Machine {
  /** The engine's socket, for CRI v1; reachable from every network namespace. */
  readonly socket: string;
  /** For anything that should go when the machine does. In memory, as the engine's own data. */
  readonly directory: string;
  /** The command prefix that runs a program there: `[...machine.inside, 'skein', 'up']`. Empty on this machine. */
  readonly inside: readonly string[];
  /** By which the other machines reach it. */
  readonly address: string;
  /** What its engine calls an image. */
  readonly image: (name: TestImage) => string;
  /**
   * Silently disconnects the machine from the others, or reconnects it. Only for machines in their own network
   * namespaces.
   */
  readonly setPlugged: (isPlugged: boolean) => Promise<void>;
  readonly engine: Service;
  readonly registry: Service;
  /**
   * Waits until nothing is left of pods, because an engine releases some resources late. Returns one sentence for each
   * leftover.
   */
  readonly leftovers: () => Promise<readonly string[]>;
  /** Ends all of it, pods included, whether the engine lives or not. */
  readonly close: () => Promise<void>;
}

const program = (name: string, at: string): { name: string; holds: string } => ({
  name,
  holds: at,
});
const packages = [
  program('containerd', '/usr/bin/containerd'),
  program('runc', '/usr/sbin/runc'),
  program('containernetworking-plugins', '/usr/lib/cni/bridge'),
  program('iptables', '/usr/sbin/iptables'),
  program('nftables', '/usr/sbin/nft'),
  program('conntrack', '/usr/sbin/conntrack'),
  program('iproute2', '/usr/bin/ip'),
  program('busybox-static', '/usr/bin/busybox'),
  program('skopeo', '/usr/bin/skopeo'),
  program('umoci', '/usr/bin/umoci'),
  program('docker-registry', '/usr/bin/docker-registry'),
];

let trouble: Promise<string | undefined> | undefined;

/** Why there can be no machines here, as a sentence; undefined when there can. */
export const machineTrouble = (): Promise<string | undefined> => (trouble ??= findTrouble());

async function findTrouble(): Promise<string | undefined> {
  if (process.platform !== 'linux') return 'containers need Linux';
  if (process.getuid?.() !== 0) return 'containers need root';
  const missing = missingPackages(packages);
  if (missing !== undefined) return missing;
  // A machine of a test may itself be a container without these rights.
  const probe = 'mkdir -p /run/netns && mount -t tmpfs none /mnt && ip link add probe type bridge';
  try {
    await run('unshare', ['--net', '--mount', 'sh', '-c', probe]);
  } catch (error) {
    return `this machine allows no mounts or bridges: ${(error as Error).message.trim()}`;
  }
  return undefined;
}

/** For a `before` hook: skips the suite with the reason if test machines cannot run here. */
export async function machinesOrSkip(context: Context): Promise<void> {
  skipBecause(context, 'containerd', await machineTrouble());
  await testImages();
}

/** On this machine's own network, so that a test reaches the pods by their addresses. */
export async function startMachine(): Promise<Machine> {
  const given = process.env['SKEIN_ENGINE'];
  return given === undefined ? start(await ownNetwork()) : machineOf(given);
}

/**
 * Each in a network of its own; they reach each other and each other's pods. Without a network of pods, their engines
 * have no configuration for one, as after the installation of containerd.
 */
export async function startMachines(
  count: number,
  { hasPodNetwork = true } = {},
): Promise<readonly Machine[]> {
  return Promise.all((await apartNetworks(count, hasPodNetwork)).map(start));
}

async function start(network: MachineNetwork): Promise<Machine> {
  await endOrphans();
  const directory = mkdtempSync(join(tmpdir(), `skein-machine-${process.pid}-`));
  // tmpfs is fast, and engines cannot use overlay file systems on every disk.
  await run('mount', ['-t', 'tmpfs', 'none', directory]);
  await run('mount', ['--make-shared', directory]);
  writeFileSync(join(directory, NETWORK_FILE), JSON.stringify(network));
  const { inside, registryPort } = network;
  const registry = createRegistry({
    inside,
    port: registryPort,
    storage: await testImages(),
    directory,
    isReadOnly: true,
  });
  const engine = createService({
    command: [...inside, 'containerd', '--config', writeEngineConfig(directory, network)],
    readyLine: 'containerd successfully booted',
    logFile: join(directory, 'engine.log'),
  });
  const socket = join(directory, places.socket);
  const end = (): Promise<void> => endMachine(directory);
  try {
    await Promise.all([registry.start(), engine.start()]);
    // containerd reports that it has booted before its CRI plugin accepts calls.
    await until('the CRI plugin responds', () => call(socket, 'Status', [], HANG_MS));
  } catch (error) {
    await end();
    throw error;
  }
  return {
    socket,
    directory,
    inside,
    address: network.address,
    image: (name) => `127.0.0.1:${registryPort}/${name}`,
    setPlugged: (isPlugged) => setPlugged(network, isPlugged),
    engine,
    registry,
    leftovers: () => leftoversOf(directory),
    close: end,
  };
}

/** What there is of pods now: sandboxes, containers, mounts, addresses, processes. */
export const tracesIn = (directory: string): readonly string[] => [
  ...keptBy(directory, 'sandboxes').map((id) => `sandbox ${id}`),
  ...keptBy(directory, 'containers').map((id) => `container ${id}`),
  ...mountsBelow(directory).map((point) => `mount ${point}`),
  ...heldAddresses(directory).map((address) => `address ${address}`),
  ...processesOf(directory)
    .filter(({ isContained, command }) => isContained || command.includes('-shim'))
    .map(({ pid, command }) => `process ${pid}: ${command}`),
];

async function leftoversOf(directory: string): Promise<readonly string[]> {
  const untilMs = performance.now() + HANG_MS;
  for (;;) {
    const left = tracesIn(directory);
    if (left.length === 0 || performance.now() > untilMs) return left;
    await delay(LOOK_AGAIN_MS);
  }
}
