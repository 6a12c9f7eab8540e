// Upgrades zones: uploads the releases and follows the zone's own rollout, or goes from machine to machine over SSH.

import type { RolloutObject } from '../../actors/index.ts';
import type { Client } from '../client/client.ts';
import type { PeerObject } from '../commands/peers.ts';
import {
  ROLLOUT_PATH,
  ROLLOUTS_PATH,
  rolloutText,
  UPGRADES_PATH,
  upgradeText,
  type Upgrade,
} from '../commands/upgrade.ts';
import type { Invocation } from '../shell/command.ts';
import { asFailure, CommandFailure, isNotFound, refused } from '../shell/failure.ts';
import type { Terminal } from '../shell/terminal.ts';
import { removeUpload, sendRelease } from './inspection.ts';
import { inspectAll, progressOf } from './machine-list.ts';
import { pollUntil } from './polling.ts';
import { digestOf, readArchives, type Release } from './releases.ts';
import { apiSponsor, peerIdOf } from './sponsor.ts';
import { openConnections } from './ssh.ts';

const CHUNK_BYTES = 2 << 20;
/** From this format level on, peers upgrade themselves. */
const MAINTENANCE_LEVEL = 4;
const RETURN_TIMEOUT_MS = 300_000;

async function upload(client: Client, { compressed }: Release, blob: string): Promise<void> {
  const send = async (
    spec: object,
  ): Promise<{ readonly isComplete: boolean; readonly receivedBytes: number }> => {
    const body = { apiVersion: 'skein.dev/v1', kind: 'ReleaseUpload', spec: { blob, ...spec } };
    return (
      await client.json<{ readonly status: Awaited<ReturnType<typeof send>> }>({
        method: 'POST',
        path: '/apis/skein.dev/v1/releaseuploads',
        body,
        timeoutMs: 300_000,
      })
    ).status;
  };
  for (let status = await send({}); !status.isComplete;) {
    const offset = status.receivedBytes;
    const end = offset + CHUNK_BYTES;
    status = await send({
      offset,
      data: compressed.toString('base64', offset, end),
      isLast: end >= compressed.length,
    });
  }
}

async function followRollout(
  client: Client,
  id: string,
  terminal: Terminal,
): Promise<RolloutObject> {
  const said = new Map<string, string>();
  const say = (about: string, text: string): void => {
    if (said.get(about) !== text) terminal.err(`${about}: ${text}\n`);
    said.set(about, text);
  };
  let rollout!: RolloutObject;
  await pollUntil(terminal, Infinity, async () => {
    rollout = await client
      .json<RolloutObject>({ path: ROLLOUT_PATH })
      .catch((error: unknown) =>
        Promise.reject(
          isNotFound(error) ? refused('The upgrade was cancelled.') : (error as Error),
        ),
      );
    const { state, message, peers } = rollout.status;
    if (rollout.status.id !== id)
      throw refused(`${rollout.status.by} has started another upgrade.`);
    for (const peer of peers) {
      // A peer that has just restarted does not know the others' reports yet.
      if (said.get(peer.name) === 'done') continue;
      if (peer.state === 'installing' || peer.state === 'done') say(peer.name, peer.state);
      else if (peer.state === 'waiting' && peer.why !== undefined) say(peer.name, peer.why);
    }
    if (state === 'running' && message !== undefined) say('waiting', message);
    return state === 'running' ? 'the upgrade' : undefined;
  });
  return rollout;
}

async function upgradeByZone(
  client: Client,
  releases: readonly Release[],
  terminal: Terminal,
): Promise<void> {
  const spec = {
    version: releases[0]!.version,
    releases: releases.map(({ architecture, digest, compressed }) => ({
      architecture,
      digest,
      blob: digestOf(compressed),
    })),
  };
  for (const [at, release] of releases.entries()) {
    terminal.err(`Uploading Skein ${release.version} for ${release.architecture}\n`);
    await upload(client, release, spec.releases[at]!.blob);
  }
  const body = { apiVersion: 'skein.dev/v1', kind: 'UpgradeRollout', spec };
  const { status } = await client.json<RolloutObject>({
    method: 'POST',
    path: ROLLOUTS_PATH,
    body,
  });
  terminal.err(
    'The zone continues even if you end this command. `skein upgrade` shows its progress.\n',
  );
  const rollout = await followRollout(client, status.id, terminal);
  const isIncomplete =
    rollout.status.state === 'stopped' ||
    rollout.status.peers.some(({ state }) => state === 'skipped');
  if (isIncomplete) throw refused(rolloutText(rollout).trimEnd());
  terminal.out(rolloutText(rollout));
}

