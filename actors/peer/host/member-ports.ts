// Completes the ports of a real machine with those that need the peer's membership: transport, tokens and signatures.

import { isFenced } from '../../../consensus/index.ts';
import { SkeinError } from '../../../runtime/index.ts';
import { openKubeletListener, type KubeletListener } from '../../api/http/kubelet-listener.ts';
import { KUBELET_PORT } from '../../objects/metrics/kubelet-api.ts';
import { presentAddress } from '../../objects/routing/own-addresses.ts';
import { peerOfUser } from '../../zone/pki/signing-rights.ts';
import { subjectOf } from '../../zone/pki/x509-authority.ts';
import { scheduledBackups } from '../backup/scheduled-backups.ts';
import { federationPorts, zoneCertificate } from './federating.ts';
import type { PeerPorts } from '../peer-ports.ts';
import type { Peer } from '../peer.ts';
import type { HostAdmission } from './pki/joining.ts';
import type { watchForClone } from './clone-watch.ts';
import { machinePorts } from './host-adapters.ts';
import { machineApi } from './host-api.ts';
import { claimAddress, hasKubelet } from './host-machine.ts';
import type { Prepared } from './host-preparation.ts';
import { blobReader } from '../../resources/backup/image-blobs.ts';
import { backupSource, resourcesOf } from './host-resources.ts';
import { createMemberTransport } from './host-transport.ts';
import type { PeerEnd } from './peer-end.ts';

export interface Member {
  readonly admission: HostAdmission;
  readonly twin: ReturnType<typeof watchForClone>;
  readonly end: PeerEnd;
  /** Undefined until the peer is composed. */
  readonly peer: () => Peer | undefined;
}

export interface MemberPorts extends PeerPorts {
  /** Releases the node's address and its kubelet port. */
  readonly releaseAddress: () => void;
  readonly kubeletListener: () => KubeletListener | undefined;
}

export function memberPorts(
  prepared: Prepared,
  { admission, twin, end, peer }: Member,
): MemberPorts {
  const { options, clock, credentials, crashRecord } = prepared;
  let releaseAddress: (() => void) | undefined;
  let kubelet: KubeletListener | undefined;
  const machine = machinePorts(prepared);
  const pass = (): Uint8Array | undefined => {
    const authority = admission.authority();
    return (
      authority && zoneCertificate(authority, credentials.current(), prepared.identity.peer, clock)
    );
  };
  const transport = createMemberTransport(prepared, admission, admission.onVerdict, pass, twin.met);
  return {
    releaseAddress: () => {
      releaseAddress?.();
      kubelet?.close();
    },
    kubeletListener: () => kubelet,
    ...machine,
    mesh: {
      ...machine.mesh,
      transport,
      guests: transport.guests,
      federation: federationPorts(prepared),
      revocations: admission,
      selfElsewhere: twin.checkAddresses,
    },
    zoneLog: { ...machine.zoneLog, beforeSetAside: twin.settled },
    services: {
      ...machine.services,
      openKubeletPort: async (address) => {
        const { kubeletPort: port = hasKubelet() ? 0 : KUBELET_PORT } = options;
        if (port === 'none') return undefined;
        const { own } = prepared;
        // The node address of a peer that runs only processes is on loopback.
        const host = (): string =>
          address() === own.current().internal ? presentAddress(own.current()) : address();
        kubelet = await openKubeletListener(host(), port, options.log);
        own.watch(() => kubelet?.moveTo(host()));
        return kubelet?.port;
      },
      claimAddress: async (address) => {
        // A peer holds only one node address. If it claims an address again, it has either lost the previous address to
        // another peer of the zone, or is claiming the same address.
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
      backups: (deps) => {
        const source = { ...backupSource(prepared, admission, deps), parts: deps };
        const own = { name: credentials.current().name, random: prepared.random };
        const work = (): Peer['work'] => peer()?.work;
        return scheduledBackups({
          ...source,
          ...own,
          work,
          readBlob: blobReader(deps, work, source.clock),
        });
      },
      ...machineApi(prepared),
      extras: (deps) =>
        resourcesOf(prepared, admission, deps, (leavesData) =>
          end.leave(deps, peer()!.gateway, leavesData),
        ),
    },
    restart: (why) => end.fail(new SkeinError('stopped', why, { reason: 'restart' })),
    onFailure: (path, error) => {
      options.log.error('an actor of this peer failed permanently', { path, why: error.message });
      // Safe mode would cure neither, and their messages have the remedy.
      const isRefusal =
        isFenced(error) || (error instanceof SkeinError && error.code === 'unsupported');
      if (!isRefusal) crashRecord.failed(`${path}: ${error.message}`);
      end.fail(isRefusal ? error : new Error(`${path}: ${error.message}`, { cause: error }));
      // The peer's start may be waiting for something that can no longer happen, so admission is stopped.
      admission.stop();
    },
  };
}
