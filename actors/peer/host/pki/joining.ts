// Joining and certificates on a real machine. Created before the Raft log, since the transport needs it; active once
// the log is open.

import { joiningProtocol } from '../../../zone/pki/joining-protocol.ts';
import {
  isJoinProven,
  isFederationProven,
  readCertificate,
  verifyEd25519,
  type Identity,
  type MembershipAuthority,
  type MemberVerdict,
  type PeerId,
} from '../../../../mesh/index.ts';
import { failed, SkeinError, spawnLoop, wait } from '../../../../runtime/index.ts';
import type { Clock, Logger, Random, Result } from '../../../../runtime/index.ts';
import { readAccountToken } from '../../../zone/pki/account-token.ts';
import { joiningActor } from '../../../zone/pki/joining-actor.ts';
import type { Authority } from '../../../zone/pki/certificate-authority.ts';
import { createJoiningService, type JoiningService } from '../../../zone/pki/joining.ts';
import type { AuthorityHolder } from '../../../zone/pki/authority-holders.ts';
import { holdersOf, holdAuthority } from '../../../zone/pki/authority-holders.ts';
import { readBearerToken } from '../../../zone/pki/bearer-token.ts';
import { watchEndedMembers, type EndedMembers } from '../../../zone/pki/ended-members.ts';
import type { StoredCredentials } from '../../../zone/pki/file-credentials.ts';
import { foundingAuthority, writeFounding } from '../../../zone/pki/bootstrap.ts';
import { membershipEnding } from '../../../zone/pki/membership-ending.ts';
import { createAuthority, prolongAuthority } from '../../../zone/pki/new-authority.ts';
import type { Issuer } from '../../../zone/pki/certificate-issuer.ts';
import { createJoinToken, listJoinTokens, revokeJoinToken } from '../../../zone/pki/join-tokens.ts';
import type { NewToken, TokenSummary, TokenRequest } from '../../../zone/pki/join-tokens.ts';
import { removePeer } from '../../../zone/pki/peer-removal.ts';
import {
  clusterRecord,
  type PeerRecord,
  type PublicAuthority,
  type RotationAction,
} from '../../../zone/pki/records.ts';
import { rotationLeader } from '../../../zone/pki/rotation/rotation-leader.ts';
import { keysOf, signersOf } from '../../../zone/pki/rotation/rotation.ts';
import {
  rotationStatus,
  requestRotation,
  type RotationStatus,
  type TrustedCluster,
} from '../../../zone/pki/rotation/rotation-requests.ts';
import { createRefusalWatch } from '../../../zone/pki/refusal-watch.ts';
import { createSigner, type SignerOptions } from '../../../zone/pki/signer.ts';
import { openAccountKey, ownAccountKey } from '../../../objects/pki/account-claims.ts';
import type {
  AccountAlgorithm,
  AccountClaims,
  AccountKey,
} from '../../../objects/pki/account-claims.ts';
import type { Behalf } from '../../../objects/store/write-origin.ts';
import { tokenCollection } from '../../../zone/pki/token-collection.ts';
import { generationOf, pointOf, verifyEs256 } from '../../../zone/pki/x509-authority.ts';
import { pinOf } from './membership.ts';
import { createJoinLimiter } from './join-rate-limit.ts';
import { acceptZone } from '../federating.ts';
import type { OpenedParts } from '../../../resources/peer-parts.ts';
import type { MeshPorts } from '../../peer-ports.ts';

const RETRY_MS = 200;
/** How often a peer that is on no member list logs that fact, instead of at every dial. */
const STRANGER_NOTE_MS = 600_000;

/**
 * The links to a removed member are closed this long after this peer learns of the removal. By then that member has
 * read it in the store, and stops by itself.
 */
const DISCONNECT_DELAY_MS = 300;

type Revocations = NonNullable<MeshPorts['revocations']>;

