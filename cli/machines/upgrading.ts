// Upgrades zones: uploads the releases, and follows the rollout that each zone carries out itself.

import type {
  RolloutObject,
  ReleaseChunk,
  ReleaseUpload,
  UpgradeObject,
} from '../../actors/index.ts';
import { assertAdministrator } from '../client/access-review.ts';
import type { Client } from '../client/client.ts';
import { CommandFailure, refused } from '../shell/failure.ts';
import type { Terminal } from '../shell/terminal.ts';
import { upgradeOverSsh } from './upgrading-over-ssh.ts';
import { digestOf, releaseFinder, type Release } from './releases.ts';
import { apiSponsor } from './sponsor.ts';
import {
  checkFormatLevel,
  checkNoDowngrade,
  checkOtherZones,
  neededArchitectures,
} from './upgrade-needs.ts';
import { VERSION } from '../version.ts';
import { CURRENT_ROLLOUT } from '../client/api/machine-resources.ts';
import type { OperationContext, Session } from '../client/session.ts';
import { rolloutText, upgradeText } from './upgrade-text.ts';
import { throughOutage, waitFor } from '../client/waiting.ts';
import { warningLine } from '../shell/warnings.ts';

const CHUNK_BYTES = 2 << 20;
const DIAGNOSIS_TIMEOUT_MS = 15_000;
const UPLOAD_TIMEOUT_MS = 300_000;
const ROLLOUT_INTERVAL_MS = 1_000;

export interface UpgradeOptions {
  /** One for each architecture, all of one version. Without any, the zones get this program. */
  readonly releases: readonly Release[];
  /** The destination, with `{name}` or `{address}`. With it, all zones are upgraded over SSH. */
  readonly sshPattern: string | undefined;
  /** Gets the failure of a zone that has left peers out, after which the next zone continues. */
  readonly report: (failure: CommandFailure) => void;
}

interface ZoneClient {
  readonly zone: string;
  readonly client: Client;
}

const readUpgrade = (client: Client): Promise<UpgradeObject> => client.api.upgrades.get('self');

