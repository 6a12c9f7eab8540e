// Federation with the commands of docs/tutorials/zones.md and no other flag. Runs one scenario in a sandbox, and fails by its exit code.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isInside, runInside } from '../../torture/sandbox.ts';
import {
  acceptOneConnection,
  joinPublic,
  layInternet,
  mapOneToOne,
  moveD,
  PUBLIC_ADDRESS,
  type Place,
} from '../nat/network.ts';
import { startNatPeer, type NatPeer } from '../nat/peers.ts';
import { must, until } from './steps.ts';

/** Starts the peer of a machine, or starts it again. */
type Start = (
  place: Place,
  flags?: readonly string[],
  token?: string,
  build?: string,
) => Promise<NatPeer>;

interface Zone {
  readonly metadata: { readonly name: string };
  readonly spec: { readonly addresses: readonly string[] };
  readonly status: {
    readonly state: string;
    readonly votes: boolean;
    readonly homeOf: readonly string[];
  };
}

async function zoneAt(peer: NatPeer, name: string): Promise<Zone> {
  const { items } = JSON.parse(await must(peer, 'zones', '-o', 'json')) as {
    readonly items: readonly Zone[];
  };
  return items.find(({ metadata }) => metadata.name === name)!;
}

const untilReachable = (peer: NatPeer, zone: string): Promise<void> =>
  until(
    `${peer.place} reaches zone ${zone}`,
    async () => (await zoneAt(peer, zone)).status.state !== 'silent',
  );

const untilPublished = (peer: NatPeer, zone: string, host: string): Promise<void> =>
  until(`${peer.place} knows zone ${zone} at ${host}`, async () =>
    (await zoneAt(peer, zone)).spec.addresses.includes(`${host}:7460`),
  );

const untilAllowed = (peer: NatPeer, ...words: readonly string[]): Promise<void> =>
  until(`skein ${words.join(' ')}`, async () => (await peer.skein(...words)).code === 0);

const tokenFor = async (peer: NatPeer, zone: string): Promise<string> =>
  (await must(peer, 'token', 'create', '--new-zone', zone)).trim();

const joining = (address: string): readonly string[] => [`--join=${address}`, '--token=-'];

/** Both zones are behind 1:1 NAT. Then each in turn gets another public address. */
async function nat(start: Start): Promise<void> {
  await mapOneToOne('a', '192.0.2.11', '10.1.0.2');
  await mapOneToOne('c', '192.0.2.12', '10.2.0.2');
  let paris = await start('a', ['--zone=paris']);
  assert.equal(paris.mesh, '10.1.0.2:7460');
  const token = await tokenFor(paris, 'office');
  let office = await start('c', joining('192.0.2.11'), token);
  assert.equal((await zoneAt(paris, 'office')).status.state, 'open');
  assert.equal((await zoneAt(office, 'paris')).status.state, 'open');
  await must(paris, 'spread', 'shop');
  await untilAllowed(paris, 'get', 'pods', '-n', 'shop', '--zone', 'office');
  await untilPublished(paris, 'office', '192.0.2.12');

  await Promise.all([paris.stop(), office.stop()]);
  await mapOneToOne('a', '192.0.2.21', '10.1.0.2');
  // With the same flags, a zone starts while the other is down.
  office = await start('c', joining('192.0.2.11'), token);
  paris = await start('a');
  await untilPublished(office, 'paris', '192.0.2.21');

  await office.stop();
  await mapOneToOne('c', '192.0.2.22', '10.2.0.2');
  await start('c');
  await untilPublished(paris, 'office', '192.0.2.22');
}

/** A running peer's own address changes. Then the home zone of a namespace is lost, and comes back. */
async function failover(start: Start): Promise<void> {
  let paris = await start('b', ['--zone=paris']);
  let aws = await start('d', joining(PUBLIC_ADDRESS.b), await tokenFor(paris, 'aws'));
  const office = await start('a', joining(PUBLIC_ADDRESS.b), await tokenFor(paris, 'office'));
  await must(paris, 'spread', 'shop');
  await untilAllowed(paris, 'get', 'pods', '-n', 'shop', '--zone', 'office');
  await untilAllowed(office, 'create', 'configmap', 'from-office', '-n', 'shop');

  await moveD('192.0.2.33');
  await untilPublished(office, 'aws', '192.0.2.33');
  // The kubeconfig in its data directory gets the new address at the next start.
  await aws.stop();
  aws = await start('d');
  await until('three zones vote', async () => {
    const zones = await Promise.all([zoneAt(aws, 'office'), zoneAt(office, 'aws')]);
    return zones.every(({ status }) => status.votes);
  });
  await untilAllowed(office, 'get', 'configmap', 'from-office', '-n', 'shop', '--zone', 'aws');

  await paris.stop();
  await until(
    'the home zone has changed',
    async () => (await zoneAt(aws, 'paris')).status.homeOf.length === 0,
  );
  paris = await start('b');
  await until(
    'paris knows that',
    async () => (await zoneAt(paris, 'paris')).status.homeOf.length === 0,
  );
  await untilAllowed(paris, 'create', 'configmap', 'after-failover', '-n', 'shop');
  await must(paris, 'spread', 'shop', '--prefer', 'even');
  await untilAllowed(paris, 'get', 'configmap', 'after-failover', '-n', 'shop', '--zone', 'all');
}

