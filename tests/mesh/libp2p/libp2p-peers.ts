// Real peers on loopback for tests: an authority, tokens, and meshes over libp2p in one process.

import { createMemoryAddressBook } from '../memory-address-book.ts';
import {
  askIdentity,
  authorityHash,
  createLibp2pTransport,
  createMesh,
  createPeerSigner,
  formatToken,
  generateIdentity,
  generateSigningKey,
  generateToken,
  issueCertificate,
  joinCluster,
  isJoinProven,
  parseToken,
  sha256,
  signEd25519,
  tokenKey,
  type AddressBook,
  type AuthorityKeys,
  type CountingMesh,
  type Identity,
  type JoinGrant,
  type JoinRequest,
  type Joined,
  type PeerId,
  type Token,
} from '../../../mesh/index.ts';
import type { Libp2pTransport } from '../../../mesh/libp2p/libp2p-transport.ts';
import {
  createActorSystem,
  createImmediateDispatcher,
  createSystemRandom,
  failed,
  ok,
  SkeinError,
  type ActorSystem,
  type Carried,
  type Clock,
  type Logger,
  type Result,
} from '../../../runtime/index.ts';
import { createOwnTime } from '../../own-time.ts';
import { HANG_MS } from '../../timeouts.ts';
import { until as poll } from '../../until.ts';
import { createRingLogger, type RingLogger } from '../../runtime/simulator/ring-logger.ts';

const DAY_MS = 86_400_000;
const LOOK_AGAIN_MS = 5;

/** Of peers that nobody gives another. */
export const clock = createOwnTime();
export const random = createSystemRandom();

/** What actors/zone/pki does over the log, in memory. */
export interface TestAuthority {
  readonly keys: AuthorityKeys;
  readonly cluster: string;
  readonly certify: (peer: PeerId, from?: number, to?: number) => Uint8Array;
  readonly newToken: (uses?: number) => string;
  readonly redeem: (request: JoinRequest) => Promise<Result<JoinGrant>>;
  readonly revoked: Set<PeerId>;
  /** Revokes a membership and notifies every peer, as the Raft log does. */
  readonly revoke: (peer: PeerId) => void;
  readonly onRevoked: (told: (peer: PeerId) => void) => () => void;
  readonly members: Map<PeerId, readonly string[]>;
}

export function createTestAuthority(cluster = 'test'): TestAuthority {
  const signing = generateSigningKey();
  const keys = { membershipKey: signing.publicKey, apiKey: new Uint8Array(0) };
  const tokens = new Map<string, { readonly token: Token; uses: number }>();
  const members = new Map<PeerId, readonly string[]>();
  const revoked = new Set<PeerId>();
  const listeners = new Set<(peer: PeerId) => void>();
  const certify: TestAuthority['certify'] = (
    peer,
    notBefore = Date.now() - 1000,
    notAfter = Date.now() + DAY_MS,
  ) =>
    issueCertificate(
      { v: 1, cluster, peer, zone: 'default', notBefore, notAfter, serial: '1' },
      (bytes) => signEd25519(signing.seed, bytes),
    );
  return {
    keys,
    cluster,
    certify,
    members,
    revoked,
    revoke: (peer) => {
      revoked.add(peer);
      for (const told of listeners) told(peer);
    },
    onRevoked: (told) => {
      listeners.add(told);
      return () => listeners.delete(told);
    },
    newToken: (uses = 100) => {
      const token = generateToken(authorityHash(keys, sha256));
      tokens.set(token.id, { token, uses });
      return formatToken(token);
    },
    redeem: (request) => {
      const known = tokens.get(request.tokenId);
      const isProven =
        known !== undefined && isJoinProven(tokenKey(known.token.secret).publicKey, request);
      if (known === undefined || !isProven || known.uses === 0) {
        return Promise.resolve(
          failed(new SkeinError('unauthorized', 'the token is wrong, spent or expired')),
        );
      }
      known.uses -= 1;
      const peers = [...members].map(([peer, addresses]) => ({ peer, addresses }));
      members.set(request.peer, request.addresses);
      return Promise.resolve(
        ok({
          cluster,
          zone: request.zone,
          membership: certify(request.peer),
          servingCertificate: '',
          apiAuthority: '',
          peers,
        }),
      );
    },
  };
}

export interface TestPeer {
  readonly identity: Identity;
  readonly transport: Libp2pTransport;
  readonly system: ActorSystem;
  readonly mesh: CountingMesh;
  readonly log: RingLogger;
  readonly book: AddressBook;
  readonly stop: () => Promise<void>;
}

export interface PeerOptions {
  readonly identity?: Identity;
  readonly certificate?: Uint8Array;
  readonly peers?: JoinGrant['peers'];
  readonly book?: AddressBook;
  readonly name?: string;
  readonly listen?: string;
  /** Empty: it only dials out. */
  readonly announce?: readonly string[];
  readonly clock?: Clock;
  /** Where a person said that a member is. */
  readonly joinAt?: string;
  readonly startedMs?: number;
  readonly selfElsewhere?: (addresses: readonly string[]) => void;
  readonly twin?: (startedMs: number) => void;
  /** The actor protocols that use another lane than `control`. */
  readonly protocols?: readonly Carried[];
}

