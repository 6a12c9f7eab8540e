// Gets a peer's membership: from its disk, by joining with a token, or by founding a cluster.

import { NEWEST_LEVEL } from '../../../../consensus/index.ts';
import {
  askMembership,
  authorityHash,
  joinCluster,
  parseToken,
  sha256,
  type Identity,
} from '../../../../mesh/index.ts';
import { failed, ok, SkeinError, unwrap } from '../../../../runtime/index.ts';
import type { Clock, Logger, Random, Result } from '../../../../runtime/index.ts';
import { chooseRanges, type UsedNetwork } from '../../../objects/routing/range-choice.ts';
import type { IpFamily } from '../../../objects/routing/range-rules.ts';
import { base64 } from '../../../zone/pki/base64.ts';
import { readCredentials, writeCredentials } from '../../../zone/pki/file-credentials.ts';
import type { Credentials } from '../../../zone/pki/file-credentials.ts';
import { foundCluster } from '../../../zone/pki/bootstrap.ts';
import type { Issuer } from '../../../zone/pki/certificate-issuer.ts';
import { createRequest } from '../../../zone/pki/x509-authority.ts';
import { hostLabel } from '../host-machine.ts';
import type { HostOptions } from '../host-options.ts';
import { assertRestored, restoreZone } from '../restore/restore.ts';
import { retryWhileBusy } from './join-retries.ts';

/** The zone of a new cluster, if none is given. */
const firstZone = 'default';

