// Starts a peer on a real machine: finds or makes its membership, opens its ports, composes it over real adapters.

import { isFenced } from '../../../consensus/index.ts';
import { failed, SkeinError } from '../../../runtime/index.ts';
import { ensureAdminKubeconfig } from '../../zone/pki/file-kubeconfig.ts';
import type { KubeconfigPlace } from '../../zone/pki/file-kubeconfig.ts';
import { parsePeer, peerKey, rightsOf } from '../../zone/pki/records.ts';
import { createIssuer } from '../../zone/pki/certificate-issuer.ts';
import { followRotation } from '../../zone/pki/rotation/rotation-follower.ts';
import { trustedApis } from '../../zone/pki/rotation/rotation.ts';
import { peerOfUser } from '../../zone/pki/signing-rights.ts';
import { subjectOf } from '../../zone/pki/x509-authority.ts';
import type { ApiServer } from '../../api/http/https-server.ts';
import { machineApi, serveApi, tlsOf } from './host-api.ts';
import { createHostAdmission } from '../pki/joining.ts';
import type { HostAdmission } from '../pki/joining.ts';
import { watchClock } from './clock-watch.ts';
import { claimAddress, podWorkDirectory, removeIfEmpty } from './host-machine.ts';
import { keepAdministrator, keepMembership, keepServing } from '../pki/renewal.ts';
import { followCharter, zoneHosts } from '../federation/api-adapters.ts';
import type { HostedPeer, HostOptions } from './host-options.ts';
import { evictThrough, leaveZone } from '../leaving.ts';
import { endLeftWork } from './leftover-cleanup.ts';
import { createMemberTransport } from './host-transport.ts';
import { startPeer } from '../peer.ts';
import type { Peer } from '../peer.ts';
import type { PeerParts } from '../peer-parts.ts';
import type { PeerPorts } from '../peer-ports.ts';
import { scheduledBackups } from '../backup/scheduled-backups.ts';
import { version } from '../version.ts';
import {
  federateOnStart,
  federationPorts,
  otherZones,
  zonePass,
} from '../federation/federating.ts';
import { prepare } from './host-preparation.ts';
import { warnOfOtherRanges } from '../routing/range-flags-check.ts';
import type { Prepared } from './host-preparation.ts';
import { mayMakeTokens } from '../pki/token-permission.ts';
import { watchForTwin } from './clone-watch.ts';
import { safeModeReason } from '../safe-mode/crash-history.ts';
import { backupSource, resourcesOf } from './host-resources.ts';
import { machinePorts } from './host-adapters.ts';

/** How long API requests in progress may still take when the peer stops. */
const CLOSE_GRACE_MS = 2_000;

/**
 * Starts a peer and resolves when it is Ready. Rejects with a SkeinError whose message is a sentence for the user:
 * unavailable (port, disk, nobody at ADDRESS), conflict (directory in use by another process, name taken),
 * unauthorized (token), corrupt, unsupported.
 */
export async function hostPeer(options: HostOptions): Promise<HostedPeer> {
  const prepared = await prepare(options);
  try {
    return await run(prepared);
  } catch (error) {
    // A SkeinError is a refusal with a remedy, which safe mode would not cure.
    if (!(error instanceof SkeinError)) prepared.crashRecord.failed(String(error));
    await prepared.unlock();
    throw error;
  }
}