export interface HostAdmission
  extends
    MembershipAuthority,
    Pick<JoiningService, 'signClient' | 'signBearer' | 'signAccount'>,
    Revocations {
  /** Activates admission once the log is open. Resolves when the first records of a new cluster are written. */
  readonly begin: (deps: OpenedParts) => Promise<void>;
  /** Reports another peer's verdict on this peer's membership. */
  readonly onVerdict: (verdict: MemberVerdict) => void;
  /** The user of a bearer token. Undefined if the token is not valid. */
  readonly userOf: (
    token: string,
  ) => { readonly name: string; readonly groups: readonly string[] } | undefined;
  /** The claims of a ServiceAccount token. Undefined if the token is not valid. */
  readonly accountOf: (token: string) => AccountClaims | undefined;
  readonly isAgeing: (token: string) => boolean;
  readonly accountKeys: () => readonly AccountKey[];
  /** The authorities that are trusted now. */
  readonly cluster: () => TrustedCluster;
  readonly rotation: () => RotationStatus;
  /** Errors: forbidden (nothing to finish yet), conflict. */
  readonly requestRotation: (request: RotationAction, behalf: Behalf) => Promise<Result<void>>;
  /** The keys of the cluster, while this peer holds them. */
  readonly authority: () => Authority | undefined;
  /** The other peers that hold the cluster's keys, best first. */
  readonly holders: () => readonly PeerId[];
  readonly createToken: (request: TokenRequest) => Promise<Result<NewToken>>;
  readonly tokens: () => readonly TokenSummary[];
  readonly revokeToken: (id: string, behalf: Behalf) => Promise<Result<TokenSummary>>;
  /** Ends the membership of the peer with this name. Errors: as removePeer. */
  readonly remove: (name: string, behalf: Behalf) => Promise<Result<PeerId>>;
  readonly stop: () => void;
}

export interface HostAdmissionOptions {
  readonly log: Logger;
  readonly identity: Identity;
  readonly credentials: StoredCredentials;
  readonly addresses: readonly string[];
  readonly clock: Clock;
  readonly random: Random;
  readonly issuer: Issuer;
  readonly mayMakeTokens: SignerOptions['mayMakeTokens'];
  readonly isLinked: (peer: PeerId) => boolean;
  /** Called once when the membership of this peer is over. `why` is the message for its owner. */
  readonly onEnded: (why: SkeinError) => void;
}

const starting = (): Result<never> =>
  failed(new SkeinError('unavailable', 'this peer is still starting: try again in a moment'));