/** Not yet started. */
export function createTestTransport(
  authority: TestAuthority,
  identity: Identity,
  options: Pick<
    PeerOptions,
    'certificate' | 'listen' | 'announce' | 'clock' | 'startedMs' | 'twin'
  >,
  log: Logger,
): Libp2pTransport {
  const certificate = options.certificate ?? authority.certify(identity.peer);
  return createLibp2pTransport({
    identity,
    listen: options.listen ?? '127.0.0.1:0',
    ...(options.announce === undefined ? {} : { announce: options.announce }),
    ...(options.startedMs === undefined ? {} : { startedMs: options.startedMs }),
    ...(options.twin === undefined ? {} : { twin: options.twin }),
    cluster: authority.cluster,
    authority: () => authority.keys,
    certificate: () => certificate,
    pass: () => authority.certify(identity.peer, Date.now(), Date.now() + DAY_MS),
    membership: {
      redeem: authority.redeem,
      redeemTie: () =>
        Promise.resolve(failed(new SkeinError('unsupported', 'no charter in these tests'))),
      standing: (peer) => (authority.revoked.has(peer) ? 'ended' : 'unknown'),
    },
    clock: options.clock ?? clock,
    random,
    log,
  });
}

export async function startPeer(
  authority: TestAuthority,
  options: PeerOptions = {},
): Promise<TestPeer> {
  const identity = options.identity ?? generateIdentity();
  const own = options.clock ?? clock;
  const log = createRingLogger(own, 1000);
  const transport = createTestTransport(authority, identity, options, log);
  const system = createActorSystem({
    peer: identity.peer,
    clock: own,
    random,
    log,
    dispatcher: createImmediateDispatcher(),
    onFailure: (path, error) => {
      throw new Error(`${path} failed`, { cause: error });
    },
  });
  const book = options.book ?? createMemoryAddressBook();
  const mesh = await createMesh({
    transport,
    signer: createPeerSigner(identity),
    system,
    clock: own,
    log,
    addressBook: book,
    peers: options.peers ?? [],
    selfElsewhere: options.selfElsewhere,
    ...(options.joinAt !== undefined && {
      findMember: () =>
        askIdentity({
          address: options.joinAt!,
          identity,
          authorityKey: authority.keys.membershipKey,
        }),
    }),
    facts: options.name === undefined ? {} : { name: options.name },
    protocols: options.protocols ?? [],
    isRevoked: (peer) => authority.revoked.has(peer),
    onRevoked: authority.onRevoked,
  });
  authority.members.set(identity.peer, transport.addresses());
  const stop = async (): Promise<void> => {
    await mesh.stop();
    await system.stop();
  };
  return { identity, transport, system, mesh, log, book, stop };
}

/** Joins through `via` and starts. */
export async function join(
  authority: TestAuthority,
  via: TestPeer,
  options: PeerOptions & { readonly token?: string } = {},
): Promise<Result<TestPeer>> {
  const identity = options.identity ?? generateIdentity();
  const joined = await ask(
    via.transport.addresses()[0]!,
    options.token ?? authority.newToken(),
    identity,
  );
  if (!joined.ok) return joined;
  const { grant, acceptor } = joined.value;
  return ok(
    await startPeer(authority, {
      ...options,
      identity,
      certificate: grant.membership,
      peers: [acceptor, ...grant.peers],
    }),
  );
}

export async function ask(
  address: string,
  tokenText: string,
  identity: Identity,
): Promise<Result<Joined>> {
  const token = parseToken(tokenText);
  if (!token.ok) return token;
  return await joinCluster({
    address,
    token: token.value,
    identity,
    name: 'joiner',
    zone: 'default',
    addresses: [],
    servingRequest: '',
    level: 1,
    wallMs: Date.now(),
  });
}

/** Polls until the condition holds, because links and datagram paths change without an event. */
export async function eventually(
  condition: () => boolean | Promise<boolean>,
  what: string,
): Promise<void> {
  await poll(what, condition, LOOK_AGAIN_MS);
}

/** Resolves once `condition` holds after some change of any of the meshes. */
export async function until(
  peers: readonly TestPeer[],
  condition: () => boolean,
  what: string,
): Promise<void> {
  if (condition()) return;
  await new Promise<void>((resolve, reject) => {
    const stops: (() => void)[] = [];
    const finish = (act: () => void): void => {
      timer.cancel();
      stops.forEach((stop) => stop());
      act();
    };
    const timer = clock.setTimer(HANG_MS, () =>
      finish(() => reject(new Error(`not within ${HANG_MS} ms: ${what}`))),
    );
    for (const peer of peers) {
      stops.push(
        peer.mesh.onMember(() => {
          if (condition()) finish(resolve);
        }),
      );
    }
  });
}

export const seesAll = (peers: readonly TestPeer[]): boolean =>
  peers.every((peer) =>
    peers.every((other) => peer.mesh.member(other.identity.peer)?.status === 'alive'),
  );
