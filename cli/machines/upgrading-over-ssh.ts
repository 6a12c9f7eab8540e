// Upgrades a zone from machine to machine over SSH, for peers of releases that cannot upgrade themselves.

import type { Client } from '../client/client.ts';
import { asFailure, CommandFailure, refused } from '../shell/failure.ts';
import type { Terminal } from '../shell/terminal.ts';
import { removeUpload, sendRelease } from './inspection.ts';
import { inspectAll, progressOf } from './machine-list.ts';
import { pollUntil } from './polling.ts';
import type { Release } from './releases.ts';
import { apiSponsor, peerIdOf } from './sponsor.ts';
import { openConnections } from './ssh.ts';
import type { PeerObject } from '../../actors/index.ts';

const RETURN_TIMEOUT_MS = 300_000;

function destinationOf(pattern: string, { metadata, status }: PeerObject): string {
  const { publicApi, api = '' } = status as { readonly publicApi?: string; readonly api?: string };
  const address = URL.canParse(publicApi ?? api)
    ? new URL(publicApi ?? api).hostname.replaceAll(/[[\]]/g, '')
    : '';
  return pattern.replaceAll('{name}', metadata?.name ?? '').replaceAll('{address}', address);
}

/** One machine at a time, and the leader last. All must be up, so that no restart costs the quorum. */
export async function upgradeOverSsh(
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
      try {
        await machine.remote.run(`${program} upgrade local ${program}`);
      } catch (error) {
        throw refused(
          `The upgrade has stopped. ${machine.remote.destination}: ${asFailure(error).message}`,
        );
      } finally {
        await removeUpload(machine);
      }
      await pollUntil(terminal, RETURN_TIMEOUT_MS, absent);
      progress('done');
    }
  } finally {
    await connections.close();
  }
}