export interface MembershipRequest {
  readonly path: string;
  readonly identity: Identity;
  /** Default: the previous name, or the host's name. */
  readonly name: string | undefined;
  readonly zone: string | undefined;
  readonly isWitness: boolean;
  readonly addresses: readonly string[];
  readonly join: HostOptions['join'];
  readonly restore: HostOptions['restore'];
  /** The ranges of a new zone. */
  readonly ranges: HostOptions['ranges'];
  /** The IP families of a new zone, unless its ranges say otherwise. */
  readonly families?: readonly IpFamily[];
  readonly networksInUse: () => Promise<readonly UsedNetwork[]>;
  /** Where the zone's log is. */
  readonly logDirectory: string;
  readonly issuer: Issuer;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

/** The credentials are on disk when they are returned. Rejects as joinCluster and readCredentials do. */
export async function findMembership(request: MembershipRequest): Promise<Credentials> {
  const existing = await readCredentials(request.path);
  const isNew = request.join === undefined && request.restore === undefined;
  if (existing === undefined && request.ranges !== undefined && !isNew) {
    throw new SkeinError(
      'invalid',
      'this zone has its ranges already: leave out --service-range, --pod-range and --ip-families, which are for a new one',
    );
  }
  if (request.restore !== undefined) {
    if (existing === undefined) return restoreZone(request, request.restore);
    await assertRestored(existing, request.restore.file);
  }
  if (existing !== undefined) return resumeMembership(checked(existing, request), request);
  if (request.isWitness && request.join === undefined) {
    throw new SkeinError(
      'invalid',
      'a witness cannot be the first peer of a zone: start a peer without --witness elsewhere, then join it with --join ADDRESS and a token',
    );
  }
  const credentials =
    request.join === undefined
      ? await foundCluster(
          { ...request, name: request.name ?? hostLabel(), zone: request.zone ?? firstZone },
          {
            ...chooseRanges(
              request.ranges ?? {},
              await request.networksInUse(),
              request.random,
              request.families,
            ),
            growsPods: request.ranges?.pods === undefined,
          },
          request.issuer,
          request.clock,
          request.random,
        )
      : unwrap(await joinBy(request, request.join, undefined));
  await writeCredentials(request.path, credentials);
  return credentials;
}

/** A member keeps its zone and its role. Different values on the command line are a mistake, and are refused. */
function checked(existing: Credentials, request: MembershipRequest): Credentials {
  if (request.zone !== undefined && request.zone !== existing.zone) {
    throw new SkeinError(
      'conflict',
      `this data directory belongs to a peer of zone ${existing.zone}, not ${request.zone}; leave out --zone, or choose another directory with --data DIR`,
    );
  }
  if (request.isWitness && existing.isWitness !== true) {
    throw new SkeinError(
      'conflict',
      `this data directory belongs to ${existing.name}, a peer that runs pods, which cannot become a witness; leave out --witness, or join again with another directory, --data DIR`,
    );
  }
  return existing;
}

/**
 * A member starts with its stored credentials. Even if its certificate has expired, a zone that knows the peer admits
 * it. Given an address and a token, the peer first asks at that address whether it is still a member. If not, it joins
 * again with the same key, name and Raft log. The zone makes it discard the Raft log if the log is no longer valid.
 */
async function resumeMembership(
  existing: Credentials,
  request: MembershipRequest,
): Promise<Credentials> {
  const { cluster, name, ended } = existing;
  if (request.join === undefined) {
    if (ended !== undefined) throw new SkeinError('forbidden', ended);
    return existing;
  }
  const { address, token } = request.join;
  const reason = ended ?? (await whyOver(existing, request, address));
  if (reason === undefined || (token === undefined && ended === undefined)) {
    const sentence =
      'this peer is a member already: the join address is only used to find the other peers';
    request.log.info(sentence, { cluster, name, address });
    return existing;
  }
  const joined = await joinBy(request, request.join, existing);
  if (joined.ok) {
    await writeCredentials(request.path, joined.value);
    request.log.warn('this peer has rejoined its cluster, and keeps its key and its Raft log', {
      cluster,
      name: joined.value.name,
      why: reason,
    });
    return joined.value;
  }
  const { code, message } = joined.error;
  if (ended === undefined && mayPass.includes(code)) {
    request.log.warn('failed to rejoin; starting with the existing membership', { why: message });
    return existing;
  }
  throw new SkeinError(
    code,
    `this peer is no longer a member of ${cluster} (${reason}), and failed to rejoin: ${message}`,
  );
}

/** Transient errors, after which the zone may still know this peer. */
const mayPass: readonly string[] = ['unavailable', 'timeout', 'overloaded'];

/**
 * Why this peer's membership has ended. Undefined if the member at the address accepts this peer or does not answer.
 */
async function whyOver(
  existing: Credentials,
  request: MembershipRequest,
  address: string,
): Promise<string | undefined> {
  const asked = await askMembership({
    address,
    identity: request.identity,
    credentials: {
      cluster: existing.cluster,
      authorityKey: Buffer.from(existing.membershipKey, 'base64'),
      certificate: Buffer.from(existing.membership, 'base64'),
    },
    wallMs: request.clock.wallMs(),
  });
  if (!asked.ok) {
    request.log.info('failed to check at the join address whether this peer is still a member', {
      address,
    });
    return undefined;
  }
  const verdict = asked.value;
  if (verdict === 'admitted' || !refusals.includes(verdict.code)) return undefined;
  return verdict.message;
}

/** The error codes with which mesh/identity/member-verification.ts refuses a peer. */
const refusals: readonly string[] = ['forbidden', 'unauthorized', 'unavailable'];

/**
 * `before` are the previous credentials of this directory. With them, the peer can only join the same cluster, and
 * keeps its name by default.
 */
async function joinBy(
  options: MembershipRequest,
  { address, token }: NonNullable<HostOptions['join']>,
  before: Credentials | undefined,
): Promise<Result<Credentials>> {
  if (token === undefined) {
    const sentence = `joining ${address} needs a token: run skein token create on a member`;
    return failed(new SkeinError('invalid', sentence));
  }
  const parsed = parseToken(token);
  if (!parsed.ok) return parsed;
  const name = options.name ?? before?.name ?? hostLabel();
  const isWitness = options.isWitness || before?.isWitness === true;
  const { request, key } = await createRequest(name);
  const ask = (): ReturnType<typeof joinCluster> =>
    joinCluster({
      address,
      token: parsed.value,
      identity: options.identity,
      name,
      zone: options.zone ?? before?.zone ?? '',
      addresses: options.addresses,
      servingRequest: request,
      level: NEWEST_LEVEL,
      ...(before !== undefined && { cluster: before.cluster }),
      wallMs: options.clock.wallMs(),
    });
  const joined = await retryWhileBusy(ask, options);
  if (!joined.ok) return joined;
  const { grant, authority, acceptor } = joined.value;
  const others = grant.peers.filter(({ peer }) => peer !== acceptor.peer);
  return ok({
    version: 1,
    cluster: grant.cluster,
    zone: grant.zone,
    name,
    membership: base64(grant.membership),
    membershipKey: base64(authority.membershipKey),
    apiKey: base64(authority.apiKey),
    apiAuthority: grant.apiAuthority,
    servingCertificate: grant.servingCertificate,
    servingKey: key,
    ...(isWitness && { isWitness: true }),
    introductions: [acceptor, ...others].map(({ peer, addresses }) => ({
      peer,
      addresses: [...addresses],
    })),
  });
}

/** The hash of the cluster's keys, which its join tokens contain. */
export const pinOf = ({ membershipKey, apiKey }: Credentials): Uint8Array =>
  authorityHash(
    { membershipKey: Buffer.from(membershipKey, 'base64'), apiKey: Buffer.from(apiKey, 'base64') },
    sha256,
  );