/** Release 0.5.0 federated two zones and spread a namespace. Both are upgraded, and only one is finished. */
async function upgrade(start: Start, released: string): Promise<void> {
  let paris = await start('b', ['--zone=paris'], '', released);
  let aws = await start('d', joining(PUBLIC_ADDRESS.b), await tokenFor(paris, 'aws'), released);
  await must(paris, 'spread', 'shop');
  await untilAllowed(paris, 'get', 'pods', '-n', 'shop', '--zone', 'aws');
  await Promise.all([paris, aws].map((peer) => peer.stop()));

  [paris, aws] = [await start('b'), await start('d')];
  await untilAllowed(paris, 'upgrade', 'finish');
  await untilAllowed(aws, 'create', 'configmap', 'later', '-n', 'shop');
  await untilAllowed(paris, 'get', 'configmap', 'later', '-n', 'shop', '--zone', 'aws');
}

/** The accepting zone runs release 0.5.0 behind NAT. Each zone spreads to the other, but not into a private namespace. */
async function mixed(start: Start, released: string): Promise<void> {
  await mapOneToOne('c', '192.0.2.12', '10.2.0.2');
  const paris = await start('c', ['--zone=paris'], '', released);
  const office = await start('a', joining('192.0.2.12'), await tokenFor(paris, 'office'));
  await untilReachable(paris, 'office');
  await must(office, 'create', 'namespace', 'private');
  await must(office, 'create', 'secret', 'generic', 'own', '-n', 'private');
  await must(paris, 'spread', 'private');
  await must(office, 'spread', 'shop');
  await untilAllowed(office, 'get', 'pods', '-n', 'shop', '--zone', 'paris');
  await must(paris, 'spread', 'blog');
  await untilAllowed(paris, 'get', 'pods', '-n', 'blog', '--zone', 'office');
  const read = await paris.skein('get', 'secret', 'own', '-n', 'private', '--zone', 'office');
  assert.match(read.err, /forbidden/i);
}

/** A firewall lets the request to join through, but no further connection. */
async function blocked(start: Start): Promise<void> {
  const paris = await start('b', ['--zone=paris']);
  const token = await tokenFor(paris, 'office');
  await acceptOneConnection();
  await assert.rejects(
    start('a', joining(PUBLIC_ADDRESS.b), token),
    /skein: zone paris accepted zone office, but no link.*run this command again/,
  );
  await joinPublic();
  await start('a', joining(PUBLIC_ADDRESS.b), token);
  assert.equal((await zoneAt(paris, 'office')).status.state, 'open');
}

/** A zone loses its data, and a new cluster takes its name by following the error's advice. */
async function reinstalled(start: Start): Promise<void> {
  const paris = await start('b', ['--zone=paris']);
  const joinAt = async (place: Place): Promise<NatPeer> =>
    start(place, joining(PUBLIC_ADDRESS.b), await tokenFor(paris, 'office'));
  await (await joinAt('a')).stop();
  await assert.rejects(joinAt('d'), /skein zones remove office/);
  await must(paris, 'zones', 'remove', 'office');
  await joinAt('d');
  await untilPublished(paris, 'office', PUBLIC_ADDRESS.d);
}

const scenarios = { nat, failover, upgrade, mixed, blocked, reinstalled };
export type Scenario = keyof typeof scenarios;

async function main(scenario: Scenario, released: string): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'skein-zones-'));
  const peers = new Map<Place, NatPeer>();
  const start: Start = async (place, flags = [], token = '', build) => {
    const peer = await startNatPeer(place, directory, flags, token, build);
    peers.set(place, peer);
    return peer;
  };
  try {
    await layInternet();
    await scenarios[scenario](start, released);
  } catch (error) {
    process.exitCode = 1;
    console.error(error);
    for (const { place, logFile } of peers.values()) {
      const lines = (await readFile(logFile, 'utf8')).split('\n');
      console.error(`--- the last of ${place}\n${lines.slice(-30).join('\n')}`);
    }
  } finally {
    await Promise.all([...peers.values()].map((peer) => peer.stop()));
    await rm(directory, { recursive: true, force: true });
  }
}

const [scenario, released = ''] = process.argv.slice(2);
if (isInside()) {
  await main(scenario as Scenario, released);
  process.exit();
} else {
  const child = runInside(fileURLToPath(import.meta.url), process.argv.slice(2));
  const [code] = (await once(child, 'exit')) as [number | null];
  process.exitCode = code ?? 1;
}