async function run(prepared: Prepared): Promise<HostedPeer> {
  const { options, clock, random, kept, crashRecord } = prepared;
  const { safeMode } = crashRecord;
  const credentials = kept.current();
  let end: (error: Error | undefined) => void = () => undefined;
  const ended = new Promise<Error | undefined>((resolve) => (end = resolve));
  const failing = new AbortController();
  const membership: { isLeaving: boolean; isOver: boolean } = { isLeaving: false, isOver: false };
  /** Set once the peer is put together. */
  const composed: { peer?: Peer } = {};
  let releaseAddress: (() => void) | undefined;
  const stops: (() => void)[] = [];
  const release = (): void => {
    releaseAddress?.();
    admission.stop();
    stops.forEach((stop) => stop());
  };

  const admission = createHostAdmission({
    ...prepared,
    log: options.log,
    issuer: createIssuer(clock, random, options.lifetimes),
    mayMakeTokens: async (proof, claims) =>
      composed.peer !== undefined && mayMakeTokens(composed.peer.gateway, proof, claims),
    isLinked: (peer) => ports.mesh.transport.isLinked(peer),
    onEnded: (why) => {
      if (membership.isLeaving) return;
      membership.isOver = true;
      options.log.error('the membership of this peer is over', { why: why.message });
      const giveUp = (): void => {
        end(why);
        failing.abort();
      };
      kept
        .change((before) => ({ ...before, ended: why.message }))
        .catch((error: unknown) => options.log.warn('not noted', { why: String(error) }))
        .finally(giveUp);
    },
  });

  const twin = watchForTwin(prepared, (why) => {
    // The same pods run at the other one.
    membership.isOver = true;
    kept
      .change((before) => ({ ...before, ended: why.message }))
      .catch((error: unknown) => options.log.warn('not noted', { why: String(error) }))
      .finally(() => {
        end(why);
        failing.abort();
        admission.stop();
      });
  });

  const machine = machinePorts(prepared);
  const pass = (): Uint8Array | undefined => {
    const authority = admission.authority();
    return authority && zonePass(authority, kept.current(), prepared.identity.peer, clock);
  };
  const transport = createMemberTransport(prepared, admission, admission.heard, pass, twin.met);
  const ports: PeerPorts = {
    ...machine,
    mesh: {
      ...machine.mesh,
      transport,
      guests: transport.guests,
      federation: federationPorts(prepared),
      revocations: admission,
      selfElsewhere: twin.heard,
    },
    zoneLog: { ...machine.zoneLog, beforeSetAside: twin.settled },
    services: {
      ...machine.services,
      claimAddress: async (address) => {
        // A peer holds only one address. If it claims another, it either lost the previous one to another peer of the
        // zone, or claims it again.
        releaseAddress?.();
        releaseAddress = await claimAddress(address);
        return releaseAddress !== undefined;
      },
    },
    api: {
      hasEnded: ({ groups }) => admission.isRevoked(peerOfUser(groups) ?? ''),
      reviewToken: (token) => Promise.resolve(admission.userOf(token)),
      accountTokens: {
        sign: admission.signAccount,
        read: admission.accountOf,
        keys: admission.accountKeys,
        isAgeing: admission.isAgeing,
      },
      certificates: { subjectOf, signClient: admission.signClient },
      backups: (parts) => {
        const source = { ...backupSource(prepared, admission, parts), parts };
        const own = { name: credentials.name, random: prepared.random };
        return scheduledBackups({ ...source, ...own, work: () => composed.peer?.work });
      },
      ...machineApi(prepared),
      extras: (parts) => resourcesOf(prepared, admission, parts, () => leave(parts)),
    },
    onFailure: (path, error) => {
      options.log.error('a part of this peer failed for good', { path, why: error.message });
      if (!isFenced(error)) crashRecord.failed(`${path}: ${error.message}`);
      end(isFenced(error) ? error : new Error(`${path}: ${error.message}`, { cause: error }));
      failing.abort();
      // The start may wait for something that can never happen now.
      admission.stop();
    },
  };

  const leave = async (parts: PeerParts) => {
    if (safeMode !== undefined) {
      const sentence = `${credentials.name} is in safe mode and cannot stop its pods: use skein peers remove`;
      return failed(new SkeinError('unavailable', sentence));
    }
    membership.isLeaving = true;
    const left = await leaveZone(
      credentials.name,
      parts,
      evictThrough(peer!.gateway, credentials.name),
      clock,
    );
    membership.isLeaving = left.ok;
    if (!left.ok) return left;
    await kept.end();
    membership.isOver = true;
    // The answer to the request must be sent before the peer ends.
    clock.setTimer(CLOSE_GRACE_MS, () => end(undefined));
    return left;
  };

  if (safeMode !== undefined) {
    const retrySeconds = safeMode.retryAfterMs / 1_000;
    options.log.error('starting in safe mode', { why: safeModeReason(safeMode), retrySeconds });
  }
  const peer = await startPeer(
    {
      name: credentials.name,
      zone: credentials.zone,
      version,
      labels: options.labels,
      taints: options.taints.map((taint) => ({ ...taint })),
      price: options.price,
      isFounder: credentials.founding !== undefined,
      isWitness: credentials.isWitness === true,
      hasControllers: options.hasControllers !== false,
      crashesBefore: crashRecord.crashesBefore,
      safeMode,
      introductions: credentials.introductions,
      api: prepared.api,
      onParts: async (parts) => {
        const { view } = parts.store;
        const listed = view.get(peerKey(prepared.identity.peer));
        if (listed !== undefined) twin.heard(parsePeer(listed.value).addresses);
        await admission.begin(parts);
        warnOfOtherRanges(options, view);
      },
      signal: failing.signal,
    },
    ports,
  ).catch((error: unknown) => {
    release();
    throw error;
  });
  if (peer === undefined) {
    if (membership.isOver) await endLeftWork(ports, options.log);
    release();
    throw (await ended) ?? new SkeinError('stopped', 'the peer was stopped while it started');
  }
  composed.peer = peer;
  let server: ApiServer | undefined;
  try {
    const serving = await serveApi(prepared, admission, peer);
    server = serving;
    // What follows waits for a quorum, and a peer that is stopped meanwhile has not crashed.
    crashRecord.ready();
    const { store } = peer;
    const { cluster } = admission;
    const renewTls = (): void => serving.replaceCertificate(tlsOf(prepared, admission, peer));
    const renewal = {
      ...prepared,
      admission,
      cluster,
      log: options.log.child({ part: 'renewal' }),
    };
    const renewing = [
      keepMembership(renewal),
      keepServing(renewal, () => [...prepared.hosts, ...zoneHosts(store.view)], renewTls),
    ];
    stops.push(...renewing.map(({ stop }) => stop));
    const failure = await Promise.race([peer.registered.then(() => undefined), ended]);
    if (failure !== undefined) throw failure;
    await writeKubeconfig(prepared, admission);
    const administrator = keepAdministrator(
      renewal,
      () => kubeconfigPlace(prepared, admission),
      () => {
        const record = store.view.get(peerKey(prepared.identity.peer));
        return record === undefined ? 'node' : rightsOf(parsePeer(record.value));
      },
    );
    stops.push(administrator.stop);
    const hurryAll = async (): Promise<boolean> => {
      const hold = await Promise.all([...renewing, administrator].map(({ hurry }) => hurry()));
      return hold.every(Boolean);
    };
    const take = async (): Promise<boolean> => {
      renewTls();
      await writeKubeconfig(prepared, admission);
      return hurryAll();
    };
    stops.push(
      watchClock(clock, (byMs) => {
        options.log.warn('the clock of this machine was set', {
          seconds: Math.round(byMs / 1_000),
        });
        void hurryAll();
      }),
    );
    // Certificates that expired while this peer was off are renewed before it counts as ready.
    await hurryAll();
    stops.push(
      followRotation({ store, self: prepared.identity.peer, clock, take }),
      followCharter(store, () => {
        renewTls();
        void hurryAll();
      }),
    );
    await federateOnStart(prepared, peer);
  } catch (error) {
    await server?.close(CLOSE_GRACE_MS);
    await peer.stop({ endPods: membership.isOver });
    release();
    throw error;
  }
  if (safeMode !== undefined) {
    const over = new SkeinError('stopped', 'safe mode is over', { reason: 'safe-mode' });
    stops.push(clock.setTimer(safeMode.retryAfterMs, () => end(over)).cancel);
  }
  return hosted(prepared, peer, server, { ended, release, mustEndPods: () => membership.isOver });
}

