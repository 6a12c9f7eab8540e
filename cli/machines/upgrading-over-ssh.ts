// Upgrades a zone from machine to machine over SSH, for peers of releases that cannot upgrade themselves.

import { asFailure, CommandFailure, refused } from '../shell/failure.ts';
import { removeUpload, sendRelease } from './release-transfer.ts';
import { inspectAll, progressPrinter } from './machine-list.ts';
import type { Release } from './releases.ts';
import { apiSponsor } from './sponsor.ts';
import type { PeerObject } from '../../actors/index.ts';
import type { OperationContext } from '../client/session.ts';
import { waitFor } from '../client/waiting.ts';
import { withConnections } from './ssh.ts';

const RETURN_TIMEOUT_MS = 300_000;
const RETURN_INTERVAL_MS = 1_000;

function sshDestination(pattern: string, { metadata, status }: PeerObject): string {
  const { publicApi, api = '' } = status;
  const address = URL.canParse(publicApi ?? api)
    ? new URL(publicApi ?? api).hostname.replaceAll(/[[\]]/g, '')
    : '';
  return pattern.replaceAll('{name}', metadata.name).replaceAll('{address}', address);
}

const absenceText = (names: readonly string[]): string =>
  `${names.join(', ')} must be alive: start it, or run \`skein peers remove\`.`;

/** One machine at a time, and the leader last. All must be up, so that no restart costs the quorum. */
export async function upgradeOverSsh(
  { client, terminal }: OperationContext,
  releases: readonly Release[],
  pattern: string,
): Promise<void> {
  const { members } = apiSponsor(client);
  const absentPeers = async (): Promise<readonly string[]> =>
    (await members())
      .filter(({ status }) => status.state !== 'alive')
      .map(({ metadata }) => metadata.name);
  const absent = await absentPeers();
  if (absent.length > 0) throw refused(absenceText(absent));
  const peers = (await members()).toSorted(
    (a, b) => Number(a.status.role === 'leader') - Number(b.status.role === 'leader'),
  );
  await withConnections(terminal, async (connections) => {
    const machines = await inspectAll(
      peers.map((peer) => sshDestination(pattern, peer)),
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
      const peer = peers[at];
      if (machine.peer === undefined || machine.peer.peer !== peer?.spec.peerId)
        throw refused(
          `${destination} does not run the peer ${peer?.metadata.name} as a service. Nothing was changed.`,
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
      const progress = progressPrinter(machine, terminal);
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
      await waitFor(client, terminal.interrupted, absentPeers, {
        until: (names) => names.length === 0,
        timeoutMs: RETURN_TIMEOUT_MS,
        timeoutText: (names) => `Timed out: ${absenceText(names)}`,
        intervalMs: RETURN_INTERVAL_MS,
        expectsRestarts: true,
      });
      progress('done');
    }
  });
}