export function createHostAdmission(options: HostAdmissionOptions): HostAdmission {
  const { clock, random, identity, credentials: kept, issuer } = options;
  const log = options.log.child({ part: 'admission' });
  const founded = foundingAuthority(kept.current());
  let working:
    | {
        readonly admission: JoiningService;
        readonly parts: OpenedParts;
        readonly keeping: AuthorityHolder;
      }
    | undefined;
  let endedMembers: EndedMembers | undefined;
  let hasEnded = false;
  let strangerDueMs = Number.NEGATIVE_INFINITY;
  const refusals = createRefusalWatch();
  const revokedListeners = new Set<(peer: PeerId) => void>();
  const stops: (() => void)[] = [];
  let isStopped = false;

  const holders = (): readonly PeerId[] => {
    const status = working?.parts.store.status();
    if (status === undefined) return [];
    const { leader } = status;
    const others = holdersOf(status).filter((peer) => peer !== identity.peer && peer !== leader);
    const first = leader === undefined || leader === identity.peer ? [] : [leader];
    return [...first, ...others];
  };

  /** The cluster's record in this peer's replica; before the log is open, what this peer knew when it stopped. */
  const cluster = (): TrustedCluster =>
    (working && clusterRecord.read(working.parts.store.view)) ?? kept.current();

  const begin: HostAdmission['begin'] = async (deps) => {
    const { store, system, mesh, objects } = deps;
    const sealingKey = identity.sealing;
    const isAlive = (peer: PeerId): boolean =>
      peer === identity.peer || mesh.member(peer)?.status === 'alive';
    const keeping = holdAuthority({ store, self: identity.peer, sealingKey, log, clock, founded });
    const signer = createSigner({
      self: identity.peer,
      store,
      objects: objects.view,
      issuer,
      authority: () => keysOf(keeping.current(), signersOf(cluster()).users),
      mayMakeTokens: options.mayMakeTokens,
      secretKeys: () => deps.secretKeys?.all() ?? [],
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
      apiKeys: () => keysOf(keeping.current(), signersOf(cluster()).apis),
      holders,
    });
    working = { admission, parts: deps, keeping };
    deps.secretKeys?.begin(admission.secretKeys, system.spawn);
    system.spawn(joiningProtocol.path, joiningActor, { admission, signer });
    endedMembers = watchEndedMembers(store, (record) => {
      if (record.peer === identity.peer) return selfEnded(record);
      const cut = clock.setTimer(DISCONNECT_DELAY_MS, () => {
        for (const notify of revokedListeners) notify(record.peer);
      });
      stops.push(cut.cancel);
    });
    const rotation = {
      ...deps,
      clock,
      log,
      authority: keeping.current,
      create: createAuthority,
      prolong: prolongAuthority,
      isAlive,
    };
    stops.push(
      keeping.stop,
      endedMembers.stop,
      spawnLoop(system.spawn, 'membership-ending', membershipEnding(store, mesh)).stop,
      spawnLoop(system.spawn, 'token-collection', tokenCollection(store)).stop,
      spawnLoop(system.spawn, 'rotation-leader', rotationLeader(rotation)).stop,
    );
    if (founded !== undefined) await writeBeginning(deps);
  };

  /**
   * The member list on this peer may predate this peer's latest join. If its certificate is newer than the end of its
   * membership, the peer is a member again.
   */
  const selfEnded = ({ endedAtMs = 0, endedBy }: PeerRecord): void => {
    const { membership, membershipKey } = kept.current();
    const key = Buffer.from(membershipKey, 'base64');
    const own = readCertificate(Buffer.from(membership, 'base64'), key, verifyEd25519);
    if (own.ok && own.value.notBefore > endedAtMs) return;
    if (endedBy === 'removal') end(`was removed from it at ${new Date(endedAtMs).toISOString()}`);
  };

  const end = (what: string): void => {
    if (hasEnded || isStopped) return;
    hasEnded = true;
    const { cluster } = kept.current();
    const sentence = `this peer was a member of cluster ${cluster} and ${what}; its pods are stopped here and may run elsewhere. To rejoin, create a token on a member with skein token create, and run skein join ADDRESS --token TOKEN with this data directory (for a service, skein install with the same arguments); otherwise remove the directory`;
    options.onEnded(new SkeinError('forbidden', sentence));
  };

  const onVerdict = (verdict: MemberVerdict): void => {
    const members = working?.parts.mesh.members() ?? [];
    const isLinked = members.some(({ peer }) => options.isLinked(peer));
    const nowMs = clock.monotonicMs();
    switch (refusals.onVerdict(verdict, isLinked, nowMs)) {
      case 'ended':
        return end('all reachable peers report that its membership has ended');
      case 'stranger':
        if (nowMs < strangerDueMs) return;
        strangerDueMs = nowMs + STRANGER_NOTE_MS;
        return log.warn('no peer accepts this peer: it is not on their list of members', {
          remedy:
            'if this persists, create a token on a member with skein token create, and run skein join ADDRESS --token TOKEN with this data directory: name and data are kept',
        });
      case undefined:
        return;
    }
  };

  const writeBeginning = async ({ store, objects }: OpenedParts) => {
    const { name, zone } = kept.current();
    const founder = { identity, name, zone, addresses: options.addresses };
    while (
      !isStopped &&
      !(await writeFounding(founder, kept.current(), founded!, { store, objects, clock, random }))
    ) {
      await wait(clock, RETRY_MS);
    }
    if (isStopped) return;
    await kept.change((credentials) => {
      const { founding: _, ranges: _written, ...rest } = credentials;
      return rest;
    });
  };

  /** Verifies with the keys of any of these authorities. */
  const verifyBy =
    (authorities: readonly PublicAuthority[]) =>
    (bytes: Uint8Array, signature: Uint8Array, algorithm: AccountAlgorithm = 'EdDSA'): boolean =>
      authorities.some(({ membershipKey, apiAuthority }) =>
        algorithm === 'ES256'
          ? verifyEs256(apiAuthority, bytes, signature)
          : verifyEd25519(Buffer.from(membershipKey, 'base64'), bytes, signature),
      );
  const claimsOf = (token: string, authorities: readonly PublicAuthority[]) =>
    readAccountToken(token, verifyBy(authorities), clock.wallMs());

  /** Runs an operation that needs the Raft log, and refuses it until the log is open. */
  const atWork = <T>(
    ask: (at: NonNullable<typeof working>) => Promise<Result<T>>,
  ): Promise<Result<T>> => (working === undefined ? Promise.resolve(starting()) : ask(working));

  const inPace = createJoinLimiter(clock, {
    size: () => working?.parts.mesh.members().length ?? 0,
    isAtWork: ({ peer, name }) =>
      working?.parts.objects.view.get('Node', '', name) !== undefined ||
      working?.parts.mesh.member(peer)?.facts.isWitness === true,
  });

  return {
    begin,
    onVerdict,
    redeem: (request) =>
      atWork(({ admission }) => inPace(request, () => admission.redeem(request))),
    redeemTie: (request) =>
      atWork(({ admission, parts: deps }) => acceptZone(request, admission, deps)),
    renew: (wanted) => atWork(({ admission }) => admission.renew(wanted)),
    signClient: (request, subject, lifetimeMs) =>
      atWork(({ admission }) => admission.signClient(request, subject, lifetimeMs)),
    signAccount: (claims, proof) => atWork(({ admission }) => admission.signAccount(claims, proof)),
    cluster,
    accountOf: (token) => claimsOf(token, signersOf(cluster()).trusted),
    isAgeing: (token) => claimsOf(token, [signersOf(cluster()).users]) === undefined,
    accountKeys: () =>
      signersOf(cluster()).trusted.flatMap(({ membershipKey, apiAuthority }) => {
        const generation = generationOf(apiAuthority);
        return [
          openAccountKey(pointOf(apiAuthority), generation),
          ownAccountKey(Buffer.from(membershipKey, 'base64'), generation),
        ];
      }),
    rotation: () => rotationStatus(working?.parts, cluster()),
    requestRotation: (wanted, behalf) =>
      atWork(({ parts: deps }) => requestRotation(wanted, deps, behalf)),
    signBearer: (claims) => atWork(({ admission }) => admission.signBearer(claims)),
    standing: (peer, certifiedAtMs) =>
      working?.admission.standing(peer, certifiedAtMs) ?? 'unknown',
    isRevoked: (peer) => endedMembers?.has(peer) ?? false,
    onRevoked: (revoked) => {
      revokedListeners.add(revoked);
      return () => revokedListeners.delete(revoked);
    },
    userOf: (token) => {
      const claims = readBearerToken(token, verifyBy(signersOf(cluster()).trusted), clock.wallMs());
      return claims.ok ? { name: claims.value.user, groups: claims.value.groups } : undefined;
    },
    authority: () => working?.keeping.current(),
    holders,
    createToken: (wanted) =>
      atWork(({ parts: deps }) =>
        createJoinToken(deps.store, clock, pinOf(kept.current()), wanted),
      ),
    tokens: () =>
      working === undefined ? [] : listJoinTokens(working.parts.store.view, clock.wallMs()),
    revokeToken: (id, behalf) =>
      atWork(({ parts: deps }) => revokeJoinToken(deps.store, clock, id, behalf)),
    remove: (name, behalf) => atWork(({ parts: deps }) => removePeer(name, deps, clock, behalf)),
    stop: () => {
      isStopped = true;
      stops.forEach((stop) => stop());
    },
  };
}
