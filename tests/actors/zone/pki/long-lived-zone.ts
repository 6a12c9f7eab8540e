// Peers that live for months of virtual time: real certificates, renewal and meshes over one list of members in memory.

import { createMemoryAddressBook } from '../../../mesh/memory-address-book.ts';
import { joiningProtocol } from '../../../../actors/zone/pki/joining-protocol.ts';
import { createJoiningService } from '../../../../actors/zone/pki/joining.ts';
import { joiningActor } from '../../../../actors/zone/pki/joining-actor.ts';
import { createSigner } from '../../../../actors/zone/pki/signer.ts';
import type { Authority } from '../../../../actors/zone/pki/certificate-authority.ts';
import { holdAuthority } from '../../../../actors/zone/pki/authority-holders.ts';
import { createIssuer } from '../../../../actors/zone/pki/certificate-issuer.ts';
import { clusterKey, peerKey } from '../../../../actors/zone/pki/records.ts';
import { keepRenewed } from '../../../../actors/zone/pki/certificate-renewal.ts';
import type { Store } from '../../../../consensus/index.ts';
import {
  createMesh,
  generateSealingKey,
  generateSigningKey,
  isJoinProven,
  isFederationProven,
  readCertificate,
  verifyEd25519,
  type CountingMesh,
  type MeshTiming,
  type PeerId,
  type MembershipState,
  type Transport,
} from '../../../../mesh/index.ts';
import { verifyMember } from '../../../../mesh/identity/member-verification.ts';
import { LAN } from '../../../../mesh/timing.ts';
import { createActorSystem, ok } from '../../../../runtime/index.ts';
import { createSimulatedNetwork } from '../../../simulation/simulated-network.ts';
import type { SimulatedNetwork } from '../../../simulation/simulated-network.ts';
import { createSimulatedSigner } from '../../../simulation/simulated-signer.ts';
import { createMemoryStore, type MemoryStore } from '../../objects/memory-store.ts';
import { createRingLogger, type RingLogger } from '../../../runtime/simulator/ring-logger.ts';
import { createSimulation, type Simulation } from '../../../runtime/simulator/simulation.ts';
import type { SimulatedPeer } from '../../../runtime/simulator/simulated-peer.ts';

export const DAY_MS = 86_400_000;
export const HOUR_MS = 3_600_000;

/** As slow as months allow: a probe every two hours. */
const slow = Object.fromEntries(
  Object.entries(LAN).map(([key, value]: [string, number]) => [
    key,
    key.endsWith('Ms') ? value * 14_400 : value,
  ]),
) as unknown as MeshTiming;

export interface LongLivedPeer {
  readonly name: PeerId;
  readonly host: SimulatedPeer;
  readonly transport: Transport;
  readonly mesh: CountingMesh;
  readonly log: RingLogger;
  /** Begins to renew; returns how to stop. */
  readonly renew: () => () => void;
  certificate: Uint8Array;
  renewals: number;
}

export interface LongLivedZone {
  readonly simulation: Simulation;
  readonly network: SimulatedNetwork;
  readonly memory: MemoryStore;
  readonly peers: readonly LongLivedPeer[];
  readonly areAllLinked: () => boolean;
}

const cluster = 'skein-test';

export interface LongLivedOptions {
  /** Voters; whoever else there is learns. */
  readonly voters: readonly PeerId[];
  readonly learners: readonly PeerId[];
  /** All peers start so long after their certificates were signed. */
  readonly offForMs?: number;
  /** The membership status that each peer's list gives for any other. */
  readonly standing: (store: Store, peer: PeerId, certifiedAtMs: number) => MembershipState;
}