async function writeKubeconfig(prepared: Prepared, admission: HostAdmission): Promise<void> {
  const written = await ensureAdminKubeconfig(kubeconfigPlace(prepared, admission), admission);
  if (!written.ok) throw written.error;
}

function kubeconfigPlace(
  { places, kept, api }: Prepared,
  admission: HostAdmission,
): KubeconfigPlace {
  const { cluster, name } = kept.current();
  const apiAuthority = trustedApis(admission.cluster());
  return { path: places.kubeconfig, cluster, name, server: api, apiAuthority };
}

function hosted(
  prepared: Prepared,
  peer: Peer,
  server: ApiServer,
  end: {
    readonly ended: Promise<Error | undefined>;
    readonly release: () => void;
    readonly mustEndPods: () => boolean;
  },
): HostedPeer {
  let stopping: Promise<void> | undefined;
  const stop = async (endPods: boolean): Promise<void> => {
    await server.close(CLOSE_GRACE_MS);
    await peer.stop({ endPods });
    end.release();
    await removeIfEmpty(podWorkDirectory(prepared.identity.peer, prepared.places.pods));
    await prepared.unlock();
  };
  const { kept, identity, meshAddress, api, places } = prepared;
  const credentials = kept.current();
  return {
    name: credentials.name,
    zone: credentials.zone,
    peerId: identity.peer,
    meshAddress,
    api,
    nodeAddress: peer.work?.place.nodeAddress,
    tiedTo: otherZones(peer.store.view),
    kubeconfig: places.kubeconfig,
    ended: end.ended,
    stop: () => (stopping ??= stop(end.mustEndPods())),
    stopPods: () => (stopping ??= stop(true)),
  };
}
