// Starts a peer on a real machine: finds or makes its membership, opens its ports, composes it over real adapters.

import { bypassProxyFor, SkeinError, type Logger } from '../../../runtime/index.ts';
import type { ApiServer } from '../../api/http/https-server.ts';
import { createIssuer } from '../../zone/pki/certificate-issuer.ts';
import { decodePeer, peerKey } from '../../zone/pki/records.ts';
import { federateOnStart, otherZones } from './federating.ts';
import type { PeerOptions } from '../peer-options.ts';
import { startPeer, type Peer } from '../peer.ts';
import { keepCertificates } from './pki/certificate-upkeep.ts';
import { createHostAdmission } from './pki/joining.ts';
import { mayMakeTokens } from './pki/token-permission.ts';
import { warnOfOtherRanges } from './range-flags-check.ts';
import { safeModeReason } from '../crash-history.ts';
import { version } from '../version.ts';
import { watchForClone } from './clone-watch.ts';
import { publishAddresses } from './addresses/address-publishing.ts';
import { serveApi } from './host-api.ts';
import { podWorkDirectory, removeIfEmpty } from './host-machine.ts';
import type { HostOptions, HostedPeer } from './host-options.ts';
import type { StoreView } from '../../../consensus/index.ts';
import type { Mesh } from '../../../mesh/index.ts';
import { networkOf } from '../../objects/routing/zone-network.ts';
import { prepare, type Prepared } from './host-preparation.ts';
import { haltLeftPods } from '../../node/containers/found-pods.ts';
import type { PeerPorts } from '../peer-ports.ts';
import { memberPorts, type Member } from './member-ports.ts';
import { CLOSE_GRACE_MS, createPeerEnd, type PeerEnd } from './peer-end.ts';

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

/** As entries of NO_PROXY: the ranges of Services and pods, and the addresses of the machines. */
function clusterAddresses(
  records: Pick<StoreView, 'get'>,
  mesh: Pick<Mesh, 'members'>,
): readonly string[] {
  const { services, pods } = networkOf(records);
  const machines = mesh
    .members()
    .flatMap(({ status, facts }) => (status === 'left' ? [] : (facts.nodeAddress ?? [])));
  return [...services, ...pods, ...machines];
}

/** For a peer that is no longer a member. The pods and the proxy of its previous run would otherwise continue. */
async function stopLeftovers(
  { pods, services }: Pick<PeerPorts, 'pods' | 'services'>,
  log: Logger,
): Promise<void> {
  await haltLeftPods(pods.createDriver(undefined), log);
  const ended = await services.createProxy?.(() => '').end();
  if (ended?.ok === false)
    log.error('failed to stop the proxy; it may still be running', { why: ended.error.message });
}

async function run(prepared: Prepared): Promise<HostedPeer> {
  const { options, clock, crashRecord } = prepared;
  const { safeMode } = crashRecord;
  const end = createPeerEnd(prepared);
  const composed: { peer?: Peer } = {};
  const member = createMember(
    prepared,
    end,
    () => composed.peer,
    (peer) => ports.mesh.transport.isLinked(peer),
  );
  const { admission } = member;
  const ports = memberPorts(prepared, member);
  const stops = [ports.releaseAddress, () => admission.stop()];
  const release = (): void => stops.forEach((stop) => stop());
  if (safeMode !== undefined) {
    const retrySeconds = safeMode.retryAfterMs / 1_000;
    options.log.error('starting in safe mode', { why: safeModeReason(safeMode), retrySeconds });
  }
  const peer = await startPeer(peerOptions(prepared, member), ports).catch((error: unknown) => {
    release();
    throw error;
  });
  if (peer === undefined) {
    if (end.isOver()) await stopLeftovers(ports, options.log);
    release();
    throw (await end.ended) ?? new SkeinError('stopped', 'the peer was stopped while it started');
  }
  composed.peer = peer;
  stops.push(bypassProxyFor(() => clusterAddresses(peer.store.view, peer.mesh)));
  stops.push(...publishAddresses(prepared, peer));
  let server: ApiServer | undefined;
  try {
    server = await serveApi(prepared, admission, peer, ports.kubeletListener());
    // The rest of the start waits for a quorum, and a peer that is stopped during that wait must not count as crashed.
    crashRecord.ready();
    const whenRegistered = async (): Promise<void> => {
      const failure = await Promise.race([peer.registered.then(() => undefined), end.ended]);
      if (failure !== undefined) throw failure;
    };
    await keepCertificates({ prepared, admission, peer, server, whenRegistered, stops });
    await federateOnStart(prepared, peer);
  } catch (error) {
    await server?.close(CLOSE_GRACE_MS);
    await peer.stop({ endPods: end.isOver() });
    release();
    throw error;
  }
  if (safeMode !== undefined) {
    const over = new SkeinError('stopped', 'safe mode is over', { reason: 'safe-mode' });
    stops.push(clock.setTimer(safeMode.retryAfterMs, () => end.end(over)).cancel);
  }
  return hosted(prepared, peer, server, { ended: end.ended, release, mustEndPods: end.isOver });
}