function destinationOf(pattern: string, { metadata, status }: PeerObject): string {
  const { publicApi, api = '' } = status as { readonly publicApi?: string; readonly api?: string };
  const address = URL.canParse(publicApi ?? api)
    ? new URL(publicApi ?? api).hostname.replaceAll(/[[\]]/g, '')
    : '';
  return pattern.replaceAll('{name}', metadata?.name ?? '').replaceAll('{address}', address);
}

/** One machine at a time, and the leader last. All must be up, so that no restart costs the quorum. */
async function upgradeOverSsh(
  client: Client,
  releases: readonly Release[],
  pattern: string,
  terminal: Terminal,
): Promise<void> {
  const { members } = apiSponsor(client);
  const absent = async (): Promise<string | undefined> => {
    const names = (await members())
      .filter(({ status }) => status?.state !== 'alive')
      .map(({ metadata }) => metadata?.name);
    return names.length === 0
      ? undefined
      : `${names.join(', ')} must be alive: start it, or run \`skein peers remove\`.`;
  };
  const obstacle = await absent();
  if (obstacle !== undefined) throw refused(obstacle);
  const peers = (await members()).toSorted(
    (a, b) => Number(a.status?.role === 'leader') - Number(b.status?.role === 'leader'),
  );
  const connections = openConnections(terminal);
  try {
    const machines = await inspectAll(
      peers.map((peer) => destinationOf(pattern, peer)),
      connections,
      terminal,
    ).catch((error: unknown) => {
      const { exitCode, message } = asFailure(error);
      throw new CommandFailure(
        exitCode,
        `${message}\nThese peers are upgraded over SSH. Choose the destination with a flag such as --ssh 'admin@{name}'.`,
      );
    });
    const steps = machines.map((machine, at) => {
      const release = releases.find(({ architecture }) => architecture === machine.architecture);
      const { destination } = machine.remote;
      if (machine.peer?.peer !== peerIdOf(peers[at]!))
        throw refused(
          `${destination} does not run the peer ${peers[at]!.metadata?.name} as a service. Nothing was changed.`,
        );
      if (release === undefined)
        throw refused(
          `${destination} needs the archive for ${machine.architecture}. Nothing was changed.`,
        );
      return { machine, release };
    });
    for (const { machine, release } of steps.filter(
      (step) => step.machine.digest !== step.release.digest,
    )) {
      const progress = progressOf(machine, terminal);
      const program = await sendRelease(machine, release, progress);
      progress('installing');
      await machine.remote
        .run(`${program} upgrade local ${program}`)
        .catch((error: unknown) =>
          Promise.reject(
            refused(
              `The upgrade has stopped. ${machine.remote.destination}: ${asFailure(error).message}`,
            ),
          ),
        )
        .finally(() => removeUpload(machine));
      await pollUntil(terminal, RETURN_TIMEOUT_MS, absent);
      progress('done');
    }
  } finally {
    await connections.close();
  }
}

async function upgradeZone(
  { args, terminal }: Invocation,
  client: Client,
  releases: readonly Release[],
): Promise<void> {
  const read = (): Promise<Upgrade> => client.json<Upgrade>({ path: `${UPGRADES_PATH}/self` });
  const level = await read().then(
    ({ status }) => status.level,
    (error: unknown) => (isNotFound(error) ? 1 : Promise.reject(error as Error)),
  );
  const pattern = args.text('ssh') ?? (level < MAINTENANCE_LEVEL ? 'root@{address}' : undefined);
  await (pattern === undefined
    ? upgradeByZone(client, releases, terminal)
    : upgradeOverSsh(client, releases, pattern, terminal));
  terminal.out(upgradeText(await read()));
}

export async function applyUpgrade(invocation: Invocation): Promise<void> {
  const { args, terminal, session } = invocation;
  const releases = await readArchives(args.positionals, terminal);
  const { client, parts } = await session();
  if (parts === undefined) return upgradeZone(invocation, client, releases);
  // No zone is changed unless all can be reached.
  const zones = parts.map(({ zone, client: its }) => {
    if (its instanceof CommandFailure) throw its;
    return { zone, its };
  });
  for (const { zone, its } of zones) {
    terminal.err(`Zone ${zone}\n`);
    await upgradeZone(invocation, its, releases);
  }
}