async function upload(client: Client, { compressed }: Release, blob: string): Promise<void> {
  const send = async (chunk: Omit<ReleaseChunk, 'blob'>): Promise<ReleaseUpload['status']> => {
    const spec = { blob, ...chunk };
    return (await client.api.releaseUploads.create({ spec }, { timeoutMs: UPLOAD_TIMEOUT_MS }))
      .status;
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

/** Prints each change of a peer's state until the rollout has ended. */
function followRollout({ client, terminal }: OperationContext, id: string): Promise<RolloutObject> {
  const printed = new Map<string, string>();
  const printChange = (subject: string, text: string): void => {
    if (printed.get(subject) !== text) terminal.err(`${subject}: ${text}\n`);
    printed.set(subject, text);
  };
  const read = async (): Promise<RolloutObject> => {
    const rollout = await client.api.upgradeRollouts.find(CURRENT_ROLLOUT);
    if (rollout === undefined) throw refused('The upgrade was cancelled.');
    const { state, message, peers } = rollout.status;
    if (rollout.status.id !== id)
      throw refused(`${rollout.status.by} has started another upgrade.`);
    for (const peer of peers) {
      // A peer that has just restarted does not know the others' reports yet.
      if (printed.get(peer.name) === 'done') continue;
      if (peer.state === 'installing' || peer.state === 'done') printChange(peer.name, peer.state);
      else if (peer.state === 'waiting' && peer.why !== undefined) printChange(peer.name, peer.why);
    }
    if (state !== 'stopped' && message !== undefined) printChange('waiting', message);
    return rollout;
  };
  return waitFor(client, terminal.interrupted, read, {
    until: ({ status }) => status.state !== 'running' && status.state !== 'queued',
    intervalMs: ROLLOUT_INTERVAL_MS,
    expectsRestarts: true,
  });
}

/** Safe to repeat. Resolves with the id of the upgrade. */
async function startRollout(
  { client, terminal }: OperationContext,
  releases: readonly Release[],
  after: { readonly zone: string; readonly id: string } | undefined,
): Promise<string> {
  const uploaded: object[] = [];
  for (const release of releases) {
    const { version, architecture, digest, compressed } = release;
    const blob = digestOf(compressed);
    terminal.err(`Uploading Skein ${version} for ${architecture}\n`);
    await upload(client, release, blob);
    uploaded.push({ architecture, digest, blob });
  }
  const spec = { version: releases[0]?.version, releases: uploaded, after };
  return (await client.api.upgradeRollouts.create({ spec })).status.id;
}

/** Each zone gets its plan now, and waits for the zone before it. */
async function upgradeByRollouts(
  zones: readonly ZoneClient[],
  terminal: Terminal,
  options: UpgradeOptions,
): Promise<void> {
  const { releases, report } = options;
  const started: (ZoneClient & { readonly id: string })[] = [];
  for (const { zone, client } of zones) {
    const previous = started.at(-1);
    const after = previous && { zone: previous.zone, id: previous.id };
    const start = (): Promise<string> => startRollout({ client, terminal }, releases, after);
    started.push({ zone, client, id: await throughOutage(client, terminal.interrupted, start) });
  }
  terminal.err(
    'The upgrade continues even if you end this command. `skein upgrade` shows its progress.\n',
  );
  for (const [at, { zone, client, id }] of started.entries()) {
    if (zones.length > 1) terminal.err(`Zone ${zone}\n`);
    const rollout = await followRollout({ client, terminal }, id);
    const text = rolloutText(rollout);
    if (rollout.status.state === 'stopped') {
      await Promise.allSettled(
        zones
          .slice(at + 1)
          .map((later) => later.client.api.upgradeRollouts.delete(CURRENT_ROLLOUT)),
      );
      if (rollout.status.needsUpload === true) {
        terminal.err('The machine that had the release has left, so it is sent to another one.\n');
        return upgradeByRollouts(zones.slice(at), terminal, options);
      }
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
      warningLine(
        'interruption',
        `pod traffic of ${[...names].toSorted().join(', ')} needs their peers, so requests can fail while each one restarts. \`skein doctor\` says how to avoid that.`,
      ),
    );
}

/** This program, for each architecture that the zones have. */
async function ownReleases(
  zones: readonly ZoneClient[],
  terminal: Terminal,
): Promise<readonly Release[]> {
  const architectures = new Set<string>();
  for (const { client } of zones) {
    const [peers, nodes] = await throughOutage(client, terminal.interrupted, () =>
      Promise.all([apiSponsor(client).members(), client.api.nodes.list()]),
    );
    checkNoDowngrade(VERSION, peers);
    for (const architecture of neededArchitectures(peers, nodes)) architectures.add(architecture);
  }
  return Promise.all([...architectures].toSorted().map(releaseFinder([], terminal)));
}

export async function applyUpgrade(
  session: Session,
  terminal: Terminal,
  options: UpgradeOptions,
): Promise<void> {
  const { sshPattern } = options;
  // No zone is changed unless all can be reached.
  const zones = (session.parts ?? [{ zone: '', client: session.client }]).map(
    ({ zone, client }): ZoneClient => {
      if (client instanceof CommandFailure) throw client;
      return { zone, client };
    },
  );
  for (const { zone, client } of zones) {
    // The upgrade of an earlier run may be restarting the peer.
    await throughOutage(client, terminal.interrupted, async () => {
      await assertAdministrator(
        client,
        `upgrade ${zones.length > 1 ? `zone ${zone}` : 'machines'}`,
      );
      await checkFormatLevel(client, zones.length > 1 ? `Zone ${zone}` : 'This zone');
    });
    await warnOfTunnels(client, terminal);
  }
  if (session.parts === undefined) await checkOtherZones(session, terminal);
  const releases =
    options.releases.length > 0 ? options.releases : await ownReleases(zones, terminal);
  if (sshPattern === undefined) return upgradeByRollouts(zones, terminal, { ...options, releases });
  for (const { zone, client } of zones) {
    if (zones.length > 1) terminal.err(`Zone ${zone}\n`);
    await upgradeOverSsh({ client, terminal }, releases, sshPattern);
    terminal.out(upgradeText(await readUpgrade(client)));
  }
}