function createMember(
  prepared: Prepared,
  end: PeerEnd,
  peer: Member['peer'],
  isLinked: (peer: string) => boolean,
): Member {
  const { options, clock, random } = prepared;
  const admission = createHostAdmission({
    ...prepared,
    log: options.log,
    issuer: createIssuer(clock, random, options.lifetimes),
    mayMakeTokens: async (proof, claims) => {
      const api = peer()?.gateway;
      return api !== undefined && mayMakeTokens(api, proof, claims);
    },
    isLinked,
    onEnded: (why) => {
      if (end.isLeaving()) return;
      options.log.error('this peer is no longer a member of the cluster', { why: why.message });
      void end.endMembership(why);
    },
  });
  // A clone runs the same pods, so a peer that exits because of a clone also stops its pods.
  const twin = watchForClone(
    prepared,
    (why) => void end.endMembership(why).then(() => admission.stop()),
  );
  return { admission, twin, end, peer };
}

function peerOptions(prepared: Prepared, { admission, twin, end }: Member): PeerOptions {
  const { options, credentials: kept, crashRecord } = prepared;
  const credentials = kept.current();
  return {
    ...options,
    name: credentials.name,
    zone: credentials.zone,
    version,
    taints: options.taints.map((taint) => ({ ...taint })),
    // A service's unit has all its flags, so there a missing flag was unset.
    hasAllFlags: options.isService === true,
    isFounder: credentials.founding !== undefined,
    isWitness: credentials.isWitness === true,
    hasControllers: options.hasControllers !== false,
    blocksMetadata: options.blocksMetadata,
    sparesForeignNodes: options.sparesForeignNodes ?? options.hasControllers === false,
    crashesBefore: crashRecord.crashesBefore,
    safeMode: crashRecord.safeMode,
    introductions: credentials.introductions,
    api: prepared.api,
    onParts: async (deps) => {
      const { view } = deps.store;
      const listed = view.get(peerKey(prepared.identity.peer));
      if (listed !== undefined) twin.checkAddresses(decodePeer(listed).addresses);
      await admission.begin(deps);
      warnOfOtherRanges(options, view);
    },
    signal: end.failing,
  };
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
    if (!endPods) await peer.prepareShutdown();
    await server.close(CLOSE_GRACE_MS);
    await peer.stop({ endPods });
    end.release();
    await removeIfEmpty(podWorkDirectory(prepared.identity.peer, prepared.paths.pods));
    await prepared.unlock();
  };
  const { credentials: kept, identity, meshAddress, api, paths } = prepared;
  const credentials = kept.current();
  return {
    name: credentials.name,
    zone: credentials.zone,
    peerId: identity.peer,
    meshAddress,
    api: api(),
    nodeAddress: peer.work?.addresses.nodeAddress(),
    tiedTo: otherZones(peer.store.view),
    kubeconfig: paths.kubeconfig,
    parts: peer,
    ended: end.ended,
    stop: () => (stopping ??= stop(end.mustEndPods())),
    stopPods: () => (stopping ??= stop(true)),
  };
}