export async function createLongLivedZone(options: LongLivedOptions): Promise<LongLivedZone> {
  const names = [...options.voters, ...options.learners];
  const simulation = createSimulation('thirteen months');
  const memory = createMemoryStore();
  const signing = generateSigningKey();
  const authority: Authority = {
    membershipSeed: signing.seed,
    api: { certificate: 'certificate', key: 'key' },
  };
  const peers: LongLivedPeer[] = [];
  const verify = remembered(verifyEd25519);
  const lets = (host: LongLivedPeer, guest: LongLivedPeer): boolean =>
    verifyMember(
      guest.certificate,
      {
        peer: guest.name,
        cluster,
        authorityKey: signing.publicKey,
        wallMs: host.host.clock.wallMs(),
        standing: (peer, certifiedAtMs) => options.standing(memory, peer, certifiedAtMs),
      },
      verify,
    ).ok;
  const network = createSimulatedNetwork(simulation, (one, other) => {
    const [first, second] = [one, other].map((name) => peers.find((peer) => peer.name === name));
    return (
      first !== undefined && second !== undefined && lets(first, second) && lets(second, first)
    );
  });
  const [leader] = options.voters;
  memory.setStatus({
    leader: leader!,
    voters: options.voters,
    learners: options.learners,
  });
  const put = (key: string, value: unknown) =>
    memory.apply({ compare: [], success: [{ type: 'put', key, value: JSON.stringify(value) }] });
  put(clusterKey, { name: cluster, membershipKey: '', apiAuthority: '' });
  const sealing = new Map(names.map((name) => [name, generateSealingKey()]));
  for (const name of names) {
    const sealingKey = Buffer.from(sealing.get(name)!.publicKey).toString('base64');
    put(peerKey(name), {
      peer: name,
      name,
      zone: 'test',
      addresses: [],
      sealingKey,
      admittedAtMs: 0,
    });
  }

  const world = simulation.peer('world');
  const first = createIssuer(world.clock, world.random);
  const certificates = new Map(
    names.map((peer) => [
      peer,
      first.membership(authority, { cluster, peer, zone: 'test', notBeforeMs: 0 }),
    ]),
  );
  await simulation.run({ untilMs: options.offForMs ?? 0 });
  for (const name of names) {
    const host = simulation.peer(name);
    const { clock, random } = host;
    const log = createRingLogger(clock, 500);
    const store: Store = {
      ...memory,
      status: () => ({ ...memory.status(), role: name === leader ? 'leader' : 'follower' }),
    };
    const system = createActorSystem({
      peer: name,
      clock,
      random,
      log,
      dispatcher: host.dispatcher,
      onFailure: (path, error) => {
        throw new Error(`${name}: ${path}`, { cause: error });
      },
    });
    const transport = network.transport(name, host);
    const mesh = await createMesh({
      transport,
      signer: createSimulatedSigner(name),
      system,
      clock,
      log,
      addressBook: createMemoryAddressBook(),
      peers: names.map((peer) => ({ peer, addresses: [`${peer}.test:7460`] })),
      facts: { name },
      timing: slow,
    });
    const keeping = holdAuthority({
      store,
      self: name,
      sealingKey: sealing.get(name)!,
      log,
      clock,
      ...(name === leader && { founded: authority }),
    });
    const issuer = createIssuer(clock, random);
    const signer = createSigner({
      self: name,
      store,
      objects: { get: () => undefined, list: () => [] },
      issuer,
      authority: keeping.current,
      mayMakeTokens: () => Promise.resolve(false),
    });
    const admission = createJoiningService({
      store,
      system,
      clock,
      checkProof: isJoinProven,
      checkFederationProof: isFederationProven,
      issuer,
      signer,
      authority: keeping.current,
      holders: () => options.voters.filter((peer) => peer !== name),
    });
    system.spawn(joiningProtocol.path, joiningActor, { admission, signer });
    const peer: LongLivedPeer = {
      name,
      host,
      transport,
      mesh,
      log,
      certificate: certificates.get(name)!,
      renewals: 0,
      renew: () =>
        keepRenewed(
          {
            what: 'membership',
            period: () => {
              const read = readCertificate(peer.certificate, signing.publicKey, verify);
              if (!read.ok) throw read.error;
              return { notBeforeMs: read.value.notBefore, notAfterMs: read.value.notAfter };
            },
            renew: async () => {
              const renewed = await admission.renew({ peer: name });
              if (!renewed.ok) return renewed;
              peer.certificate = renewed.value.membership;
              peer.renewals += 1;
              return ok(undefined);
            },
          },
          { clock, random, log },
        ).stop,
    };
    peers.push(peer);
  }

  return {
    simulation,
    network,
    memory,
    peers,
    areAllLinked: () =>
      peers.every(({ transport, name }) =>
        names.every((other) => other === name || transport.isLinked(other)),
      ),
  };
}

/** Caches signature checks, because months of dials repeat them a million times. */
function remembered(verify: typeof verifyEd25519): typeof verifyEd25519 {
  const known = new Map<string, boolean>();
  return (publicKey, bytes, signature) => {
    const key = [publicKey, bytes, signature]
      .map((each) => Buffer.from(each).toString('base64'))
      .join();
    const before = known.get(key);
    if (before !== undefined) return before;
    const isValid = verify(publicKey, bytes, signature);
    known.set(key, isValid);
    return isValid;
  };
}
