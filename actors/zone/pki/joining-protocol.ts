// The requests that a peer may send to a peer that holds the cluster's CA keys.

import { z } from 'zod';
import { joinRequest, federationRequest } from '../../../mesh/index.ts';
import type {
  JoinGrant,
  JoinRequest,
  Renewal,
  RenewalRequest,
  FederationJoinRequest,
} from '../../../mesh/index.ts';
import { question, type ActorRef, type Protocol, type Result } from '../../../runtime/index.ts';
import { PRIVATE_CLAIMS, type AccountClaims } from '../../objects/pki/account-claims.ts';
import type { SecretKey } from '../../objects/store/sealing/secret-cipher.ts';
import type { BearerClaims } from './bearer-token.ts';
import type { NewZone } from './federation-token-redemption.ts';
import type { ClientSubject } from './x509-authority.ts';

/** Errors are sent as plain data: code and message. */
export type Answer<T> = Result<T>;

export type JoiningMessage =
  | {
      readonly type: 'redeem';
      readonly request: JoinRequest;
      readonly replyTo: ActorRef<Answer<JoinGrant>>;
    }
  | {
      readonly type: 'redeem-tie';
      readonly request: FederationJoinRequest;
      readonly replyTo: ActorRef<Answer<NewZone>>;
    }
  | {
      readonly type: 'renew';
      readonly wish: RenewalRequest;
      readonly replyTo: ActorRef<Answer<Renewal>>;
    }
  | {
      readonly type: 'secret-keys';
      readonly replyTo: ActorRef<Answer<readonly SecretKey[]>>;
    }
  | {
      readonly type: 'sign-bearer';
      readonly claims: BearerClaims;
      readonly replyTo: ActorRef<Answer<string>>;
    }
  | {
      readonly type: 'sign-account';
      readonly claims: AccountClaims;
      /** The bearer token of the user who requested the signature. */
      readonly proof?: string;
      readonly replyTo: ActorRef<Answer<string>>;
    }
  | {
      readonly type: 'sign-client';
      readonly request: string;
      readonly subject: ClientSubject;
      /** Asks for a shorter lifetime than the default. */
      readonly lifeMs?: number;
      readonly replyTo: ActorRef<Answer<string>>;
    };

const name = z.string().max(4_096);
const bearer = z.string().max(16_384);
const names = z.array(name).max(10_000);
/** A PKCS#10 request in PEM, which may name all addresses of a machine. */
const certificateRequest = z.string().max(1_048_576);
const moment = z.number().finite();

const renewalRequest = z.object({
  peer: z.string().max(128),
  serving: z.object({ request: certificateRequest, addresses: names }).optional(),
});

const user = { user: name, groups: names };

const accountClaims = z.object({
  iss: name,
  sub: name,
  aud: names,
  iat: moment,
  nbf: moment,
  exp: moment,
  jti: name,
  [PRIVATE_CLAIMS]: z.record(z.string(), z.unknown()),
});

export const joiningProtocol: Protocol<JoiningMessage> = {
  path: 'admission',
  lane: 'control',
  messages: {
    // The joiner is not a member yet, so the peer that it contacted forwards its request.
    redeem: { faultOf: question(z.object({ request: joinRequest })) },
    'redeem-tie': { faultOf: question(z.object({ request: federationRequest })) },
    // A peer can renew only its own certificates.
    renew: {
      faultOf: question(z.object({ wish: renewalRequest })),
      senderOf: ({ wish }) => wish.peer,
    },
    'secret-keys': { faultOf: question() },
    'sign-bearer': {
      faultOf: question(z.object({ claims: z.object({ ...user, expiresAtMs: moment }) })),
    },
    'sign-account': {
      faultOf: question(z.object({ claims: accountClaims, proof: bearer.optional() })),
    },
    'sign-client': {
      faultOf: question(
        z.object({
          request: certificateRequest,
          subject: z.object(user),
          lifeMs: moment.positive().optional(),
        }),
      ),
    },
  },
};
