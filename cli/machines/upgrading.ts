// Upgrades zones: uploads the releases, and follows the rollout that each zone carries out itself.

import type { RolloutObject } from '../../actors/index.ts';
import { assertAdministrator } from '../client/access-review.ts';
import type { Client } from '../client/client.ts';
import {
  ROLLOUT_PATH,
  ROLLOUTS_PATH,
  rolloutText,
  UPGRADES_PATH,
  upgradeText,
  type Upgrade,
} from './commands/upgrade.ts';
import type { Invocation } from '../shell/command.ts';
import { CommandFailure, isNotFound, refused } from '../shell/failure.ts';
import type { Terminal } from '../shell/terminal.ts';
import { upgradeOverSsh } from './upgrading-over-ssh.ts';
import { pollUntil } from './polling.ts';
import { digestOf, readArchives, type Release } from './releases.ts';

const CHUNK_BYTES = 2 << 20;
/** From this format level on, peers upgrade themselves. */
const MAINTENANCE_LEVEL = 4;
const DIAGNOSIS_TIMEOUT_MS = 15_000;

interface ZoneClient {
  readonly zone: string;
  readonly client: Client;
}

const readUpgrade = (client: Client): Promise<Upgrade> =>
  client.json({ path: `${UPGRADES_PATH}/self` });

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
    if (state !== 'stopped' && message !== undefined) say('waiting', message);
    return state === 'running' || state === 'queued' ? 'the upgrade' : undefined;
  });
  return rollout;
}

/** Resolves with the id of the upgrade. */
async function startRollout(
  client: Client,
  releases: readonly Release[],
  after: { readonly zone: string; readonly id: string } | undefined,
  terminal: Terminal,
): Promise<string> {
  const spec = {
    version: releases[0]!.version,
    releases: releases.map(({ architecture, digest, compressed }) => ({
      architecture,
      digest,
      blob: digestOf(compressed),
    })),
    after,
  };
  for (const [at, release] of releases.entries()) {
    terminal.err(`Uploading Skein ${release.version} for ${release.architecture}\n`);
    await upload(client, release, spec.releases[at]!.blob);
  }
  const body = { apiVersion: 'skein.dev/v1', kind: 'UpgradeRollout', spec };
  return (await client.json<RolloutObject>({ method: 'POST', path: ROLLOUTS_PATH, body })).status
    .id;
}

/** Each zone gets its plan now, and waits for the zone before it. */
async function upgradeByRollouts(
  zones: readonly ZoneClient[],
  releases: readonly Release[],
  { terminal, report }: Invocation,
): Promise<void> {
  const started: { readonly zone: string; readonly id: string }[] = [];
  for (const { zone, client } of zones)
    started.push({ zone, id: await startRollout(client, releases, started.at(-1), terminal) });
  terminal.err(
    'The upgrade continues even if you end this command. `skein upgrade` shows its progress.\n',
  );
  for (const [at, { zone, client }] of zones.entries()) {
    if (zones.length > 1) terminal.err(`Zone ${zone}\n`);
    const rollout = await followRollout(client, started[at]!.id, terminal);
    const text = rolloutText(rollout);
    if (rollout.status.state === 'stopped') {
      const later = zones.slice(at + 1);
      await Promise.allSettled(
        later.map((one) => one.client.json({ method: 'DELETE', path: ROLLOUT_PATH })),
      );
      throw refused(text.trimEnd());
    }
    terminal.out(upgradeText(await readUpgrade(client)));
    if (rollout.status.peers.some(({ state }) => state === 'skipped'))
      report(refused(text.trimEnd()));
    else terminal.out(text);
  }
}

/** A doctor that cannot be asked must not prevent the upgrade that repairs it. */
async function warnOfTunnels(client: Client, terminal: Terminal): Promise<void> {
  const diagnosis = await client.api.diagnoses
    .get('self', { timeoutMs: DIAGNOSIS_TIMEOUT_MS })
    .catch(() => undefined);
  const names = new Set(
    diagnosis?.status.findings
      .filter(({ check }) => check === 'pod ways')
      .flatMap(({ peers }) => peers),
  );
  if (names.size > 0)
    terminal.err(
      `Warning: pod traffic of ${[...names].toSorted().join(', ')} needs their peers, so requests can fail while each one restarts. \`skein doctor\` says how to avoid that.\n`,
    );
}

const upgradesItself = (client: Client): Promise<boolean> =>
  readUpgrade(client).then(
    ({ status }) => status.level >= MAINTENANCE_LEVEL,
    (error: unknown) => !isNotFound(error) && Promise.reject(error as Error),
  );

export async function applyUpgrade(invocation: Invocation): Promise<void> {
  const { args, terminal, session } = invocation;
  const releases = await readArchives(args.positionals, terminal);
  const opened = await session();
  // No zone is changed unless all can be reached.
  const zones = (opened.parts ?? [{ zone: '', client: opened.client }]).map(
    ({ zone, client }): ZoneClient => {
      if (client instanceof CommandFailure) throw client;
      return { zone, client };
    },
  );
  const byRollout: ZoneClient[] = [];
  for (const one of zones) {
    await assertAdministrator(
      one.client,
      `upgrade ${zones.length > 1 ? `zone ${one.zone}` : 'machines'}`,
    );
    await warnOfTunnels(one.client, terminal);
    if (args.text('ssh') === undefined && (await upgradesItself(one.client))) byRollout.push(one);
  }
  for (const { zone, client } of zones.filter((one) => !byRollout.includes(one))) {
    if (zones.length > 1) terminal.err(`Zone ${zone}\n`);
    await upgradeOverSsh(client, releases, args.text('ssh') ?? 'root@{address}', terminal);
    terminal.out(upgradeText(await readUpgrade(client)));
  }
  if (byRollout.length > 0) await upgradeByRollouts(byRollout, releases, invocation);
}
